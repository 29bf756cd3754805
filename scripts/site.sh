#!/usr/bin/env bash
# Builds the documentation site from docs/ into bin/site/html, and fails on a broken link.
# With "serve", then serves it at http://localhost:8000.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/deps.sh site
tools=$PWD/tools/site
rm -rf bin/site
"$tools/venv/bin/python" "$tools/stage.py" . bin/site/pages
cp "$tools/node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js" internal/service/console/ui/src/icon.svg "$tools/site.css" bin/site/pages/
cp "$tools/mkdocs.yml" bin/site/
cd bin/site
"$tools/venv/bin/zensical" build --strict
[ "${1:-}" != serve ] || exec python3 -m http.server --bind 127.0.0.1 --directory html 8000
