#!/usr/bin/env bash
# Runs the lab (test/e2e/lab) on the linux/arm64 archive in dist/, under qemu-user. Wrapper scripts start the emulator, so no
# binfmt handler has to be registered.
#
#   scripts/test-arm64.sh [go test flags]
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

command -v qemu-aarch64 >/dev/null || { echo "qemu-aarch64 is not installed; run make deps DEPS=release" >&2; exit 1; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
tar -C "$dir" --strip-components 1 -xzf dist/brolga_*_linux_arm64.tar.gz
mv "$dir/bin/brolga" "$dir/brolga"
# The tools are symlinks to this script, and the binary selects a tool by argv[0].
cat >"$dir/bin/brolga" <<END
#!/bin/sh
exec "$(command -v qemu-aarch64)" -0 "\$0" "$dir/brolga" "\$@"
END
chmod +x "$dir/bin/brolga"
"$dir/bin/brolga" version
BROLGA=$dir/bin/brolga go test -count=1 "$@" ./test/e2e/lab
