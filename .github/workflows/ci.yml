# Runs the gate for every change. In parallel jobs, it also runs the parts of `.ci/run full` that a pull request affects,
# and every night all of them, with new seeds. One more job follows two tutorials on macOS.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  steps:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
      seed: ${{ steps.list.outputs.seed }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - id: list
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        run: |
          parts='' seed=1
          case $GITHUB_EVENT_NAME in
            pull_request) parts=$(.ci/run changed "$BASE" --list) ;;
            schedule | workflow_dispatch) parts=$(.ci/run full --list) seed=$((GITHUB_RUN_NUMBER * 2000)) ;;
          esac
          echo "names=$(jq -nc --arg parts "$parts" '["gate"] + ($parts | split("\n"))')" >>"$GITHUB_OUTPUT"
          echo "seed=$seed" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.step }}
    needs: steps
    runs-on: ubuntu-24.04
    timeout-minutes: 60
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
          apt-get install -y -qq bzip2 ca-certificates curl git libatomic1 procps python3
          git config --global --add safe.directory '*'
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
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run --seed "$SEED" ${PART:+"$PART"}
        env:
          PART: ${{ matrix.step != 'gate' && matrix.step || '' }}
          SEED: ${{ needs.steps.outputs.seed }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.step }}
          path: |
            **/target/surefire-reports
            **/target/clusters/**/*.log
            **/target/clusters/**/*.jsonl

  # The first hour on macOS, with the system's bash 3.2: a new checkout, and then the archive that is built from it.
  macos:
    runs-on: macos-15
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
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: |
          python3 -m pip install -r examples/testing/python/requirements.txt
          echo "PYTHON=$(command -v python3)" >>"$GITHUB_ENV"
          mkdir "$RUNNER_TEMP/bin" && ln -s /bin/bash "$RUNNER_TEMP/bin"
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
      - run: ./balsa --version
      - run: system-tests/tutorials/run run-a-cluster
      - run: |
          mkdir "$RUNNER_TEMP/balsa"
          tar -xzf "$(deploy/platform/archive deploy/target/balsa target)" --strip-components 1 -C "$RUNNER_TEMP/balsa"
          BALSA_HOME=$RUNNER_TEMP/balsa system-tests/tutorials/run test-a-service
