# Waits until production serves a commit, and fails if its deployment does. Include this file in .gitlab-ci.yml.
# It needs no secret, but an entry in Auth.Workloads with the role viewer (docs/operations/security.md), a runner that reaches the nodes,
# the variable HONUA_ADDRESS, and HONUA_CA of the type File with the cluster's CA certificate.
# Copy install-honua.sh to .gitlab/install-honua.sh too.
# Set the variable HONUA_VERSION to the version that the nodes run (honua version), or to the commit of a -dev build.
honua-wait:
  stage: test # if .gitlab-ci.yml lists its stages, it must have this one
  image: golang:1
  timeout: 1h # the token lasts as long
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  id_tokens:
    HONUA_TOKEN: { aud: honua-production }
  script:
    - bash .gitlab/install-honua.sh /usr/local/bin
    - honua environment wait production --commit "$CI_COMMIT_SHA" --timeout 50m
