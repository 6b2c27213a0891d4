name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    # When macOS or Windows passes, let it count here, and add it to docs/guides/install.md.
    continue-on-error: ${{ matrix.os != 'ubuntu-latest' }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
      - run: node tools/pnpm.mjs verify

  audit:
    uses: ./.github/workflows/audit.yml

  e2e:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's servers as root, and tests create network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - run: git config --system --add safe.directory '*'
      # For Consul and actionlint.
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: .ci/run
