# Comments each merge request of a configuration repository with what it would change. Copy comment-plan.sh to
# .gitlab/comment-plan.sh, include this file in .gitlab-ci.yml, and set the variable HONUA_COMMENT_TOKEN to a project access
# token with the scope api. Mask the variable, but do not protect it: GitLab gives protected variables only to protected
# branches. Forks do not get it: their plans are in the log of the job.
# Copy install-honua.sh to .gitlab/install-honua.sh too.
# Set HONUA_VERSION below. The pipeline of a fork does not get the variables of this project.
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
honua-plan:
  stage: test # if .gitlab-ci.yml lists its stages, it must have this one
  image: golang:1
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    HONUA_VERSION: 0.14.0 # the version that the nodes run (honua version), or the commit of a -dev build
    GIT_DEPTH: 0 # plans compare commits
    HONUA_DIRECTORY: . # the folder that contains environments/
  script:
    - apt-get update && apt-get install --yes --no-install-recommends curl jq
    - bash .gitlab/install-honua.sh /usr/local/bin
    # A pipeline for merged results has the tip of the target branch, any other one has only the commit where the request began.
    - export BASE="${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}"
    - export COMMENTS="$CI_API_V4_URL/projects/$CI_MERGE_REQUEST_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
    - 'export COMMENT="$COMMENTS/ID" UPDATE=PUT AUTH="PRIVATE-TOKEN: ${HONUA_COMMENT_TOKEN:-}"'
    - export PAGE="$CI_PROJECT_DIR/honua-plan.html" PAGE_URL="$CI_JOB_URL/artifacts/file/honua-plan.html"
    - bash .gitlab/comment-plan.sh
  artifacts:
    when: always
    paths: [honua-plan.html]
