#!/usr/bin/env bash
# Writes the packages of this checkout to a folder, dist without an argument. For each of SYSTEMS and ARCHITECTURES there is an
# archive and an SBOM, and for Linux also a .deb and an .rpm. SHA256SUMS lists them all, and the Helm chart. The same commit gives
# the same bytes. LDFLAGS, as the Makefile has them, name the version in the program. It needs helm, which make packages builds.
set -euo pipefail
umask 022
cd "$(dirname "$0")/../.."
out=${1:-dist}
mkdir -p "$out"
out=$(realpath "$out")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH CGO_ENABLED=0 LC_ALL=C TZ=UTC
# Packages sort by version: builds without a tag precede the next release, and follow each other by the time of their commit.
tag=$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null | sed 's/^v//; s/-/~/g') || true
next=$(sed -n 's/^const Next = "\(.*\)"$/\1/p' internal/buildinfo/buildinfo.go)
committed=$(git log -1 --format=%cd --date=format-local:%Y%m%d%H%M%S)
export PACKAGE_VERSION=${PACKAGE_VERSION:-${tag:-$next~dev.$committed.g$(git rev-parse --short=7 HEAD)}}

name() { echo "honua_${PACKAGE_VERSION}_${system}_$1"; }

documents() {
  go run -tags manual -ldflags "${LDFLAGS:-}" ./cmd/honua "$work/documents"
  gzip -9n "$work"/documents/man/*.1
}
program() { # program ARCHITECTURE: builds the program for $system, and writes its SBOM
  local stage=$work/$(name "$1") binary=bin/honua
  [[ $system != windows ]] || binary=honua.exe
  mkdir -p "$stage"
  GOOS=$system GOARCH=$1 bash internal/tools/build.sh -trimpath -buildvcs=false -ldflags "${LDFLAGS:-}" -o "$stage/$binary" ./cmd/honua
  (cd internal/tools && go run ./sbom -check -version "$PACKAGE_VERSION" -o "$stage/honua.spdx.json" "$stage/$binary")
  cp "$stage/honua.spdx.json" "$out/$(name "$1").spdx.json"
}
tarball() { # tarball NAME: adds the completions and man pages, and writes the archive
  mkdir "$work/$1/completions"
  cp "$work"/documents/honua.* "$work/$1/completions"
  cp -r "$work/documents/man" "$work/$1"
  tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --mode=go-w,a+rX -cf - "$1" | gzip -6n >"$out/$1.tar.gz"
}
pack_darwin() { tarball "$(name "$1")"; }
pack_windows() { # git writes a zip archive with the time of the commit
  local name
  name=$(name "$1")
  git archive --format=zip --prefix="$name/" --add-file="$work/$name/honua.exe" --add-file="$work/$name/honua.spdx.json" --output="$out/$name.zip" HEAD CHANGELOG.md
}
pack_linux() { # pack_linux ARCHITECTURE: writes the archive, the .deb and the .rpm
  local name
  name=$(name "$1")
  export ARCH=$1 STAGE=$work/$name
  mkdir -p "$STAGE/deploy/systemd"
  cp deploy/install.sh deploy/rolling-restart.sh deploy/github-app-token.sh "$STAGE/deploy"
  cp deploy/systemd/honua.{service,sysusers} "$STAGE/deploy/systemd"
  tarball "$name"

  # In a package, the unit runs the packaged program. Its first two lines are about install.sh, and are replaced.
  sed -e '1,2c# One Honua node. Changes of your own go into a drop-in: sudo systemctl edit honua.' \
    -e 's|/usr/local/bin/honua|/usr/bin/honua|' deploy/systemd/honua.service >"$STAGE/honua.service"
  for packager in deb rpm; do
    go tool -modfile=internal/tools/nfpm/go.mod nfpm package --config deploy/packages/nfpm.yaml --packager "$packager" --target "$out/"
  done
}
chart() { # a chart's version is semantic, so a prerelease follows a hyphen
  local version=${PACKAGE_VERSION//\~/-}
  helm package deploy/helm/honua --version "$version" --app-version "$version" --destination "$out"
}
together() { # together FUNCTION ARGUMENT…: runs the function for all arguments at the same time; fails if one fails
  local function=$1 jobs=() job
  shift
  for argument in "$@"; do "$function" "$argument" & jobs+=($!); done
  for job in "${jobs[@]}"; do wait "$job"; done
}

read -ra architectures <<<"${ARCHITECTURES:-amd64 arm64}"
rm -f "$out"/honua[-_]* "$out/SHA256SUMS"
documents
chart
for system in ${SYSTEMS:-linux darwin windows}; do
  together program "${architectures[@]}"
  together "pack_$system" "${architectures[@]}"
done
(cd "$out" && sha256sum honua[-_]* >SHA256SUMS)
ls -l "$out"
