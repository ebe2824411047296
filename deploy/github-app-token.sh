#!/usr/bin/env bash
# github-app-token.sh CLIENT_ID INSTALLATION_ID KEY_FILE TOKEN_FILE writes a read-only installation token of a GitHub App to
# TOKEN_FILE. The token expires after an hour. If GitHub does not issue one, the file stays as it is.
# It needs openssl, curl and jq. For GitHub Enterprise Server, set GITHUB_API_URL.
set -euo pipefail
umask 027 # the node reads the token as a member of the folder's group
if (($# != 4)); then
  echo "usage: $0 CLIENT_ID INSTALLATION_ID KEY_FILE TOKEN_FILE" >&2
  exit 2
fi
client=$1 installation=$2 key=$3 file=$4

base64url() { openssl base64 -A | tr '+/' '-_' | tr -d '='; }

now=$(date +%s)
header=$(printf '{"alg":"RS256","typ":"JWT"}' | base64url)
# GitHub accepts a JWT that is valid for ten minutes at most. Backdating it allows for clock drift.
claims=$(jq -cjn --arg iss "$client" --argjson now "$now" '{iss: $iss, iat: ($now - 60), exp: ($now + 300)}' | base64url)
signature=$(printf '%s' "$header.$claims" | openssl dgst -sha256 -sign "$key" | base64url)

trap 'rm -f "$file.new"' EXIT
# The header is read from a file, so that no list of processes shows it.
curl --fail --silent --show-error --max-time 60 --header @<(printf 'Authorization: Bearer %s\n' "$header.$claims.$signature") \
  --header 'Accept: application/vnd.github+json' --header 'Content-Type: application/json' --data '{"permissions":{"contents":"read"}}' \
  "${GITHUB_API_URL:-https://api.github.com}/app/installations/$installation/access_tokens" | jq -ej '.token // error("no token")' >"$file.new"
test -s "$file.new"
mv "$file.new" "$file"
