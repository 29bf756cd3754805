#!/usr/bin/env bash
# Runs tests that start external processes. If at most three tests fail, each is rerun once and
# reported as flaky if it then passes. Nothing else is retried: a build error, a panic, a
# timeout, a killed process, a failing TestMain and a run without tests all fail immediately.
#
#   scripts/test-external.sh 'PACKAGE…' [go test flags]
set -euo pipefail
cd "$(dirname "$0")/.."

read -ra packages <<<"$1"
shift
events=$(mktemp) # the output of go test -json
trap 'rm -f "$events"' EXIT

run() {
  go tool gotestsum --format-hide-empty-pkg --hide-summary skipped --jsonfile "$events" -- \
    -toolexec 'env GOGC=400' -vet=off -trimpath -tags integration -count=1 "$@" || return # see GOTEST in the Makefile
  grep -q '"Action":"pass","Package":"[^"]*","Test":' "$events" || { echo "no tests were run" >&2; return 2; }
}

status=0
run "$@" "${packages[@]}" || status=$?
[ $status = 1 ] || exit $status

mapfile -t failed_packages < <(sed -n 's/.*"Action":"fail","Package":"\([^"]*\)","Elapsed".*/\1/p' "$events")
mapfile -t failed_tests < <(sed -n 's|.*"Action":"fail","Package":"\([^"]*\)","Test":"\([^"/]*\)".*|\1 \2|p' "$events")
((${#failed_tests[@]} >= 1 && ${#failed_tests[@]} <= 3)) || exit 1
for package in "${failed_packages[@]}"; do
  # A test binary prints this line only if it has run all of its tests.
  grep -qF "\"Package\":\"$package\",\"Output\":\"FAIL\\n\"" "$events" || exit 1
done

for failed in "${failed_tests[@]}"; do
  run "$@" -run "^${failed#* }\$" "${failed% *}"
  echo "FLAKY: $failed"
done
