#!/usr/bin/env bash
# Installs Honua's chart on a real Kubernetes with three nodes, exactly as docs/operations/install-kubernetes.md says. Then it scales the
# read replicas during a data commit, restarts the voters under writes, upgrades them under reads and while one hangs, renews the
# certificate, loses one, two and all volumes, restores from S3, moves to a new CA, runs five voters, and uninstalls. Last, it installs
# with Kustomize, and moves that cluster to Helm. Kubernetes is built from the Go module proxy. cert-manager does not run.
# Needs root, Docker, Go, git, helm, which make test-kubernetes-cluster builds, and the Debian packages that the message below names.
set -euo pipefail
cd "$(dirname "$0")/../.."
exec </dev/null

project=honua-kubernetes-$$
work=$(mktemp -d)
programs=${XDG_CACHE_HOME:-$HOME/.cache}/honua-kubernetes
here=$PWD/test/kubernetes page=docs/operations/install-kubernetes.md
pki=$work/checkout/deploy/helm/pki values=$work/checkout/deploy/helm/my-values.yaml

source deploy/testing.sh
for part in network control node githost s3 registry values procedures remove; do source "$here/$part.sh"; done
fail() { echo "test.sh: $*" >&2; return 1; }
finish() {
  local code=$?
  set +e
  if ((code != 0)); then
    echo 'FAILED; the pods, the last events, and the ends of the logs:' >&2
    {
      kubectl get pods -A -o wide
      kubectl -n honua get events --sort-by .lastTimestamp | tail -n 15
      for pod in honua-0 honua-1 honua-2; do kubectl -n honua logs "$pod" --tail 8; done
      tail -n 5 "$work"/log/{kubelet-n1,sshd}
    } >&2
  fi
  remove >/dev/null 2>&1
  exit "$code"
}
trap finish EXIT

# reader COMMANDS: types commands in the terminal of the reader, who has an account at the Git host and at Kubernetes.
account_of_reader=(env HOME="$work/reader" KUBECONFIG="$work/admin.conf" GOPATH="$(go env GOPATH)" GOCACHE="$(go env GOCACHE)"
  GIT_SSH_COMMAND="ssh -i $work/reader/key -o UserKnownHostsFile=$work/reader/known_hosts")
reader() { on reader "${account_of_reader[@]}" "$here/terminal.sh" "$work/reader" "$1"; }
# run MARK: types the commands of the documentation with this mark, as the reader.
run() {
  local commands
  commands=$(documented "$1")
  echo "$1" >>"$work/ran"
  sed 's/^/$ /' <<<"$commands"
  reader "$commands" >"$work/said" 2>&1 || { cat "$work/said" >&2; fail "the commands marked console $1 failed"; }
  printed "$1" "$work/said" || { cat "$work/said" >&2; fail "the commands marked console $1 print something else"; }
  ok "$1"
}
# operator COMMANDS: types commands in a terminal on a node, which reaches Services by their names.
account_of_operator=(env HONUA_ADDRESS=honua-admin:7700 HONUA_CA="$pki/ca.pem" HONUA_CERT="$pki/alice.pem" HONUA_KEY="$pki/alice.key")
operator() { on n1 "${account_of_operator[@]}" "$here/terminal.sh" "$work/operator" "$1"; }
served() { operator 'curl -fsS http://honua/ogc/collections/cities/items/1' | jq -e '.type == "Feature"'; }
well() { # well [VOTERS]
  operator 'honua cluster status -o json' | jq -e --argjson voters "${1:-3}" '.hasQuorum and ([.servers[] | select(.voter)] | length == $voters and all(.healthy))'
}
# linked: each pod writes links with the address that the Ingress passes on.
linked() {
  local address
  for address in $(kubectl -n honua get pods -l app.kubernetes.io/name=honua -o 'jsonpath={.items[*].status.podIP}'); do
    operator "curl -fsS -H 'X-Forwarded-Host: gis.example.com' -H 'X-Forwarded-Proto: https' http://$address:5000/ogc/collections" |
      jq -e '.links | length > 0 and all(.href | startswith("https://gis.example.com/"))' || return
  done
}
rolled_out() { kubectl -n honua rollout status "$1" --timeout=400s >"$work/out" 2>&1 || { cat "$work/out" >&2; fail "$1 is not rolled out"; }; }

say 'programs and images'
for program in docker go git jq containerd conntrack iptables sshd openssl sudo curl /usr/lib/cni/bridge; do
  command -v "$program" >/dev/null || fail "there is no $program: apt-get install containerd containernetworking-plugins conntrack iptables openssh-server openssl sudo curl jq"
