# Interrupts honua cluster apply, and tempts it to found a second cluster or to overwrite newer settings. test.sh sources this.

# apply CODE PATTERN ARGUMENTS: cluster apply exits with this code, and prints such a line.
apply() {
  local code=0
  operator "honua cluster apply --yes $3" >"$work/said" 2>&1 || code=$?
  ((code == $1)) && grep -Eq -- "$2" "$work/said" || fail "apply $3: want $1 and $2, got $code: $(<"$work/said")"
  ok "apply $3: $2"
}
# conflict PATTERN ARGUMENTS: cluster apply fails with such a line, and changes nothing.
conflict() {
  local before
  before=$(footprint; operator 'honua settings show -o json' | jq .gitOps)
  apply 1 "$1" "$2"
  [[ $(footprint; operator 'honua settings show -o json' | jq .gitOps) == "$before" ]] || fail 'a conflict changed something'
}
# killed WHEN ARGUMENTS: repeats cluster apply, which is killed before each change of a host, and during or after it.
killed() {
  local kills=0 code
  operator 'rm -rf kills; mkdir kills'
  while :; do
    code=0
    operator "honua cluster apply --yes --ssh 'deploy/systemd/testing/killing-ssh.sh $1' $2 >>output 2>&1; exit" 2>/dev/null || code=$?
    ((code == 137)) || break
    kills=$((kills + 1))
  done
  ((code == 0 && kills >= 10)) || fail "exit code $code after $kills kills: $(operator 'tail -n 30 output')"
  ok "apply $2 has finished after $kills kills"
}
# init PROGRAM creates the directory ops, and selects its context.
init() {
  operator "rm -rf ops; $1 cluster init --dir ops --repository git@github.com:$repository \
    --public-url https://gis.example.org/geo --trusted-proxy 10.0.0.10 node1=${ip[node1]} node2=${ip[node2]} node3=${ip[node3]}
    honua context use ops" >"$work/said" 2>&1
}
history_limit_is() { operator 'honua settings show -o json' | jq -e ".gitOps.historyLimit == $1" >/dev/null; }
refuses() { operator "honua token list --address ${ip[$1]}:7700 $2 && exit 1; ((\$? == 4))" >/dev/null 2>&1; } # refuses HOST FLAGS
locked_out() { refuses "$1" "--cert ops/${2:-leaver}.pem --key ops/${2:-leaver}.key"; }                          # locked_out HOST [NAME]
empty() { local name; for name in "${nodes[@]}"; do root "$name" 'test ! -e /etc/honua/appsettings.Production.json'; done; }

say 'cluster apply checks every host first'
machines "${nodes[@]}"
init honua
cp "$work/said" "$work/init"
root node3 'mv /etc/sudoers.d/admin /root'
apply 1 'needs sudo without a password' '--dir ops'
root node3 'mv /root/admin /etc/sudoers.d; echo "Defaults requiretty" >/etc/sudoers.d/tty'
apply 1 'turn off requiretty' '--dir ops'
root node3 'rm /etc/sudoers.d/tty; mv /usr/bin/flock /root'
apply 1 'lacks the program flock' '--dir ops'
root node3 'mv /root/flock /usr/bin; rm /etc/ssh/ssh_host_*; ssh-keygen -A >/dev/null; systemctl restart ssh'
apply 1 'SSH host key has changed' '--dir ops'
operator "ssh-keyscan node3 ${ip[node3]} >>~/.ssh/known_hosts 2>/dev/null"
root node3 'systemctl stop ssh'
apply 1 'a new one needs every host' '--dir ops'
root node3 'systemctl start ssh'
apply 2 'Nothing was changed' '--dir ops --dry-run --exit-code'
apply 1 'add ops/deploy.key.pub to the repository' '--dir ops'
empty
cp "$work/init" "$work/said"
add_deploy_key

say 'cluster apply is killed at each step of an installation'
killed after '--dir ops'
eventually 'all is well' well
settled ops
founded=$(cluster_id)
for name in "${nodes[@]}"; do
  [[ $(root "$name" 'jq -r .clusterId /var/honua/cluster/lineage.json') == "$founded" ]] || fail "$name is in another cluster"
