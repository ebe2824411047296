# Shows which features a pull request changes, in any repository with map data. It needs no configuration, cluster or
# secret. Copy this file to .github/workflows/honua-diff.yml and install-honua.sh to .github/install-honua.sh.
# The counts are in the summary of the job, and the map is its artifact. Both show all rows and columns of the files.
# To accept a sign in one pull request, give it a label such as expect:count-dropped.
name: Honua diff
on:
  pull_request:
    types: [opened, synchronize, reopened, labeled, unlabeled]
permissions:
  contents: read
env:
  HONUA_VERSION: latest # pin a release here: the jobs of forks get no variables of the repository
jobs:
  diff:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 2 # the checkout is a merge; its first parent is the branch into which the request goes
          lfs: true # Git LFS downloads the old versions when they are compared
      - run: bash .github/install-honua.sh ~/.honua/bin && echo ~/.honua/bin >> "$GITHUB_PATH"
      - env:
          LABELS: ${{ join(github.event.pull_request.labels.*.name, ',') }}
        run: |
          EXPECT=$(printf '%s\n' "$LABELS" | tr ',' '\n' | sed -n 's/^expect:\([a-z-]*\)$/--expect=\1/p')
          honua diff --from HEAD^1 $EXPECT -o html > honua-diff.html || true # the next command fails for the same files
          honua diff --from HEAD^1 $EXPECT -o markdown --fail-on-signs >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with: { path: honua-diff.html, archive: false }
