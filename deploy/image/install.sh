#!/bin/sh
# Creates the links, entry points and directories that users of other Kafka images expect.
# Runs during the image build, after the binary has been copied to /usr/bin.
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

# command FILE WORDS…: writes a wrapper script for a subcommand of `brolga container`.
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
# Bitnami's entry point runs its arguments.
for file in /entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh; do
  printf '#!/bin/sh\n[ $# -gt 0 ] || set -- /run.sh\nexec "$@"\n' >"$file"
  chmod 755 "$file"
done
command /opt/bitnami/scripts/kafka/setup.sh configure
command /usr/bin/start-kafka.sh run
for tool in cub dub ub nc; do
  command "/usr/local/bin/$tool" "$tool"
done
for dir in /usr/bin /opt/kafka/bin; do
  command "$dir/zookeeper-server-start" zookeeper-server-start
  command "$dir/zookeeper-server-start.sh" zookeeper-server-start
done

# Testcontainers sources bash-config and appends its own commands to configure.
printf 'set -o nounset -o errexit\n' >/etc/confluent/docker/bash-config
printf '#!/bin/sh\n/usr/bin/brolga container configure "$@" || exit\n' >/etc/confluent/docker/configure
chmod 755 /etc/confluent/docker/configure

# The Kafka paths of the Apache, wurstmeister, Bitnami and Debezium images. Every
# server.properties links to the same file, which is regenerated at each start.
mkdir -p /bitnami/kafka/data /bitnami/zookeeper /kafka/data /opt/kafka/config/kraft /etc/kafka/kraft /tmp/kraft-combined-logs /tmp/kafka-logs /data
ln -s /opt/kafka /opt/bitnami/kafka
ln -s /opt/kafka/bin /opt/kafka/config /kafka/
for file in /opt/kafka/config/server.properties /opt/kafka/config/kraft/server.properties /etc/kafka/server.properties /etc/kafka/kraft/server.properties; do
  ln -sf /etc/kafka/kafka.properties "$file"
done
/usr/bin/brolga container configure >/dev/null
sed -i "1i # The image's defaults" /etc/kafka/kafka.properties

# kafka-server-start reads no variables, so with those defaults it would run a secured service as an open broker.
for file in /usr/bin/kafka-server-start /usr/bin/kafka-server-start.sh /opt/kafka/bin/kafka-server-start /opt/kafka/bin/kafka-server-start.sh; do
  rm "$file"
  cat >"$file" <<'EOF'
#!/bin/bash
# Many protocol maps list every protocol under its own name, whether or not a listener uses it.
security() { sed -E 's/\b(SSL|SASL_[A-Z]+):\1\b//g' | grep -iE '^[A-Z_.=-]*(AUTHORIZER.CLASS.NAME=.|(LISTENERS|PROTOCOL.MAP)=.*(SASL|SSL))'; }
secured=$(env | grep ^KAFKA_ | security | cut -d= -f1 | head -n 1)
for argument in "$@"; do
  [ -n "$secured" ] && [ -f "$argument" ] && grep -qsx "# The image's defaults" "$argument" || continue
  if [ -z "$(printf '%s\n' "$@" | cat - "$argument" | security)" ]; then
    echo "$secured is not applied by kafka-server-start, which reads only $argument. Run /etc/confluent/docker/run instead" >&2
    touch /dev/shm/brolga-started # tells the health check that this container is meant to run a node
    exit 1
  fi
done
exec /usr/bin/brolga kafka-server-start "$@"
EOF
  chmod 755 "$file"
done

# Executables belong to root and data to the broker's user. That user also owns the entry point
# directories, because some start scripts write to them.
if ! getent passwd appuser >/dev/null; then
  echo 'appuser:x:1000:1000::/home/appuser:/bin/bash' >>/etc/passwd
  echo 'appuser:x:1000:' >>/etc/group
fi
mkdir -p /home/appuser /var/lib/kafka/data /var/lib/zookeeper/data /var/lib/zookeeper/log /etc/kafka/secrets /mnt/shared/config
chown -R 1000:1000 /home/appuser /var/lib/kafka /var/lib/zookeeper /etc/kafka /etc/confluent /opt/kafka/config \
  /bitnami /kafka /tmp/kraft-combined-logs /tmp/kafka-logs /data
