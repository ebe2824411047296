#!/usr/bin/env bash
# Reads a feature through the Service again and again, each time on a new connection, until the file END exists: reads.sh END
# DONE. DONE gets the name in each response. The script fails if any request did.
set -euo pipefail
end=$1 done=$2 failed=0

while [[ ! -e $end ]]; do
  if curl -fsS --max-time 10 -o "$done.response" http://honua/ogc/collections/cities/items/1 2>"$done.error"; then
    jq -r .properties.name "$done.response" >>"$done"
  else
    echo "$(date +%T) failed: $(<"$done.error")" >&2
    failed=$((failed + 1))
  fi
  sleep 0.05
done
((failed == 0))
