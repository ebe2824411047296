# The procedures that the manual's page describes in sentences, to be sourced by test.sh, whose functions they use.

apply_overlay() {
  reader 'kubectl apply -k .' >/dev/null
  rolled_out statefulset/honua
  rolled_out deployment/honua-readers
}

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

# newest_backup prints the path of the newest scheduled backup, and fails if there is none.
newest_backup() { find "$work/shared" -name '*.snap' | sort | tail -n 1 | grep .; }

move_to_new_ca() {
  cp -r "$overlay/pki" "$work/old-pki"
  reader "$(documented 'kubernetes secrets' | sed -n '/^honua tls/s,--dir pki,&/new,p')" >/dev/null
  reader 'cat pki/new/ca.pem >>pki/ca.pem'
  apply_overlay
  reader 'cp pki/new/server.{pem,key} pki'
  apply_overlay
  eventually 'all is well while the pods trust both CAs' well
  reader 'mv pki/new/* pki'
  apply_overlay
  eventually 'all is well with the new CA' well
  if operator "HONUA_CERT=$work/old-pki/alice.pem HONUA_KEY=$work/old-pki/alice.key honua cluster status --timeout 5s" >/dev/null 2>&1; then
    fail 'a certificate of the old CA is accepted'
  fi
  ok 'a certificate of the old CA is refused'
}

set_voters() { # set_voters COUNT
  sed -i '/^replicas:/,$d' "$overlay/kustomization.yaml"
  printf 'replicas:\n  - { name: honua, count: %d }\n' "$1" >>"$overlay/kustomization.yaml"
  apply_overlay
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

uninstall() {
  reader 'kubectl delete -k .' >"$work/said" 2>&1 || { cat "$work/said" >&2; fail 'the overlay is not deleted'; }
  [[ -z $(kubectl get namespace honua --ignore-not-found; kubectl get pvc -A -o name) ]] || fail 'the namespace or a claim is left'
  ok 'the namespace and its claims are gone'
}
