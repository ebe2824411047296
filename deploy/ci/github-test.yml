# Tests each commit in staging, for a gate with `tests: [smoke]`. Copy this file to .github/workflows/honua-test.yml.
# It needs no secret, but an entry in Auth.Workloads with the role deployer@staging (docs/operations/security.md), a runner that
# reaches the nodes, and the variables HONUA_ADDRESS and HONUA_CA_PEM, the cluster's CA certificate.
# Copy install-honua.sh to .github/install-honua.sh, and smoke.sh to the top of the repository.
# Set the variable HONUA_VERSION to the version that the nodes run (honua version), or to the commit of a -dev build.
# Do not cancel a run in favour of a newer one: on a busy branch, none would finish.
name: Honua test
on:
  push:
    branches: [main]
permissions:
  contents: read
  id-token: write
jobs:
  smoke:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: { sparse-checkout: .github } # and the files at the top
      - uses: actions/cache@v5
        with: { path: ~/.honua/bin/honua, key: "honua-${{ runner.arch }}-${{ vars.HONUA_VERSION }}" }
      - run: |
          test -x ~/.honua/bin/honua || bash .github/install-honua.sh ~/.honua/bin
          echo ~/.honua/bin >> "$GITHUB_PATH"
        env: { HONUA_VERSION: "${{ vars.HONUA_VERSION }}" }
      - run: |
          printenv HONUA_CA_PEM > ca.pem
          honua deployment test smoke -e staging --commit "$GITHUB_SHA" --ca ca.pem --timeout 50m \
            --url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID" -- bash smoke.sh
        env:
          HONUA_ADDRESS: ${{ vars.HONUA_ADDRESS }}
          HONUA_CA_PEM: ${{ vars.HONUA_CA_PEM }}
          HONUA_GITHUB_AUDIENCE: honua-staging
