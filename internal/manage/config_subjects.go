package manage

import "strings"

// configSubjects maps each category of topic, group and broker configs to its name prefixes. The longest matching
// prefix wins, so log.retention.ms is listed under Retention rather than Files.
var configSubjects = map[string][]string{
	"Retention": {"cleanup.policy", "delete.records.", "retention.", "delete.retention.", "file.delete.",
		"log.cleanup.", "log.retention.", "log.delete.", "log.segment.delete."},
	"Compaction": {"min.cleanable.", "min.compaction.", "max.compaction.", "log.cleaner."},
	"Records":    {"max.message.", "max.decompressed.message.", "message.", "compression.", "log.message.", "errors.", "log.record."},
	"Files": {"segment.", "index.", "preallocate", "flush.", "log.", "background.", "internal.segment.",
		"cordoned.", "num.recovery."},
	"Replication": {"min.insync.", "unclean.", "leader.", "follower.", "replica.", "num.replica.",
		"default.replication.", "replication.", "auto.leader.", "eligible.", "balancer."},
	"Schemas": {
		"confluent.key.", "confluent.value.", "confluent.schema.", "confluent.basic.auth.", "confluent.ssl.", "schema.registry.",
	},
	"Backups":        {"backup."},
	"Mirroring":      {"mirror."},
	"Tiered storage": {"remote.", "local.", "log.local.", "storage."},
	"Topics":         {"auto.create.", "delete.topic.", "num.partitions", "create.topic.", "alter.config.", "confluent.topic."},
	"Network": {"listeners", "listener.", "advertised.", "socket.", "num.network.", "num.io.", "queued.",
		"connection", "max.connection", "request.", "fetch.", "max.request.", "inter.broker.", "max.incremental.", "early.start."},
	"Security": {"ssl.", "sasl.", "security.", "authorizer.", "principal.", "super.", "allow.everyone.",
		"delegation.", "password.", "listener.name.", "audit."},
	"Groups":       {"group.", "offsets.", "offset.", "consumer.", "share.", "streams.", "heartbeat.", "session."},
	"Transactions": {"transaction", "producer.", "max.transaction", "add.partitions.to.txn."},
	"Cluster": {"controller.", "quorum.", "metadata.", "process.", "internal.metadata.", "config.providers",
		"node.", "broker.", "initial.", "sasl.mechanism.controller.", "unstable.", "controlled.", "server."},
	"Memory": {"client.memory.", "heap.", "stored.state."},
	"Quotas": {"quota.", "alter.log.dirs.replication.quota.", "client.quota.", "quota",
		"leader.replication.throttled.rate", "follower.replication.throttled.rate"},
	"Console and metrics": {"console.", "metrics.", "profiler.", "kafka.metrics.", "metric.", "log.format", "client.metrics.",
		"http.proxy.", "telemetry.", "auto.include.jmx."},
}

// otherSubject is the category of configs that match no prefix.
const otherSubject = "Other"

func configSubject(name string) string {
	subject, longest := otherSubject, 0
	for s, beginnings := range configSubjects {
		for _, b := range beginnings {
			if len(b) > longest && strings.HasPrefix(name, b) {
				subject, longest = s, len(b)
			}
		}
	}
	return subject
}
