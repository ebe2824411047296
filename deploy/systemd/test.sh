#!/usr/bin/env bash
# Installs three hosts with systemd exactly as the documentation says, as an operator who has sudo: it runs the blocks
# that are marked `console systemd NAME`. Under load through the documented proxy, it cuts a machine's power, moves to a new CA,
# changes settings and ports, renews the certificates, upgrades, replaces a machine, grows and shrinks.
# Then it kills and stops nodes, fills a disk, and reinstalls in other ways. testing/apply.sh interrupts and misleads
# honua cluster apply, and testing/lifecycle.sh takes a cluster with a PostGIS layer from the last release to a total loss.
# The hosts are containers in which systemd is the first process. Needs root, Docker, Go, git, jq and debootstrap with a
# Debian mirror. HONUA_TEST_ROOT names a tar file that keeps the root of the hosts for the next run. SUITE is a release
# other than bookworm, and MIRROR another mirror.
set -euo pipefail
cd "$(dirname "$0")/../.."
exec </dev/null

project=honua-systemd-$$
image=$project-host network=$project
work=$(mktemp -d)
nodes=(node1 node2 node3)
declare -A ip=([node1]=10.0.0.1 [node2]=10.0.0.2 [node3]=10.0.0.3 [node4]=10.0.0.5)
repository=your-org/honua-config.git
exports=: # the variables that the operator has exported

source deploy/testing.sh
fail() { echo "test.sh: $*" >&2; return 1; }
finish() {
  local code=$? host
  if ((code != 0)); then
    echo "FAILED; the ends of the journals:" >&2
    for host in "${nodes[@]}"; do
      docker exec "$project-$host" sh -c 'systemctl status honua -n 0; journalctl -u honua -n 25 --no-pager' >&2 || true
    done
  fi
  for host in git operator proxy database node4 "${nodes[@]}"; do docker rm -f -v "$project-$host" >/dev/null 2>&1 || true; done
  docker network rm "$network" >/dev/null 2>&1 || true
  docker rmi -f "$image" >/dev/null 2>&1 || true
  rm -rf "$work"
  exit "$code"
}
trap finish EXIT

# as USER HOST COMMANDS: runs commands in a shell on a host.
as() { timeout 600 docker exec -i -u "$1" -w / "$project-$2" bash -euo pipefail -c "$3"; }
root() { as root "$@"; }
# Operators work in this folder.
admin() { as admin "$1" "cd ~/honua-gitops; $2"; }
operator() { admin operator "$exports; $1"; }

# run HOST MARK [SED]: runs the documentation's commands with this mark on a host, as its operator.
run() {
  local commands
  commands=$(documented "$2" | sed "${3:-}" | sed '/^honua cluster apply/s/$/ <<<yes 2>\&1/')
  echo "$2" >>"$work/ran"
  sed "s/^/$1\$ /" <<<"$commands"
  if [[ $1 == operator ]]; then operator "$commands"; else admin "$1" "$commands"; fi >"$work/said" 2>&1 || {
    cat "$work/said" >&2
    fail "$1: the commands marked console $2 failed"
  }
  ok "$2, on $1"
}
# shown MARK: the last commands printed what the documentation shows.
shown() { printed "$1" <(tr -d '\r' <"$work/said") || fail "they printed: $(<"$work/said")"; }
# This sed script for run gives an approval a terminal, and confirms it there.
confirm='/deployment approve/s|.*|NO_COLOR=1 TERM=dumb script -qec "&" /dev/null <<<yes|'
here() { # here HOST: prints the sed script that changes the commands for node1 to those for another host
  echo "s/node1/$1/g; /^\\(scp\\|ssh\\) /s/10\\.0\\.0\\.1/${ip[$1]}/; s/--advertise 10\\.0\\.0\\.1/--advertise ${ip[$1]}/"
}
# refused HOST ARCHIVE PATTERN: the installation fails with such a message, and installs no settings.
refused() {
  ! operator "scp bin/honua prod/$2 ${ip[$1]}: && ssh ${ip[$1]} sudo ./honua node install $2" >"$work/said" 2>&1 || fail "$1 accepted $2"
  grep -q "$3" "$work/said" || fail "$1 does not say $3: $(<"$work/said")"
  root "$1" 'test ! -e /etc/honua/appsettings.Production.json'
  ok "$1 says: $3"
}
# add_deploy_key adds the key that the last commands printed to the repository.
add_deploy_key() { grep -o 'ssh-ed25519 .*' "$work/said" | tail -n 1 | as git git 'cat >>~/.ssh/authorized_keys'; }
cluster_id() { operator 'honua cluster status -o json' | jq -er .clusterId; }
serial() { root "$1" 'openssl s_client -alpn h2 -connect 127.0.0.1:7700 2>/dev/null || true' | root "$1" 'openssl x509 -noout -serial'; }
renewed() { [[ $(serial "$1") == "$(operator "openssl x509 -noout -serial -in $2/$1.pem")" ]]; }
# renew DIRECTORY: renews all certificates. Each node has to present its new one without a restart.
renew() {
  local name pid once=''
  for name in "${nodes[@]}"; do
    pid=$(of "$name" MainPID)
    run operator 'systemd renew' "$once s/prod/$1/; $(here "$name")"
    [[ -n $once || $1 != prod ]] || shown 'systemd renew'
    eventually "$name presents its new certificate" renewed "$name" "$1"
    is "$name" MainPID "$pid"
    once='/tls renew/d;'
  done
}

