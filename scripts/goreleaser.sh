#!/usr/bin/env bash
# Runs GoReleaser with the version and the commit of this source tree.
#
#   scripts/goreleaser.sh ARGUMENT…   run GoReleaser
#   scripts/goreleaser.sh install     install it and Syft, which writes the SBOMs, in bin/tools
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

[ "${1:-}" != install ] || scripts/pinned-tool.sh syft install
BROLGA_VERSION=$(scripts/version.sh version)
BROLGA_COMMIT=$(scripts/version.sh commit)
export BROLGA_VERSION BROLGA_COMMIT
exec scripts/pinned-tool.sh goreleaser "$@"
