#!/usr/bin/env bash
# Provides the cluster of scripts/kubernetes.sh with kind.
#
#   kind.sh run COMMAND…  start the cluster and run the command
#   kind.sh remove        remove the cluster
set -euo pipefail
suffix=${state##*.}
name=brolga-${suffix,,}

run() {
  IMAGE=$BROLGA_TEST_IMAGE "$root/scripts/docker.sh" start
  kind create cluster --name "$name" --image "$kind_image" --kubeconfig "$KUBECONFIG" --config - <<END
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
nodes:
  - {role: control-plane}
  - {role: worker, labels: {topology.kubernetes.io/zone: zone1}}
  - {role: worker, labels: {topology.kubernetes.io/zone: zone2}}
  - {role: worker, labels: {topology.kubernetes.io/zone: zone3}}
END
  # kindnet enforces NetworkPolicy in user space, and its default limits make connections time out.
  kubectl --namespace kube-system patch daemonset kindnet --type json \
    --patch '[{"op": "remove", "path": "/spec/template/spec/containers/0/resources/limits"}]'
  kubectl --namespace kube-system rollout status daemonset/kindnet --timeout 5m
  kind load docker-image --name "$name" "$BROLGA_TEST_IMAGE"
  kubectl wait nodes --all --for condition=Ready --timeout 5m
  kubectl --namespace kube-system rollout status deployment/coredns --timeout 5m

  # The command uses the network of the control plane's container, which has routes to the pods and the Services.
  local dns network
  dns=$(kubectl --namespace kube-system get service kube-dns --output 'jsonpath={.spec.clusterIP}')
  network=$(docker inspect --format '{{.NetworkSettings.SandboxKey}}' "$name-control-plane")
  echo "nameserver $dns" >"$state/resolv.conf"
  kubectl config set-cluster "kind-$name" --server https://127.0.0.1:6443
  NO_PROXY='*' no_proxy='*' nsenter "--net=$network" unshare --mount-proc \
    sh -c 'mount --bind "$state/resolv.conf" /etc/resolv.conf && exec "$@"' sh "$@"
}

remove() {
  kind delete cluster --quiet --name "$name" --kubeconfig "$KUBECONFIG"
  docker image rm "$BROLGA_TEST_IMAGE" &>/dev/null || true
}

"$@"
