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
  deep:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's programs as root, and tests create network namespaces.
    container:
      image: node:24-bookworm
      options: --privileged --init
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - run: git config --system --add safe.directory '*'
      - run: .ci/run deep
