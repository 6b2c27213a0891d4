# Looks up the locked dependencies in the advisories of the npm registry. It needs the network, so it is not part of .ci/run.
name: Audit

on:
  schedule:
    - cron: "43 4 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      # Development dependencies count too, because some of them are bundled into the packages.
      - run: node tools/pnpm.mjs audit --audit-level moderate
      - run: node tools/pnpm.mjs --dir tools/site audit --audit-level moderate
