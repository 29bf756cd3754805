#!/usr/bin/env bash
# Provides the cluster of scripts/kubernetes.sh without pulling an image. Each node has a kubelet, containerd and kube-proxy.
#
#   namespaces.sh run COMMAND…  start the cluster and run the command
#   namespaces.sh remove        remove the cgroups; the processes, mounts and links end with their namespaces
#
# Everything runs in new namespaces without a route out, in cgroups below the caller's, and with the machine's kernel settings
# read-only. There is no load balancer, no enforcement of NetworkPolicy and no fencing of volumes.
set -euo pipefail
tools=$root/bin/tools/kubernetes
export NO_PROXY='*' no_proxy='*'

nodes=(1 2 3)    # node N has the address 10.200.0.N, and its pods are in 10.244.N.0/24
hub=10.200.0.254 # the control plane, DNS and the command
volumes=150      # each is used once
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids)

# await COMMAND… repeats a command until it succeeds, for up to five minutes.
await() {
  local deadline=$((SECONDS + 300)) output
  until output=$("$@" 2>&1); do
    if ((SECONDS > deadline)); then
      printf '%s\n' "timed out: $*" "$output" "$(tail -n 5 "$state"/log/*)" >&2
      return 1
    fi
    sleep 0.5
  done
}

start() { "$@" &>"$state/log/$(hostname)-$1" & }

