package cli

import (
	"strings"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// runClass runs kafka-run-class, which older scripts use for tools that had no wrapper script. The package part of the
// class name is ignored.
func runClass(env *process.Env, args []string) int {
	// The script's own options are ignored. Only -name has a value.
	for len(args) > 1 && strings.HasPrefix(args[0], "-") {
		if args[0] == "-name" {
			args = args[1:]
		}
		args = args[1:]
	}

	if len(args) == 0 {
		env.Errln("USAGE: kafka-run-class [-daemon] [-name servicename] [-loggc] classname [opts]")
		return 1
	}

	class := args[0][strings.LastIndexByte(args[0], '.')+1:]
	if name, known := toolOfClass[class]; known {
		t, _ := find(name)
		return t.run(env, args[1:])
	}
	env.Errln("Error: Could not find or load main class " + args[0])
	return 1
}

// toolOfClass maps the simple name of a Java class to the tool that replaces it.
var toolOfClass = map[string]string{
	"TopicCommand":              "kafka-topics",
	"ConsoleProducer":           "kafka-console-producer",
	"ConsoleConsumer":           "kafka-console-consumer",
	"ConsumerGroupCommand":      "kafka-consumer-groups",
	"ShareGroupCommand":         "kafka-share-groups",
	"StreamsGroupCommand":       "kafka-streams-groups",
	"StreamsResetter":           "kafka-streams-application-reset",
	"ConsoleShareConsumer":      "kafka-console-share-consumer",
	"ShareConsumerPerformance":  "kafka-share-consumer-perf-test",
	"GetOffsetShell":            "kafka-get-offsets",
	"StorageTool":               "kafka-storage",
	"Kafka":                     "kafka-server-start",
	"ConfigCommand":             "kafka-configs",
	"AclCommand":                "kafka-acls",
	"DelegationTokenCommand":    "kafka-delegation-tokens",
	"ClientMetricsCommand":      "kafka-client-metrics",
	"DeleteRecordsCommand":      "kafka-delete-records",
	"BrokerApiVersionsCommand":  "kafka-broker-api-versions",
	"ClusterTool":               "kafka-cluster",
	"LogDirsCommand":            "kafka-log-dirs",
	"GroupsCommand":             "kafka-groups",
	"DumpLogSegments":           "kafka-dump-log",
	"ProducerPerformance":       "kafka-producer-perf-test",
	"ConsumerPerformance":       "kafka-consumer-perf-test",
	"VerifiableProducer":        "kafka-verifiable-producer",
	"VerifiableConsumer":        "kafka-verifiable-consumer",
	"VerifiableShareConsumer":   "kafka-verifiable-share-consumer",
	"LeaderElectionCommand":     "kafka-leader-election",
	"FeatureCommand":            "kafka-features",
	"MetadataQuorumCommand":     "kafka-metadata-quorum",
	"ReassignPartitionsCommand": "kafka-reassign-partitions",
	"TransactionsCommand":       "kafka-transactions",
	"ReplicaVerificationTool":   "kafka-replica-verification",
	"EndToEndLatency":           "kafka-e2e-latency",
}
