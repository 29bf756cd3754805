#!/usr/bin/env bash
# Static checks. The linters come from make deps.
set -euo pipefail
cd "$(dirname "$0")/.."
export CGO_ENABLED=0 GOFLAGS="${GOFLAGS:-} -trimpath -buildvcs=false"

for tool in bin/tools/golangci-lint bin/tools/actionlint; do
  [ -x $tool ] || { echo "lint: $tool is not installed; run make deps" >&2; exit 1; }
done

go mod tidy -diff
go vet -tags integration,faults ./...
bin/tools/actionlint
go test -count=1 ./test/lint
scripts/console.sh check
