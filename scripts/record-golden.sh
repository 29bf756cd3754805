#!/usr/bin/env bash
# Records internal/cli/testdata/golden from Apache Kafka's own tools.
#
#   scripts/record-golden.sh [scenario…]        e.g. scripts/record-golden.sh topics storage
#
# Needs a JDK, Maven, Python and Go. Environment variables:
#
#   SERVER, TOOLS   versions of the Kafka broker and tools
#   WORK            cache for Kafka's jars (default: under the system's temporary directory)
#   TARGET          address of an existing broker to use instead of starting Kafka
#   CONTROLLER      address of that broker's controller
#   REPLAY=1        run brolga's tools against Kafka and compare, instead of recording
#
# The lab scenario is also recorded with Kafka 3.1.2, the version that the lab was written for:
#   SERVER=3.1.2 TOOLS=3.1.2 scripts/record-golden.sh lab
# The argument "segments" regenerates the log segments that the dump_log scenario reads.
set -euo pipefail

SERVER=${SERVER:-4.4.0}
TOOLS=${TOOLS:-4.4.0}
WORK=${WORK:-${TMPDIR:-/tmp}/brolga-golden}
ROOT=$(cd "$(dirname "$0")/.." && pwd)
. "$ROOT/scripts/go-env.sh"
OUT=$ROOT/internal/cli/testdata/golden
PORT=${PORT:-$((20000 + RANDOM % 20000))}
LOGGING="-Dlog4j2.configurationFile=$WORK/log4j2.yaml -Dlog4j.configuration=file:$WORK/log4j.properties"
RUN=$WORK/run-$PORT # unique per run, so that runs can be concurrent

pom() { # artifactId version extra-dependency
  cat <<POM
<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
<groupId>golden</groupId><artifactId>$1</artifactId><version>1</version><dependencies>
<dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>$2</version></dependency>
$3
<dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.4</version></dependency>
<dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-core</artifactId><version>2.25.4</version></dependency>
<dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-1.2-api</artifactId><version>2.25.4</version></dependency>
<dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><version>2.21.2</version></dependency>
</dependencies></project>
POM
}

jars() { # name version extra-dependency
  local dir=$WORK/$1-$2
  [ -d "$dir/lib" ] && return
  mkdir -p "$dir"
  pom "$1" "$2" "$3" >"$dir/pom.xml"
  (cd "$dir" && mvn -q -B dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=lib)
  # Kafka 3.9 and earlier include their own logger.
  if ls "$dir"/lib/slf4j-reload4j-* >/dev/null 2>&1; then rm -f "$dir"/lib/log4j-*; fi
}

