#!/bin/sh
# Puts brolga where programs and files made for Confluent's and Apache's images look
# for Kafka. Runs while the image is built, with the binary in /usr/bin.
set -eu

/usr/bin/brolga help | sed -n 's/^  \(kafka-[a-z0-9-]*\) .*/\1/p' >/tmp/tools
mkdir -p /opt/kafka/bin /opt/kafka/config /opt/kafka/libs
while read -r tool; do
  for dir in /usr/bin /opt/kafka/bin; do
    ln -sf /usr/bin/brolga "$dir/$tool"
    ln -sf /usr/bin/brolga "$dir/$tool.sh"
  done
done </tmp/tools
rm /tmp/tools

# command FILE WORDS…: a file that runs a sub-command of brolga container.
command() {
  file=$1
  shift
  printf '#!/bin/sh\nexec /usr/bin/brolga container %s "$@"\n' "$*" >"$file"
  chmod 755 "$file"
}
mkdir -p /etc/confluent/docker /etc/kafka/docker /opt/bitnami/scripts/kafka
command /etc/confluent/docker/run run
command /etc/confluent/docker/ensure ensure
command /etc/confluent/docker/launch launch
command /etc/kafka/docker/run run --image apache
command /opt/bitnami/scripts/kafka/run.sh run
command /run.sh run
# Bitnami's entry point runs its arguments. Its setup.sh has nothing to do, because run.sh configures the node.
for file in /entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh; do
  printf '#!/bin/sh\n[ $# -gt 0 ] || set -- /run.sh\nexec "$@"\n' >"$file"
  chmod 755 "$file"
done
printf '#!/bin/sh\n' >/opt/bitnami/scripts/kafka/setup.sh
chmod 755 /opt/bitnami/scripts/kafka/setup.sh
command /usr/bin/start-kafka.sh run
for tool in cub dub ub nc; do
  command "/usr/local/bin/$tool" "$tool"
done
for dir in /usr/bin /opt/kafka/bin; do
  command "$dir/zookeeper-server-start" zookeeper-server-start
  command "$dir/zookeeper-server-start.sh" zookeeper-server-start
done

# Testcontainers reads the one and writes lines of its own behind the other.
printf 'set -o nounset -o errexit\n' >/etc/confluent/docker/bash-config
printf '#!/bin/sh\n/usr/bin/brolga container configure "$@" || exit\n' >/etc/confluent/docker/configure
chmod 755 /etc/confluent/docker/configure

# Where the images have Kafka: Apache's and wurstmeister's, Bitnami's, Debezium's. All
# their server.properties are one file, which each start writes anew.
mkdir -p /bitnami/kafka/data /bitnami/zookeeper /kafka/data /opt/kafka/config/kraft /etc/kafka/kraft /tmp/kraft-combined-logs /tmp/kafka-logs /data
ln -s /opt/kafka /opt/bitnami/kafka
ln -s /opt/kafka/bin /opt/kafka/config /kafka/
for file in /opt/kafka/config/server.properties /opt/kafka/config/kraft/server.properties /etc/kafka/server.properties /etc/kafka/kraft/server.properties; do
  ln -sf /etc/kafka/kafka.properties "$file"
done
/usr/bin/brolga container configure >/dev/null

# The names are root's, so that its shell can be given to people; the data is the
# broker's. Some start scripts write into the folders of the entry points.
if ! getent passwd appuser >/dev/null; then
  echo 'appuser:x:1000:1000::/home/appuser:/bin/bash' >>/etc/passwd
  echo 'appuser:x:1000:' >>/etc/group
fi
mkdir -p /home/appuser /var/lib/kafka/data /var/lib/zookeeper/data /var/lib/zookeeper/log /etc/kafka/secrets /mnt/shared/config
chown -R 1000:1000 /home/appuser /var/lib/kafka /var/lib/zookeeper /etc/kafka /etc/confluent /opt/kafka/config \
  /bitnami /kafka /tmp/kraft-combined-logs /tmp/kafka-logs /data