done
command -v helm >/dev/null || fail 'there is no helm: run make test-kubernetes-cluster'
mkdir -p "$programs" "$work"/{images,log,pid,pki,checkout,reader/programs}
chmod 711 "$work" # the user of the Git host comes through here
"$here/build.sh" "$programs" "$work/images"
# The guide's image comes first, because nodes cannot pull. The second one is for the upgrade.
documented 'kubernetes image' | publish
documented 'kubernetes image' | sed 's/-dev/-next/' | publish

say 'what the reader has: Kubernetes with three nodes and a StorageClass, a Git host, a bucket, a checkout'
bridge
control_plane
dns
for n in 1 2 3; do node "$n"; done
for n in 1 2 3; do eventually "n$n is ready" kubectl wait --for=condition=Ready "node/n$n" --timeout=1s; done
volumes
githost
object_storage
host reader 10.99.0.3
git ls-files -z --cached --others --exclude-standard | tar --null -cT - | tar -xC "$work/checkout"
ssh-keygen -q -t ed25519 -N '' -f "$work/reader/key"
allow write "$(<"$work/reader/key.pub")"
echo "git.example.com $(cut -d' ' -f1,2 "$work/git/host-key.pub")" >"$work/reader/known_hosts"
ln -s "$programs/kubectl" "$work/reader/programs/kubectl"
ln -s "$(command -v helm)" "$work/reader/programs/helm"
mkdir "$work/operator"
ln -s "$work/reader/programs" "$work/operator/programs"
printf 'nameserver 10.99.0.1\n' >"$work/reader/resolv.conf"
printf 'nameserver 10.99.0.1\nsearch honua.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n' >"$work/operator/resolv.conf"
for terminal in reader operator; do echo "$work/checkout" >"$work/$terminal/folder"; done

say "$page, from its first command to the first approved deployment"
run 'kubernetes build'
echo 'kubernetes image' >>"$work/ran"
repository your-org/honua-config.git
run 'kubernetes repository'
run 'kubernetes secrets'
allow read "$(tail -n 1 "$work/said")"
kubectl label namespace honua pod-security.kubernetes.io/enforce=restricted >/dev/null
documented_values helm-values >"$values"
run 'kubernetes install'
unpublished() { [[ $(operator "curl -sS -o /dev/null -w '%{http_code}' http://honua/ogc/collections") == 503 ]]; }
eventually 'nothing is published before the approval' unpublished
start reader connection "${account_of_reader[@]}" "$here/terminal.sh" "$work/reader" "$(documented 'kubernetes connect')"
echo 'kubernetes connect' >>"$work/ran"
eventually 'the connection to the cluster is open' grep Forwarding "$work/log/connection"
run 'kubernetes approve'
start reader console "${account_of_reader[@]}" "$here/terminal.sh" "$work/reader" "$(documented 'kubernetes approve' | grep '^export'; documented 'kubernetes console')"
echo 'kubernetes console' >>"$work/ran"
eventually 'the reader is signed in to the console' signed_in reader "$work/log/console"
stop console
stop connection
eventually 'the example is served' served
rolled_out deployment/honua-readers
eventually 'the links of all pods begin with the address of the Ingress' linked

say 'backups to S3'
kubectl -n honua create secret generic honua-s3 --from-literal=access-key=test --from-literal=secret-key=test-secret >/dev/null
account_of_reader+=(AWS_ENDPOINT_URL="$s3_endpoint" AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test-secret)
documented_values helm-backups | sed "s,https://s3.example.com,$s3_endpoint," >>"$values"
set_value settings '{ Backup: { Interval: 30s } }'
apply_values
eventually 'a backup is in the bucket' newest_upload
reader "honua cluster snapshot inspect $(newest_upload)" >/dev/null || fail 'the uploaded backup is not valid'

