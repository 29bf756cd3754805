#!/bin/sh
# Creates the data and state directories, which are not part of the package so that removing the package never deletes them.
#
# The service is not started, because the first start creates a cluster from the current configuration. It is not restarted
# either, because the nodes of a cluster must restart one at a time.
set -e

for dir in /var/lib/brolga /var/lib/brolga-state; do
  [ -d $dir ] || install -d -o brolga -g brolga -m 750 $dir
done

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
if systemctl is-active --quiet brolga.service; then
  echo "brolga is still running the previous version. Restart one node at a time with: systemctl restart brolga"
else
  echo "Review /etc/brolga/server.properties, then start brolga with: systemctl enable --now brolga"
fi
for service in brolga-console brolga-schema-registry brolga-http-proxy brolga-table-writer; do
  if systemctl is-active --quiet $service.service; then
    echo "$service is still running the previous version. Restart it after the brokers with: systemctl restart $service"
  fi
done
