#!/usr/bin/env bash
# proto-check.sh BUF... generates the protobuf code and the OpenAPI document into a temporary directory, and compares them with the committed files.
# The arguments are the command that runs buf. It changes nothing in the working tree.
set -euo pipefail
cd "$(dirname "$0")/../.."

tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
"$@" generate --output "$tmp"

generated() { (cd "$1" && find proto api/console -name '*.pb.go' -o -name openapi.json | LC_ALL=C sort); }
if ! diff <(generated .) <(generated "$tmp"); then
  echo "the set of generated files differs (<: committed, >: expected); run 'make proto'" >&2
  exit 1
fi
generated . | while read -r f; do
  diff -u "$f" "$tmp/$f" || { echo "$f is out of date; run 'make proto'" >&2; exit 1; }
done
echo "generated protobuf code is up to date"
