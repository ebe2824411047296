# Tests each commit in staging, for a gate with `tests: [smoke]`. Copy this file to .gitea/workflows/honua-test.yml (Forgejo:
# .forgejo/workflows), install-honua.sh to .gitea/install-honua.sh, and smoke.sh to the top of the repository.
# It needs a runner that has curl and jq and reaches the nodes, and the variables HONUA_ADDRESS, HONUA_CA_PEM with the cluster's
# CA certificate, and HONUA_VERSION with the version that the nodes run (honua version).
# Forgejo 15 and later need no secret, but an entry in Auth.Workloads with the role deployer@staging (docs/operations/security.md).
# If your Gitea issues no OIDC tokens to jobs, create a token with that role, and store it as the secret HONUA_TOKEN.
name: Honua test
on:
  push:
    branches: [main]
enable-openid-connect: true
jobs:
  smoke:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5 # only for a version without an archive
        with: { go-version: stable }
      - run: bash .gitea/install-honua.sh ~/.honua/bin && echo ~/.honua/bin >> "$GITHUB_PATH"
        env: { HONUA_VERSION: "${{ vars.HONUA_VERSION }}" }
      - run: |
          printenv HONUA_CA_PEM > ca.pem
          test -n "$HONUA_TOKEN" || export HONUA_GITHUB_AUDIENCE=honua-staging
          honua deployment test smoke -e staging --commit "$GITHUB_SHA" --ca ca.pem --timeout 50m \
            --url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_NUMBER" -- bash smoke.sh
        env:
          HONUA_ADDRESS: ${{ vars.HONUA_ADDRESS }}
          HONUA_CA_PEM: ${{ vars.HONUA_CA_PEM }}
          HONUA_TOKEN: ${{ secrets.HONUA_TOKEN }}
