# Shows which features a merge request changes, in any repository with map data. It needs no configuration, cluster or
# secret. Copy install-honua.sh to .gitlab/install-honua.sh, and include this file in .gitlab-ci.yml.
# The counts are in the log of the job, and the request links to the map. Both show all rows and columns of the files.
# To accept a sign in one request, give it a label such as expect:count-dropped, and run a new pipeline.
#
# The workflow rules below keep your own checks required. Without any, GitLab would start a merge request pipeline that has
# only this job, and "Pipelines must succeed" would look at that pipeline alone. If .gitlab-ci.yml has workflow rules, they
# replace these, and must allow merge request pipelines. Jobs that are limited to branches must allow them too.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    # These branches deploy, even while they are the source of a merge request.
    - if: $CI_COMMIT_REF_PROTECTED == "true" || $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH && $CI_OPEN_MERGE_REQUESTS
      when: never # the merge request's pipeline runs the same jobs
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
    - EXPECT=$(printf '%s\n' "${CI_MERGE_REQUEST_LABELS:-}" | tr ',' '\n' | sed -n 's/^expect:\([a-z-]*\)$/--expect=\1/p')
    - honua diff --from "$BASE" $EXPECT -o html > honua-diff.html || true # the next command fails for the same files
    - honua diff --from "$BASE" $EXPECT --fail-on-signs
  artifacts:
    when: always
    expose_as: Map of the changes
    paths: [honua-diff.html]