# edit FILE FILTER: changes a JSON file of the operator with jq.
edit() { operator "jq '$2' $1 >edited; mv edited $1"; }
# processes prints what identifies the process of each node, and footprint also its files.
processes() { local name; for name in "${nodes[@]}"; do of "$name" InvocationID; done; }
footprint() {
  local name
  processes
  for name in "${nodes[@]}"; do root "$name" 'find /etc/honua /usr/local/bin -type f -printf "%p %T@\n" | sort'; done
}
# settled [DIRECTORY [FLAGS]]: a second run of cluster apply changes nothing.
settled() {
  local before
  before=$(footprint)
  operator "honua cluster apply --dir ${1:-prod} ${2:-} --exit-code" >"$work/again" 2>&1 || fail "a second run: $(<"$work/again")"
  [[ $(footprint) == "$before" ]] || fail 'a second run changed a host'
  ok 'a second run changes nothing'
}
# all_run FILE: every node's process is from the operator's binary.
all_run() {
  local name
  for name in "${nodes[@]}"; do
    [[ $(as honua "$name" "sha256sum </proc/$(of "$name" MainPID)/exe") == "$(operator "sha256sum <$1")" ]] || fail "$name does not run $1"
  done
  ok "all nodes run $1"
}

# of HOST PROPERTY: prints a property of the unit.
of() { root "$1" "systemctl show honua -p $2 --value"; }
is() { [[ $(of "$1" "$2") == "$3" ]] || fail "$1: $2 is $(of "$1" "$2"), not $3"; }
logged() { root "$1" "journalctl -u honua -o cat --no-pager ${2:+--after-cursor '$2'}" | grep -E "$3"; }
cursor() { root "$1" 'journalctl -n 0 --show-cursor -q' | sed -n 's/^-- cursor: //p'; }
status() { of "$1" StatusText | grep -E "$2"; }
alone() { serves "$1" "$2" && operator 'honua cluster status -o json' | jq -e '.hasQuorum and (.servers | length == 1)'; }
led_without() { local now; now=$(leader) && [[ $now != "$1" ]]; }
stop() { # stop HOST: stops the node, which has to end without an error within ten seconds
  local begun=$SECONDS
  root "$1" 'systemctl stop honua'
  ((SECONDS - begun <= 10)) || fail "$1 took $((SECONDS - begun)) s to stop"
  is "$1" Result success
  is "$1" ExecMainStatus 0
  ok "$1 stopped within $((SECONDS - begun)) s"
}
# confined HOST: checks that the kernel applies the unit's restrictions to the process.
confined() {
  local status
  status=$(root "$1" "grep -E '^(Uid|NoNewPrivs|Seccomp|Cap...):' /proc/$(of "$1" MainPID)/status" | tr -s '[:space:]' ' ')
  for want in 'NoNewPrivs: 1' 'Seccomp: 2' 'CapPrm: 0000000000000000' 'CapEff: 0000000000000000' 'CapBnd: 0000000000000000'; do
    [[ $status == *"$want"* ]] || fail "the process has not $want: $status"
  done
  ok "the process of $1 has no capabilities, a filter of system calls, and can get none"
}
# probe HOST USER WANT: checks what a shell can do that runs in place of the service. If it runs as root without
# capabilities, only the sandbox can stop it, and not the owner of a file.
probe() {
  local said
  root "$1" "cat >/etc/probe.sh
    sed -e 's/^Type=.*/Type=oneshot/; s/^User=.*/User=$2/; s/^Group=.*/Group=$2/; s|^ExecStart=.*|ExecStart=/bin/sh /etc/probe.sh|' \
      -e '/^\(Restart\|RestartSec\|WatchdogSec\|NotifyAccess\|ExecReload\)=/d' /etc/systemd/system/honua.service >/run/systemd/system/probe-$2.service
    systemctl daemon-reload; systemctl start probe-$2" <deploy/systemd/testing/probe.sh
  said=$(root "$1" "journalctl -u probe-$2 -o cat --no-pager _COMM=sh + _COMM=find
    rm -f /run/systemd/system/probe-$2.service /etc/probe.sh; systemctl daemon-reload" | sort -u | paste -sd ,)
  [[ $said == "$3" ]] || fail "in the place of the service $2: ${said:-nothing}"
  ok "in the place of the service $2: ${3:-nothing}"
}
restarted() { # restarted HOST BEFORE: systemd has restarted the unit more often than BEFORE, and it is active
  (($(of "$1" NRestarts) > $2)) && is "$1" ActiveState active
}
data=environments/common/data/cities.geojson
serves() { # serves HOST COMMIT: the node serves the content of the commit, with its data
  local address="${ip[$1]}:7700" name
  name=$(as git git "git -C ~/$repository show $2:$data" | jq -r '.features[0].properties.name')
  operator "honua environment show production --stale -o json --address $address" | jq -e --arg c "$2" '.deployedCommit == $c' &&
    root "$1" 'curl -fsS http://127.0.0.1:5000/health/ready' | jq -e '.environments[0] | .servedIndex > 0 and .servedIndex == .activeIndex' &&
    root "$1" 'curl -fsS http://127.0.0.1:5000/ogc/collections/cities/items/1' | jq -e --arg name "$name" '.properties.name == $name'
}
approved() { # approved COMMIT [HOST…]: approves what waits, and succeeds when these nodes, or all, serve the commit
  local commit=$1 id node
  shift
  (($#)) || set -- "${nodes[@]}"
  for id in $(operator 'honua deployment list -o json' | jq -r '.deployments[] | select(.state == "AwaitingApproval") | .id'); do
    operator "honua deployment approve $id --async" || true
  done
  for node in "$@"; do serves "$node" "$commit" || return; done
}
leader() { operator 'honua cluster status -o json' | jq -er .leaderId; }
well() { operator 'honua cluster status -o json' | jq -e '.hasQuorum and (.servers | length == 3 and all(.healthy and .voter))'; }
follower() { local lead node; lead=$(leader); for node in "${nodes[@]}"; do [[ $node == "$lead" ]] || { echo "$node"; return; }; done; }
commit() { # commit TITLE: commits a changed title and changed data, and prints the commit
  as git git "rm -rf /tmp/config && git clone -q /home/git/$repository /tmp/config && cd /tmp/config &&
    sed -i 's/\"title\": \"[^\"]*\"/\"title\": \"$1\"/' environments/production/metadata.json &&
    sed -i '/\"id\": 1,/s/\"name\": \"[^\"]*\"/\"name\": \"$1\"/' $data &&
    git -c user.name=Ada -c user.email=ada@example.com commit -qam '$1' && git push -q origin HEAD:main && git rev-parse HEAD"
}

# host NAME ADDRESS FLAGS…: starts a container with systemd as its first process, and with its own cgroup.
host() {
  local name=$1 address=$2
  shift 2
  docker run -d --name "$project-$name" --hostname "$name" --network "$network" --network-alias "$name" --ip "$address" \
    --cap-add SYS_ADMIN --security-opt seccomp=unconfined --security-opt apparmor=unconfined --cgroupns=private \
    -e container=docker --stop-signal SIGRTMIN+3 --tmpfs /run --tmpfs /tmp "$@" "$image" >/dev/null
}
running() { root "$1" 'systemctl is-system-running' | grep -qx running; }
admin_key() { as admin operator 'cat ~/.ssh/id_ed25519.pub'; }
# machines HOST…: destroys the machines of these nodes, and starts empty ones that the operator can log in to.
machines() {
  local name disk
  for name in "$@"; do docker rm -f -v "$project-$name" >/dev/null 2>&1 || true; done
  for name in "$@"; do
    disk=(-v /var/honua)
    [[ $name != node3 ]] || disk=(--tmpfs /var/honua:size=256m) # it will be full later
    host "$name" "${ip[$name]}" "${disk[@]}"
  done
  for name in "$@"; do
    eventually "systemd runs on $name" running "$name"
    admin_key | as admin "$name" 'mkdir -m 700 ~/.ssh ~/honua-gitops; cat >~/.ssh/authorized_keys'
    eventually "$name accepts SSH" operator "ssh-keyscan $name ${ip[$name]} >>~/.ssh/known_hosts"
  done
}
# deploys_under_load waits until the load has deployed two more commits.
deploys_under_load() {
  local before
  before=$(operator 'wc -l <load/commits')
  eventually 'the load deploys more commits' operator "[[ -s load/failures ]] || ((\$(wc -l <load/commits) >= $before + 2))"
  operator '! grep . load/failures' || fail 'the load had failures'
}

# start_readers [LAYER] has four clients read a layer through the proxy, for at most five minutes. Each request gets 30 seconds.
start_readers() {
  operator "layer=${1:-cities}"'; rm -rf readers; mkdir readers; touch readers/answers
    for n in 1 2 3 4; do (
      while [[ ! -e readers/stop ]] && ((SECONDS < 300)); do
        curl -s -o /dev/null --max-time 40 -w "%{http_code} %{time_total}\n" https://gis.example.org/geo/ogc/collections/$layer/items || true
        sleep 0.1
      done
      touch readers/stopped$n
    ) >>readers/answers 2>&1 </dev/null & done'
  eventually 'the readers get answers' operator '(($(wc -l <readers/answers) >= 20))'
}
stop_readers() {
  operator 'touch readers/stop'
  eventually 'the readers have stopped' operator 'ls readers/stopped{1,2,3,4}'
  operator '! grep -v "^200 " readers/answers' || fail 'requests failed, or took over 40 seconds'
  ok "all $(operator 'wc -l <readers/answers') requests were answered, within $(operator 'cut -d" " -f2 readers/answers | sort -n | tail -n 1') s"
}

say 'hosts'
for program in docker go git jq debootstrap; do command -v "$program" >/dev/null || fail "there is no $program on this machine"; done
tarball=${HONUA_TEST_ROOT:-$work/root.tar}
[[ -e $tarball ]] || deploy/systemd/testing/root.sh "$tarball"
docker import -c 'CMD ["/bin/sh", "-c", "umount -R /sys/fs/cgroup && mount -t cgroup2 cgroup /sys/fs/cgroup && exec /lib/systemd/systemd"]' \
  "$tarball" "$image" >/dev/null
# The addresses are the same as in the documentation. The bridge has no address, so that this machine can still reach
# its own 10.0.0.1.
docker network create --internal --subnet 10.0.0.0/24 --gateway 10.0.0.254 -o com.docker.network.bridge.inhibit_ipv4=true "$network" >/dev/null
host git 10.0.0.8 --network-alias github.com
host operator 10.0.0.9
host proxy 10.0.0.10 --network-alias gis.example.org
for name in git operator proxy; do eventually "systemd runs on $name" running "$name"; done
root git 'systemctl --version | sed -n 1p'

say 'what the reader has: a checkout, an account at the Git host, and ssh to each host'
as admin operator 'mkdir ~/honua-gitops; ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519'
tar -c deploy | docker exec -i -u admin "$project-operator" tar -xC /home/admin/honua-gitops
admin_key | as git git "mkdir -m 700 ~/.ssh; cat >~/.ssh/authorized_keys; git init -q --bare -b main ~/$repository"
as admin operator 'ssh-keyscan -H github.com >~/.ssh/known_hosts 2>/dev/null'
machines "${nodes[@]}"

say 'a binary and a repository'
# This machine has Go, and builds the program for the reader.
documented 'systemd build' | grep '^make' | bash -euo pipefail
tar -c bin/honua | docker exec -i -u admin "$project-operator" tar -xC /home/admin/honua-gitops
run operator 'systemd build' '/^make/d'
run operator 'systemd repository'

say 'three nodes, in the order of docs/operations/install-linux.md'
run operator 'systemd init'
shown 'systemd init'
refused node2 node1.tar.gz 'this archive is for node1 at 10.0.0.1, but this machine has .*10.0.0.2'
refused node1 node1.tar.gz 'Add this key to the repository'
add_deploy_key
run operator 'systemd apply-install'
shown 'systemd apply-install'
settled
run operator 'systemd approve' "$confirm"
shown 'systemd approve'
grep -q '"type": *"Feature"' "$work/said" || fail "no node serves the example: $(<"$work/said")"
sed -n 's/^```console //p; /^### 4/q' docs/operations/install-linux.md | diff - "$work/ran" || fail 'the guide has other steps'
typed=$(sed -n '/^## Install$/,/^### 4/p' docs/operations/install-linux.md | grep -c '^\$ ')
((typed <= 10)) || fail "the installation takes $typed commands"
ok "a layer is served after $typed commands"
for name in "${nodes[@]}"; do
  is "$name" Type notify
  is "$name" ActiveState active
  is "$name" UnitFileState enabled
  eventually "$name has a backup" root "$name" 'honua cluster snapshot inspect /var/honua/backups/*.snap'
done
operator 'HONUA_CONTEXTS_FILE=/dev/null honua status --address 10.0.0.1 --ca prod/ca.pem && exit 1; (($? == 4))'
ok 'a caller without a certificate is denied'
eventually 'nothing needs attention' operator 'honua status --exit-code'

say 'one URL, as in docs/operations/proxy.md'
sed -n '/^```text nginx$/,/^```$/{/^```/!p}' docs/operations/proxy.md | root proxy 'cat >/etc/nginx/conf.d/honua.conf'
root proxy 'mkdir /etc/nginx/tls; cd /etc/nginx/tls
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout gis.key -out gis.crt \
    -subj /CN=gis.example.org -addext subjectAltName=DNS:gis.example.org 2>/dev/null
  systemctl start nginx; cat gis.crt' | operator 'cat >~/gis.crt; echo "cacert = $HOME/gis.crt" >~/.curlrc'
run operator proxy
shown proxy
run operator 'systemd token'
token=$(grep -Em 1 '^[[:graph:]]{32,}$' "$work/said")
operator "mkdir load; touch load/{commits,failures}; curl -fsS -c load/cookies -d '{\"token\":\"$token\"}' https://gis.example.org/geo/ui/api/session" |
  jq -e '.name == "alice"' >/dev/null
ok 'the reader is signed in to the console'

say 'a colleague gets access'
run operator 'systemd colleague'
token=$(grep -Em 1 '^honua_[[:graph:]]+$' "$work/said")
operator "curl -fsS -d '{\"token\":\"$token\"}' https://gis.example.org/geo/ui/api/session" | jq -e '.name == "grace"' >/dev/null
# The Git host stands in for the colleague's workstation.
root git 'install /dev/stdin /usr/local/bin/honua' <bin/honua
operator 'tar -cC prod --mode 644 ca.pem grace.pem grace.key' | as admin git 'mkdir ~/honua-gitops; tar -xC ~/honua-gitops'
run git 'systemd context'
admin git 'honua environment sync production; honua token list && exit 1; (($? == 4))'
ok 'the colleague may deploy, and is no admin'

say 'secrets that the node can read, and one that it cannot'
run node1 admin-token
run node1 webhook '1!d'
root node1 "printf '%s\n' 'GitOps__Webhook__Secret=\${file:/etc/honua/webhook-secret}' >/etc/honua/honua.env; systemctl restart honua"
eventually 'all is well' well
run node1 webhook '1d'
as honua node1 'test -r /etc/honua/admin.token'
root node1 'chown root /etc/honua/webhook-secret'
eventually 'status names the secret' operator 'honua status | grep "GitOps.Webhook.Secret cannot be read.*permission denied"'
root node1 'chown honua /etc/honua/webhook-secret'
eventually 'nothing needs attention' operator 'honua status --exit-code'

say 'behind the proxy, the leader loses power'
# The small disk of node3 is in memory, and would not survive.
[[ $(leader) != node3 ]] || operator 'honua cluster transfer-leader node1'
old=$(leader)
start_readers
# The pause leaves requests in progress. Without its network, the machine can then neither close nor refuse a connection.
docker pause "$project-$old" >/dev/null
eventually 'the others have a leader' led_without "$old"
docker network disconnect "$network" "$project-$old"
docker kill "$project-$old" >/dev/null
operator "curl -fsS --fail-early --max-time 40 'https://gis.example.org/geo/ogc/collections/cities/items?f=csv&limit=[1-9]'" >/dev/null
stop_readers
root proxy 'grep -q "timed out.*while reading response header" /var/log/nginx/error.log' || fail 'no request was in progress'
docker network connect --ip "${ip[$old]}" --alias "$old" "$network" "$project-$old"
docker start "$project-$old" >/dev/null
eventually "$old is back" well

say 'the repository moves'
as git git "mv ~/$repository ~/your-org/maps.git"
repository=your-org/maps.git
run operator 'systemd move'
eventually 'the cluster reads the new repository' operator 'honua environment sync production'
settled

say 'the cluster directory is lost, and the nodes move to a new CA'
founded=$(cluster_id)
start_readers
operator 'rm -r prod'
run operator 'systemd new-directory'
as git git 'sed -i 1!d ~/.ssh/authorized_keys' # only the operator's own key stays
add_deploy_key
run operator 'systemd lost-settings'
renew prod
run operator 'systemd new-ca'
eventually 'the new deploy key is in use' operator 'honua environment sync production'
stop_readers
eventually 'nothing needs attention' operator 'honua status --exit-code'
[[ $(cluster_id) == "$founded" ]] || fail 'this is another cluster'
operator 'cat prod/ca.pem' | admin git 'cat >ca.pem'
admin git '! honua status' || fail 'a certificate of the old CA still works'
admin git "HONUA_CONTEXTS_FILE=/dev/null HONUA_TOKEN=$token honua status --address 10.0.0.1 --ca ca.pem" >/dev/null
ok 'old certificates are refused, and tokens still work'

say 'under load: edit the directory, and apply'
operator "setsid -f deploy/systemd/testing/load.sh https://gis.example.org/geo git@github.com:$repository >/dev/null 2>>load/failures"
deploys_under_load
# The lost settings came from a node's file. These keys of it belong to that node.
edit prod/settings.json 'del(.Cluster, .Api.GrpcAddress, .Api.HttpAddress)'
started=$(processes)
edit prod/settings.json '.GitOps.HistoryLimit = 500 | .Serilog.MinimumLevel.Override.gossip = "Warning"'
run operator 'systemd apply-change'
operator 'honua settings show -o json' | jq -e '.gitOps.historyLimit == 500' >/dev/null
for name in "${nodes[@]}"; do eventually "$name has reloaded" logged "$name" '' 'log levels were read again'; done
run operator 'systemd apply-renew'
for name in "${nodes[@]}"; do eventually "$name presents its new certificate" renewed "$name" prod; done
# This certificate is the newest one, and has no time left.
operator 'openssl x509 -x509toreq -copy_extensions copy -in prod/node2.pem -key prod/node2.key -out node2.csr
  openssl x509 -req -copy_extensions copy -in node2.csr -CA prod/ca.pem -CAkey prod/ca.key -days 0 -out prod/node2.pem' 2>/dev/null
run operator 'systemd apply-change'
operator 'openssl x509 -noout -checkend 30000000 -in prod/node2.pem' >/dev/null
eventually 'node2 presents the certificate that was due' renewed node2 prod
[[ $(processes) == "$started" ]] || fail 'a node was restarted without need'
settled
deploys_under_load

edit prod/settings.json '.Ui.PublicUrl = .Api.PublicUrl | .Api.PublicUrl = "https://maps.example.org/geo"'
run operator 'systemd apply-change'
shown 'systemd apply-change'
for name in "${nodes[@]}"; do root "$name" 'curl -fsS http://127.0.0.1:5000/ogc/collections' | grep -c https://maps.example.org/geo >/dev/null; done
settled
deploys_under_load

root proxy "sed -i '/10.0.0.2:5000/{p;s/5000/8080/}' /etc/nginx/conf.d/honua.conf; systemctl reload nginx"
edit prod/nodes.json '.[1] += {port: 7800, httpPort: 8080}'
run operator 'systemd apply-change'
operator 'curl -fsS http://10.0.0.2:8080/health/live; honua cluster status --address 10.0.0.2:7800' >/dev/null
settled
deploys_under_load
edit prod/nodes.json '.[1] |= (.port = 7700 | del(.httpPort))'
run operator 'systemd apply-change'
operator 'curl -fsS http://10.0.0.2:5000/health/live' >/dev/null
root proxy 'sed -i /:8080/d /etc/nginx/conf.d/honua.conf; systemctl reload nginx'

operator 'cp bin/honua honua.first; { cat honua.first; echo another build; } >bin/honua'
run operator 'systemd apply-upgrade'
all_run bin/honua
settled prod '--binary bin/honua'
deploys_under_load
run operator 'systemd apply-downgrade'
operator 'mv honua.first bin/honua'
all_run bin/honua
deploys_under_load

machines node4
operator "honua cluster add-node --dir prod node4=${ip[node4]}; honua cluster apply --dir prod --yes" >/dev/null
operator 'honua cluster status -o json' | jq -e '.servers | length == 4 and all(.voter)' >/dev/null
deploys_under_load
[[ $(leader) != node4 ]] || operator 'honua cluster transfer-leader node1'
operator 'honua cluster remove node4 --dir prod --yes' >/dev/null
machines node4
run operator 'systemd apply-renew'
root node4 'test ! -e /etc/honua'
operator "test ! -e prod/node4.pem; ! grep -F ${ip[node4]} ~/.config/honua/contexts.json"
ok 'a removed node is neither renewed nor installed again'
docker rm -f -v "$project-node4" >/dev/null

[[ $(leader) == node3 ]] || operator 'honua cluster transfer-leader node3'
ip[node3]=10.0.0.4
machines node3
run operator 'systemd apply-replace'
eventually 'the new machine is a voter' well
settled
root proxy 'sed -i s/10.0.0.3:/10.0.0.4:/ /etc/nginx/conf.d/honua.conf; systemctl reload nginx'
deploys_under_load

say 'under load: the wiped founder is reinstalled, even with --new-cluster'
machines node1
run operator 'systemd nodes' '/node1/!d; /^ssh/s/$/ --new-cluster/'
eventually 'the founder is a voter again' well
[[ $(root node1 'jq -r .clusterId /var/honua/cluster/lineage.json') == "$founded" ]] || fail 'node1 created a second cluster'
deploys_under_load
operator 'touch load/stop'
eventually 'the load has stopped' operator 'test -e load/stopped'
operator '! grep . load/failures' || fail 'the load had failures'
root proxy "awk '\$9 != 200 { print; failed = 1 } END { exit failed }' /var/log/nginx/access.log" || fail 'requests failed'
ok "none of $(root proxy 'wc -l </var/log/nginx/access.log') requests through the proxy failed"
# deployed_once: each commit has one completed deployment, and the cluster has activated nothing else.
deployed_once() {
  operator 'git -C config rev-list HEAD' | sort >"$work/commits"
  operator 'honua deployment list -e production --limit 0 -o json' | jq -r '.deployments[] | "\(.commit) \(.state)"' | sort |
    diff - <(sed 's/$/ Completed/' "$work/commits") &&
    root node2 'curl -fsS http://127.0.0.1:5000/health/ready' | jq -e ".environments[0].activeIndex == $(wc -l <"$work/commits")"
}
eventually 'each commit was deployed once' deployed_once
for name in "${nodes[@]}"; do
  root "$name" 'cat /var/honua/cluster/journal.jsonl' |
    jq -se 'map(select(.phase == "Active").digest) | length > 0 and length == (unique | length)' >/dev/null || fail "$name activated a version twice"
done
ok "no node activated one of the $(wc -l <"$work/commits") commits twice"

say 'more commits'
for name in "${nodes[@]}"; do root "$name" 'echo GitOps__Watcher__PollIntervalSeconds=2 >>/etc/honua/honua.env; systemctl restart honua'; done
eventually 'all is well' well
polls() { logged "$(leader)" '' 'every 2 seconds'; }
eventually 'the leader has the settings of honua.env' polls
first=$(commit Towns)
eventually "all serve $first" approved "$first"
for name in "${nodes[@]}"; do
  eventually "systemctl status of $name says what it serves" status "$name" '^serving production \(activation [0-9]+\); leader node'
done
eventually 'all is well' well

say 'hardening'
root node1 'systemd-analyze security honua --no-pager --threshold=20' | tail -n 1
confined node1
probe node1 honua '/tmp,/var/tmp,writes to /var/honua'
probe node1 root ''

say 'reload'
pid=$(of node1 MainPID) from=$(cursor node1)
root node1 "sed -i 's/\"Information\"/\"Debug\"/' /etc/honua/appsettings.Production.json"
run node1 'systemd reload'
eventually 'node1 read its log levels again' logged node1 "$from" '^\[Information\] .*log levels were read again'
next=$(commit Boroughs) # an idle follower has nothing to log
eventually "all serve $next" approved "$next"
eventually 'node1 logs at Debug' logged node1 "$from" '^\[Debug\] '
root node1 "sed -i 's/\"Debug\"/\"Information\"/' /etc/honua/appsettings.Production.json"
run node1 'systemd reload'
is node1 MainPID "$pid"
is node1 ActiveState active
run node1 'systemd journal'
is node1 OOMPolicy continue

say 'a leader is killed'
old=$(leader) restarts=$(of "$(leader)" NRestarts) from=$(cursor "$(leader)")
root "$old" 'systemctl kill --kill-whom=main -s KILL honua'
eventually "$old is started again" restarted "$old" "$restarts"
logged "$old" "$from" 'status=9/KILL' >/dev/null
next=$(commit Villages)
eventually "all serve $next" approved "$next"
eventually 'all is well' well

say 'a place for backups'
root node1 'echo Backup__Directory=/srv/honua-backups >> /etc/honua/honua.env'
run node1 'systemd drop-in'
eventually 'node1 saves backups there' root node1 'ls /srv/honua-backups/*.snap'
operator 'tar -c bin deploy | ssh node1 tar -xC honua-gitops'
admin node1 'sudo deploy/install.sh; sudo honua node install ~/node1.tar.gz' >/dev/null
root node1 'cat /etc/systemd/system/honua.service.d/override.conf' >/dev/null
eventually 'all is well' well

say 'a node that hangs'
name=$(follower)
root "$name" 'mkdir -p /etc/systemd/system/honua.service.d
  printf "[Service]\nWatchdogSec=6s\n" >/etc/systemd/system/honua.service.d/watchdog.conf; systemctl daemon-reload; systemctl restart honua'
is "$name" WatchdogUSec 6s
eventually 'all is well' well
restarts=$(of "$name" NRestarts) from=$(cursor "$name")
root "$name" 'systemctl kill --kill-whom=main -s STOP honua'
eventually "the watchdog of $name ends it, and it is started again" restarted "$name" "$restarts"
logged "$name" "$from" 'Watchdog timeout' >/dev/null
root "$name" 'rm /etc/systemd/system/honua.service.d/watchdog.conf; systemctl daemon-reload; systemctl restart honua'
is "$name" WatchdogUSec 1min
eventually 'all is well' well

say 'a full disk'
restarts=$(of node3 NRestarts) from=$(cursor node3)
root node3 'fill=$(df --output=avail -B1 /var/honua | tail -n 1); fallocate -l "$fill" /var/honua/fill'
next=$(commit Hamlets)
eventually "node1 and node2 serve $next without node3" approved "$next" node1 node2
eventually 'node3 says that its disk is full' logged node3 "$from" 'no space left on device'
root node3 'curl -fsS http://127.0.0.1:5000/ogc/collections/cities/items/1' >/dev/null
is node3 ActiveState active
is node3 NRestarts "$restarts"
ok 'node3 still serves what it has, in the same process'
root node3 'rm /var/honua/fill'
eventually "node3 rejoins automatically, and serves $next" serves node3 "$next"
eventually 'all is well' well

say 'stopped in order'
old=$(leader)
stop "$old"
eventually 'the others have a leader' led_without "$old"
root "$old" 'systemctl start honua'
is "$old" ActiveState active
eventually 'all is well' well

say 'restarted one after another'
operator 'printf "#!/bin/sh\nssh \"\$HONUA_HOST\" sudo systemctl restart honua\n" >restart.sh; chmod +x restart.sh'
declare -A before
for name in "${nodes[@]}"; do before[$name]=$(of "$name" MainPID); done
run operator rolling
for name in "${nodes[@]}"; do [[ $(of "$name" MainPID) != "${before[$name]}" ]] || fail "$name was not restarted"; done
eventually 'all is well' well

say 'a damaged disk'
run node2 repair
eventually 'all is well' well
eventually "node2 serves $next" serves node2 "$next"

say 'a majority is lost for good'
for name in "${nodes[@]}"; do root "$name" 'systemctl stop honua'; done
run node1 'systemd recover' <<<yes
eventually "node1 serves $next alone" alone node1 "$next"
for name in node2 node3; do run "$name" repair; done
eventually 'all is well' well
for name in "${nodes[@]}"; do eventually "$name serves $next" serves "$name" "$next"; done

say 'what a stopped node has for whoever helps'
root node2 'systemctl stop honua'
run node2 'systemd bundle'
root node2 'systemctl start honua'
eventually 'all is well' well

say 'a host is restarted'
docker restart -t 30 "$project-node1" >/dev/null
eventually 'systemd runs on node1' running node1
eventually "node1 restarts automatically and serves $next" serves node1 "$next"
eventually 'all is well' well

operator 'honua cluster snapshot save backup.snap'

say 'stopped on all hosts'
for name in "${nodes[@]}"; do
  stop "$name"
  others=$(root "$name" 'find /var/honua -not -user honua')
  [[ -z $others ]] || fail "$name: not the node's any more: $others"
done

say 'all machines are lost'
ip[node3]=10.0.0.3
machines "${nodes[@]}"
operator 'honua cluster add-node --dir prod node3=10.0.0.3; honua tls renew --dir prod' >/dev/null
run operator 'systemd nodes' '/^scp/!d'
run operator 'systemd reinstall' '/^ssh/!d'
operator 'honua status' | grep -i paused || fail 'the new cluster is not paused'
run operator 'systemd reinstall' '/^ssh/d'
for name in "${nodes[@]}"; do eventually "$name serves $next" serves "$name" "$next"; done
eventually 'all is well' well

say 'one server, as in docs/operations/one-server.md, grows to three'
as git git "mv ~/$repository ~/your-org/honua-config.git"
repository=your-org/honua-config.git
machines "${nodes[@]}"
run operator 'systemd single'
shown 'systemd single'
add_deploy_key
run operator 'systemd single-node'
# What the reader has: a DNS name, and a certificate where Certbot stores it.
root operator "echo '${ip[node1]} maps.example.org' >>/etc/hosts"
root node1 'mkdir -p /etc/letsencrypt/live/maps.example.org; cd /etc/letsencrypt/live/maps.example.org
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout privkey.pem -out fullchain.pem \
    -subj /CN=maps.example.org -addext subjectAltName=DNS:maps.example.org 2>/dev/null
  cat fullchain.pem' | operator 'cat >>~/gis.crt'
sed -n '/^```text one-server$/,/^```$/{/^```/!p}' docs/operations/one-server.md | operator 'cat >honua.conf'
run operator 'systemd single-https'
run operator 'systemd single-publish' "$confirm"
shown 'systemd single-publish'
grep -q '"https://maps.example.org/ogc/collections/cities' "$work/said" || fail "the layers are not public: $(<"$work/said")"
run operator 'systemd single-token'
token=$(grep -Em 1 '^[[:graph:]]{32,}$' "$work/said")
operator "curl -fsS -d '{\"token\":\"$token\"}' https://maps.example.org/ui/api/session" | jq -e '.name == "alice"' >/dev/null
operator '! curl -fsS https://maps.example.org/metrics' 2>/dev/null || fail 'the metrics are public'
run operator 'systemd single-backup'
operator 'honua cluster snapshot inspect honua.snap' >/dev/null
eventually 'node1 has a backup of its own' root node1 'honua cluster snapshot inspect /var/honua/backups/*.snap'
run operator 'systemd grow'
eventually 'all is well' well
eventually "all serve $next" approved "$next"

settled small

say 'install archives by hand, as in docs/operations/install-manual.md'
machines "${nodes[@]}"
operator 'rm -r prod'
run operator 'systemd init'
add_deploy_key
run operator 'systemd nodes'
shown 'systemd nodes'
operator 'honua context use prod'
eventually 'all is well' well
settled
ip[node3]=10.0.0.4
machines node3
run operator 'systemd replace'
eventually 'the new machine is a voter' well
ip[node3]=10.0.0.3

source deploy/systemd/testing/apply.sh
source deploy/systemd/testing/lifecycle.sh

say 'a manual installation, and its renewal'
machines "${nodes[@]}"
run operator 'systemd certificates'
for name in "${nodes[@]}"; do
  operator "tar -c bin deploy pki/{ca.pem,gossip.key,$name.pem,$name.key} | ssh $name tar -xC honua-gitops"
  run "$name" 'systemd install' "$(here "$name")"
  add_deploy_key
  run "$name" 'systemd start'
done
exports=$(documented 'systemd operator' | grep '^export')
eventually "all serve $next" approved "$next"
run operator 'systemd operator'
run operator 'systemd tunnel' 's|$| >/dev/null 2>\&1|' # the tunnel would keep the output open
run operator 'systemd token'
eventually 'the reader is signed in to the console' signed_in operator "$work/said"
renew pki
for name in "${nodes[@]}"; do root "$name" 'systemctl restart honua'; done
eventually 'all is well' well

grep -oh '^ *```console systemd.*' docs/*/*.md | sed 's/.*console //' | sort -u | while read -r mark; do
  grep -qx "$mark" "$work/ran" || fail "nothing here runs the blocks marked console $mark"
done
say "done: $checks checks, ${SECONDS}s"
