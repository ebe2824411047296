#!/usr/bin/env bash
# stages.sh STAGE... runs the stages of make test-release, each of which is a target of make. A failure does not end the run,
# so that one run finds every failing stage. The summary has the command that repeats each of them with the same seed.
set -euo pipefail
cd "$(dirname "$0")/../.."
if [[ $# == 0 ]]; then
  echo 'STAGES names no stage' >&2
  exit 2
fi
export HONUA_TEST_SEED=${HONUA_TEST_SEED:-$((RANDOM * 32768 + RANDOM + 1))}
echo "HONUA_TEST_SEED=$HONUA_TEST_SEED"

summary=''
failures=0
for stage in "$@"; do
  printf '\n=== %s\n' "$stage"
  start=$SECONDS
  if "${MAKE:-make}" --no-print-directory "$stage" "FROM=$HONUA_TEST_SEED"; then
    result="$stage: ok, $((SECONDS - start))s"
  else
    result="$stage: FAILED, $((SECONDS - start))s; to repeat it: HONUA_TEST_SEED=$HONUA_TEST_SEED make test-release STAGES=$stage"
    failures=$((failures + 1))
  fi
  printf '=== %s\n' "$result"
  summary+=$result$'\n'
done

printf '\n=== summary\n%s%d of %d stages failed\n' "$summary" "$failures" $#
[[ $failures == 0 ]]
