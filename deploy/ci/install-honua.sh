#!/usr/bin/env bash
# install-honua.sh DIRECTORY puts honua into a directory. It downloads the archive of a release and verifies its checksum.
# Only if there is no archive, as for a commit, does it compile, which needs Go.
#
#   HONUA_VERSION   a version such as 0.7.0, a commit, or latest
#   HONUA_RELEASES  a mirror of the project's releases; optional
set -euo pipefail

version=${HONUA_VERSION:?set it to the version that honua version prints}
releases=${HONUA_RELEASES:-https://github.com/honua-io/honua-gitops/releases}
mkdir -p "$1"
target=$(cd "$1" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  echo "install-honua.sh: $1" >&2
  exit 1
}

compile() {
  echo "There is no archive of honua $version for this machine, so it is compiled." >&2
  GOBIN=$target go install "github.com/honua-io/honua-gitops/cmd/honua@$version"
  exit
}

download() { # FILE: prints the HTTP status
  curl --silent --show-error --location --retry 3 --max-time 300 --output "$work/$1" --write-out '%{http_code}' "$assets/$1"
}

case $version in
  latest) assets=$releases/latest/download ;;
  [0-9]*.* | v[0-9]*.*)
    version=v${version#v}
    assets=$releases/download/$version
    ;;
  *) compile ;;
esac

status=$(download SHA256SUMS)
[[ $status != 404 ]] || compile
[[ $status == 200 ]] || fail "$assets/SHA256SUMS answered with the status $status"
platform=$(uname -sm | tr 'A-Z ' 'a-z_' | sed 's/x86_64/amd64/; s/aarch64/arm64/')
entry=$(grep -m 1 " honua_[^/]*_$platform\.tar\.gz\$" "$work/SHA256SUMS") || compile
read -r expected archive <<<"$entry"

status=$(download "$archive")
[[ $status == 200 ]] || fail "$assets/$archive answered with the status $status"
actual=$(sha256sum "$work/$archive" 2>/dev/null || shasum -a 256 "$work/$archive")
[[ ${actual%% *} == "$expected" ]] || fail "the checksum of $archive is not the one in SHA256SUMS"
tar -xzf "$work/$archive" -C "$work" --strip-components 1
install -m 755 "$work/bin/honua" "$target/honua"
