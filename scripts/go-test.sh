#!/usr/bin/env bash
# Runs go test as all tiers do: compiled like the binary, without cached results, and with totals at the end. A run without
# tests fails.
#
#   scripts/go-test.sh [--cached | --rerun] PACKAGE… [go test flags]
#
# --cached is for make test. It lets Go reuse the result of a package, unless its tests have run another program.
#
# --rerun is only for the browser tests, which must be a single package. If at most three tests fail, each is run once more
# and reported as flaky if it then passes. A build error, a panic, a timeout, a killed process and a failing TestMain are
# never retried.
#
# BROLGA_TEST_EVENTS=FILE appends the output of go test -json to a file, which has the duration of every test.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

rerun=false
count=-count=1
if [ "${1:-}" = --rerun ]; then
  rerun=true
  shift
elif [ "${1:-}" = --cached ]; then
  shift
  # Go cannot see what another program reads. It does see that a test has read PATH, as os/exec and proctest do to find a
  # program, and reuses that result only with the same value. test/repo/lint checks that tests start programs in this way.
  PATH=$PATH:/nonexistent/$(date +%s)-$$
  # Nor can it see the variables that are read before the tests start.
  [ -n "$(env | grep -E '^(RAPID_|GOMAXPROCS=|GOGC=|GOMEMLIMIT=)' | grep -vx RAPID_SEED=1)" ] || count=
fi
[[ " $* " != *" -race "* ]] || CGO_ENABLED=1 # the race detector needs cgo
events=$(mktemp) # the output of go test -json
trap 'rm -f "$events"' EXIT

# The compiler spends a fifth of its time on garbage collection unless it gets a larger heap. make lint runs go vet, with more
# checks than go test would. Unlike go tool, go run shares compiled packages with the tests.
run() {
  local build=(-toolexec 'env GOGC=400')
  go run "${build[@]}" gotest.tools/gotestsum --format-hide-empty-pkg --hide-summary skipped --jsonfile "$events" -- \
    "${build[@]}" -vet=off $count "$@" || return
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
