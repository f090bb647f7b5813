name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  linux:
    uses: ./.github/workflows/stages.yaml
    with:
      stages: '["types lint lint-other", "unit counts", "system", "secure chaos", "seeds", "long", "extras"]'

  unit:
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    # These jobs have never run. Remove this line when both have passed, so that a failure blocks a release.
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    steps:
      # Tests compare generated files byte by byte.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: npm test
