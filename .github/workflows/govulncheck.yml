name: Vulnerabilities
on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  govulncheck:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", check-latest: true } # as for a release
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./... # it still fetches the newest advisories
