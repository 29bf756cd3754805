#!/usr/bin/env bash
# Runs go test as all tiers do: compiled like the binary, without cached results, and with totals at the end. A run without
# tests fails.
#
#   scripts/go-test.sh [--rerun] PACKAGE… [go test flags]
#
# --rerun is only for the browser tests, which must be a single package. If at most three tests fail, each is run once more
# and reported as flaky if it then passes. A build error, a panic, a timeout, a killed process and a failing TestMain are
# never retried.
#
# BROLGA_TEST_EVENTS=FILE appends the output of go test -json to a file, which has the duration of every test.
set -euo pipefail
cd "$(dirname "$0")/.."

rerun=false
if [ "${1:-}" = --rerun ]; then
  rerun=true
  shift
fi
events=$(mktemp) # the output of go test -json
trap 'rm -f "$events"' EXIT

# The compiler spends a fifth of its time on garbage collection unless it gets a larger heap. make lint runs go vet, with more
# checks than go test would.
run() {
  go tool gotestsum --format-hide-empty-pkg --hide-summary skipped --jsonfile "$events" -- \
    -toolexec 'env GOGC=400' -vet=off -trimpath -count=1 "$@" || return
  grep -q '"Action":"pass","Package":"[^"]*","Test":' "$events" || { echo "no tests were run" >&2; return 2; }
}

status=0
run "$@" || status=$?
[ -z "${BROLGA_TEST_EVENTS:-}" ] || cat "$events" >>"$BROLGA_TEST_EVENTS"
if [ $status != 1 ] || ! $rerun; then
  exit $status
fi

mapfile -t failed < <(sed -n 's|.*"Action":"fail","Package":"[^"]*","Test":"\([^"/]*\)".*|\1|p' "$events")
((${#failed[@]} >= 1 && ${#failed[@]} <= 3)) || exit 1
# A test binary prints this line only if it has run all of its tests.
grep -q '"Package":"[^"]*","Output":"FAIL\\n"' "$events" || exit 1

for name in "${failed[@]}"; do
  run "$@" -run "^$name\$"
  echo "FLAKY: $name"
done
