#!/usr/bin/env bash
# Builds the programs of Kubernetes, and the image of its pause container: build.sh PROGRAMS IMAGES. The folder PROGRAMS is kept, because
# the first build takes 20 minutes of CPU time. The others only compare.
set -euo pipefail
programs=$1 images=$2
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CGO_ENABLED=0

version=$(cd test/kubernetes/kube && go list -m -f '{{.Version}}' k8s.io/kubernetes)
nice go build -C test/kubernetes/kube -trimpath -ldflags "-s -w -X k8s.io/component-base/version.gitVersion=$version" -o "$programs/kube" .
nice go build -C test/kubernetes/dns -trimpath -ldflags '-s -w' -o "$programs/dns" .
nice go build -C test/kubernetes/s3 -trimpath -ldflags '-s -w' -o "$programs/s3" .
for name in etcd kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet kubectl; do ln -sf kube "$programs/$name"; done

image() { # image NAME CONTEXT: builds the image of a folder, and writes it to a file. Docker does not keep it.
  local name=$1 id
  id=$(docker build -q -f "$2.Dockerfile" "$2")
  mkdir "$work/image"
  docker save "$id" | tar -xC "$work/image"
  docker rmi -f "$id" >/dev/null
  jq -c --arg name "$name" '.[0].RepoTags = [$name]' "$work/image/manifest.json" >"$work/manifest.json"
  mv "$work/manifest.json" "$work/image/manifest.json"
  tar -cC "$work/image" -f "$images/$(basename "$name").tar" .
  rm -rf "$work/image"
}

mkdir "$work/pause"
go build -C test/kubernetes/kube -trimpath -o "$work/pause/pause" ./pause
printf 'FROM scratch\nCOPY pause /pause\nUSER 65535:65535\nENTRYPOINT ["/pause"]\n' >"$work/pause.Dockerfile"
image honua.test/pause:1 "$work/pause"
