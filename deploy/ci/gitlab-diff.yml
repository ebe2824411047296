# Shows which features a merge request changes, in any repository with map data. It needs no configuration, cluster or
# secret. Copy install-honua.sh to .gitlab/install-honua.sh, and include this file in .gitlab-ci.yml.
# The counts are in the log of the job, and the request links to the map. Both show all rows and columns of the files.
#
# The workflow rules below keep your own checks required. Without any, GitLab would start a merge request pipeline that has
# only this job, and "Pipelines must succeed" would look at that pipeline alone. If .gitlab-ci.yml has workflow rules, they
# replace these, and must allow merge request pipelines. Jobs that are limited to branches must allow them too.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - when: always
honua-diff:
  stage: test # if .gitlab-ci.yml lists its stages, it must have this one
  image: golang:1
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: 0
  script:
    - HONUA_VERSION=${HONUA_VERSION:-latest} bash .gitlab/install-honua.sh /usr/local/bin
    - if git grep -q filter=lfs -- '*.gitattributes'; then apt-get update && apt-get install --yes git-lfs && git lfs install; fi
    - BASE="${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}"
    - honua diff --from "$BASE" -o html > honua-diff.html || true # the next command fails for the same files
    - honua diff --from "$BASE" --fail-on-signs
  artifacts:
    when: always
    expose_as: Map of the changes
    paths: [honua-diff.html]
