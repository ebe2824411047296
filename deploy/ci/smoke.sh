#!/usr/bin/env bash
# A first test for `honua deployment test`: every layer at HONUA_URL responds with a page of features. Add your own checks.
# It reads with the job's own identity, because staging is private. It needs curl and jq.
set -euo pipefail

token=${HONUA_TOKEN:-}
if [[ -z $token && -n ${HONUA_GITHUB_AUDIENCE:-} ]]; then
  token=$(curl --fail --silent --show-error --header @<(echo "Authorization: Bearer $ACTIONS_ID_TOKEN_REQUEST_TOKEN") \
    "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=$HONUA_GITHUB_AUDIENCE" | jq -r .value)
fi

# The token is in no argument, where other users of the runner could read it.
get() { curl --fail --silent --show-error --header @<(echo "${token:+Authorization: Bearer $token}") "$HONUA_URL/$1"; }

layers=$(get collections | jq -r '.collections[].id')
for layer in $layers; do
  get "collections/$layer/items?limit=1" | jq -e '.type == "FeatureCollection"' >/dev/null
  echo "ok $layer"
done
