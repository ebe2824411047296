# The procedures that the manual's page describes in sentences, to be sourced by test.sh, whose functions they use.

begin_reads() {
  rm -f "$work"/read{,-enough,-complete}
  start n1 reads "${account_of_operator[@]}" "$here/terminal.sh" "$work/operator" "$here/reads.sh $work/read-enough $work/read && touch $work/read-complete"
  eventually 'somebody reads' test -s "$work/read"
}

end_reads() {
  touch "$work/read-enough"
  eventually 'the last request is answered' ended reads
  [[ -e $work/read-complete ]] || { cat "$work/log/reads" >&2; fail 'requests failed'; }
  ok "none of $(wc -l <"$work/read") requests failed"
}

# newest_backup prints the path of the newest backup on the shared volume, and fails if there is none.
newest_backup() { find "$work/shared" -name '*.snap' | sort | tail -n 1 | grep .; }

# processes prints what changes when a pod is replaced, or its container restarts.
processes() {
  kubectl -n honua get pods -l app.kubernetes.io/name=honua -o json |
    jq -r '.items[] | select(.metadata.deletionTimestamp == null).status.containerStatuses[0].containerID'
}

# pods_present FILE: the admin port of each ready pod presents this certificate.
pods_present() {
  local addresses address presented
  addresses=$(ready_pods | grep .) || return
  for address in $addresses; do
    # The handshake shows the certificate even if it then fails for lack of a client's.
    presented=$(on n1 timeout 5 openssl s_client -connect "$address:7700" -alpn h2 2>/dev/null || true)
    [[ $(openssl x509 <<<"$presented") == "$(openssl x509 -in "$1")" ]] || return
  done
}

replace_certificates() {
  reader "$(documented 'kubernetes renew' | grep -v '^honua tls')" >/dev/null
  kubectl -n honua rollout restart statefulset/honua deployment/honua-readers >/dev/null
  rolled_out statefulset/honua
  rolled_out deployment/honua-readers
}

move_to_new_ca() {
  cp -r "$pki" "$work/old-pki"
  reader "$(documented 'kubernetes secrets' | sed -n '/^honua tls/s,--dir pki,&/new,p')" >/dev/null
  reader 'cat pki/new/ca.pem >>pki/ca.pem'
  replace_certificates
  reader 'cp pki/new/server.{pem,key} pki'
  replace_certificates
  eventually 'all is well while the pods trust both CAs' well
  reader 'mv pki/new/* pki'
  replace_certificates
  eventually 'all is well with the new CA' well
  if operator "HONUA_CERT=$work/old-pki/alice.pem HONUA_KEY=$work/old-pki/alice.key honua cluster status --timeout 5s" >/dev/null 2>&1; then
    fail 'a certificate of the old CA is accepted'
  fi
  ok 'a certificate of the old CA is refused'
}

set_voters() { # set_voters COUNT
  set_value voters "{ replicas: $1 }"
  apply_values
}

run_five_voters() {
  local n
  for n in 4 5; do node "$n"; done
  for n in 4 5; do eventually "n$n is ready" kubectl wait --for=condition=Ready "node/n$n" --timeout=1s; done
  set_voters 5
  eventually 'five voters are healthy' well 5
  for n in 4 3; do
    set_voters "$n"
    kubectl -n honua wait --for=delete "pod/honua-$n" --timeout=2m >/dev/null
    operator "honua cluster remove honua-$n --yes" >"$work/said" 2>&1 || { cat "$work/said" >&2; fail "honua-$n is not removed"; }
    kubectl -n honua delete "pvc/data-honua-$n" >/dev/null
    eventually "$n voters are healthy" well "$n"
  done
}
