#!/usr/bin/env bash
# Builds brolga at a given commit and prints the path of the binary. Builds are cached.
#
#   scripts/build-commit.sh 3a4d381      bin/older/3a4d381/brolga
#
# In a shallow clone, the missing history is fetched first.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
commit=$1
program=$PWD/bin/older/$commit/brolga
mkdir -p "$(dirname "$program")"
exec 9>"$program.lock" # parallel tests may need the same commit
flock 9
if [ ! -x "$program" ]; then
  git cat-file -e "$commit^{commit}" 2>/dev/null || git fetch -q --unshallow origin 2>/dev/null || git fetch -q origin ||
    { echo "failed to fetch commit $commit" >&2; exit 1; }
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git archive "$commit" | tar -x -C "$source"
  (cd "$source" && GOGC=400 go build -ldflags '-s -w' -o "$program.new" ./cmd/brolga) >&2
  mv "$program.new" "$program"
fi
echo "$program"
