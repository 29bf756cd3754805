#!/usr/bin/env bash
# Runs the static checks for make lint. make deps installs the linters.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
GOFLAGS+=' -buildvcs=false'
export GOGC=400 # the compiler and the linters otherwise spend a fifth of their time on garbage collection

biome=internal/service/console/ui/node_modules/.bin/biome
for tool in bin/tools/{golangci-lint,actionlint,shellcheck/bin/shellcheck} tools/lint/venv/bin/{ruff,mypy} $biome; do
  [ -x $tool ] || { echo "lint: $tool is not installed; run make deps DEPS=lint" >&2; exit 1; }
done

set -x
git rev-parse --git-dir >/dev/null # the next two checks need it
scripts/lint-scripts.sh
go test -count=1 ./test/repo/lint
go mod tidy -diff
bin/tools/golangci-lint run
go vet ./internal/launch/daemon # without the build tags that golangci-lint sets
bin/tools/actionlint
$biome ci --error-on-warnings
scripts/console.sh check
