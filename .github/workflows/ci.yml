# Runs the steps of .ci/run as parallel jobs: the short forms for each change, and the long forms once a week.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  FORM: ${{ contains(fromJSON('["schedule", "workflow_dispatch"]'), github.event_name) && 'full' || '' }}

jobs:
  steps:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "names=$(.ci/run ${FORM:+"$FORM"} --list | jq -Rsc 'split("\n")[:-1]')" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.step }}
    needs: steps
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.steps.outputs.names) }}
    # The steps install Debian's packages. Privileges are for loop devices, network namespaces and Podman.
    container:
      image: debian:12
      options: --privileged --init --volume /dev:/dev
    steps:
      - run: |
          apt-get update -qq
          apt-get install -y -qq bzip2 ca-certificates curl git maven procps python3
          git config --global --add safe.directory '*'
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run ${FORM:+"$FORM"} "$STEP"
        env:
          STEP: ${{ matrix.step }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.step }}
          path: |
            */target/surefire-reports
            */target/clusters/**/*.log
            */target/clusters/**/*.jsonl
