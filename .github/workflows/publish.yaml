name: Publish

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/gate.yaml

  publish:
    needs: gate
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      # For the provenance of the packages.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - name: Check that the tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(jq --raw-output .version package.json)"
      - run: npm ci
      - run: npm run --silent release:pack >"$RUNNER_TEMP/packages"
      - name: Publish the packages in order
        shell: bash
        run: |
          registry=$(npm config get registry)
          npm config set "${registry#*:}:_authToken" "$NPM_TOKEN"
          while read -r file; do npm publish "$file"; done <"$RUNNER_TEMP/packages"
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
