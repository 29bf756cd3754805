#!/bin/sh
# Creates the services' users before the files are unpacked, because the configuration belongs to their groups.
set -e

for user in brolga brolga-console brolga-schema-registry brolga-http-proxy brolga-table-writer; do
  getent group $user >/dev/null || groupadd --system $user
  getent passwd $user >/dev/null ||
    useradd --system --gid $user --home-dir /var/lib/$user --no-create-home --shell /usr/sbin/nologin --comment "$user service" $user
done
