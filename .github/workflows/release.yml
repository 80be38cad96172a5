# Builds the packages of a release for every platform, and keeps them as the artifact "release". It publishes nothing.
name: Release

on:
  workflow_dispatch:
    inputs:
      version:
        description: Three numbers, such as 1.2.0
        required: true

permissions:
  contents: read

env:
  VERSION: ${{ inputs.version }}

jobs:
  # This also builds the archive for linux-x86_64.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq protobuf-compiler python3-pip python3-setuptools python3-wheel
      - run: deploy/release "$VERSION" --output "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v4
        with:
          name: part-build
          path: ${{ runner.temp }}/release
          compression-level: 0

  # A runtime can be linked only on its own platform. All platforms get the jars of the first job.
  archive:
    needs: build
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    strategy:
      matrix:
        runner: [ubuntu-24.04-arm, macos-15, macos-15-intel]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@v5
        with:
          name: part-build
          path: release
      - run: |
          tar -xzf "release/balsa-$VERSION.tar.gz"
          deploy/platform/archive "balsa-$VERSION" archives
      - name: Write and read a record with the archive
        shell: bash
        run: |
          tar -xzf archives/*.tar.gz -C "$RUNNER_TEMP"
          PATH=$RUNNER_TEMP/balsa-$VERSION/bin:$PATH
          balsa up --secure
          balsa topic create greetings
          for codec in lz4 snappy zstd; do echo hello | balsa produce greetings -X compression.type=$codec; done
          [[ $(balsa consume greetings --from earliest --until-end | grep -c hello) == 3 ]] || exit 1
          balsa down
      - uses: actions/upload-artifact@v4
        with:
          name: part-${{ matrix.runner }}
          path: archives
          compression-level: 0

  packages:
    needs: archive
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with:
          pattern: part-*
          merge-multiple: true
          path: release
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq python3-wheel
      - run: /usr/bin/python3 deploy/platform/packages release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release
          compression-level: 0
