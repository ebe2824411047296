name: CI
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  linux:
    name: .ci/run
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The system tests install packages of Debian 12, and create network namespaces and loop devices.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --volume /dev:/dev # or new loop devices would not appear
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests build the earlier releases
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - run: .ci/run

  cross:
    name: Build and vet ${{ matrix.os }}/${{ matrix.arch }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [linux, darwin, windows]
        arch: [amd64, arm64]
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-go@v6
        with: { go-version-file: go.mod }
      - run: make cross TARGETS=${{ matrix.os }}/${{ matrix.arch }}

  cli:
    name: CLI tests on ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    # Unlike the jobs above, these cannot be rehearsed on Linux. Remove this line once they have passed.
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-go@v6
        with: { go-version-file: go.mod }
      - run: bash internal/tools/cli.sh test
        shell: bash
      - run: make build test
        if: runner.os == 'macOS'
