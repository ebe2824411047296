# Tests each commit in staging, for a gate with `tests: [smoke]`. Include this file in .gitlab-ci.yml.
# It needs no secret, but an entry in Auth.Workloads with the role deployer@staging (docs/operations/security.md), a runner that
# reaches the nodes, the variable HONUA_ADDRESS, and HONUA_CA of the type File with the cluster's CA certificate.
# Copy install-honua.sh to .gitlab/install-honua.sh, and smoke.sh to the top of the repository.
# Set the variable HONUA_VERSION to the version that the nodes run (honua version), or to the commit of a -dev build.
honua-test:
  stage: test # if .gitlab-ci.yml lists its stages, it must have this one
  image: golang:1
  timeout: 1h # the token lasts as long
  interruptible: false # on a busy branch, no run would finish
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  id_tokens:
    HONUA_TOKEN: { aud: honua-staging }
  script:
    - apt-get update -qq && apt-get install -qq jq
    - bash .gitlab/install-honua.sh /usr/local/bin
    - honua deployment test smoke -e staging --commit "$CI_COMMIT_SHA" --timeout 30m --url "$CI_JOB_URL" -- bash smoke.sh