# cgroup CONTROLLER prints the directory of this process's cgroup.
cgroup() { echo "/sys/fs/cgroup/$1$(sed -En "s/^[0-9]+:([^:]*,)?$1(,[^:]*)?://p" /proc/self/cgroup)"; }

# join_cgroups NAME moves this process into a new child of each of its cgroups.
join_cgroups() {
  local controller dir parents=()
  for controller in "${controllers[@]}"; do
    parents+=("$(cgroup "$controller")") # before the first move, because controllers can share a hierarchy
  done
  for dir in "${parents[@]/%//$1}"; do
    mkdir -p "$dir"
    if [ -e "$dir/cpuset.cpus" ]; then
      cat "$dir/../cpuset.cpus" >"$dir/cpuset.cpus"
      cat "$dir/../cpuset.mems" >"$dir/cpuset.mems"
    fi
    echo 0 >"$dir/cgroup.procs"
  done
}

# confine HOSTNAME runs first in new namespaces. It leaves only their own cgroups and network settings writable.
confine() {
  local controller hierarchy
  [ $$ = 1 ]
  hostname "$1"
  ip link set lo up
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in "${controllers[@]}"; do
    hierarchy=$(cut -d : -f 2 /proc/self/cgroup | grep -w "$controller")
    mount --mkdir -t cgroup -o "$hierarchy" cgroup "/sys/fs/cgroup/$controller"
  done
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  [[ ! -w /proc/sys/vm/swappiness && ! -w /sys/kernel ]]
  mount -t tmpfs tmpfs /run
  [ -e /etc/resolv.conf ] || install -D /dev/null "$(realpath -m /etc/resolv.conf)" # a link into /run
  mount --bind "$state/resolv.conf" /etc/resolv.conf
  echo 1 >/proc/sys/net/ipv4/ip_forward
  join_cgroups system
}

# build_image writes the project's image, on BusyBox instead of Debian. It also serves as the pause image.
build_image() {
  local dir=$state/image
  install -D "$BROLGA" "$dir/rootfs/usr/bin/brolga"
  install -D "$tools/bin/busybox" "$dir/rootfs/bin/busybox"
  chroot "$dir/rootfs" /bin/busybox --install -s /bin
  mkdir -p "$dir"/rootfs/{dev,etc,usr/local/bin}
  mkdir -m 1777 "$dir/rootfs/tmp"
  env -u TMPDIR chroot "$dir/rootfs" /bin/sh <"$root/deploy/image/install.sh"
  tar -C "$dir/rootfs" -cf "$dir/layer.tar" .
  cat >"$dir/config.json" <<END
{"os": "linux", "architecture": "$(dpkg --print-architecture)",
 "config": {"User": "1000", "Env": ["PATH=/usr/bin:/bin"], "Cmd": ["sleep", "365d"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <"$dir/layer.tar" | cut -c -64)"]}}
END
  cat >"$dir/manifest.json" <<END
[{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": ["$BROLGA_TEST_IMAGE"]}]
END
  tar -C "$dir" -cf "$state/image.tar" manifest.json config.json layer.tar
  rm -r "$dir"
}

start_control_plane() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=kubernetes \
    -addext "subjectAltName=IP:$hub,IP:10.96.0.1,DNS:kubernetes.default.svc"
  cat >kubeconfig <<END
clusters: [{name: test, cluster: {server: "https://$hub:6443", certificate-authority: $state/cert.pem}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
  chmod 600 kubeconfig
  cat >Corefile <<END
. {
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $KUBECONFIG test
  }
  cache 30
}
END
  start etcd --data-dir /run/etcd
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $hub --service-cluster-ip-range 10.96.0.0/16 \
    --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-{key,signing-key}-file=key.pem --service-account-issuer https://kubernetes.default.svc \
    --kubelet-preferred-address-types InternalIP
  await kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file cert.pem \
    --flex-volume-plugin-dir /run/flex
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  start coredns
}

start_node() { # number
  ip netns add "node$1"
  ip link add "node$1" up master nodes type veth peer name eth0 netns "node$1"
  ip route add "10.244.$1.0/24" via "10.200.0.$1"
  (
    join_cgroups "../node$1"
    exec nsenter "--net=/run/netns/node$1" unshare --mount-proc --pid --uts --ipc --cgroup --fork "$0" node "$1"
  ) &>"log/node$1" &
}

# Every node can mount every volume, as with network storage. Like a new disk, each belongs to root and has a lost+found.
create_volumes() {
  local volume
  cat >volumes.yaml <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
  for volume in $(seq -f volume%g $volumes); do
    install -d -m 700 "volumes/$volume/lost+found"
    cat >>volumes.yaml <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $volume}
spec:
  storageClassName: disk
  capacity: {storage: 1Ti}
  accessModes: [ReadWriteOnce]
  local: {path: $state/volumes/$volume}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
  done
  kubectl create --validate=false --filename volumes.yaml
}

start_cluster() {
  local n
  cd "$state"
  umask 022
  echo "nameserver $hub" >resolv.conf
  confine hub
  ip link add nodes address 02:00:00:00:00:fe type bridge # otherwise its address changes as nodes are added
  ip address add $hub/24 dev nodes
  ip link set nodes up
  ip route add 10.96.0.0/16 via 10.200.0.1
  build_image
  start_control_plane
  for n in "${nodes[@]}"; do
    start_node "$n"
  done
  create_volumes
  await kubectl wait --for condition=Ready "${nodes[@]/#/node/node}"
}

# node NUMBER is the first process of a node's namespaces.
node() {
  local n setting file
  confine "node$1"
  mount -t tmpfs tmpfs /var/lib
  mount -t tmpfs tmpfs /var/log
  # The kubelet insists on these values, so it is shown plain files.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
  mount --make-rshared /

  ip address add "10.200.0.$1/24" dev eth0
  ip link set eth0 up
  ip route add default via $hub
  for n in "${nodes[@]}"; do
    [ "$n" = "$1" ] || ip route add "10.244.$n.0/24" via "10.200.0.$n"
  done

  mkdir -p "$state/node$1/cni"
  cd "$state/node$1"
  cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods",
 "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.244.$1.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
  cat >containerd.toml <<END
version = 2
root = "$PWD/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$BROLGA_TEST_IMAGE"
restrict_oom_score_adj = true
disable_hugetlb_controller = true
cni = {bin_dir = "$tools/debian/usr/lib/cni", conf_dir = "$PWD/cni"}
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$hub]
clusterDomain: cluster.local
evictionHard: {memory.available: 1Mi}
failSwapOn: false
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
oomScoreAdj: 1
protectKernelDefaults: true
volumePluginDir: /run/flex
END
  start containerd --config containerd.toml
  await ctr --namespace k8s.io images import "$state/image.tar"
  start kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --root-dir "$PWD/kubelet" --node-ip "10.200.0.$1" \
    --node-labels "topology.kubernetes.io/zone=zone$1" --housekeeping-interval 60s
  await kubectl get node "node$1"
  start kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --cluster-cidr 10.244.0.0/16 --conntrack-max-per-core 0 \
    --oom-score-adj 1
  wait
}

# hub COMMAND… is the first process of the cluster's namespaces.
hub() {
  local directory=$PWD
  exec 3>&2
  trap 'cat "$state/log/hub" >&3' EXIT
  start_cluster &>"$state/log/hub"
  trap - EXIT
  cd "$directory"
  "$@" 3>&-
}

run() {
  join_cgroups "$(basename "$state")"
  exec unshare --net --mount-proc --uts --ipc --cgroup "$0" hub "$@"
}

# A cgroup cannot be removed until its last process has exited.
remove() {
  local controller dir
  for controller in "${controllers[@]}"; do
    dir=$(cgroup "$controller")/$(basename "$state")
    [ ! -d "$dir" ] || await find "$dir" -depth -type d -delete
  done
}

"$@"