done
head=$(as git git "git -C ~/$repository rev-parse main")
eventually "all serve $head" approved "$head"
operator 'honua tls client --dir ops --name leaver --role admin; rm -rf old; cp -a ops old' >/dev/null

say 'cluster apply is killed at each step of a lockout and an upgrade'
secret=a-secret-that-nobody-may-see
operator "echo '\$(touch /tmp/expanded); \`touch /tmp/expanded\`' >value
  jq --rawfile value value '.Ui.BaseMap = {Url: \"https://tiles.example.org/{z}/{x}/{y}.png\", Attribution: (\$value | rtrimstr(\"\\n\"))}' ops/settings.json >edited
  mv edited ops/settings.json; { cat bin/honua; echo another build; } >honua.next"
edit ops/settings.json ".GitOps.HistoryLimit = 300 | .Auth = {AdminToken: \"$secret\", Identities: {leaver: {Roles: []}}}"
killed during '--dir ops --binary honua.next'
settled ops '--binary honua.next'
all_run honua.next
history_limit_is 300
for name in "${nodes[@]}"; do
  locked_out "$name" || fail "the lockout is not in effect on $name"
  root "$name" 'cmp - /usr/local/bin/honua.previous' <bin/honua
  root "$name" 'test ! -e /tmp/expanded; test -z "$(find /home /root /tmp /run -name "*.tar.gz")"; grep -q "touch /tmp/expanded" /etc/honua/appsettings.Production.json'
done
operator "! grep -F -e $secret -e \"\$(cat ops/gossip.key)\" -e 'PRIVATE KEY' arguments output"
operator 'honua audit list -o json' | jq -e '[.. | objects | select(.action? == "settings.set" and (tostring | contains("cluster apply")))] | length == 1' >/dev/null
ok 'values stay text, secrets stay secret, and the audit log has one record'

say 'a node could not start'
edit ops/settings.json '.Api.MetricsAddress = "192.0.2.1:9100"'
conflict 'no host was changed: node. failed its check' '--dir ops'
edit ops/settings.json 'del(.Api.MetricsAddress)'
apply 0 'match ops' '--dir ops'
eventually 'all is well' well

say 'a host is down'
started=$(of node1 InvocationID; of node3 InvocationID)
docker stop -t 30 "$project-node2" >/dev/null
operator 'honua tls client --dir ops --name leaked --role admin' >/dev/null
! locked_out node1 leaked || fail 'the certificate is refused before its lockout'
edit ops/settings.json '.GitOps.HistoryLimit = 400 | .Backup.Keep = 9 | .Auth.Identities.leaked.Roles = []'
apply 1 'the quorum needs it while node2 is down' '--dir ops'
history_limit_is 400
for name in node1 node3; do eventually "the lockout is in effect on $name" locked_out "$name" leaked; done
[[ $(of node1 InvocationID; of node3 InvocationID) == "$started" ]] || fail 'a node was restarted although the quorum needed it'
docker start "$project-node2" >/dev/null
eventually 'systemd runs on node2' running node2
apply 0 'update Backup.Keep.*; restart' '--dir ops'
operator 'honua cluster status -o json' | jq -e '.servers | all(.backup.keep == 9)' >/dev/null
settled ops

say 'a deleted secret, and a misspelt branch'
operator 'echo Auth__Identities__ghost__Roles__0=admin >ops/honua.env; honua tls client --dir ops --name ghost --role viewer' >/dev/null
apply 0 'update honua.env; restart' '--dir ops'
! locked_out node1 ghost || fail 'the variable is not in effect'
operator 'rm ops/honua.env'
apply 0 'delete honua.env; restart' '--dir ops'
for name in "${nodes[@]}"; do
  locked_out "$name" ghost || fail "the deleted variable is in effect on $name"
  root "$name" 'test ! -s /etc/honua/honua.env'
done
operator 'cp ops/settings.json settings.good'
edit ops/settings.json '.GitOps.Environments.production.Branch = "misspelt"'
conflict 'could not read the repository' '--dir ops'
operator 'cp settings.good ops/settings.json'
settled ops

