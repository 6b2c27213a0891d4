# Publishes the version of a tag such as v0.3.0. CONTRIBUTING.md has what to prepare.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  deep:
    uses: ./.github/workflows/deep.yml

  publish:
    needs: [ci, deep]
    runs-on: ubuntu-latest
    environment: npm
    timeout-minutes: 45
    permissions:
      contents: write # for the release on GitHub
      id-token: write # for the provenance of the packages
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
          registry-url: https://registry.npmjs.org
      - name: The tag is the version of the packages
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./apps/cli/package.json").version')"
      - run: npm run tarballs
      - run: npm run release
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
      - run: gh release create "$GITHUB_REF_NAME" tarballs/*.tgz --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