say 'the read replicas are scaled up and down during a data commit, under requests'
# scale COUNT: does not wait for the pods.
scale() {
  set_value readers "{ replicas: $1 }"
  reader "$(documented 'kubernetes upgrade' | sed 's/ --wait.*//')" >/dev/null
}
replicas() { operator 'honua cluster status -o json' | jq -e --argjson count "$1" '[.servers[] | select(.voter | not)] | length == $count and all(.healthy)'; }
ready_pods() { kubectl -n honua get pods -o json | jq -r '.items[] | select(.metadata.deletionTimestamp == null and .status.containerStatuses[0].ready).status.podIP'; }
# ready_pods_serve NAME: each pod that is ready serves the first city with this name.
ready_pods_serve() {
  local address
  for address in $(ready_pods); do
    operator "curl -fsS http://$address:5000/ogc/collections/cities/items/1" | jq -e --arg name "$1" '.properties.name == $name' >/dev/null ||
      { fail "$address is ready, and does not serve $1"; return; }
  done
}
eventually 'two replicas are members' replicas 2
begin_reads
# deploy_while_scaling NAME COUNT: commits a new name for a city, and changes the number of replicas while that is deployed.
deploy_while_scaling() {
  local config=$work/checkout/config cities=environments/common/data/cities.geojson commit
  jq --arg name "$1" '(.features[] | select(.id == 1).properties.name) = $name' "$config/$cities" >"$work/cities"
  cp "$work/cities" "$config/$cities"
  reader "git -C $config -c user.name=Reader -c user.email=reader@example.com commit -qam 'Rename a city' &&
    git -C $config push -q ssh://git@git.example.com/your-org/honua-config.git main"
  commit=$(git -C "$config" rev-parse HEAD)
  scale "$2"
  eventually "$1 is approved" operator "honua environment sync production; honua deployment approve -e production --commit $commit"
  operator "honua environment wait production --commit $commit --timeout 2m" >/dev/null
  ready_pods_serve "$1"
  eventually "exactly $2 replicas are members" replicas "$2"
  eventually "requests get $1" grep -qx "$1" "$work/read"
}
deploy_while_scaling Edo 4
deploy_while_scaling Tokio 2
end_reads

say 'all voters are restarted under writes, while the DNS keeps its answers for 30 seconds'
eventually 'all is well' well
start n1 writes "${account_of_operator[@]}" "$here/terminal.sh" "$work/operator" "$here/writes.sh $work/enough $work/written && touch $work/complete"
eventually 'somebody writes' test -s "$work/written"
kubectl -n honua rollout restart statefulset/honua >/dev/null
rolled_out statefulset/honua
touch "$work/enough"
eventually 'the last write is acknowledged' ended writes
[[ -e $work/complete ]] || { cat "$work/log/writes" >&2; fail 'writes were lost'; }
writes_are_audited() {
  operator 'honua audit list -e production --limit 0 -o json' | jq -r '.records[] | select(.reason == "a test").requestId' | sort | diff <(sort "$work/written") -
}
writes_are_audited >&2 || fail 'the audit has other writes than the acknowledged ones'
! grep 'honua-peers\. tcp ' "$work/log/dns" >&2 || fail 'nodes ask the DNS for short names as complete ones, which leads out of the cluster'
ok "none of $(wc -l <"$work/written") writes was lost, or executed twice"

say 'an upgrade under reads'
eventually 'all is well' well
pod() { kubectl -n honua get pod "$1" -o jsonpath="{$2}"; }
voters_run() { for n in 0 1 2; do [[ $(pod "honua-$n" .spec.containers[0].image) == *"-$1-"* ]] || fail "honua-$n does not run the image $1"; done; }
deployments() { operator 'honua deployment list -o json' | jq -ec '[.deployments[] | {id, state}] | select(length > 0)'; }
before=$(deployments)
begin_reads
sed -i '/tag:/s/-dev/-next/' "$values"
run 'kubernetes upgrade'
voters_run next
eventually 'all is well' well
end_reads
operator 'honua environment sync production' >/dev/null
[[ $(deployments) == "$before" ]] || fail "the upgrade changed the deployments from $before to $(deployments)"
ok 'nothing was deployed again'

say 'an upgrade while a voter hangs'
id=$(pod honua-0 .status.containerStatuses[0].containerID) node=$(pod honua-0 .spec.nodeName)
ctr -a "$work/$node/containerd.sock" -n k8s.io tasks ls | awk -v id="${id#containerd://}" '$1 == id {print $2}' | xargs kill -STOP
eventually 'honua-0 is not ready' kubectl -n honua wait --for=condition=Ready=false pod/honua-0 --timeout=1s
made() { kubectl -n honua get events --field-selector reason=SuccessfulCreate -o json | jq '[.items[] | select(.involvedObject.kind == "StatefulSet") | .count // 1] | add'; }
before=$(made)
sed -i '/tag:/s/-next/-dev/' "$values"
apply_values
(($(made) - before == 3)) || fail "$(($(made) - before)) pods were made for three voters"
voters_run dev
ok 'each voter was replaced once'
eventually 'all is well' well

say 'a renewed certificate, under reads'
before=$(processes)
cp "$pki/server.pem" "$work/old-server.pem"
begin_reads
run 'kubernetes renew'
! cmp -s "$pki/server.pem" "$work/old-server.pem" || fail 'the certificate was not renewed'
eventually 'all pods present the renewed certificate' pods_present "$pki/server.pem"
[[ $(processes) == "$before" ]] || fail 'a pod was restarted for the certificate'
eventually 'all is well with the renewed certificate' well
end_reads

