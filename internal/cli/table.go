package cli

import (
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/kafka/acls"
	"github.com/brolga-io/brolga/internal/cli/kafka/clientmetrics"
	"github.com/brolga-io/brolga/internal/cli/kafka/cluster"
	"github.com/brolga-io/brolga/internal/cli/kafka/configs"
	"github.com/brolga-io/brolga/internal/cli/kafka/dumplog"
	"github.com/brolga-io/brolga/internal/cli/kafka/groups"
	"github.com/brolga-io/brolga/internal/cli/kafka/messages"
	"github.com/brolga-io/brolga/internal/cli/kafka/reassign"
	"github.com/brolga-io/brolga/internal/cli/kafka/server"
	"github.com/brolga-io/brolga/internal/cli/kafka/tokens"
	"github.com/brolga-io/brolga/internal/cli/kafka/topics"
	"github.com/brolga-io/brolga/internal/cli/kafka/transactions"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/schema"
)

// tool is an entry in the table of tools.
type tool struct {
	name  string // the Kafka name, such as kafka-topics
	about string
	run   func(*process.Env, []string) int
	// extended is true if the short name is a native command, which includes the subcommands of the tool.
	extended bool
	noShort  bool // true if the tool has no short name (without the kafka- prefix)
}

// tools returns all tools, in the order in which the help lists them.
func tools() []tool {
	return []tool{
		{name: "kafka-topics", about: "create, list, describe, alter and delete topics", run: topics.Run},
		{name: "kafka-console-producer", about: "produce lines from standard input as records", run: messages.RunConsoleProducer},
		{name: "kafka-console-consumer", about: "consume records and print them", run: messages.RunConsoleConsumer},
		{name: "kafka-avro-console-producer", about: "produce JSON lines as Avro records", run: messages.SchemaProducer(schema.Avro)},
		{name: "kafka-avro-console-consumer", about: "print Avro records as JSON", run: messages.SchemaConsumer(schema.Avro)},
		{name: "kafka-protobuf-console-producer", about: "produce JSON lines as Protobuf records", run: messages.SchemaProducer(schema.Protobuf)},
		{name: "kafka-protobuf-console-consumer", about: "print Protobuf records as JSON", run: messages.SchemaConsumer(schema.Protobuf)},
		{name: "kafka-json-schema-console-producer", about: "produce JSON lines with a JSON Schema", run: messages.SchemaProducer(schema.JSON)},
		{name: "kafka-json-schema-console-consumer", about: "print records that have a JSON Schema", run: messages.SchemaConsumer(schema.JSON)},
		{name: "kafka-consumer-groups", about: "list, describe, reset and delete consumer groups", run: groups.RunConsumerGroups},
		{name: "kafka-share-groups", about: "list, describe, reset and delete share groups", run: groups.RunShareGroups},
		{name: "kafka-console-share-consumer", about: "consume records in a share group and print them",
			run: messages.RunConsoleShareConsumer},
		{name: "kafka-streams-groups", about: "list, describe, reset and delete streams groups", run: groups.RunStreamsGroups},
		{name: "kafka-streams-application-reset", about: "reset a Kafka Streams application to reprocess its input",
			run: groups.RunApplicationReset},
		{name: "kafka-get-offsets", about: "print partition offsets", run: topics.RunGetOffsets},
		{name: "kafka-storage", about: "format and inspect log directories", run: cluster.RunStorage, extended: true},
		{name: "kafka-server-start", about: "start a broker from a properties file", run: server.RunStart},
		{name: "kafka-server-stop", about: "stop the brokers on this host", run: server.RunStop},
		{name: "kafka-configs", about: "describe and alter configs, quotas and credentials", run: configs.Run},
		{name: "kafka-acls", about: "list, add and remove ACLs", run: acls.Run},
		{name: "kafka-delegation-tokens", about: "create, renew, expire and describe delegation tokens", run: tokens.Run},
		{name: "kafka-client-metrics", about: "manage subscriptions to the metrics of clients", run: clientmetrics.Run},
		{name: "kafka-dump-log", about: "print the contents of log segments, indexes and snapshots", run: dumplog.Run},
		{name: "kafka-delete-records", about: "delete records before an offset", run: topics.RunDeleteRecords},
		{name: "kafka-log-dirs", about: "describe log directory usage", run: cluster.RunLogDirs},
		{name: "kafka-groups", about: "list groups of all types", run: groups.RunGroups},
		{name: "kafka-broker-api-versions", about: "list the API versions that each broker supports", run: cluster.RunBrokerAPIVersions},
		{name: "kafka-producer-perf-test", about: "measure producer throughput and latency", run: messages.RunProducerPerf},
		{name: "kafka-consumer-perf-test", about: "measure consumer throughput", run: messages.RunConsumerPerf},
		{name: "kafka-share-consumer-perf-test", about: "measure share consumer throughput", run: messages.RunShareConsumerPerf},
		{name: "kafka-verifiable-producer", about: "produce sequential integers and print results as JSON",
			run: messages.RunVerifiableProducer},
		{name: "kafka-verifiable-consumer", about: "consume in a group and print events as JSON",
			run: messages.RunVerifiableConsumer},
		{name: "kafka-verifiable-share-consumer", about: "consume in a share group and print events as JSON",
			run: messages.RunVerifiableShareConsumer},
		{name: "kafka-e2e-latency", about: "measure end-to-end latency from producer to consumer", run: messages.RunE2ELatency},
		{name: "kafka-leader-election", about: "trigger a preferred or unclean leader election",
			run: reassign.RunLeaderElection},
		{name: "kafka-features", about: "describe, upgrade and downgrade feature versions", run: cluster.RunFeatures},
		{name: "kafka-metadata-quorum", about: "describe the metadata quorum, and add or remove controllers", run: cluster.RunMetadataQuorum},
		{name: "kafka-reassign-partitions", about: "reassign partitions between brokers and log directories", run: reassign.Run},
		{name: "kafka-transactions", about: "describe transactions, and find and abort hanging ones", run: transactions.Run},
		{name: "kafka-replica-verification", about: "verify that the replicas of partitions are consistent",
			run: reassign.RunReplicaVerification},
		{name: "kafka-cluster", about: "show the cluster ID, endpoints and APIs, or unregister nodes", run: cluster.Run, extended: true},
		{name: "kafka-run-class", about: "run a tool by its Java class name", run: runClass, noShort: true},
	}
}

// KafkaTools returns the description of each tool, by name.
func KafkaTools() map[string]string {
	about := map[string]string{}
	for _, t := range tools() {
		about[t.name] = t.about
	}
	return about
}

// find returns the tool with this name, which may be kafka-topics, kafka-topics.sh or, as a
// subcommand, topics.
func find(name string) (tool, bool) {
	name = strings.TrimSuffix(filepath.Base(name), ".sh")
	for _, t := range tools() {
		if name == t.name || (!t.noShort && name == strings.TrimPrefix(t.name, "kafka-")) {
			return t, true
		}
	}
	return tool{}, false
}
