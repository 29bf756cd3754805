#!/usr/bin/env bash
# Runs every fuzz target in internal/ for FUZZTIME (default 10s) each, and lists the targets that failed.
set -euo pipefail
cd "$(dirname "$0")/.."

failed=()
packages=$(go list ./internal/...)
for pkg in $packages; do
  targets=$(go test -list '^Fuzz' "$pkg" | sed -n '/^Fuzz/p') # an assignment, so that a build failure ends the script
  for target in $targets; do
    echo "== $pkg $target"
    go test -run '^$' -fuzz "^$target\$" -fuzztime "${FUZZTIME:-10s}" "$pkg" || failed+=("$pkg $target")
  done
done

for f in "${failed[@]}"; do
  echo "fuzz: $f failed"
done
[ ${#failed[@]} = 0 ]
