#!/usr/bin/env bash
# Runs the tests that make test PKG=… RUN=… TAGS=… ARGS=… selects, and fails if there are none. Results are never cached.
#
#   scripts/test-selected.sh PKG RUN TAGS [go test flags]
#
# Unlike go-test.sh, it does not use gotestsum, which would have to be compiled first.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
read -ra patterns <<<"${1:-./...}"
run=$2 tags=$3
shift 3
# The selection must not reach a make that a test runs. Without BROLGA, a test that needs the binary builds it from the checkout.
unset PKG RUN TAGS ARGS MAKEFLAGS BROLGA

fail() {
  echo "make test: $*" >&2
  exit 2
}

with_tests() { go list -find -tags "$tags" -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' "$1"; }

module=$(go list -m)
packages=()
for pattern in "${patterns[@]}"; do
  [[ $pattern != *.go ]] || fail "$pattern is a file; name its directory in PKG, and its tests in RUN"
  [[ $pattern = ./* || $pattern = /* || $pattern = "$module"/* ]] || pattern=./$pattern
  tested=$(with_tests "$pattern") || tested=
  if [[ -z $tested && -n $(with_tests "${pattern%/}/..." 2>/dev/null) ]]; then
    directory=${pattern#./}
    fail "$directory has no tests of its own; to test the packages below it, use PKG=${directory%/}/..."
  fi
  [ -n "$tested" ] || fail "$pattern has no tests; check the path, and add TAGS=integration for tests that need external programs"
  packages+=($tested)
done

# Integration tests that start brolga get bin/brolga, because some of them put that file into an image.
if [[ $tags = *integration* && $(go list -test -deps -tags "$tags" "${packages[@]}") = */proctest* ]]; then
  make --no-print-directory build
  export BROLGA=$PWD/bin/brolga
fi

flags=(-toolexec 'env GOGC=400' -vet=off -count 1 -timeout 60m -tags "$tags") # the first two as in go-test.sh
if [ -n "$run" ]; then
  flags+=(-run "$run" -v) # only -v tells a skipped test from one that has passed
elif [ -z "$tags" ]; then
  flags+=(-short)
fi
[[ " $* " != *" -race "* ]] || CGO_ENABLED=1

output=$(mktemp)
trap 'rm -f "$output"' EXIT
go test "${flags[@]}" "${packages[@]}" "$@" | tee "$output"

# Go reports "ok" for a package in which nothing has run, and "PASS" for a test whose subtests were all skipped or did not match.
# A test therefore counts only if the next result is not indented further, as that of a subtest is.
awk -v verbose="${run:+1}" '
  /^ *--- (PASS|SKIP)/ { depth = index($0, "-"); if (depth <= candidate) passed = 1; candidate = ($2 == "PASS:") * depth }
  /^Benchmark/ { passed = 1 }
  /^ok / { if ((passed || candidate || !verbose) && !/no tests to run/) ran = 1; passed = candidate = 0 }
  END { exit !ran }' "$output" || fail "no tests were run; check RUN, and add TAGS=integration for tests that need external programs"

# Some suites also have a few unit tests, whose "ok" would look like that of the whole suite.
test_files() { go list -find -tags "$1" -f '{{.TestGoFiles}} {{.XTestGoFiles}}' "${packages[@]}"; }
if [[ -z $run && $(test_files "$tags") != "$(test_files "$tags,integration")" ]]; then
  echo "make test: the tests that need external programs were omitted; add TAGS=integration to run them" >&2
fi
