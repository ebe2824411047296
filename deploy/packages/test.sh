#!/usr/bin/env bash
# Builds the packages, checks that a second build gives the same bytes, and installs the .deb on three fresh Debian
# hosts with systemd. There, an ordinary user runs honua dev, three configured nodes form a cluster, and an upgrade, a
# removal and a purge do what docs/operations/upgrade.md says. The .rpm is installed, upgraded and removed as well. Needs root,
# debootstrap and rpm. The root of the hosts is kept in the user's cache. SUITE and MIRROR are the same as for
# deploy/systemd/testing/root.sh.
set -euo pipefail
cd "$(dirname "$0")/../.."
exec </dev/null

work=$(mktemp -d)
chmod 755 "$work"
groups=/sys/fs/cgroup
[[ ! -d $groups/unified ]] || groups=$groups/unified
groups=$groups/honua-packages-$$
nodes=(node1 node2 node3)
declare -A launched first
source deploy/testing.sh

fail() { echo "test.sh: $*" >&2; return 1; }
finish() {
  local code=$? name
  for name in "${!first[@]}"; do
    if ((code != 0)); then
      echo "--- the end of $name's journal" >&2
      on "$name" 'journalctl -u honua -n 20 --no-pager' >&2 || true
    fi
    kill -KILL "${launched[$name]}" 2>/dev/null || true
    wait "${launched[$name]}" 2>/dev/null || true
  done
  # Everything is mounted below this folder. A host's last processes end shortly after its first one, and only then it
  # can be unmounted.
  for ((i = 0; i < 50; i++)); do
    umount -R "$work/hosts" 2>/dev/null || ! mountpoint -q "$work/hosts" || { sleep 0.1; continue; }
    break
  done
  find "$groups" -depth -type d -exec rmdir {} + 2>/dev/null || true
  ! mountpoint -q "$work/hosts" && rm -rf "$work"
  exit "$code"
}
trap finish EXIT

# on HOST COMMANDS: commands for a shell of root on a host.
on() { timeout 120 nsenter -t "${first[$1]}" -m -u -i -n -p -C env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root bash -euo pipefail -c "$2"; }

host() { # host NAME ADDRESS
  local dir=$work/hosts/$1
  mkdir -p "$dir"/{upper,work,root}
  mount -t overlay overlay -o "lowerdir=$work/base,upperdir=$dir/upper,workdir=$dir/work" "$dir/root"
  mount --bind "$work/shared" "$dir/root/srv"
  echo "$1" >"$dir/root/etc/hostname"
  deploy/packages/host.sh "$dir/root" "$groups/$1" "$1" >"$work/$1.log" 2>&1 &
  launched[$1]=$!
  eventually "$1 has a first process" pgrep -P "${launched[$1]}" -f systemd
  first[$1]=$(pgrep -P "${launched[$1]}")
  # All hosts are connected to a bridge on the first host. The program ip comes from this machine.
  if [[ $1 == node1 ]]; then
    nsenter -t "${first[$1]}" -n sh -c 'ip link add wire type bridge; ip addr add 10.0.0.1/24 dev wire; ip link set wire up'
  else
    nsenter -t "${first[node1]}" -n ip link add "to-$1" type veth peer name eth0 netns "${first[$1]}"
    nsenter -t "${first[node1]}" -n ip link set "to-$1" master wire up
    nsenter -t "${first[$1]}" -n sh -c "ip addr add $2/24 dev eth0; ip link set eth0 up"
  fi
}
commit() { # commit TITLE: commits a changed title, and prints the commit
  on node1 "cd /srv/config; sed -i 's/\"title\": \"[^\"]*\"/\"title\": \"$1\"/' environments/production/metadata.json
    git -c user.name=Ada -c user.email=ada@example.com commit -qam '$1'; git rev-parse HEAD"
}
serve() { # serve COMMIT HOST…: approves what waits, and succeeds when these nodes serve the commit
  local commit=$1 name id
  shift
  for id in $(on node1 'honua deployment list -o json' | jq -r '.deployments[] | select(.state == "AwaitingApproval") | .id'); do
    on node1 "honua deployment approve $id --approver admin --async" || true
  done
  for name in "$@"; do on "$name" "honua environment show production --stale -o json" | jq -e --arg c "$commit" '.deployedCommit == $c' || return; done
}
well() { on node1 'honua cluster status -o json' | jq -e '.hasQuorum and (.servers | length == 3 and all(.healthy and .voter))'; }
process() { on "$1" 'systemctl show honua -p MainPID --value'; }
ready() { on node1 'grep ^ready /home/admin/said'; }
stopped() { ! on node1 'pgrep -u admin honua'; }

