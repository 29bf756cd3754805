#!/usr/bin/env bash
# Runs a pinned version of a release tool. Unless it is installed in bin/tools, it is built from its Go module, which takes a
# few minutes the first time.
#
#   scripts/pinned-tool.sh goreleaser|syft ARGUMENT…   run the tool
#   scripts/pinned-tool.sh goreleaser|syft install     install it in bin/tools, from conda-forge if micromamba is available
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

name=$1
shift
case $name in
  goreleaser) version=2.11.2 package=github.com/goreleaser/goreleaser/v2 ;;
  syft) version=1.44.0 package=github.com/anchore/syft/cmd/syft ;;
  *) echo "unknown tool $name" >&2; exit 2 ;;
esac
installed=bin/tools/$name-$version

if [ "${1:-}" = install ]; then
  [ ! -x "$installed" ] || exit 0
  prefix=$(mktemp -d)
  trap 'rm -rf "$prefix"' EXIT
  if command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$prefix/env" --channel conda-forge "$name=$version"
  else
    GOBIN=$prefix/env/bin go install "$package@v$version"
  fi
  mkdir -p bin/tools
  cp "$prefix/env/bin/$name" "$installed"
  exit
fi

[ ! -x "$installed" ] || exec "$installed" "$@"
exec go run "$package@v$version" "$@"