launcher() {
  # The log configuration of Kafka's own tools: WARN and above to stderr.
  cat >"$WORK/log4j2.yaml" <<'YAML'
Configuration:
  Appenders:
    Console: {name: STDERR, target: SYSTEM_ERR, PatternLayout: {pattern: "[%d] %p %m (%c)%n"}}
  Loggers:
    Root: {level: WARN, AppenderRef: [{ref: STDERR}]}
YAML
  cat >"$WORK/log4j.properties" <<'PROPERTIES'
log4j.rootLogger=WARN, stderr
log4j.appender.stderr=org.apache.log4j.ConsoleAppender
log4j.appender.stderr.layout=org.apache.log4j.PatternLayout
log4j.appender.stderr.layout.ConversionPattern=[%d] %p %m (%c)%n
log4j.appender.stderr.Target=System.err
PROPERTIES
  cat >"$WORK/tool" <<TOOL
#!/bin/sh
tool=\$1; shift
lib=$WORK/tools-$TOOLS/lib
case \$tool in
  kafka-topics) class=org.apache.kafka.tools.TopicCommand ;;
  kafka-console-producer) class=org.apache.kafka.tools.ConsoleProducer ;;
  kafka-console-consumer) class=org.apache.kafka.tools.consumer.ConsoleConsumer ;;
  kafka-consumer-groups) class=org.apache.kafka.tools.consumer.group.ConsumerGroupCommand ;;
  kafka-get-offsets) class=org.apache.kafka.tools.GetOffsetShell ;;
  kafka-configs) class=org.apache.kafka.tools.ConfigCommand ;;
  kafka-delete-records) class=org.apache.kafka.tools.DeleteRecordsCommand ;;
  kafka-broker-api-versions) class=org.apache.kafka.tools.BrokerApiVersionsCommand ;;
  kafka-cluster) class=org.apache.kafka.tools.ClusterTool ;;
  kafka-log-dirs) class=org.apache.kafka.tools.LogDirsCommand ;;
  kafka-groups) class=org.apache.kafka.tools.GroupsCommand ;;
  kafka-share-groups) class=org.apache.kafka.tools.consumer.group.ShareGroupCommand ;;
  kafka-streams-groups) class=org.apache.kafka.tools.streams.StreamsGroupCommand ;;
  kafka-streams-application-reset) class=org.apache.kafka.tools.StreamsResetter ;;
  kafka-console-share-consumer) class=org.apache.kafka.tools.consumer.ConsoleShareConsumer ;;
  kafka-share-consumer-perf-test) class=org.apache.kafka.tools.ShareConsumerPerformance ;;
  kafka-acls) class=org.apache.kafka.tools.AclCommand ;;
  kafka-delegation-tokens) class=org.apache.kafka.tools.DelegationTokenCommand ;;
  kafka-client-metrics) class=org.apache.kafka.tools.ClientMetricsCommand ;;
  kafka-dump-log) class=org.apache.kafka.tools.DumpLogSegments ;;
  kafka-producer-perf-test) class=org.apache.kafka.tools.ProducerPerformance ;;
  kafka-consumer-perf-test) class=org.apache.kafka.tools.ConsumerPerformance ;;
  kafka-verifiable-producer) class=org.apache.kafka.tools.VerifiableProducer ;;
  kafka-verifiable-consumer) class=org.apache.kafka.tools.VerifiableConsumer ;;
  kafka-verifiable-share-consumer) class=org.apache.kafka.tools.VerifiableShareConsumer ;;
  kafka-e2e-latency) class=org.apache.kafka.tools.EndToEndLatency ;;
  kafka-run-class) class=\$1; shift; [ \$class = kafka.tools.GetOffsetShell ] && class=org.apache.kafka.tools.GetOffsetShell ;;
  kafka-storage) class=kafka.tools.StorageTool; lib=$WORK/server-$SERVER/lib ;;
  kafka-reassign-partitions) class=org.apache.kafka.tools.reassign.ReassignPartitionsCommand ;;
  kafka-leader-election) class=org.apache.kafka.tools.LeaderElectionCommand ;;
  kafka-metadata-quorum) class=org.apache.kafka.tools.MetadataQuorumCommand ;;
  kafka-features) class=org.apache.kafka.tools.FeatureCommand ;;
  kafka-transactions) class=org.apache.kafka.tools.TransactionsCommand ;;
  kafka-replica-verification) class=org.apache.kafka.tools.ReplicaVerificationTool ;;
  *) echo "no class for \$tool" >&2; exit 99 ;;
esac
# Class names in Kafka 3.x.
case $TOOLS/\$class in
  3.*/*.TopicCommand | 3.*/*.ConfigCommand | 3.*/*.ConsumerGroupCommand) class=kafka.admin.\${class##*.} ;;
  3.*/*.ConsoleProducer | 3.*/*.ConsoleConsumer | 3.*/*.GetOffsetShell) class=kafka.tools.\${class##*.} ;;
esac
# Use ToolServer, except for kafka-storage (different class path) and Kafka 3.x.
[ \$lib != $WORK/tools-$TOOLS/lib ] || [ ! -S $RUN.tools ] || exec $(python3 -c 'import sys; print(sys.executable)') -IS $ROOT/scripts/golden/tool.py $RUN.tools \$class "\$@"
exec java -Xmx200m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Duser.timezone=UTC $LOGGING -cp "\$lib/*" \$class "\$@"
TOOL
  chmod +x "$WORK/tool"
}

