# Takes a cluster with a PostGIS layer from its installation to its total loss, with nothing but the directory life and a
# backup. Readers use the proxy throughout. test.sh sources this, after apply.sh.

sql() { root database 'runuser -u postgres -- psql -qv ON_ERROR_STOP=1 gis' <<<"$1"; }
# login ROLE PASSWORD creates a role in the database, and puts it into the directory.
login() {
  sql "CREATE ROLE $1 LOGIN PASSWORD '${2//\'/\'\'}'; GRANT SELECT ON roads TO $1"
  printf 'DB_USER=%s\nDB_PASSWORD=%s\n' "$1" "$2" | operator 'umask 077; cat >life/honua.env'
}
serve_roads() { local name; for name in "$@"; do root "$name" 'curl -fsS http://127.0.0.1:5000/ogc/collections/roads/items' | grep -q Highway || return; done; }
# installed prints the content of the nodes' files.
installed() { local name; for name in "${nodes[@]}"; do root "$name" 'find /etc/honua /usr/local/bin/honua -type f -exec sha256sum {} + | sort'; done; }
# survives CODE PATTERN ARGUMENTS: cluster apply fails with this code and such a line, and leaves all nodes running with the files that they had.
survives() {
  local before
  before=$(installed)
  apply "$@"
  cat "$work/said" >>"$work/output"
  diff <(echo "$before") <(installed) || fail 'a failed run left other files'
  eventually 'all is well' well
  eventually 'all nodes serve the layer' serve_roads "${nodes[@]}"
}
# succeeds ARGUMENTS: cluster apply makes the machines match, and no read fails meanwhile.
succeeds() {
  start_readers roads
  apply 0 'The machines match' "--dir life ${1:-}"
  cat "$work/said" >>"$work/output"
  stop_readers
}

say 'a cluster of the last release with a PostGIS layer'
host database 10.0.0.7
machines "${nodes[@]}"
root node2 'chsh -s /usr/bin/tcsh admin'
eventually 'systemd runs on the database host' running database
root database "echo \"listen_addresses = '*'\" | tee -a /etc/postgresql/*/main/postgresql.conf >/dev/null
  echo 'host all all 10.0.0.0/24 scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf >/dev/null
  systemctl start postgresql"
eventually 'the database runs' root database 'runuser -u postgres createdb gis'
sql "CREATE EXTENSION postgis; CREATE TABLE roads (id int PRIMARY KEY, name text, geom geometry(LineString, 4326));
  INSERT INTO roads VALUES (1, 'Highway', 'SRID=4326;LINESTRING(9 50, 10 51)')"
as git git 'git init -q --bare -b main ~/your-org/roads.git'
operator 'rm -rf life; honua cluster init --dir life --repository git@github.com:your-org/roads.git \
  --public-url https://gis.example.org/geo --trusted-proxy 10.0.0.10 node1=10.0.0.1; honua context use life' >"$work/said" 2>&1
