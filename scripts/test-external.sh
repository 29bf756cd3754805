#!/usr/bin/env bash
# Runs tests that start external processes. If at most ten tests and subtests fail, they run once
# more, and those that pass then are printed as flaky. Panics and time-outs are not run again.
#
#   scripts/test-external.sh 'PACKAGE…' [go test flags]
set -euo pipefail
cd "$(dirname "$0")/.."

packages=$1
shift
report=$(mktemp)
trap 'rm -f "$report"' EXIT

go tool gotestsum --format-hide-empty-pkg --packages "$packages" \
  --rerun-fails=1 --rerun-fails-max-failures 10 --rerun-fails-run-root-test --rerun-fails-report "$report" \
  -- -trimpath -tags integration -count=1 "$@"
sed 's/^/FLAKY, fix it next: /' "$report"
