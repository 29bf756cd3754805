#!/usr/bin/env bash
# Publishes the Helm chart of a release as the OCI artifact ghcr.io/brolga-io/charts/brolga:X.Y.Z.
#
#   scripts/publish-chart.sh check vX.Y.Z          only check that the chart has this version
#   scripts/publish-chart.sh push vX.Y.Z [FLAG…]   check it, push it with these flags of helm push, and print its digest
#
# Log in with docker login first. CHART_REGISTRY replaces ghcr.io, and HELM is the path of Helm.
set -euo pipefail
cd "$(dirname "$0")/.."

if [[ $# -lt 2 || ! $1 =~ ^(check|push)$ ]]; then
  sed -n '2,7s/^# \{0,1\}//p' scripts/publish-chart.sh >&2
  exit 2
fi
action=$1 version=${2#v} chart=deploy/helm/brolga helm=${HELM:-helm}
shift 2

# version becomes the artifact's tag, and appVersion is the tag of the default image.
for key in version appVersion; do
  grep -qxF "$key: $version" $chart/Chart.yaml || { echo "Set $key in $chart/Chart.yaml to $version before tagging" >&2; exit 1; }
done
[ "$action" = push ] || exit 0

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
"$helm" package $chart --destination "$dir" >&2
# Helm appends the chart's name and version, so without /charts it would overwrite the image.
"$helm" push "$dir/brolga-$version.tgz" "oci://${CHART_REGISTRY:-ghcr.io}/brolga-io/charts" "$@" 2>&1 | tee "$dir/log" >&2
sed -n 's/^Digest: //p' "$dir/log" | grep '^sha256:' || { echo "helm push did not print the chart's digest" >&2; exit 1; }
