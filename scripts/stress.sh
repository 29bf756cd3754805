#!/usr/bin/env bash
# Repeats the new and changed tests under the race detector, for make stress, and stops at the first failure.
#
#   scripts/stress.sh SECONDS [BASE]
#
# It compares the work tree with the commit at which it left BASE (default: origin/main, or else main). The packages share the time
# equally, and compiling does not count. Each finishes its last run, which fails if it takes longer than SECONDS.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
export CGO_ENABLED=1 GORACE="atexit_sleep_ms=0 ${GORACE:-}"

[[ ${1:-} =~ ^[1-9][0-9]*$ ]] || { echo "invalid time: give a number of seconds, as in make stress SECONDS=300" >&2; exit 2; }
base=${2:-$(git rev-parse --verify --quiet origin/main || echo main)}
base=$(git merge-base HEAD "$base") || { echo "failed to find the base of the change; set BASE to a branch or a commit" >&2; exit 2; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

test_names() { sed -nE '/^.?func TestMain\(/d; s/^[+ ]?func ((Test|Fuzz|Example)\w*)\(.*/\1/p' "$@"; }

# changed_tests FILE selects all tests of a file that is untracked or has a changed helper or table, or else those that have changed.
changed_tests() {
  git diff --no-color --no-ext-diff --unified=0 --function-context "$base" -- "$1" >"$work/diff"
  if [ ! -s "$work/diff" ] || grep -qP '^[- ](?!package|import|func (Test(?!Main)|Fuzz|Example|Benchmark))\w' "$work/diff"; then
    test_names "$1" | grep . || test_names "$(dirname "$1")"/*_test.go # a file of helpers serves the whole package
  else
    test_names "$work/diff"
  fi
}

declare -A tests=() tags=()
files=('*_test.go' ':!*/testdata/*')
for file in $(git diff --name-only --diff-filter=d "$base" -- "${files[@]}"; git ls-files --others --exclude-standard "${files[@]}"); do
  package=./$(dirname "$file")
  tags[$package]+=$(sed -nE 's;^//go:build (integration|faults).*;\1,;p' "$file")
  for name in $(changed_tests "$file"); do
    tests[$package]+="${tests[$package]:+|}$name"
  done
done
[ ${#tests[@]} -gt 0 ] || echo "No test has changed since $base."

for package in "${!tests[@]}"; do
  echo "$package: ${tests[$package]//|/ }"
  go -C "$package" test -c -race -vet=off -tags "${tags[$package]}" -o "$work/$package/stress.test" # go test would link for each run
  deadline=$((SECONDS + $1 / ${#tests[@]}))
  for ((runs = 0; runs == 0 || SECONDS < deadline; runs++)); do
    env -C "$package" "$work/$package/stress.test" -test.v -test.paniconexit0 -test.timeout "$1s" -test.run "^(${tests[$package]})\$" \
      >"$work/log" 2>&1 || { cat "$work/log"; echo "$package FAILED in run $((runs + 1))"; exit 1; }
  done
  echo "No failure in $runs runs."
  for name in ${tests[$package]//|/ }; do
    grep -aq -e "--- PASS: $name " "$work/log" || echo "NOT STRESSED: $package $name was skipped; it may need BROLGA_TEST_FULL=1"
  done
done
