# The tests that are too slow for a pull request, with new seeds each night.
name: Nightly
on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  linux:
    name: ${{ matrix.target }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        target: [test-release, chaos]
    container: # as in ci.yml
      image: golang:1.26-bookworm
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests build the releases
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - run: test/system/install.sh
      - run: make ${{ matrix.target }}
      - name: Keep the folders of failed chaos rounds
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.target }}
          path: |
            dist/chaos
            /tmp/honua-chaos-*
          if-no-files-found: ignore
          retention-days: 7
