# Runs stages of .ci/run in parallel jobs. The other workflows call it.
name: Stages

on:
  workflow_call:
    inputs:
      stages:
        description: A JSON list. Each item has the arguments of .ci/run for one job.
        type: string
        required: true

permissions:
  contents: read

jobs:
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/run installs Debian's packages. Some tests mount disks and make namespaces.
    container:
      image: node:22-bookworm
      options: --init --privileged
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(inputs.stages) }}
    steps:
      # The tests of upgrades take the earlier releases from the history.
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # For Go, SeaweedFS and Kubernetes.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - run: xargs .ci/run <<<"$STAGES"
        shell: bash
        env:
          STAGES: ${{ matrix.stage }}