say 'one, two and all volumes are lost while Git is down'
on control ip link set git down
account_of_reader+=(HONUA_CA=pki/ca.pem HONUA_CERT=pki/alice.pem HONUA_KEY=pki/alice.key)
# await_repair: all pods become ready and serve the latest commit, and no decision is lost.
await_repair() {
  rolled_out statefulset/honua
  rolled_out deployment/honua-readers
  eventually 'all is well' well
  eventually 'two replicas are members' replicas 2
  eventually 'all pods serve the latest commit' ready_pods_serve Tokio
  eventually 'the audit log has all acknowledged writes' writes_are_audited
}
volume() { kubectl -n honua get pvc "data-$1" -o 'jsonpath={.spec.volumeName}'; }
has_new_volume() { [[ $(volume "$1") == ?* && $(volume "$1") != "$2" ]]; }

start reader connection "${account_of_reader[@]}" "$here/terminal.sh" "$work/reader" 'kubectl -n honua port-forward pod/honua-0 7700'
eventually 'the connection to the cluster is open' grep Forwarding "$work/log/connection"
lost=$(volume honua-1)
run 'kubernetes repair'
stop connection
eventually 'honua-1 has a new volume' has_new_volume honua-1 "$lost"
eventually 'honua-1 is ready' kubectl -n honua wait --for=condition=Ready pod/honua-1 --timeout=1s
await_repair

kubectl -n honua delete pvc/data-honua-{1,2} pod/honua-{1,2} >/dev/null
advises_recovery() { operator 'honua status --address honua-0.honua-peers:7700 || true' 2>&1 | grep 'honua cluster recover'; }
eventually 'the status advises a recovery' advises_recovery
run 'kubernetes recover'
await_repair

await_upload
run 'kubernetes rebuild'
account_of_reader+=(BACKUP="$(newest_upload)")
start reader connection "${account_of_reader[@]}" "$here/terminal.sh" "$work/reader" "$(documented 'kubernetes connect')"
eventually 'the connection to the cluster is open' grep Forwarding "$work/log/connection"
run 'kubernetes restore'
stop connection
await_repair
on control ip link set git up
apply_values # without StartPaused

say 'a new CA, and five voters, under requests'
begin_reads
move_to_new_ca
run_five_voters
end_reads

say 'a new cluster from Kustomize, which Helm then adopts'
run 'kubernetes uninstall'
kubectl -n honua get pvc/data-honua-{0,1,2} secret/honua-{secrets,git,tls} >/dev/null || fail 'a claim or a Secret is gone with the release'
kubectl delete namespace honua >/dev/null
reader "$(documented 'kubernetes secrets' | grep '^kubectl')" >/dev/null
sed -i -E 's,^# (components:|  - ../../components/backups),\1,' "$work/checkout/deploy/kubernetes/overlays/existing-secrets/kustomization.yaml"
run 'kubernetes kustomize'
rolled_out statefulset/honua
waiting() { operator 'honua deployment list -o json' | jq -er '.deployments[] | select(.state == "AwaitingApproval").id'; }
eventually 'the first deployment waits, and honua-admin says so' waiting
eventually 'nothing is published before the approval' unpublished
operator "honua deployment approve $(waiting)" >"$work/said" 2>&1 || { cat "$work/said" >&2; fail 'honua-admin refuses the approval'; }
eventually 'the example is served' served
eventually 'a voter has saved a backup' newest_backup
operator "honua cluster snapshot inspect $(newest_backup)" >/dev/null || fail 'the scheduled backup is not valid'
eventually 'two replicas are members' replicas 2
rolled_out deployment/honua-readers

claims() { kubectl -n honua get pvc -o 'jsonpath={.items[*].metadata.uid}'; }
before="$(claims) $(deployments)"
documented_values helm-values >"$values"
set_value backups '{ volume: { enabled: true } }'
set_value readers '{ autoscaling: { enabled: true } }'
begin_reads
run 'kubernetes adopt'
sed -i '/tag:/s/-dev/-next/' "$values" # a field that kubectl has set
apply_values
voters_run next
eventually 'all is well' well
end_reads
[[ "$(claims) $(deployments)" == "$before" ]] || fail 'the release has other claims or deployments than the overlay had'
[[ -z $(pod honua-0 '.spec.containers[0].envFrom[*]') ]] || fail "the overlay's ConfigMap still overrides the values"
ok 'the release continues the cluster of the overlay'
diff <(sed -n 's/^ *```console //p' $page) "$work/ran" || fail "the test runs the commands of $page in another order than a reader meets them"
say "done: $checks checks, ${SECONDS}s"
