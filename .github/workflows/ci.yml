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
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include: # together, all stages of .ci/run, including the optional ones
          - { name: lint, stages: tidy-check proto-check lint lint-js lint-python lint-workflows lint-cross docs }
          - { name: test, stages: build test }
          - { name: race, stages: test-race }
          - { name: clusters, stages: test-long drill }
          - { name: system, stages: test-system-short }
          - { name: slow, stages: test-slow test-kubernetes }
    # The system tests install packages of Debian 12, and create network namespaces and loop devices.
    container:
      image: golang:1.27-bookworm
      env:
        XDG_CACHE_HOME: /cache # for Go's build cache, the linter's, and the binary of the latest release
        GOMODCACHE: /cache/modules
      options: --privileged --init --volume /dev:/dev # or new loop devices would not appear
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests build the latest release
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      # A cache cannot be changed, so each commit saves its own, and starts from the newest one with the same modules.
      - uses: actions/cache@v5
        with:
          path: /cache
          key: ${{ matrix.name }}-${{ hashFiles('**/go.sum') }}-${{ github.sha }}
          restore-keys: ${{ matrix.name }}-${{ hashFiles('**/go.sum') }}-
      - run: .ci/run ${{ matrix.stages }}

  # The README says "or later", and a new Go can change the errors of the standard library.
  newest-go:
    name: Tests with the newest Go
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-go@v6
        with: { go-version: stable, check-latest: true }
      - run: make build test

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