say 'a stopped node, and a removed one'
root node2 'systemctl stop honua'
apply 2 'node2: it is stopped' '--dir ops --exit-code'
operator 'honua cluster remove node2 --yes' >/dev/null
apply 0 'node2: it is not a member' '--dir ops'
is node2 ActiveState inactive
apply 0 'node2: .*start' '--dir ops node2'
eventually 'all is well' well

say 'an old copy of the directory, and two operators'
conflict 'never had.*Auth.Identities.leaver.Roles' '--dir old'
operator "rm -rf copy; cp -a ops copy; jq '.GitOps.HistoryLimit = 450' ops/settings.json >copy/settings.json; rm -f answer; mkfifo answer"
operator 'honua cluster apply --dir copy 0<>answer >first 2>&1' &
first_run=$!
eventually 'the first operator is asked' operator 'grep "Type yes" first'
conflict 'locked by another honua cluster apply' '--dir ops'
operator 'echo yes >answer'
wait "$first_run"
conflict 'historyLimit is 450 in the cluster, and 400 in the directory' '--dir ops'
edit ops/settings.json '.GitOps.HistoryLimit = 450'
apply 0 'match ops' '--dir ops'
operator "jq '.GitOps.HistoryLimit = 460' ops/settings.json >other.json; honua settings apply other.json" >/dev/null 2>&1
# The files got 450 without a restart. That must not count as a newer edit now.
operator "honua cluster rolling-restart --command 'ssh \"\$HONUA_HOST\" sudo systemctl restart honua'" >/dev/null
conflict 'is 460 in the cluster.*It was changed in the cluster' '--dir ops'
operator 'honua settings apply ops/settings.json; rm -r copy; cp -a ops copy
  honua cluster gossip-key use --dir ops "$(honua cluster gossip-key install --dir ops -o json | jq -r .fingerprint)"' >/dev/null 2>&1
apply 0 'update gossip.key' '--dir ops'
conflict "does not use the directory's gossip key" '--dir copy'

say 'a total loss'
operator 'honua cluster snapshot save ops.snap' >/dev/null
machines node1 node2
root node3 'systemctl stop honua; find /var/honua -mindepth 1 -delete; systemctl start honua'
for directory in ops old; do apply 1 'is not new.*--new-cluster' "--dir $directory"; done
root node1 'test ! -e /etc/honua'
apply 0 'The machines match' '--dir ops --new-cluster'
operator 'honua status' | grep -i paused >/dev/null || fail 'the new cluster is not paused'
founded=$(cluster_id)
apply 0 'Nothing to do' '--dir ops --new-cluster'
[[ $(cluster_id) == "$founded" ]] || fail 'this is another cluster'
operator 'honua environment pause --all --reason restore; honua cluster snapshot restore ops.snap --reason lost --yes; honua environment resume --all' >/dev/null 2>&1
for name in "${nodes[@]}"; do eventually "$name serves $head" serves "$name" "$head"; done
settled ops

say 'a directory and a cluster of the last release'
machines "${nodes[@]}"
operator 'install /dev/stdin honua.release' <"${HONUA_TEST_RELEASE:-$(go run ./test/compat/released/newest)}"
init ./honua.release
add_deploy_key
for name in "${nodes[@]}"; do
  operator "scp honua.release ops/$name.tar.gz $name: && ssh $name sudo ./honua.release node install $name.tar.gz" >/dev/null 2>&1
done
eventually "all serve $head" approved "$head"
eventually 'all is well' well
settled ops
edit ops/settings.json '.GitOps.HistoryLimit = 300 | .Backup.Keep = 9'
apply 0 'The machines match' '--dir ops'
history_limit_is 300
machines node3
apply 1 "needs the cluster's version" '--dir ops'
apply 0 'The machines match' '--dir ops --binary honua.release'
root proxy 'sed -i s/10.0.0.4:/10.0.0.3:/ /etc/nginx/conf.d/honua.conf; systemctl reload nginx'
start_readers
apply 0 'an upgrade finishes .* for a day' '--dir ops --binary bin/honua'
stop_readers
all_run bin/honua
settled ops
