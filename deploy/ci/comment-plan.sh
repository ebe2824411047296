#!/usr/bin/env bash
# Checks a pull request of a configuration repository, and writes what it would change into one comment, which it edits when
# the request changes. It fails if the request breaks an environment, and also if it cannot check the request. Where the job's
# token may not comment, as for forks, the plan is in the log of the job, and at GitHub in its summary. It needs git, curl, jq
# and honua, and a checkout with its whole history, which may be sparse or partial.
#
#   HONUA_DIRECTORY  the folder that contains environments/, from the repository's root, as in GitOps.Directory;
#                    by default the current folder
#   BASE             a commit of the branch into which the request goes
#   COMMENTS         the URL of the request's comments in the API of the Git host
#   COMMENT          the URL of one comment, with ID at its end for its id
#   UPDATE           the method that changes a comment: PATCH at GitHub and Gitea, PUT at GitLab
#   AUTH             the header that lets it comment
#   PAGE             the absolute path at which to write the plans with their maps, for the job to attach; optional
#   PAGE_URL         where reviewers will find that page; optional
set -euo pipefail
mark='<!-- honua plan -->'
longest=60000 # bytes; GitHub accepts comments of 65,536 characters
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
touch "$work/broken" "$work/changed"
unchanged=()

fail() { # HEADING FILE: the file becomes an indented block, in which Markdown has no effect
  printf '## %s\n\n' "$1"
  sed 's/^/    /' "$2"
  echo
} >>"$work/broken"

environments_at() { # REVISION: one name on each line
  git ls-tree -dz --name-only "$1" environments/ | tr '\0' '\n' | sed -e 's|^environments/||' -e '/^common$/d'
}

# Prints valid, invalid, or unknown if honua gave no verdict. It leaves the errors in $work/SIDE.errors, without lines and
# columns, which move with every change.
verdict() { # SIDE REVISION ENVIRONMENT
  local result=$work/$1.json code=0
  : >"$work/$1.errors"
  if ! grep -qxF -e "$3" "$work/$1.environments"; then
    echo valid
    return
  fi
  honua validate . -e "$3" --revision "$2" -o json >"$result" 2>"$work/error" || code=$?
  case "$code $(jq .valid "$result")" in
    '0 true') echo valid ;;
    '1 false')
      jq --compact-output '.problems[] | select(.severity == "error") | [.file, .field, .message]' "$result" | sort -u >"$work/$1.errors"
      echo invalid
      ;;
    *) echo unknown ;;
  esac
}

check_invalid() { # ENVIRONMENT
  if [[ $(verdict base "$base" "$1") == invalid && -z $(comm -13 "$work/base.errors" "$work/head.errors") ]]; then
    printf '## `%s` is not valid\n\nThis request does not change that.\n\n' "$1" >>"$work/changed"
    return
  fi
  honua validate . -e "$1" --revision HEAD &>"$work/error" || true
  fail "\`$1\` is not valid" "$work/error"
}

check_valid() { # ENVIRONMENT
  local plan code=0
  plan=$(honua plan . --from "$base" -e "$1" -o markdown --exit-code 2>"$work/plan.error") || code=$?
  if [[ $code == 0 && -n $plan ]]; then
    unchanged+=("$1")
  elif [[ $code == 2 && -n $plan ]]; then # a crash exits with 2 as well, but prints no plan
    printf '%s\n\n' "$plan" >>"$work/changed"
  elif [[ $code == 1 && $(verdict base "$base" "$1") == invalid ]]; then
    cat "$work/plan.error" >&2
    printf '## `%s` cannot be compared\n\nIt is valid now, but was not valid before.\n\n' "$1" >>"$work/changed"
  else
    fail "\`$1\` has no plan" "$work/plan.error"
  fi
}

