# npm trusts this workflow by the name of its file. See release/README.md.
name: Publish

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - name: Check the tag, the repository and the published name
        run: npm run release -- check "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"

  gate:
    needs: check
    uses: ./.github/workflows/gate.yaml

  publish:
    needs: gate
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      # For trusted publishing and the provenance.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Trusted publishing needs npm 11.5.1 or newer, which Node.js 22 does not include.
      - uses: actions/setup-node@v5
        with:
          node-version: ^24.5.0
          package-manager-cache: false
      - run: npm ci
      - name: Give the package and the command the version of the tag, which may be a prerelease
        run: npm pkg set "version=${GITHUB_REF_NAME#v}" --workspace=packages/cli --include-workspace-root
      - name: Pack and publish
        run: |
          file=$(npm run --silent release -- pack)
          npm publish "$file" --tag "$DIST_TAG"
        env:
          DIST_TAG: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}
