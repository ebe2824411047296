# The nodes of Kubernetes, to be sourced by bash. Node nN is a host with its own containerd, kubelet and kube-proxy, and its pods
# have the addresses 10.98.N.0/24. The containerd and the Docker of the machine are not touched.

# hierarchies prints the folders in which a control group has to be made.
hierarchies() {
  if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then echo /sys/fs/cgroup; else find /sys/fs/cgroup -mindepth 1 -maxdepth 1 -type d ! -name unified; fi
}

group() { # group NAME: makes a control group for a node and its pods
  local hierarchy file
  for hierarchy in $(hierarchies); do mkdir -p "$hierarchy/$1"; done
  # A new group of the first version has neither processors nor memory.
  for file in cpuset.cpus cpuset.mems; do
    [[ ! -e /sys/fs/cgroup/cpuset/$file ]] || cat "/sys/fs/cgroup/cpuset/$file" >"/sys/fs/cgroup/cpuset/$1/$file"
  done
}

containers() { # containers N: starts containerd, and gives it the images
  local name=n$1 dir=$work/n$1 image
  mkdir -p "$dir/cni"
  cat >"$dir/containerd.toml" <<E
version = 2
root = "$dir/containerd"
state = "$dir/state"
[grpc]
  address = "$dir/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "honua.test/pause:1"
  # In a container, where root lacks CAP_SYS_RESOURCE, nothing may lower its OOM score.
  restrict_oom_score_adj = true
  # So that remove finds the network namespaces of the pods.
  netns_mounts_under_state_dir = true
  stream_server_address = "127.0.0.1"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "$dir/cni"
E
  cat >"$dir/cni/10-test.conflist" <<E
{"cniVersion": "0.4.0", "name": "$name", "plugins": [
  {"type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
   "ipam": {"type": "host-local", "dataDir": "$dir/ipam", "ranges": [[{"subnet": "10.98.$1.0/24"}]], "routes": [{"dst": "0.0.0.0/0"}]}}]}
E
  start "$name" "containerd-$name" containerd --config "$dir/containerd.toml"
  eventually "containerd of $name answers" ctr -a "$dir/containerd.sock" version
  for image in "$work"/images/*.tar; do ctr -a "$dir/containerd.sock" -n k8s.io images import "$image" >/dev/null; done
}

node() { # node N: makes the host, and starts a node of Kubernetes on it
  local name=n$1 dir=$work/n$1
  host "$name" "10.99.0.1$1"
  on "$name" sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
  # Packets to the pods of other nodes go by way of the host "control".
  on control ip route add "10.98.$1.0/24" via "10.99.0.1$1"
  group "$project-$name"
  containers "$1"
  account "$name" "/O=system:nodes/CN=system:node:$name"
  touch "$dir/resolv.conf" # pods ask only the DNS of the cluster
  cat >"$dir/kubelet.yaml" <<E
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
failSwapOn: false
cgroupDriver: cgroupfs
cgroupRoot: /$project-$name
authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: $work/pki/ca.crt}}
authorization: {mode: Webhook}
clusterDNS: [10.99.0.1]
clusterDomain: cluster.local
resolvConf: $dir/resolv.conf
containerRuntimeEndpoint: unix://$dir/containerd.sock
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
podLogsDir: $dir/logs
E
  start "$name" "kubelet-$name" "$programs/kubelet" --config "$dir/kubelet.yaml" --kubeconfig "$work/$name.conf" \
    --root-dir "$dir/kubelet" --cert-dir "$dir/kubelet/pki" --hostname-override "$name" --node-ip "10.99.0.1$1"
  start "$name" "proxy-$name" "$programs/kube-proxy" --kubeconfig "$work/admin.conf" --hostname-override "$name" --proxy-mode iptables \
    --cluster-cidr 10.98.0.0/16 --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}

# volumes makes the default StorageClass, and volumes on the nodes' own disks. Each node has five, because the test installs twice and loses volumes three times.
# One more volume is shared by all nodes.
volumes() {
  local n volume
  {
    cat <<E
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
E
    for n in 1 2 3 4 5; do for volume in a b c d e; do
      mkdir -p "$work/n$n/volumes/$volume"
      cat <<E
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: n$n-$volume}
spec:
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  persistentVolumeReclaimPolicy: Retain
  local: {path: $work/n$n/volumes/$volume}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n$n]}]}]}}
E
    done; done
    mkdir -p "$work/shared"
    cat <<E
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: shared}
spec:
  capacity: {storage: 50Gi}
  accessModes: [ReadWriteMany]
  storageClassName: local
  persistentVolumeReclaimPolicy: Retain
  local: {path: $work/shared}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
E
  } | kubectl apply -f - >/dev/null
}
