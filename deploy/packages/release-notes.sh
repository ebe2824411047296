#!/usr/bin/env bash
# release-notes.sh TAG prints the changelog's section for a tag such as v0.5.0. It fails if the checkout was not prepared for
# that release.
set -euo pipefail
cd "$(dirname "$0")/../.."
version=${1#v}

if ! grep -qxF "const Next = \"$version\"" internal/buildinfo/buildinfo.go; then
  echo "Next in internal/buildinfo/buildinfo.go is not $version" >&2
  exit 1
fi
notes=$(awk -v version="$version" '$1 == "##" { inside = $2 == version; next } inside' CHANGELOG.md)
if [[ -z $notes ]]; then
  echo "CHANGELOG.md has no section for $version: rename Unreleased" >&2
  exit 1
fi
for key in version appVersion; do
  if ! grep -qxF "$key: $version" deploy/helm/honua/Chart.yaml; then
    echo "$key in deploy/helm/honua/Chart.yaml is not $version" >&2
    exit 1
  fi
done
# On a release page, links into the manual have to be absolute.
sed -E "s|\]\(([A-Za-z][^:)]*)\)|](https://github.com/honua-io/honua-gitops/blob/$1/\1)|g" <<<"$notes"
