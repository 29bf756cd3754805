#!/bin/sh
# Creates the service user before the files are unpacked, because the configuration belongs to its group.
set -e

getent group brolga >/dev/null || groupadd --system brolga
getent passwd brolga >/dev/null ||
  useradd --system --gid brolga --home-dir /var/lib/brolga --no-create-home --shell /usr/sbin/nologin --comment 'brolga broker' brolga
