package cli

import (
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/acls"
	"github.com/brolga-io/brolga/internal/cli/cluster"
	"github.com/brolga-io/brolga/internal/cli/configs"
	"github.com/brolga-io/brolga/internal/cli/dumplog"
	"github.com/brolga-io/brolga/internal/cli/groups"
	"github.com/brolga-io/brolga/internal/cli/messages"
	"github.com/brolga-io/brolga/internal/cli/ops"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/cli/reassign"
	"github.com/brolga-io/brolga/internal/cli/topics"
	"github.com/brolga-io/brolga/internal/cli/transactions"
)

// tool is an entry in the table of tools.
type tool struct {
	name    string // as Kafka calls it
	about   string
	run     func(*process.Env, []string) int
	noShort bool // only available as kafka-…, not as a sub-command of brolga
}

// tools returns all tools, in the order of the help.
func tools() []tool {
	return []tool{
		{name: "kafka-topics", about: "create, list, describe, alter and delete topics", run: topics.Run},
		{name: "kafka-console-producer", about: "send lines of standard input as records", run: messages.RunConsoleProducer},
		{name: "kafka-console-consumer", about: "print the records of topics", run: messages.RunConsoleConsumer},
		{name: "kafka-consumer-groups", about: "list, describe, reset and delete consumer groups", run: groups.RunConsumerGroups},
		{name: "kafka-share-groups", about: "list, describe, reset and delete share groups", run: groups.RunShareGroups},
		{name: "kafka-console-share-consumer", about: "print records as a member of a share group", run: messages.RunConsoleShareConsumer},
		{name: "kafka-get-offsets", about: "print the offsets of partitions", run: topics.RunGetOffsets},
		{name: "kafka-storage", about: "format and look at log directories", run: cluster.RunStorage},
		{name: "kafka-server-start", about: "start a broker from a properties file", run: ops.RunServerStart},
		{name: "kafka-server-stop", about: "stop the brokers of this machine", run: ops.RunServerStop},
		{name: "kafka-configs", about: "show and change configurations, quotas and credentials", run: configs.Run},
		{name: "kafka-acls", about: "show and change who may do what", run: acls.Run},
		{name: "kafka-dump-log", about: "print segments, indexes and snapshots of a log", run: dumplog.Run},
		{name: "kafka-delete-records", about: "delete the records of partitions up to an offset", run: topics.RunDeleteRecords},
		{name: "kafka-log-dirs", about: "show what lies in the log directories of brokers", run: cluster.RunLogDirs},
		{name: "kafka-groups", about: "list groups of all types", run: groups.RunGroups},
		{name: "kafka-broker-api-versions", about: "list the APIs that each broker answers", run: cluster.RunBrokerAPIVersions},
		{name: "kafka-producer-perf-test", about: "measure how fast records are written", run: messages.RunProducerPerf},
		{name: "kafka-consumer-perf-test", about: "measure how fast records are read", run: messages.RunConsumerPerf},
		{name: "kafka-share-consumer-perf-test", about: "measure how fast a share group reads", run: messages.RunShareConsumerPerf},
		{name: "kafka-verifiable-producer", about: "write numbers and tell of each as JSON", run: messages.RunVerifiableProducer},
		{name: "kafka-verifiable-consumer", about: "read as a member of a group and tell of it as JSON",
			run: messages.RunVerifiableConsumer},
		{name: "kafka-verifiable-share-consumer", about: "read as a member of a share group and tell of it as JSON",
			run: messages.RunVerifiableShareConsumer},
		{name: "kafka-e2e-latency", about: "measure how long a record takes from producer to consumer", run: messages.RunE2ELatency},
		{name: "health", about: "tell whether a node takes clients, by the exit code", run: ops.RunHealth, noShort: true},
		{name: "config", about: "show every key of a node, its value and where it comes from", run: ops.RunConfig, noShort: true},
		{name: "secure", about: "make certificates, logins and client files, or tell what is open", run: ops.RunSecure, noShort: true},
		{name: "doctor", about: "tell what clients will be told, what is unsafe, what runs out, and how to mend it", run: ops.RunDoctor,
			noShort: true},
		{name: "kafka-leader-election", about: "elect the preferred or, where nothing else is left, any leader",
			run: reassign.RunLeaderElection},
		{name: "kafka-features", about: "show and change the levels of features", run: cluster.RunFeatures},
		{name: "kafka-metadata-quorum", about: "show and change the quorum of the controllers", run: cluster.RunMetadataQuorum},
		{name: "kafka-reassign-partitions", about: "move partitions between brokers and log directories", run: reassign.Run},
		{name: "kafka-transactions", about: "show transactions, find those that hang, and end them", run: transactions.Run},
		{name: "kafka-replica-verification", about: "compare the replicas of partitions", run: reassign.RunReplicaVerification},
		{name: "kafka-cluster", about: "show a cluster's id, endpoints and APIs, unregister nodes", run: cluster.Run},
		{name: "kafka-run-class", about: "run a tool by its Java class name", run: runClass, noShort: true},
	}
}

// find returns the tool with this name, which may be kafka-topics, kafka-topics.sh or, as a
// sub-command, topics.
func find(name string) (tool, bool) {
	name = strings.TrimSuffix(filepath.Base(name), ".sh")
	for _, t := range tools() {
		if name == t.name || !t.noShort && name == strings.TrimPrefix(t.name, "kafka-") {
			return t, true
		}
	}
	return tool{}, false
}
