# The tests that are too slow for every change: the hostile tenant, chaos, planted bugs, and crash images.
name: Deep tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-latest
    container: node:26-bookworm
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - id: list
        run: node -p '"names=" + JSON.stringify(require("./tools/ci/src/deep-parts.ts").deepParts().map(({ name }) => name))' >> "$GITHUB_OUTPUT"

  deep:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-latest
    # .ci/run installs Debian's programs as root, and tests create network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init
    # Half an hour for the part, and the rest for its installs.
    timeout-minutes: 50
    steps:
      - uses: actions/checkout@v6
        # A test builds the last release from its commit.
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --system --add safe.directory '*'
      - run: .ci/run deep ${{ matrix.part }}
