#!/usr/bin/env bash
# Builds the console UI into internal/service/console/ui/dist, which is embedded in the binary.
# With "check", runs the UI's checks and tests and verifies that the committed build is up to date.
set -euo pipefail
cd "$(dirname "$0")/../internal/service/console/ui"

if [ "$(cat node_modules/.stamp 2>/dev/null)" != "$(sha256sum package-lock.json | cut -d' ' -f1)" ]; then
  echo "console: the npm packages are missing or outdated; run make deps DEPS=console" >&2
  exit 1
fi

if [ "${1:-}" != check ]; then
  npm run --silent build
  exit
fi

npm run --silent check
npm run --silent test >/tmp/console-units.$$ || { cat /tmp/console-units.$$; exit 1; }
rm -f /tmp/console-units.$$

fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
npx vite build --logLevel warn --outDir "$fresh" --emptyOutDir
plain() { # prints the uncompressed contents of a file in dist
  if [ -f "dist/$1" ]; then cat "dist/$1"; else gzip -dc "dist/$1.gz" 2>/dev/null; fi
}
(cd "$fresh" && find . -type f) | while read -r file; do
  plain "$file" | cmp -s - "$fresh/$file" || { echo "console: dist/$file is out of date; run make console"; exit 1; }
done
