#!/usr/bin/env bash
# Regenerates the screenshots in docs/use from the browser tests, which capture the pages they
# visit if CONSOLE_SCREENSHOTS is set. The images are replaced only if the tests pass.
set -euo pipefail
cd "$(dirname "$0")/.."

captured=$(mktemp -d)
trap 'rm -rf "$captured"' EXIT

# The skipped tests are slow and capture nothing.
CONSOLE_SCREENSHOTS=$captured scripts/test-external.sh ./test/console -timeout 30m -skip '^Test(Many|Live|Tabs|Keyboard|TenTasks|Numbers)'

# Every page in the light theme, and one example each of the dark theme and a narrow screen.
cp "$captured/message-light.png" docs/use/console.png
rm docs/use/screenshots/*.png
cp "$captured"/*-light.png "$captured"/overview-{dark,phone}.png docs/use/screenshots/
