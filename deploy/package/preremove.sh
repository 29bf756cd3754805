#!/bin/sh
# Stops and disables the services when the package is removed, but not when it is upgraded. The argument is dpkg's action, or
# the number of versions that rpm leaves installed.
set -e

case $1 in
  remove | 0)
    for unit in brolga-console.service brolga-http-proxy.service brolga-table-writer.service brolga-schema-registry.service brolga.service; do
      if [ -d /run/systemd/system ]; then systemctl stop $unit; fi
      if command -v systemctl >/dev/null; then systemctl --no-reload --quiet disable $unit || true; fi
    done
    ;;
esac