add_deploy_key
first_password='first-$(touch${IFS}/tmp/expanded)-`id`' second_password=second-password-that-nobody-may-see
login first "$first_password"
operator 'rm -rf roads; honua init roads; while read -r variable; do export "$variable"; done <life/honua.env; cd roads
  sources=environments/production/datasources.json; jq -s "{datasources: map(.datasources[])}" $sources - >../edited; mv ../edited $sources
  honua layer add -e production --datasource gis --table public.roads
  git add -A; git -c user.name=Ada -c user.email=ada@example.com commit -qm Roads
  git push -q git@github.com:your-org/roads.git main' >/dev/null <<'JSON'
{ "datasources": [{ "id": "gis", "type": "PostgreSQL", "connectionString": "Host=database;Database=gis;Username=${DB_USER};Password=${DB_PASSWORD}" }] }
JSON
odd_name='$(touch expanded) `id`; it'\''s *'
operator 'mkdir -p life/files/keys; IFS= read -r name; echo a-secret-token-of-the-admin >"life/files/keys/$name"
  cp life/files/keys/* life/files/admin.token' <<<"$odd_name"
edit life/settings.json '.Auth.AdminToken = "${file:/etc/honua/files/admin.token}"'
apply 0 'The machines match' '--dir life --binary honua.release'
approve_roads() { operator 'honua deployment approve -e production --commit "$(git -C roads rev-parse HEAD)"'; }
eventually 'the layer is approved' approve_roads
eventually 'node1 serves the layer' serve_roads node1

say 'it grows, gets a new password and a new CA, and is upgraded'
operator 'honua cluster add-node --dir life node2=10.0.0.2; honua cluster add-node --dir life node3=10.0.0.3' >/dev/null
succeeds '--binary honua.release'
serve_roads "${nodes[@]}"
operator 'rm -rf before; cp -a life before'

login second "$second_password"
succeeds
sql "ALTER ROLE first NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'first'" >/dev/null
serve_roads "${nodes[@]}"
conflict 'never had.*honua.env' '--dir before'

started=$(processes)
start_readers roads
run operator 'systemd rotate-ca' 's/prod/life/'
shown 'systemd rotate-ca'
stop_readers
[[ $(processes) == "$started" ]] || fail 'a node was restarted for the new CA'
operator '! honua status --address 10.0.0.1 --ca life/ca.pem --cert before/admin.pem --key before/admin.key --timeout 3s' >/dev/null 2>&1 ||
  fail 'a certificate of the old CA still works'
operator '! cmp -s before/node1.key life/node1.key && (($(grep -c BEGIN life/ca.pem) == 1))'
eventually 'all is well' well
settled life

apply 0 'different versions: .*node2 has 0.14' '--dir life --binary bin/honua node2'
succeeds '--binary bin/honua'
grep -q '0.13.0 -> 0.14' "$work/said" || fail "the plan shows no versions: $(<"$work/said")"
all_run bin/honua
operator 'honua cluster finish-upgrade' >/dev/null
conflict 'uses format 14, but version 0.13.0' '--dir life --binary honua.release'

say 'mistakes and faults leave every node running'
start_readers roads
operator 'cp life/settings.json settings.good; cp life/honua.env env.good; { cat bin/honua; echo another build; } >honua.next'
edit life/settings.json '.Api.Tls = {CertFile: "/tmp/node.pem", KeyFile: "/tmp/node.key"}'
survives 1 'Api.Tls: cannot be used' '--dir life'
# The check finds these files, but the unit has a /tmp of its own.
for name in "${nodes[@]}"; do root "$name" 'install -o honua -m 600 /etc/honua/tls/node.{pem,key} /tmp'; done
survives 1 'has its previous files again' '--dir life'
grep -A15 'last log lines' "$work/said" | grep -q /tmp/node || fail "the log does not show the cause: $(<"$work/said")"
operator 'cp settings.good life/settings.json; sed -i s/second-password/wrong-password/ life/honua.env'
survives 3 'no longer serves' '--dir life --within 20s'
operator 'cp env.good life/honua.env'
stop_readers

start_readers roads
root node3 'systemd-run -q --unit busy /usr/sbin/sshd -D -p 9100'
edit life/settings.json '.Api.MetricsAddress = ":9100"'
survives 1 'address already in use' '--dir life'
root node3 'systemctl stop busy'
operator 'cp settings.good life/settings.json'
edit life/settings.json '.Backup.Directory = "/srv/backups"'
survives 1 'cannot write to Backup.Directory' '--dir life'
operator 'cp settings.good life/settings.json'
edit life/settings.json '.Auth.Identities.admin.Roles = []'
conflict 'lock out admin' '--dir life'
operator 'cp settings.good life/settings.json'
root node2 'mount -t tmpfs -o size=1m full /mnt; touch /mnt/honua; mount --bind /usr/local/bin/honua /mnt/honua; mount --rbind /mnt /usr/local/bin'
conflict 'node2: its host has [01] MiB free' '--dir life --binary honua.next'
root node2 'umount -l /usr/local/bin /mnt'
stop_readers

operator "rm -rf kills; mkdir kills; honua cluster apply --dir life --yes --binary honua.next --ssh 'deploy/systemd/testing/killing-ssh.sh stall'; exit" \
  >/dev/null 2>&1 && fail 'the upload was not cut'
succeeds '--binary honua.next'
grep -q 'Waiting .* for the lock' "$work/said" || fail "the run does not say what it waits for: $(<"$work/said")"

root node1 'systemctl -q disable honua; sed -i s/^Restart=always/Restart=no/ /etc/systemd/system/honua.service; systemctl daemon-reload'
apply 2 'node1: its systemd unit was edited' '--dir life --exit-code'
grep -q 'unit is disabled' "$work/said" || fail "a disabled unit is no difference: $(<"$work/said")"
apply 0 'The named machines match' '--dir life node1'
is node1 Restart always

docker stop -t 30 "$project-node2" >/dev/null
edit life/settings.json '.Api.Tls = {CertFile: "/missing.pem", KeyFile: "/missing.key"}'
apply 1 'the quorum needs it while node2 is down' '--dir life'
operator 'cp settings.good life/settings.json'
docker restart -t 30 "$project-node1" "$project-node2" >/dev/null
root node3 'systemctl restart honua' # its disk is in memory
eventually 'all nodes serve the layer after a reboot' serve_roads "${nodes[@]}"
eventually 'all is well' well
settled life

for name in "${nodes[@]}"; do
  root "$name" 'IFS= read -r name; cd /etc/honua; test "$(stat -c %a:%U honua.env "files/keys/$name" | xargs)" = "600:root 600:honua"
    test -z "$(find / -xdev -name expanded; find /tmp -name expanded; find /usr/local/bin -name "*.upload" -o -name "*.installer")"' <<<"$odd_name"
done
operator 'cat arguments' >>"$work/output"
! grep -F -e "$first_password" -e "$second_password" -e wrong-password -e a-secret-token "$work/output" || fail 'a secret was shown'
ok 'names and values stay text, and secrets stay secret'

say 'it is lost, and rebuilt from the directory and a backup'
operator 'honua cluster snapshot save life.snap' >/dev/null
run operator 'systemd copy-backups'
operator 'tar -tf backups-*.tar | grep -q "\.snap$"'
machines "${nodes[@]}"
apply 0 'The machines match' '--dir life --new-cluster'
operator 'honua environment pause --all --reason restore; honua cluster snapshot restore life.snap --reason lost --yes; honua environment resume --all' >/dev/null 2>&1
eventually 'all nodes serve the layer' serve_roads "${nodes[@]}"
settled life
docker rm -f -v "$project-database" >/dev/null
