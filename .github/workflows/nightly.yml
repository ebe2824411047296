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
      image: golang:1.27-bookworm
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the compatibility tests build the latest release
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - run: test/system/install.sh
      - run: make ${{ matrix.target }}
      - name: Keep the folders of failed chaos rounds
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: |
            dist/chaos
            /tmp/honua-chaos-*
          if-no-files-found: ignore
          retention-days: 7
  systemd:
    runs-on: ubuntu-latest # not in a container, because the hosts are containers themselves
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the test upgrades from the latest release
          persist-credentials: false
      - uses: actions/setup-go@v6
        with: { go-version-file: go.mod }
      - run: sudo apt-get update && sudo apt-get install -y debootstrap debian-archive-keyring
      - name: Trust the checkout, which belongs to the runner's user
        run: sudo git config --system --add safe.directory '*'
      - run: sudo env "PATH=$PATH" make test-systemd
  mutants:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with: { go-version-file: go.mod }
      - name: Remove the checks in the last day's changes, and fail if no test notices one
        run: |
          # The extra hour covers a late start. After a day without commits this is HEAD, and nothing is tried.
          since=$(git rev-list -1 --first-parent --before='25 hours ago' HEAD)
          # If the whole history is newer, compare with the empty tree.
          since=${since:-$(git hash-object -t tree /dev/null)}
          make mutants SINCE="$since" SAMPLE=300 FROM="$GITHUB_RUN_NUMBER"