say 'packages'
deploy/packages/build.sh "$work/dist"
(umask 077; TZ=Asia/Tokyo ARCHITECTURES=amd64 deploy/packages/build.sh "$work/again") >"$work/again.log" 2>&1 &
again=$!

say 'hosts'
cache=${XDG_CACHE_HOME:-$HOME/.cache}/honua-gitops
tarball=$cache/debian-${SUITE:-bookworm}.tar
if [[ ! -e $tarball ]]; then
  mkdir -p "$cache"
  deploy/systemd/testing/root.sh "$tarball.$$"
  mv "$tarball.$$" "$tarball"
fi
mkdir "$work/hosts" "$work/base" "$work/shared"
mount -t tmpfs tmpfs "$work/hosts"
tar -C "$work/base" -xf "$tarball"
cp "$work"/dist/honua_*_amd64.deb "$work/shared"
# The next version is the same program under another number.
dpkg-deb -R "$work"/shared/honua_*_amd64.deb "$work/next"
sed -i 's/^Version: .*/Version: 99.0.0/' "$work/next/DEBIAN/control"
dpkg-deb -Zgzip -z1 -b "$work/next" "$work/shared/next.deb" >/dev/null
host node1 10.0.0.1
host node2 10.0.0.2
host node3 10.0.0.3
for name in "${nodes[@]}"; do eventually "systemd runs on $name" on "$name" 'systemctl is-system-running'; done

say 'honua dev, as an ordinary user'
commands=$(documented packages)
for name in "${nodes[@]}"; do on "$name" "cd /srv; $commands" >"$work/$name.apt" 2>&1 || fail "$(<"$work/$name.apt")"; done
grep -q 'honua dev' "$work/node1.apt" || fail 'the installation does not say how to begin'
on node1 'systemd-run --quiet --uid=admin --unit=try --working-directory=/home/admin -p StandardOutput=file:/home/admin/said -p KillSignal=SIGINT honua dev'
eventually 'the cluster of an ordinary user is ready' ready
on node1 'curl -fsS http://127.0.0.1:5000/ogc/collections/cities/items?limit=1' | jq -e '.features | length == 1' >/dev/null
on node1 'systemctl stop try'
eventually 'it ends' stopped
on node1 'honua completion bash | head -c 1 >/dev/null; test -s /usr/share/man/man1/honua-deployment-approve.1.gz; test -s /usr/share/bash-completion/completions/honua'

say 'three nodes'
on node1 'honua init /srv/config >/dev/null'
for name in "${nodes[@]}"; do
  on "$name" 'git config --system --add safe.directory "*"' # root owns the repository, and the node runs as another user
  on "$name" 'cat >/etc/honua/honua.env' <<ENV
