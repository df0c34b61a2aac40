name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    name: Debian ${{ matrix.debian }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      TICKETD_WERROR: 1
    strategy:
      fail-fast: false
      matrix:
        include:
          - {debian: 12, command: .ci/run}
          - {debian: 13, command: scripts/demo --once && scripts/test}
    container:
      image: debian:${{ matrix.debian }}
      # The tests create namespaces, and need an init process that reaps orphans.
      options: --privileged --init
    steps:
      - name: Install git, so that the checkout is a clone
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # for the version, the linters and the last release
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: actions/cache@v6
        with:
          path: build/releases
          key: releases-${{ matrix.debian }}-${{ hashFiles('tests/process/released/commits') }}
      - run: ${{ matrix.command }}
