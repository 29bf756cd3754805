#!/usr/bin/env bash
# Runs the pinned version of GoReleaser with the version and the commit of this source tree. Unless it is installed in
# bin/tools, it is built from its Go module, which takes a few minutes the first time.
#
#   scripts/goreleaser.sh ARGUMENT…   run GoReleaser
#   scripts/goreleaser.sh install     install it in bin/tools, from conda-forge if micromamba is available
set -euo pipefail
cd "$(dirname "$0")/.."

version=2.11.2
module=github.com/goreleaser/goreleaser/v2@v$version
installed=bin/tools/goreleaser-$version

if [ "${1:-}" = install ]; then
  [ ! -x $installed ] || exit 0
  prefix=$(mktemp -d)
  trap 'rm -rf "$prefix"' EXIT
  if command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$prefix/env" --channel conda-forge goreleaser=$version
  else
    CGO_ENABLED=0 GOBIN=$prefix/env/bin go install "$module"
  fi
  mkdir -p bin/tools
  cp "$prefix/env/bin/goreleaser" $installed
  exit
fi

BROLGA_VERSION=$(scripts/version.sh version)
BROLGA_COMMIT=$(scripts/version.sh commit)
export BROLGA_VERSION BROLGA_COMMIT
[ ! -x $installed ] || exec $installed "$@"
exec go run "$module" "$@"