GitOps__RepositoryUrl=file:///srv/config
GitOps__Watcher__PollIntervalSeconds=1
Cluster__Insecure=true
Cluster__AdvertiseHost=10.0.0.${name#node}
Cluster__RaftAddress=:7701
Cluster__GossipAddress=:7702
Cluster__BootstrapExpect=3
Cluster__Join__0=10.0.0.1:7702
Cluster__Join__1=10.0.0.2:7702
Cluster__Join__2=10.0.0.3:7702
Api__GrpcAddress=:7700
ENV
  on "$name" 'systemctl enable --quiet --now --no-block honua'
done
eventually 'the three nodes are a cluster' well
title=$(commit Towns)
eventually 'all serve the first commit' serve "$title" "${nodes[@]}"

say 'upgrade'
declare -A before
for name in "${nodes[@]}"; do
  before[$name]=$(process "$name")
  on "$name" 'apt-get install -y --no-install-recommends /srv/next.deb' >"$work/$name.apt" 2>&1 || fail "$(<"$work/$name.apt")"
  grep -q 'honua cluster rolling-restart --command' "$work/$name.apt" || fail "the upgrade of $name does not print the command that restarts the nodes"
done
for name in "${nodes[@]}"; do [[ $(process "$name") == "${before[$name]}" ]] || fail "the upgrade restarted $name"; done
ok 'no node was restarted, and each upgrade says how to do it'
title=$(commit Villages)
eventually 'nodes whose program was replaced go on deploying' serve "$title" "${nodes[@]}"
on node2 'systemctl restart honua'
[[ $(process node2) != "${before[node2]}" ]] || fail 'node2 was not restarted'
eventually 'all is well' well

say 'removal, return and purge'
kept() { on node3 'cat /var/honua/cluster/incarnation; sha256sum /etc/honua/*.json /etc/honua/honua.env /var/honua/data/*'; }
on node3 'mkdir -p /var/honua/data && echo "{}" >/var/honua/data/own.geojson' # what people put beside the repository
files=$(kept)
on node3 'apt-get remove -y honua' >/dev/null 2>&1
on node3 '! systemctl is-active --quiet honua && ! test -e /usr/bin/honua && test -s /var/honua/cluster/raft.db'
[[ $(kept) == "$files" ]] || fail 'the removal changed files'
ok 'a removal stops the node and keeps configuration and data'
on node3 'apt-get install -y --no-install-recommends /srv/next.deb && systemctl enable --quiet --now honua' >/dev/null 2>&1
title=$(commit Hamlets)
eventually 'installed again, the node goes on with its data' serve "$title" "${nodes[@]}"
[[ $(kept) == "$files" ]] || fail 'the node came back as another one'
on node3 'apt-get purge -y honua' >/dev/null 2>&1
on node3 '! test -e /var/honua && ! test -e /etc/honua && ! getent passwd honua'
ok 'a purge removes everything'

say 'the .rpm'
# This uses the same root folder, without a running systemd. Debian's rpm does not know the packages there, hence
# --nodeps.
red=$work/hosts/red
mkdir -p "$red"/{upper,work,root}
mount -t overlay overlay -o "lowerdir=$work/base,upperdir=$red/upper,workdir=$red/work" "$red/root"
package() { rpm --root "$red/root" "$@" >"$work/rpm.said" 2>"$work/rpm.log" || fail "rpm $*: $(<"$work/rpm.log")"; }
package --install --nodeps "$work"/dist/honua-*.x86_64.rpm
grep -q 'honua dev' "$work/rpm.said" || fail 'the installation does not say how to begin'
package --verify --nodeps honua
chroot "$red/root" sh -euc 'honua version >/dev/null; test "$(stat -c %U:%G:%a /var/honua/data /etc/honua | xargs)" = "honua:honua:700 root:honua:750"; echo x >/var/honua/data/kept' ||
  fail 'the .rpm does not install what it should'
package --upgrade --nodeps --force "$work"/dist/honua-*.x86_64.rpm # again counts as an upgrade
grep -q 'honua cluster rolling-restart --command' "$work/rpm.said" || fail 'the upgrade does not print the command that restarts the nodes'
package --erase honua
chroot "$red/root" sh -euc '! test -e /usr/bin/honua; ! test -e /usr/lib/systemd/system/honua.service; test -s /var/honua/data/kept' || fail 'the removal leaves the program, or takes the data'
ok 'it is installed, upgraded and removed as the .deb is'

say 'the same bytes'
wait "$again" || fail "$(tail -n 20 "$work/again.log")"
grep _amd64 "$work/dist/SHA256SUMS" >"$work/amd64"
grep x86_64 "$work/dist/SHA256SUMS" >>"$work/amd64"
grep '\.tgz$' "$work/dist/SHA256SUMS" >>"$work/amd64"
(($(wc -l <"$work/amd64") == 9)) || fail "there should be a chart, a .deb, an .rpm, and for each of three systems an archive and an SBOM: $(<"$work/amd64")"
(cd "$work/again" && sha256sum --check --quiet "$work/amd64") || fail 'a second build gives other packages'
ok 'a second build gives the same packages'
say "done: $checks checks, ${SECONDS}s"
