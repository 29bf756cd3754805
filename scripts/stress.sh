#!/usr/bin/env bash
# Repeats the new and changed tests under the race detector, for make stress, and stops at the first failure.
#
#   scripts/stress.sh SECONDS [BASE]
#
# It compares the work tree with the commit at which it left BASE (default: origin/main, or else main). Compiling does not count
# towards the time. No run starts after SECONDS, and one that takes longer than SECONDS fails, so it ends within twice that time.
set -euo pipefail
cd "$(dirname "$0")/.."
export CGO_ENABLED=1 GORACE="atexit_sleep_ms=0 ${GORACE:-}"

[[ ${1:-} =~ ^[1-9][0-9]*$ ]] || { echo "invalid time: give a number of seconds, as in make stress SECONDS=300" >&2; exit 2; }
base=${2:-$(git rev-parse --verify --quiet origin/main || echo main)}
base=$(git merge-base HEAD "$base") || { echo "failed to find the base of the change; set BASE to a branch or a commit" >&2; exit 2; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# declarations prints each top-level declaration of formatted Go source on one line, without imports and comment lines.
declarations() { awk '/^(func|type|var|const) / { started = 1; print "" } started && !/^\t*\/\// { printf "%s", $0 }' | sort; }
test_names() { sed -nE '/^func TestMain\(/d; s/^func ((Test|Fuzz|Example)[[:alnum:]_]*)\(.*/\1/p' "$@"; }

# changed_tests FILE selects all tests of the file if a helper or a table has changed, or those of the package if the file has none.
changed_tests() {
  { git show "$base:$1" 2>/dev/null || true; } | declarations >"$work/old"
  declarations <"$1" >"$work/new"
  if [ -z "$(comm -23 "$work/old" "$work/new" | grep -vE '^func (Test|Fuzz|Example|Benchmark)')" ]; then
    comm -13 "$work/old" "$work/new" | test_names
  else
    test_names "$1" | grep . || test_names "$(dirname "$1")"/*_test.go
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
[ ${#tests[@]} -gt 0 ] || { echo "No test has changed since $base."; exit; }

for package in "${!tests[@]}"; do
  echo "$package: ${tests[$package]//|/ }"
  go -C "$package" test -c -race -vet=off -tags "${tags[$package]}" -o "$work/$package/stress.test"
done

packages=("${!tests[@]}")
SECONDS=0
for ((run = 0; run == 0 || SECONDS < $1; run++)); do
  package=${packages[run % ${#packages[@]}]}
  round=$((run / ${#packages[@]} + 1))
  (cd "$package" && "$work/$package/stress.test" -test.v -test.paniconexit0 -test.timeout "$1s" -test.run "^(${tests[$package]})\$") \
    >"$work/log" 2>&1 || { cat "$work/log"; echo "$package FAILED in round $round"; exit 1; }
  ((round == 1)) || continue
  for name in ${tests[$package]//|/ }; do
    grep -aq -e "--- PASS: $name " "$work/log" || echo "NOT STRESSED: $package $name was skipped; it may need BROLGA_TEST_FULL=1"
  done
done
((run >= ${#packages[@]})) || { echo "There was no time for ${packages[*]:run}; raise SECONDS." >&2; exit 1; }
echo "No failure in $((run / ${#packages[@]})) rounds ($SECONDS s)."
