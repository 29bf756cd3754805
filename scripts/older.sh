#!/usr/bin/env bash
# Builds brolga as it was at a commit and prints the path of the program, once per commit:
#
#   scripts/build-commit.sh 3a4d381      bin/older/3a4d381/brolga
#
# A clone without its whole history fetches the commit.
set -euo pipefail
cd "$(dirname "$0")/.."
commit=$1
program=$PWD/bin/older/$commit/brolga
if [ ! -x "$program" ]; then
  git cat-file -e "$commit^{commit}" 2>/dev/null || git fetch -q --unshallow origin 2>/dev/null || git fetch -q origin ||
    { echo "the history of this clone does not have $commit" >&2; exit 1; }
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git archive "$commit" | tar -x -C "$source"
  (cd "$source" && CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o "$program.new" ./cmd/brolga) >&2
  mv "$program.new" "$program"
fi
echo "$program"
