#!/usr/bin/env bash
# Replaces the pictures in docs/use/screenshots with new ones of brolga lab --demo. It takes about 20 minutes.
# To review every page in both themes instead, run:
#   CONSOLE_SCREENSHOTS=DIRECTORY scripts/go-test.sh ./test/e2e/console -tags integration -run '^TestPages$' -timeout 30m
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The console shows its commit, which is marked as dirty as soon as the pictures or the UI have changed.
commit=$(scripts/version.sh commit)
go build -ldflags "$(BROLGA_COMMIT=${commit%-dirty} scripts/version.sh ldflags)" -o "$work/brolga" ./cmd/brolga

BROLGA=$work/brolga CONSOLE_SCREENSHOTS=$work scripts/go-test.sh ./test/e2e/console -tags integration -timeout 30m -run '^TestScreenshots$'

rm -f docs/use/screenshots/*.png
mkdir -p docs/use/screenshots
cp "$work"/*.png docs/use/screenshots/