check_request() {
  local environment root
  if [[ -n ${HONUA_DIRECTORY:-} ]] && ! { root=$(git rev-parse --show-toplevel) && cd "$root/$HONUA_DIRECTORY"; } 2>"$work/error"; then
    fail 'HONUA_DIRECTORY is not a folder of this checkout' "$work/error"
    return
  fi
  # What others have merged since the request began is no part of it.
  base=$(git merge-base HEAD "$BASE" 2>/dev/null) || base=$BASE
  if ! { environments_at "$base" >"$work/base.environments" && environments_at HEAD >"$work/head.environments"; } 2>"$work/error"; then
    fail 'The checkout lacks the base commit: fetch the whole history' "$work/error"
    return
  fi
  if [[ ! -s $work/head.environments ]]; then
    echo 'Set HONUA_DIRECTORY to the folder that contains environments/.' >"$work/error"
    fail 'No environments found' "$work/error"
    return
  fi
  sort -u "$work/base.environments" "$work/head.environments" >"$work/environments"
  while IFS= read -r -u 3 environment; do
    case $(verdict head HEAD "$environment") in
      valid) check_valid "$environment" ;;
      invalid) check_invalid "$environment" ;;
      *) fail "\`$environment\` could not be checked" "$work/error" ;;
    esac
  done 3<"$work/environments"
}

# An invalid environment makes the command fail, but the page still has the others.
write_page() {
  [[ -n ${PAGE:-} && -s $work/changed ]] || return 0
  honua plan . --from "$base" -o html >"$work/page" || true
  [[ -s $work/page ]] || return 0
  mv "$work/page" "$PAGE"
  [[ -z ${PAGE_URL:-} ]] || printf '[See the changes on a map](%s)\n\n' "$PAGE_URL"
}

shorten() { # FILE BYTES: whole lines only
  LC_ALL=C awk -v most="$2" '
    { size += length($0) + 1 }
    size > most { print "\n**The rest is too long for this place. The log of the job has all of it.**"; exit }
    { print }' "$1"
}

call() { # METHOD ADDRESS [OPTION…]: the answer is in $work/answer, its status in $status
  local method=$1 address=$2
  shift 2
  # The header is read from a file, so that no list of processes shows it.
  status=$(curl --silent --max-time 60 --request "$method" --header @<(printf '%s\n' "$AUTH") --header 'Content-Type: application/json' \
    --output "$work/answer" --write-out '%{http_code}' "$@" "$address") || true
  [[ $status == 2* ]]
}

earlier_comments() {
  local page first before=''
  for ((page = 1; ; page++)); do
    call GET "$COMMENTS?per_page=100&limit=100&page=$page" --retry 3 || return 1
    first=$(jq -r '.[0].id // empty' "$work/answer") || return 1
    [[ -z $first || $first == "$before" ]] && return # after the last page; Gitea has only one and answers with it again
    before=$first
    mapfile -t -O "${#ids[@]}" ids < <(jq -r --arg mark "$mark" '.[] | select(.body // "" | startswith($mark)) | .id' "$work/answer")
  done
}

comment() {
  local id ids=()
  earlier_comments || return 1
  for id in "${ids[@]}"; do
    call "$UPDATE" "${COMMENT/%ID/$id}" --retry 3 --data "@$work/body.json" && return
    [[ $status == 40[34] ]] || return 1 # these say that it is somebody else's comment
  done
  call POST "$COMMENTS" --data "@$work/body.json"
}

check_request
{
  echo "$mark"
  write_page
  cat "$work/broken" "$work/changed"
  if ((${#unchanged[@]} > 20)); then
    echo "Nothing changes in ${#unchanged[@]} environments."
  elif ((${#unchanged[@]} > 0)); then
    printf 'Nothing changes in:'
    printf ' `%s`' "${unchanged[@]}"
    echo
  fi
} >"$work/body"
cat "$work/body"
[[ -z ${GITHUB_STEP_SUMMARY:-} ]] || shorten "$work/body" 1000000 >>"$GITHUB_STEP_SUMMARY"
shorten "$work/body" "$longest" | jq --raw-input --slurp '{body: .}' >"$work/body.json"
comment || echo "The plan could not be written into a comment (status $status). The token of this job may lack the right to comment, as it does for forks." >&2
[[ ! -s $work/broken ]]
