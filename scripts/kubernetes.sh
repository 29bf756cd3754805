#!/usr/bin/env bash
# Runs a command with a disposable Kubernetes cluster of three nodes, and removes the cluster when the command ends or is interrupted.
#
#   scripts/kubernetes.sh COMMAND…
#
# The command has the cluster's DNS, routes to its pods and Services, and these variables:
#
#   BROLGA_TEST_KUBECONFIG  the cluster's kubeconfig file, which KUBECONFIG names too
#   BROLGA_TEST_IMAGE       an image with bin/brolga that is present on the nodes
#
# If BROLGA_TEST_KUBECONFIG is already set, no cluster is started. Otherwise the script needs root. It uses kind if a Docker engine is
# running and can pull kind's image, and else runs the nodes in Linux namespaces, which needs cgroup v1.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
kind_image=kindest/node:v1.34.0

fail() {
  echo "kubernetes.sh: $*" >&2
  exit 2
}

[ $# -gt 0 ] || fail "name a command to run"
[ -z "${BROLGA_TEST_KUBECONFIG:-}" ] || exec "$@"
[ "$(id -u)" = 0 ] || fail "starting a cluster requires root; to use an existing one, set BROLGA_TEST_KUBECONFIG (see test/README.md)"
[ -x "$root/bin/brolga" ] || fail "bin/brolga is missing; run make build"
[ -f "$root/bin/tools/kubernetes/.stamp" ] || fail "Kubernetes is not installed; run make deps DEPS=kubernetes"

provider=$root/scripts/kubernetes/namespaces.sh
if docker info &>/dev/null && { docker image inspect $kind_image || timeout 600 docker pull $kind_image; } &>/dev/null; then
  provider=$root/scripts/kubernetes/kind.sh
elif [ ! -d /sys/fs/cgroup/memory ]; then
  fail "this machine has no cgroup v1, so it needs a running Docker engine that can pull $kind_image"
fi

state=$(mktemp -d -t brolga-kubernetes.XXXXXX)
export root state kind_image
export BROLGA=$root/bin/brolga BROLGA_TEST_IMAGE=brolga.test/brolga:1 BROLGA_TEST_KUBECONFIG=$state/kubeconfig
export KUBECONFIG=$BROLGA_TEST_KUBECONFIG KUBECACHEDIR=$state/cache TMPDIR=$state/tmp
export PATH=$root/bin/tools/helm/bin:$root/bin/tools/kubernetes/bin:$PATH

remove_cluster() {
  trap '' HUP INT PIPE QUIT TERM # neither a second Ctrl-C nor a closed output may interrupt this
  { kill -KILL $(jobs -rp) && wait; } &>/dev/null || true
  "$provider" remove || fail "failed to remove the cluster, whose files are still in $state"
  rm -rf --one-file-system "$state"
}
trap remove_cluster EXIT
trap 'exit 130' HUP INT PIPE QUIT TERM

mkdir "$TMPDIR" "$state/log"
echo "Starting Kubernetes with $(basename "$provider" .sh), in $state" >&2
# The provider is the first process of a PID namespace, so all that it has started ends with it, even if this script is killed.
# It runs in the background, because bash delays traps while it waits for a command in the foreground. env restores the
# signals that a background command would ignore.
setpriv --pdeathsig KILL unshare --pid --kill-child env --default-signal=INT,QUIT "$provider" run "$@" <&0 &
wait $!
