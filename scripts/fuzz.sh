#!/usr/bin/env bash
# Runs every fuzz target in internal/ for FUZZTIME (default 10s) each, and lists the targets that failed.
# The target for all messages of the wire protocol gets 30 times as long.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
corpus="$(go env GOCACHE)/fuzz/$(go list -m)" # shared with go test -fuzz

# fuzz PACKAGE TARGET
fuzz() {
  local time=${FUZZTIME:-10s}
  # This target covers some 300 messages, which unauthenticated clients can send.
  if [ "$1 $2" = "internal/model/wire FuzzMessage" ] && [[ $time =~ ^([0-9]+)([smhx])$ ]]; then
    time=$((30 * BASH_REMATCH[1]))${BASH_REMATCH[2]}
  fi
  (cd "$1" && "$work/fuzz.test" -test.run '^$' -test.fuzz "^$2\$" -test.fuzztime "$time" \
    -test.fuzzcachedir "$corpus/$1") | tee "$work/output"
}

# Go's fuzzer occasionally reports the end of FUZZTIME as a failure, without a failing input.
failed_spuriously() {
  grep -qx '    context deadline exceeded' "$work/output" && ! grep -q 'Failing input written' "$work/output"
}

total=0
failed=()
packages=$(grep -rl --include='*_test.go' '^func Fuzz' internal | xargs -n 1 dirname | sort -u)
for pkg in $packages; do
  # go test -fuzz would link the binary again for each target.
  go test -c -fuzz . -o "$work/fuzz.test" "./$pkg"
  targets=$(cd "$pkg" && "$work/fuzz.test" -test.list '^Fuzz')
  for target in $targets; do
    echo "== $pkg $target"
    total=$((total + 1))
    fuzz "$pkg" "$target" || { failed_spuriously && fuzz "$pkg" "$target"; } || failed+=("$pkg $target")
  done
done

for f in "${failed[@]}"; do
  echo "fuzz: $f failed"
done
echo "fuzz: $total targets, ${#failed[@]} failed"
[ ${#failed[@]} = 0 ]
