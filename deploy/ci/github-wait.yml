# Waits until production serves a commit, and fails if its deployment does. Copy this file to .github/workflows/honua-wait.yml.
# It needs no secret, but an entry in Auth.Workloads with the role viewer (docs/operations/security.md), a runner that reaches the nodes,
# and the variables HONUA_ADDRESS and HONUA_CA_PEM, the cluster's CA certificate.
# Copy install-honua.sh to .github/install-honua.sh too.
# Set the variable HONUA_VERSION to the version that the nodes run (honua version), or to the commit of a -dev build.
name: Honua deployment
on:
  push:
    branches: [main]
permissions:
  contents: read
  id-token: write
jobs:
  wait:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: { sparse-checkout: .github }
      - uses: actions/cache@v5
        with: { path: ~/.honua/bin/honua, key: "honua-${{ runner.arch }}-${{ vars.HONUA_VERSION }}" }
      - run: |
          test -x ~/.honua/bin/honua || bash .github/install-honua.sh ~/.honua/bin
          echo ~/.honua/bin >> "$GITHUB_PATH"
        env: { HONUA_VERSION: "${{ vars.HONUA_VERSION }}" }
      - run: |
          printenv HONUA_CA_PEM > ca.pem
          honua environment wait production --commit "$GITHUB_SHA" --ca ca.pem --timeout 50m
        env:
          HONUA_ADDRESS: ${{ vars.HONUA_ADDRESS }}
          HONUA_CA_PEM: ${{ vars.HONUA_CA_PEM }}
          HONUA_GITHUB_AUDIENCE: honua-production