start_tools() {
  local lib=$WORK/tools-$TOOLS/lib jars
  jars=$(printf '%s:' "$lib"/[!k]*.jar "$lib"/kafka[!-]*.jar "$lib"/kafka-[!t]*.jar "$lib"/kafka-tools-api*.jar "$lib"/kafka-transaction*.jar)
  # shellcheck disable=SC2086 # LOGGING is two words
  java -Xmx600m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Duser.timezone=UTC $LOGGING -cp "$jars" -Djava.security.manager=allow \
    --add-opens java.base/java.lang=ALL-UNNAMED "$ROOT/scripts/golden/ToolServer.java" "$RUN.tools" "$lib/kafka-tools-$TOOLS.jar" >"$RUN.tools.log" 2>&1 &
  TOOLS_PID=$!
  for _ in $(seq 300); do
    [ ! -S "$RUN.tools" ] || return 0
    sleep 0.1
  done
  cat "$RUN.tools.log" >&2
  exit 1
}

node_properties() { # node-id brokers directory
  local voters="" i
  for i in $(seq "$2"); do voters=$voters,$i@127.0.0.1:$((PORT + 10 * i - 9)); done
  cat <<PROPS
process.roles=broker,controller
node.id=$1
controller.quorum.voters=${voters#,}
listeners=PLAINTEXT://127.0.0.1:$((PORT + 10 * $1 - 10)),CONTROLLER://127.0.0.1:$((PORT + 10 * $1 - 9))
controller.listener.names=CONTROLLER
log.dirs=$3/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=5
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=2
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.num.partitions=2
group.initial.rebalance.delay.ms=0
PROPS
  if [ "$scenario" = delegation_tokens ]; then
    cat <<PROPS
listeners=PLAINTEXT://127.0.0.1:$PORT,CONTROLLER://127.0.0.1:$((PORT + 1)),SASL_PLAINTEXT://127.0.0.1:$((PORT + 2))
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256
delegation.token.secret.key=secret
listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="a" user_bob="b" user_carol="c";
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
PROPS
  fi
  if [ "$scenario" = acls ] || [ "$scenario" = delegation_tokens ]; then
    printf '%s\n' authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS
  fi
}

start_kafka() { # brokers
  local brokers=${1:-1} i node
  # shellcheck disable=SC2206 # LOGGING is two words
  local java=(java -Xmx$((brokers > 1 ? 300 : 400))m -XX:+UseSerialGC $LOGGING -cp "$WORK/server-$SERVER/lib/*")
  rm -rf "$RUN"
  KAFKA_PIDS=()
  for i in $(seq "$brokers"); do
    node=$RUN
    [ "$brokers" = 1 ] || node=$RUN/$i
    mkdir -p "$node"
    node_properties "$i" "$brokers" "$node" >"$node/server.properties"
    "${java[@]}" kafka.tools.StorageTool format -t MkU3OEVBNTcwNTJENDM2Qg -c "$node/server.properties" >/dev/null
    "${java[@]}" kafka.Kafka "$node/server.properties" >"$node/server.log" 2>&1 &
    KAFKA_PIDS+=($!)
  done
  for _ in $(seq 100); do
    kill -0 "${KAFKA_PIDS[0]}" 2>/dev/null || break
    if "$WORK/tool" kafka-cluster list-endpoints --bootstrap-server "127.0.0.1:$PORT" 2>/dev/null | grep -q "^$brokers "; then return; fi
    # 3.1.2 has no list-endpoints.
    if [ "$brokers" = 1 ] && "$WORK/tool" kafka-topics --bootstrap-server "127.0.0.1:$PORT" --list >/dev/null 2>&1; then return; fi
    sleep 0.3
  done
  echo "Kafka did not start:" >&2
  tail -n 20 "$RUN"/server.log "$RUN"/*/server.log >&2
  exit 1
}

stop_kafka() {
  local pid
  for pid in "${KAFKA_PIDS[@]:-}"; do
    [ -z "$pid" ] || kill "$pid" 2>/dev/null || true
  done
  for pid in "${KAFKA_PIDS[@]:-}"; do
    [ -z "$pid" ] || wait "$pid" 2>/dev/null || true
  done
  KAFKA_PIDS=()
}
KAFKA_PIDS=()
TOOLS_PID=
trap 'stop_kafka; [ -z "$TOOLS_PID" ] || kill "$TOOLS_PID"; rm -rf "$RUN" "$RUN".*' EXIT

# record_segments generates the files that the dump_log scenario reads. Record
# that scenario again afterwards.
record_segments() {
  local to=$ROOT/internal/cli/testdata/segments
  rm -rf "$to"
  mkdir -p "$to"
  start_kafka
  java "-Dlog4j2.configurationFile=$WORK/log4j2.yaml" -cp "$WORK/server-$SERVER/lib/*" \
    "$ROOT/scripts/golden/MakeLogs.java" "127.0.0.1:$PORT" "$to"
  stop_kafka
  for dir in "$WORK"/data/*-*/; do
    find "$dir" -size +0 -size -100k \( -name '*.log' -o -name '*index' -o -name '*.snapshot' -o -name '*.checkpoint' \) |
      while read -r file; do
        mkdir -p "$to/$(basename "$dir")"
        cp "$file" "$to/$(basename "$dir")/"
      done
  done
  damage "$to" "$to/damaged-0"
}

# damage creates corrupt copies of valid files: a modified value, a truncated
# batch and invalid index entries.
damage() { # good damaged
  local zero=00000000000000000000 one=00000000000000000001
  mkdir -p "$2"
  head -c -7 "$1/mail-0/$zero.log" >"$2/$zero.log"
  poke "$2/$zero.log" 120 'X'
  cp "$1/mail-0/$zero.index" "$2/$zero.index"
  poke "$2/$zero.index" 3 '\011'
  cp "$1/mail-0/$zero.timeindex" "$2/$zero.timeindex"
  poke "$2/$zero.timeindex" 0 '\001'
  poke "$2/$zero.timeindex" 23 '\003'
  cp "$1/mail-0/"*.snapshot "$2/$zero.snapshot"
  poke "$2/$zero.snapshot" 20 'X'
  cp "$1/txn-0/$zero.txnindex" "$2/$zero.txnindex"
  poke "$2/$zero.txnindex" 0 '\001'
  cp "$1/mail-0/$zero.log" "$2/$one.log"
  head -c 13 "$1/mail-0/$zero.index" >"$2/$one.index"
  head -c 13 "$1/mail-0/$zero.timeindex" >"$2/$one.timeindex"
}

poke() { # file position byte
  # shellcheck disable=SC2059 # the byte may be an escape
  printf "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

mkdir -p "$WORK"
jars server "$SERVER" ""
jars tools "$TOOLS" "<dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>$TOOLS</version></dependency>"
launcher
(cd "$ROOT" && go test -tags integration -c -o "$RUN.test" ./internal/cli)
[ $# -gt 0 ] || set -- topics get_offsets console_producer console_consumer consumer_groups storage
[[ $TOOLS = 3.* ]] || start_tools
for scenario in "$@"; do
  if [ "$scenario" = segments ]; then
    record_segments
    continue
  fi
  addr=${TARGET:-127.0.0.1:$PORT}
  controller=${CONTROLLER:-}
  [ -n "${TARGET:-}" ] || controller=127.0.0.1:$((PORT + 1))
  [ -n "${TARGET:-}" ] || [ "$scenario" = storage ] || start_kafka "$([ "$scenario" != three_brokers ] || echo 3)"
  # REPLAY=1: compare our own tools against the Kafka instead of recording.
  args=(-test.run "TestGolden/^$scenario\$" -test.timeout 20m)
  [ -n "${REPLAY:-}" ] || args+=(-record "$OUT" -record-tool "$WORK/tool")
  [ "$scenario-$TOOLS" != lab-3.1.2 ] || args+=(-record-version 3.1.2)
  (cd "$ROOT/internal/cli" && BROLGA_TEST_BOOTSTRAP=$addr BROLGA_TEST_CONTROLLER=$controller BROLGA_TEST_SASL=127.0.0.1:$((PORT + 2)) \
    "$RUN.test" "${args[@]}" ${ARGS:-}) || FAILED=1
  stop_kafka
done
exit "${FAILED:-0}"
