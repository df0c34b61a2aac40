# Builds a release, and publishes it. tests/package/publish_test.py runs the commands of each job.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  chart:
    runs-on: ubuntu-24.04  # has helm
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: scripts/release check "$GITHUB_REF_NAME"
      - run: scripts/release chart
      - uses: actions/upload-artifact@v7
        with: {name: chart, path: build/dist, if-no-files-found: error, overwrite: true}

  libraries:
    needs: chart
    runs-on: ubuntu-24.04  # has pip, npm, Maven and Java 17
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: scripts/release libraries
      - uses: actions/upload-artifact@v7
        with: {name: libraries, path: build/dist, if-no-files-found: error, overwrite: true}

  # A package needs the libraries of the Debian release that built it.
  packages:
    needs: chart
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        debian: [bookworm, trixie]
    # Debian with git, so that the checkout is a clone.
    container: buildpack-deps:${{ matrix.debian }}-scm
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: scripts/package
        env:  # git must read the tag, although the clone belongs to another user
          GIT_CONFIG_COUNT: 1
          GIT_CONFIG_KEY_0: safe.directory
          GIT_CONFIG_VALUE_0: "*"
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ matrix.debian }}-${{ runner.arch }}
          path: |
            build/release/ticketd_*.deb
            build/release/ticketd-dbgsym_*.ddeb
            build/release/ticketd-*.tar.gz
          if-no-files-found: error
          overwrite: true

  image:
    needs: chart
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0, persist-credentials: false}
      - run: command -v buildah || { sudo apt-get update && sudo apt-get install -y buildah; }
      - run: scripts/release image
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ runner.arch }}
          path: build/dist
          if-no-files-found: error
          overwrite: true

  publish:
    needs: [chart, libraries, packages, image]
    runs-on: ubuntu-24.04  # has gh
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v8
        with: {path: build/artifacts}
      - run: scripts/release publish build/artifacts
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
