#!/usr/bin/env bash
# stages.sh COMMAND STAGE... [-- STAGE...] runs the stages of .ci/run or make test-release, each of which is a target of
# make. The stages after -- run beside the others, at the lowest priority, and their output comes last.
#
# A failure does not end the run, so that one run finds every failing stage. The summary repeats each of them as COMMAND,
# followed by the stage's name, with the same seed. The seed is random unless HONUA_TEST_SEED is set.
set -euo pipefail
cd "$(dirname "$0")/../.."
repeat=$1
shift
foreground=()
while [[ $# -gt 0 && $1 != -- ]]; do
  foreground+=("$1")
  shift
done
background=("${@:2}")
if [[ ${#foreground[@]} == 0 ]]; then
  echo 'STAGES names no stage' >&2
  exit 2
fi
export HONUA_TEST_SEED=${HONUA_TEST_SEED:-$((RANDOM * 32768 + RANDOM + 1))}
echo "HONUA_TEST_SEED=$HONUA_TEST_SEED"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# run_stages NICENESS STAGE... leaves the result of each stage in a file with its name.
run_stages() {
  local niceness=$1 stage outcome advice
  local TIMEFORMAT='%0Rs (CPU: %0Us user, %0Ss system)'
  for stage in "${@:2}"; do
    printf '\n=== %s\n' "$stage"
    outcome=ok
    advice=''
    if ! { time nice -n "$niceness" "${MAKE:-make}" --no-print-directory "$stage" "FROM=$HONUA_TEST_SEED" 2>&1; } 2>"$work/$stage.time"; then
      outcome=FAILED
      advice="; to repeat it: HONUA_TEST_SEED=$HONUA_TEST_SEED $repeat$stage"
    fi
    echo "$stage: $outcome, $(<"$work/$stage.time")$advice" >"$work/$stage"
    echo "=== $(<"$work/$stage")"
  done
}

# A pipeline waits for both sides, and Ctrl-C reaches both, unlike a job in the background.
run_stages 19 ${background[@]+"${background[@]}"} >"$work/background.log" | run_stages 0 "${foreground[@]}"
cat "$work/background.log"

printf '\n=== summary\n'
stages=("${foreground[@]}" ${background[@]+"${background[@]}"})
failures=0
for stage in "${stages[@]}"; do
  cat "$work/$stage"
  grep -q "^$stage: ok" "$work/$stage" || failures=$((failures + 1))
done
echo "$failures of ${#stages[@]} stages failed, in ${SECONDS}s"
[[ $failures == 0 ]]
