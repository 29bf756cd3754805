#!/bin/sh
# Stops and disables the service when the package is removed, but not when it is upgraded. The argument is dpkg's action, or
# the number of versions that rpm leaves installed.
set -e

case $1 in
  remove | 0)
    if [ -d /run/systemd/system ]; then systemctl stop brolga.service; fi
    if command -v systemctl >/dev/null; then systemctl --no-reload --quiet disable brolga.service || true; fi
    ;;
esac
