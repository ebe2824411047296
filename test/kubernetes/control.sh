# The control plane of Kubernetes, on the host "control", to be sourced by bash. $programs is the folder of its programs.

authority() { # makes the authority of the cluster, and the key that signs the tokens of service accounts
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=test -keyout "$work/pki/ca.key" -out "$work/pki/ca.crt" 2>/dev/null
  openssl genrsa -out "$work/pki/accounts.key" 2048 2>/dev/null
}

certificate() { # certificate FILE SUBJECT [ALTERNATIVE NAMES]
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/pki/$1.key" -subj "$2" 2>/dev/null |
    openssl x509 -req -days 30 -CA "$work/pki/ca.crt" -CAkey "$work/pki/ca.key" -CAcreateserial -out "$work/pki/$1.crt" \
      -extfile <(printf 'extendedKeyUsage=serverAuth,clientAuth\n%s\n' "${3:+subjectAltName=$3}") 2>/dev/null
}

account() { # account NAME SUBJECT: writes NAME.conf, with which kubectl and others sign in
  certificate "$1" "$2"
  cat >"$work/$1.conf" <<E
apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://10.99.0.1:6443", certificate-authority: $work/pki/ca.crt}}]
users: [{name: test, user: {client-certificate: $work/pki/$1.crt, client-key: $work/pki/$1.key}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
E
}

kubectl() { KUBECONFIG=$work/admin.conf on control "$programs/kubectl" "$@"; }

control_plane() {
  local pki=$work/pki
  authority
  certificate apiserver /CN=kube-apiserver IP:10.99.0.1,IP:10.96.0.1,DNS:kubernetes.default.svc
  account admin /O=system:masters/CN=admin
  account controllers /CN=system:kube-controller-manager
  account scheduler /CN=system:kube-scheduler
  mkdir -m 700 "$work/etcd"
  start control etcd "$programs/etcd" --data-dir "$work/etcd" --unsafe-no-fsync --log-level warn
  start control apiserver "$programs/kube-apiserver" --etcd-servers http://127.0.0.1:2379 --advertise-address 10.99.0.1 --bind-address 10.99.0.1 \
    --client-ca-file "$pki/ca.crt" --tls-cert-file "$pki/apiserver.crt" --tls-private-key-file "$pki/apiserver.key" \
    --kubelet-client-certificate "$pki/admin.crt" --kubelet-client-key "$pki/admin.key" --kubelet-preferred-address-types InternalIP \
    --service-account-issuer https://kubernetes.default.svc --service-account-key-file "$pki/accounts.key" \
    --service-account-signing-key-file "$pki/accounts.key" --service-cluster-ip-range 10.96.0.0/16 \
    --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction
  eventually 'the API server is ready' kubectl get --raw /readyz
  start control controllers "$programs/kube-controller-manager" --kubeconfig "$work/controllers.conf" --use-service-account-credentials \
    --authentication-kubeconfig "$work/controllers.conf" --authorization-kubeconfig "$work/controllers.conf" \
    --service-account-private-key-file "$pki/accounts.key" --root-ca-file "$pki/ca.crt" --leader-elect=false
  start control scheduler "$programs/kube-scheduler" --kubeconfig "$work/scheduler.conf" --authentication-kubeconfig "$work/scheduler.conf" \
    --authorization-kubeconfig "$work/scheduler.conf" --leader-elect=false
}

# dns answers for the pods, the Git host and the object storage. Answers are kept for 30 seconds, as kubeadm sets it up.
dns() {
  cat >"$work/Corefile" <<E
.:53 {
  bind 10.99.0.1
  errors
  log
  hosts {
    10.99.0.2 git.example.com
    10.99.0.4 s3.example.com
    fallthrough
  }
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig $work/admin.conf test
    ttl 30
  }
  cache 30
  loadbalance
}
E
  start control dns "$programs/dns" -conf "$work/Corefile"
}
