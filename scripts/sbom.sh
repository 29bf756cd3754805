#!/usr/bin/env bash
# Writes the SPDX software bill of materials of a binary: its Go modules and standard library, and the npm packages of the
# embedded console. GoReleaser runs this script for each platform (.goreleaser.yaml).
#
#   scripts/sbom.sh BINARY VERSION OUTPUT
set -euo pipefail
root=$(dirname "$0")/..

contents=$(mktemp -d)
trap 'rm -rf "$contents"' EXIT
cp "$1" "$root/internal/service/console/ui/package-lock.json" "$contents"
SYFT_CHECK_FOR_APP_UPDATE=false "$root/scripts/pinned-tool.sh" syft scan "dir:$contents" \
  --source-name brolga --source-version "$2" --output spdx-json >"$3"
