#!/bin/sh
# Keeps the data and the user that owns it, even on purge.
set -e

case $1 in
  remove | purge | 0)
    if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
    if [ -n "$(ls -A /var/lib/brolga 2>/dev/null)" ]; then echo "The data in /var/lib/brolga was kept."; fi
    ;;
esac
