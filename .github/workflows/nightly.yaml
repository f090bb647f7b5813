name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  topics:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: npm ci
      - id: list
        shell: bash
        run: |
          stages=$(.ci/run --list | grep '^extra:' | jq --raw-input . | jq --slurp --compact-output .)
          echo "stages=$stages" >>"$GITHUB_OUTPUT"

  extras:
    needs: topics
    uses: ./.github/workflows/stages.yaml
    with:
      stages: ${{ needs.topics.outputs.stages }}

  fresh-cases:
    uses: ./.github/workflows/stages.yaml
    with:
      stages: '["--fresh unit chaos properties", "--fresh system"]'

  fresh-seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: npm ci
      - run: .ci/seeds fresh
