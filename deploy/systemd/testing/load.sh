#!/usr/bin/env bash
# load.sh URL REPOSITORY reads a layer and the console through a proxy, pushes commits from the clone in config, and approves
# them through the proxy. It never repeats a request to the proxy, and prints each failure on standard error. It stops when
# load/stop exists, or after 20 minutes.
set -euo pipefail
url=$1 repository=$2

running() { [[ ! -e load/stop ]] && ((SECONDS < 1200)); }
request() {
  local answer
  answer=$(curl -sS --fail-with-body --max-time 60 -b load/cookies "$@") || echo "$(date +%T) $*: $answer" >&2
}
# honua_quietly prints the CLI's output only if it fails.
honua_quietly() { honua "$@" >load/said 2>&1 || echo "$(date +%T) honua $*: $(<load/said)" >&2; }

read_layers() {
  while running; do
    request --fail-early --rate 20/s "$url/ogc/collections/cities/items?limit=[1-20]"
    request "$url/ui/"
    request --json '{"consistency": "CONSISTENCY_STALE"}' "$url/ui/api/DeploymentService/ListDeployments"
  done
}

deploy() { # deploy NAME
  local commit id
  sed -i "/\"id\": 1,/s/\"name\": \"[^\"]*\"/\"name\": \"$1\"/" config/environments/common/data/cities.geojson
  git -C config -c user.name=Ada -c user.email=ada@example.com commit -qam "$1"
  git -C config push -q "$repository" main
  commit=$(git -C config rev-parse HEAD)
  honua_quietly environment sync production
  id=$(honua deployment list -e production -o json | jq -r --arg commit "$commit" '.deployments[] | select(.commit == $commit).id')
  request --json "{\"id\": \"$id\", \"requestId\": \"$(</proc/sys/kernel/random/uuid)\"}" "$url/ui/api/DeploymentService/ApproveDeployment"
  honua_quietly environment wait production --commit "$commit"
  echo "$commit" >>load/commits
}

read_layers &
for n in {1..190}; do # the history retains 200 deployments
  running || break
  deploy "City $n"
  sleep 4
done
wait
touch load/stopped
