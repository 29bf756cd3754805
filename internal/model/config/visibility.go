package config

import "slices"

// invisibleKeys are the broker keys that do not change what a client sees. A name that ends with a dot matches all keys with that
// prefix, other than those in visibleKeys. testdata/visible_keys.txt records the outcome for each key, so that no prefix hides a new one.
var invisibleKeys = []string{
	// The identity and addresses of a node, and traffic between nodes.
	"advertised.listeners", "broker.", "config.providers", "controlled.", "controller.", "early.", "initial.", "inter.",
	"listener.security.protocol.map", "listeners", "node.id", "process.roles", "request.timeout.ms", "security.", "server.", "unstable.",
	// Certificates, and how a node logs in to others.
	"confluent.basic.", "confluent.ssl.", "sasl.client.", "sasl.kerberos.", "sasl.login.", "sasl.mechanism.", "sasl.node.", "ssl.",
	"sasl.oauthbearer.assertion.", "sasl.oauthbearer.client.", "sasl.oauthbearer.jwks.endpoint.refresh.ms", "sasl.oauthbearer.scope",
	"sasl.oauthbearer.jwks.endpoint.retry.", "sasl.oauthbearer.jwt.retriever.class", "sasl.oauthbearer.token.endpoint.url",
	// Replication and placement.
	"alter.log.dirs.", "auto.leader.", "balancer.", "follower.", "leader.", "replica.", "replication.", "unclean.leader.election.interval.ms",
	// The layout of data, including that of the internal topics.
	"backup.", "cordoned.", "internal.", "log.cleaner.", "log.dir", "log.dir.", "log.dirs", "log.durability", "log.flush.", "log.format",
	"log.index.", "log.initial.", "log.journal.", "log.local.", "log.preallocate", "log.remote.", "log.roll.", "log.scrub.", "log.segment.",
	"metadata.", "mirror.", "offsets.topic.", "remote.", "share.coordinator.", "storage.", "transaction.state.",
	// Threads, buffers and periodic tasks.
	"add.partitions.", "background.", "client.memory.", "delegation.token.expiry.check.", "delete.records.", "fetch.purgatory.",
	"group.consumer.assignor.offload.", "group.coordinator.", "group.share.assignor.offload.", "group.share.dlq.", "group.share.persister.",
	"group.streams.assignor.offload.", "heap.", "log.retention.check.", "max.incremental.", "num.io.", "num.network.", "num.recovery.",
	"num.replica.", "offsets.load.", "offsets.retention.check.", "producer.id.expiration.check.", "producer.purgatory.", "queued.",
	"share.fetch.purgatory.", "socket.", "stored.", "transaction.abort.", "transaction.remove.",
	// Services for operators.
	"audit.", "console.", "group.lag.", "http.proxy.", "kafka.metrics.", "metric.", "metrics.", "profiler.", "schema.registry.listener",
	"tables.", "telemetry.",
}

// visibleKeys are the exceptions to the prefixes in invisibleKeys.
var visibleKeys = []string{
	"controller.quota.window.num", "controller.quota.window.size.seconds", "group.coordinator.rebalance.protocols",
	"log.cleaner.delete.retention.ms", "log.cleaner.enable", "log.cleaner.max.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms",
	"remote.log.storage.system.enable", "replica.selector.class", "sasl.kerberos.principal.to.local.rules", "socket.request.max.bytes",
	"ssl.cipher.suites", "ssl.client.auth", "ssl.enabled.protocols", "ssl.principal.mapping.rules", "telemetry.max.bytes",
}

// VisibleToClients reports whether a broker key can change what a client sees. That is true of every key, known or not, unless it is
// classified otherwise. A listener's prefix is ignored.
func VisibleToClients(name string) bool {
	_, _, name = SplitListenerPrefix(name)
	return slices.Contains(visibleKeys, name) || !matchesAny(invisibleKeys, name)
}
