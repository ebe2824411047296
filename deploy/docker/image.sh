#!/usr/bin/env bash
# image.sh [--push] NAME TAG builds the image NAME:TAG-ARCHITECTURE for each of ARCHITECTURES. It cross-compiles with the Go
# toolchain at hand, so it needs no emulator. With --push, it publishes them together as NAME:TAG and NAME:latest.
set -euo pipefail
cd "$(dirname "$0")/../.."
push=false
if [[ ${1:-} == --push ]]; then
  push=true
  shift
fi
name=${1:?name the image} tag=${2:?name the tag}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

VERSION=${tag#v} COMMIT=$(git rev-parse HEAD) DATE=$(git log -1 --format=%cI)
export VERSION COMMIT DATE
sed -n '/^FROM scratch/,$p' deploy/docker/Dockerfile | sed 's|--from=build ||; s|/rootfs/|.|' >"$work/Dockerfile"
images=()
for architecture in ${ARCHITECTURES:-amd64 arm64}; do
  GOARCH=$architecture deploy/docker/rootfs.sh "$work/$architecture"
  docker build --quiet --platform "linux/$architecture" --tag "$name:$tag-$architecture" --file "$work/Dockerfile" \
    --label org.opencontainers.image.source=https://github.com/honua-io/honua-gitops \
    --label "org.opencontainers.image.version=$VERSION" --label "org.opencontainers.image.revision=$COMMIT" "$work/$architecture"
  images+=("$name:$tag-$architecture")
done

if $push; then
  for image in "${images[@]}"; do
    docker push "$image"
  done
  docker buildx imagetools create --tag "$name:$tag" --tag "$name:latest" "${images[@]}"
fi
