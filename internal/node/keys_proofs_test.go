package node

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/batch"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/controller"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// keyProofs are the checks for TestEveryKey. They do not include keys that only provide the
// default for a topic config.
var keyProofs = map[string]proof{
	// The node's identity and addresses.
	"process.roles":                       refused("ruler", "String must be one of: broker, controller"),
	"node.id":                             shows("7", nodeIs(7)),
	"broker.id":                           shows("7", nodeIs(7), "node.id=7"),
	"broker.rack":                         shows("r7", func(t *testing.T, n *running) { mustEqual(t, *n.Image().Broker(1).Rack, "r7") }),
	"listeners":                           shows("INNER://127.0.0.1:0", listenerIs("INNER"), "listener.security.protocol.map=INNER:PLAINTEXT", "inter.broker.listener.name=INNER"),
	"advertised.listeners":                shows("PLAINTEXT://elsewhere:77", advertises("elsewhere:77")),
	"listener.security.protocol.map":      shows("INNER:PLAINTEXT", listenerIs("INNER"), "listeners=INNER://127.0.0.1:0", "inter.broker.listener.name=INNER"),
	"inter.broker.listener.name":          refused("OTHER", "inter.broker.listener.name must be a listener name defined in advertised.listeners"),
	"security.inter.broker.protocol":      refused("SSL", "inter.broker.listener.name must be a listener name defined in advertised.listeners"),
	"controller.listener.names":           refused("OTHER", "controller.listener.names must contain at least one value appearing in the 'listeners' configuration"),
	"controller.quorum.voters":            elsewhere("test/cluster/first_start_test.go"),
	"controller.quorum.bootstrap.servers": elsewhere("test/cluster/dynamic_test.go"),
	"controller.quorum.auto.join.enable":  elsewhere("test/cluster/auto_join_test.go"),
	"config.providers":                    elsewhere("internal/config/providers_test.go"),

	// Java classes, only some of which have a built-in equivalent.
	"alter.config.policy.class.name": refused("com.vendor.Policy", "Class com.vendor.Policy could not be found."),
	"create.topic.policy.class.name": refused("com.vendor.Policy", "Class com.vendor.Policy could not be found."),
	"client.quota.callback.class":    refused("com.vendor.Quota", "Class com.vendor.Quota could not be found."),
	"principal.builder.class":        refused("com.vendor.Builder", "Class com.vendor.Builder could not be found."),
	"authorizer.class.name":          elsewhere("internal/node/rights_test.go"),
	"replica.selector.class":         reaches(rackAwareSelector, func(c *config.Static) any { return replicationConfig(c) }),

	// Logins.
	"connection.failed.authentication.delay.ms":           elsewhere("internal/node/logins_test.go"),
	"connections.max.reauth.ms":                           elsewhere("internal/node/logins_test.go"),
	"sasl.client.callback.handler.class":                  refused("com.vendor.Handler", "Class com.vendor.Handler could not be found."),
	"sasl.enabled.mechanisms":                             refusesLogins("GSSAPI", "Kerberos (GSSAPI) is not available"),
	"sasl.jaas.config":                                    elsewhere("internal/node/logins_test.go"),
	"sasl.login.callback.handler.class":                   refused("com.vendor.Handler", "Class com.vendor.Handler could not be found."),
	"sasl.login.class":                                    refused("com.vendor.Login", "Class com.vendor.Login could not be found."),
	"sasl.login.connect.timeout.ms":                       elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.read.timeout.ms":                          elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.refresh.buffer.seconds":                   elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.refresh.min.period.seconds":               elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.refresh.window.factor":                    elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.refresh.window.jitter":                    elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.retry.backoff.max.ms":                     elsewhere("internal/oauth/settings_test.go"),
	"sasl.login.retry.backoff.ms":                         elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.allow.unverified.audience":          elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.allow.unverified.issuer":            elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.algorithm":                elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.claim.aud":                elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.claim.exp.seconds":        elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.claim.iss":                elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.claim.jti.include":        elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.claim.nbf.seconds":        elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.claim.sub":                elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.file":                     elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.private.key.file":         elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.private.key.passphrase":   elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.assertion.template.file":            elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.client.credentials.client.id":       elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.client.credentials.client.secret":   elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.clock.skew.seconds":                 elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.expected.audience":                  elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.expected.issuer":                    elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.jwks.endpoint.refresh.ms":           elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms":     elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.jwks.endpoint.url":                  elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.scope":                              elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.scope.claim.name":                   elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.sub.claim.name":                     elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.token.endpoint.url":                 elsewhere("internal/oauth/settings_test.go"),
	"sasl.oauthbearer.jwt.retriever.class":                refused("com.vendor.Retriever", "Class com.vendor.Retriever could not be found."),
	"sasl.oauthbearer.jwt.validator.class":                refused("com.vendor.Validator", "Class com.vendor.Validator could not be found."),
	"sasl.mechanism.controller.protocol":                  elsewhere("test/cluster/security_test.go"),
	"sasl.mechanism.inter.broker.protocol":                refusesLogins("SCRAM-SHA-512", "nodes reach each other by it and have to log in"),
	"sasl.server.callback.handler.class":                  refused("com.vendor.Handler", "Class com.vendor.Handler could not be found."),
	"sasl.server.max.receive.size":                        elsewhere("internal/node/logins_test.go"),

	// TLS.
	"ssl.allow.dn.changes":                  elsewhere("internal/auth/tls_test.go"),
	"ssl.allow.san.changes":                 elsewhere("internal/auth/tls_test.go"),
	"ssl.cipher.suites":                     refusesTLS("TLS_RSA_WITH_RC4_128_SHA", "there is no such suite"),
	"ssl.client.auth":                       elsewhere("internal/security/tls_test.go"),
	"ssl.enabled.protocols":                 refusesTLS("TLSv1.1", "only TLSv1.2 and TLSv1.3 are"),
	"ssl.endpoint.identification.algorithm": refusesTLS("ldaps", "it must be https"),
	"ssl.engine.factory.class":              refused("com.vendor.Engine", "Class com.vendor.Engine could not be found."),
	"ssl.key.password":                      refusesTLS("wrong", "cannot read the private key"),
	"ssl.keystore.certificate.chain":        refusesTLS("x", "Both ssl.keystore.certificate.chain and ssl.keystore.location are set"),
	"ssl.keystore.key":                      refusesTLS("x", "Both ssl.keystore.certificate.chain and ssl.keystore.location are set"),
	"ssl.keystore.location":                 refusesTLS("/none", "Failed to load ssl.keystore.location"),
	"ssl.keystore.password":                 refusesTLS("wrong", "password was incorrect"),
	"ssl.keystore.type":                     refusesTLS("BCFKS", "it must be JKS, PKCS12 or PEM"),
	"ssl.principal.mapping.rules":           elsewhere("internal/security/tls_test.go"),
	"ssl.protocol":                          refusesTLS("SSLv3", "it must be TLSv1.2 or TLSv1.3"),
	"ssl.truststore.certificates":           refusesTLS("x", "Both ssl.truststore.certificates and ssl.truststore.location are set"),
	"ssl.truststore.location":               refusesTLS("/none", "Failed to load ssl.truststore.location"),
	"ssl.truststore.password":               refusesTLS("wrong", "password was incorrect"),
	"ssl.truststore.type":                   refusesTLS("x", "it must be JKS, PKCS12 or PEM"),

	// Directories.
	"log.dir": func(t *testing.T, key string) {
		props := config.Standalone()
		delete(props, "log.dirs")
		mustEqual(t, must(config.Load(props, []string{key + "=/one"}))(t).LogDirs()[0], "/one")
	},
	"log.dirs":                          shows("DIR/a,DIR/b", hasFile("b/meta.properties")),
	"metadata.log.dir":                  shows("DIR/meta", hasFile("meta/"+metadataLogName)),
	"cordoned.log.dirs":                 refused("/none", "All entries in cordoned.log.dirs must be present in log.dirs"),
	"num.recovery.threads.per.data.dir": refused("0", "Value must be at least 1"),

	// Topics.
	"num.partitions":             shows("3", func(t *testing.T, n *running) { mustEqual(t, n.make(t, "t").PartitionCount(), 3) }),
	"default.replication.factor": shows("2", refusesTopic(wire.InvalidReplicationFactor)),
	"auto.create.topics.enable":  shows("false", createsNothing),
	"delete.topic.enable":        shows("false", deletesNothing),
	"max.request.partition.size.limit": shows("1", func(t *testing.T, n *running) {
		must(n.client().CreateTopic(limit(t), 3, 1, nil, "t"))(t)
		resp := ask(n, &wire.DescribeTopicPartitionsRequest{Topics: []wire.DescribeTopicPartitionsRequestTopicRequest{{Name: "t"}}, ResponsePartitionLimit: 100}, 0, &wire.DescribeTopicPartitionsResponse{})
		mustEqual(t, len(resp.Topics[0].Partitions), 1)
	}),
	"offsets.topic.num.partitions":                     shows("7", makesInternal(metadata.OffsetsTopic, 0, "7 ")),
	"offsets.topic.replication.factor":                 reaches("7", autoTopic(metadata.OffsetsTopic)),
	"offsets.topic.segment.bytes":                      shows("7000000", makesInternal(metadata.OffsetsTopic, 0, "segment.bytes:7000000")),
	"transaction.state.log.num.partitions":             shows("7", makesInternal(metadata.TransactionTopic, 1, "7 ")),
	"transaction.state.log.replication.factor":         reaches("7", autoTopic(metadata.TransactionTopic)),
	"transaction.state.log.min.isr":                    shows("7", makesInternal(metadata.TransactionTopic, 1, "min.insync.replicas:7")),
	"transaction.state.log.segment.bytes":              shows("7000000", makesInternal(metadata.TransactionTopic, 1, "segment.bytes:7000000")),
	"share.coordinator.state.topic.num.partitions":     reaches("7", autoTopic(metadata.ShareStateTopic)),
	"share.coordinator.state.topic.replication.factor": reaches("7", autoTopic(metadata.ShareStateTopic)),
	"share.coordinator.state.topic.min.isr":            reaches("7", autoTopic(metadata.ShareStateTopic)),
	"share.coordinator.state.topic.segment.bytes":      reaches("7000000", autoTopic(metadata.ShareStateTopic)),

	// Logs.
	"log.cleaner.enable":                                   reaches("false", cleaner),
	"log.cleaner.threads":                                  reaches("7", cleaner),
	"log.cleaner.backoff.ms":                               reaches("7", cleaner),
	"log.cleaner.dedupe.buffer.size":                       reaches("7000000", cleaner),
	"log.cleaner.io.buffer.load.factor":                    reaches("0.7", cleaner),
	"log.cleaner.io.buffer.size":                           reaches("7", cleaner),
	"log.cleaner.io.max.bytes.per.second":                  reaches("7", cleaner),
	"log.retention.check.interval.ms":                      elsewhere("test/compat/disk_test.go"),
	"log.flush.offset.checkpoint.interval.ms":              reaches("7", func(c *config.Static) any { return checkpointEvery(c) }),
	"log.flush.start.offset.checkpoint.interval.ms":        reaches("7", func(c *config.Static) any { return checkpointEvery(c) }),
	"replica.high.watermark.checkpoint.interval.ms":        reaches("7", func(c *config.Static) any { return checkpointEvery(c) }),
	"log.durability":                                       elsewhere("internal/node/durability_test.go"),
	"log.initial.task.delay.ms":                            retainsSoon,
	"producer.id.expiration.ms":                            elsewhere("internal/logdir/clock_back_test.go"),
	"producer.id.expiration.check.interval.ms":             shows("1", forgetsProducers, "producer.id.expiration.ms=1", "log.flush.offset.checkpoint.interval.ms=20"),
	"replica.alter.log.dirs.io.max.bytes.per.second":       rate("replica.alter.log.dirs.io.max.bytes.per.second"),
	"num.replica.alter.log.dirs.threads":                   reaches("7", moves),
	"alter.log.dirs.replication.quota.window.num":          reaches("7", moves),
	"alter.log.dirs.replication.quota.window.size.seconds": reaches("7", moves),

	"log.dir.failure.timeout.ms": shows("7", func(t *testing.T, n *running) {
		mustEqual(t, n.registrar.ReportLimit, 7*time.Millisecond) // membership.TestUntoldFailure
	}),

	// Connections.
	"max.connections":                  limits("7"),
	"max.connections.per.ip":           limits("7"),
	"max.connections.per.ip.overrides": limits("127.0.0.1:7"),
	"max.connection.creation.rate":     limits("7"),
	"connections.max.idle.ms":          shows("50", closesIdle, "connection.failed.authentication.delay.ms=1"),
	"socket.request.max.bytes":         shows("100", closesLarge),
	"queued.max.request.bytes":         reaches("200000000", func(c *config.Static) any { return requestMemory(c) }),
	"socket.send.buffer.bytes":         reaches("7000", func(c *config.Static) any { return bufferBytes(c, "socket.send.buffer.bytes") }),
	"socket.receive.buffer.bytes":      reaches("7000", func(c *config.Static) any { return bufferBytes(c, "socket.receive.buffer.bytes") }),
	"socket.listen.backlog.size":       shows("7", backlogIs(7)),

	// Fetching.
	"fetch.max.bytes": elsewhere("test/testcluster/failure_history_test.go"),
	"max.incremental.fetch.session.cache.slots": shows("0", func(t *testing.T, n *running) {
		resp := ask(n, &wire.FetchRequest{ReplicaId: -1, MaxBytes: 1, SessionEpoch: 0}, 12, &wire.FetchResponse{})
		mustEqual(t, resp.SessionId, 0)
	}),

	// Groups.
	"offsets.topic.compression.codec": shows("1", func(t *testing.T, n *running) {
		offsets := kadm.Offsets{}
		offsets.AddOffset("t", 0, 1, -1)
		n.make(t, "t")
		must(n.client().CommitOffsets(limit(t), "g", offsets))(t)
		mustEqual(t, offsetsCodecs(t, n)[batch.Gzip] > 0, true)
	}),
	"group.initial.rebalance.delay.ms":          shows("300", joinsLate),
	"offsets.commit.timeout.ms":                 reaches("7", groups),
	"offsets.load.buffer.size":                  reaches("7", func(c *config.Static) any { return shardLogOptions(c, metadata.OffsetsTopic).LoadBytes }),
	"group.coordinator.cached.buffer.max.bytes": reaches("700000", func(c *config.Static) any { return keptBuffer(&config.Effective{Static: c}, groupBufferKey) }),
	"offsets.retention.check.interval.ms":       elsewhere("internal/node/log_life_test.go"),
	"offsets.retention.minutes":                 reaches("7", groups),
	"group.max.size":                            shows("1", joinIs(wire.GroupMaxSizeReached, besideAnother)),
	"group.min.session.timeout.ms":              shows("10001", joinIs(wire.InvalidSessionTimeout, alone)),
	"group.max.session.timeout.ms":              shows("9999", joinIs(wire.InvalidSessionTimeout, alone)),
	"offset.metadata.max.bytes":                 shows("2", refusesMetadata),

	// Records of share groups.
	"group.share.record.lock.duration.ms":              shows("31000", func(t *testing.T, n *running) { mustEqual(t, n.sharedRecordsConfig("g").LockMs, 31000) }),
	"group.share.delivery.count.limit":                 shows("6", func(t *testing.T, n *running) { mustEqual(t, n.sharedRecordsConfig("g").Deliveries, 6) }),
	"group.share.partition.max.record.locks":           shows("2100", func(t *testing.T, n *running) { mustEqual(t, n.sharedRecordsConfig("g").Locks, 2100) }),
	"group.share.min.record.lock.duration.ms":          refused("30000", "group.share.record.lock.duration.ms must be greater than or equal", "group.share.record.lock.duration.ms=20000"),
	"group.share.max.record.lock.duration.ms":          refused("30000", "group.share.record.lock.duration.ms must be less than or equal", "group.share.record.lock.duration.ms=31000"),
	"group.share.min.delivery.count.limit":             refused("5", "group.share.delivery.count.limit must be greater than or equal", "group.share.delivery.count.limit=4"),
	"group.share.max.delivery.count.limit":             refused("5", "group.share.max.delivery.count.limit must be greater than or equal", "group.share.delivery.count.limit=6"),
	"group.share.min.partition.max.record.locks":       refused("1500", "group.share.partition.max.record.locks must be greater than or equal", "group.share.partition.max.record.locks=1000"),
	"group.share.max.partition.max.record.locks":       refused("2000", "group.share.max.partition.max.record.locks must be greater than or equal", "group.share.partition.max.record.locks=3000"),
	"group.share.max.share.sessions":                   refused("100", "group.share.max.share.sessions must be greater than or equal to group.share.max.size"),
	"errors.deadletterqueue.auto.create.topics.enable": elsewhere("test/compat/share_groups_test.go"),
	"errors.deadletterqueue.topic.name.prefix":         elsewhere("test/compat/share_groups_test.go"),

	// Groups with the consumer protocol.
	"group.coordinator.rebalance.protocols": shows("classic", func(t *testing.T, n *running) {
		mustEqual(t, ask(n, &wire.ConsumerGroupHeartbeatRequest{GroupId: "g", MemberId: "m"}, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode, wire.UnsupportedVersion)
	}),
	"group.consumer.max.size":                   reaches("7", groups),
	"group.consumer.assignors":                  reaches("range", groups),
	"group.consumer.migration.policy":           reaches("disabled", groups),
	"group.consumer.regex.refresh.interval.ms":  reaches("20000", groups),
	"group.consumer.session.timeout.ms":         shows("50000", func(t *testing.T, n *running) { mustEqual(t, n.consumerGroupConfig("g").SessionTimeoutMs, 50000) }),
	"group.consumer.heartbeat.interval.ms":      shows("6000", func(t *testing.T, n *running) { mustEqual(t, n.consumerGroupConfig("g").HeartbeatIntervalMs, 6000) }),
	"group.consumer.assignment.interval.ms":     shows("2000", func(t *testing.T, n *running) { mustEqual(t, n.consumerGroupConfig("g").AssignmentIntervalMs, 2000) }),
	"group.consumer.min.session.timeout.ms":     refused("46000", "group.consumer.session.timeout.ms must be greater than or equal"),
	"group.consumer.max.session.timeout.ms":     refused("44000", "group.consumer.max.session.timeout.ms must be greater than or equal"),
	"group.consumer.min.heartbeat.interval.ms":  refused("6000", "group.consumer.heartbeat.interval.ms must be greater than or equal"),
	"group.consumer.max.heartbeat.interval.ms":  refused("4000", "group.consumer.max.heartbeat.interval.ms must be greater than or equal"),
	"group.consumer.min.assignment.interval.ms": refused("2000", "group.consumer.assignment.interval.ms must be greater than or equal"),
	"group.consumer.max.assignment.interval.ms": refused("500", "group.consumer.assignment.interval.ms must be less than or equal"),

	// Share groups.
	"group.share.assignors":                                  refused("com.vendor.Assignor", "Class cannot be found"),
	"share.coordinator.cached.buffer.max.bytes":              reaches("700000", func(c *config.Static) any { return keptBuffer(&config.Effective{Static: c}, shareBufferKey) }),
	"group.share.max.size":                                   reaches("7", groups),
	"group.share.initialize.retry.interval.ms":               reaches("7", groups),
	"group.share.session.timeout.ms":                         shows("50000", func(t *testing.T, n *running) { mustEqual(t, n.shareGroupConfig("g").SessionTimeoutMs, 50000) }),
	"group.share.heartbeat.interval.ms":                      shows("6000", func(t *testing.T, n *running) { mustEqual(t, n.shareGroupConfig("g").HeartbeatIntervalMs, 6000) }),
	"group.share.assignment.interval.ms":                     shows("2000", func(t *testing.T, n *running) { mustEqual(t, n.shareGroupConfig("g").AssignmentIntervalMs, 2000) }),
	"group.share.min.session.timeout.ms":                     refused("46000", "group.share.session.timeout.ms must be greater than or equal"),
	"group.share.max.session.timeout.ms":                     refused("44000", "group.share.max.session.timeout.ms must be greater than or equal"),
	"group.share.min.heartbeat.interval.ms":                  refused("6000", "group.share.heartbeat.interval.ms must be greater than or equal"),
	"group.share.max.heartbeat.interval.ms":                  refused("4000", "group.share.max.heartbeat.interval.ms must be greater than or equal"),
	"group.share.min.assignment.interval.ms":                 refused("2000", "group.share.assignment.interval.ms must be greater than or equal"),
	"group.share.max.assignment.interval.ms":                 refused("500", "group.share.assignment.interval.ms must be less than or equal"),
	"share.coordinator.load.buffer.size":                     reaches("7", func(c *config.Static) any { return shardLogOptions(c, metadata.ShareStateTopic).LoadBytes }),
	"share.coordinator.state.topic.compression.codec":        reaches("1", func(c *config.Static) any { return shardLogOptions(c, metadata.ShareStateTopic).Codec }),
	"share.coordinator.snapshot.update.records.per.snapshot": reaches("7", func(c *config.Static) any { return shareConfig(c) }),
	"share.coordinator.cold.partition.snapshot.interval.ms":  reaches("7", func(c *config.Static) any { return shareConfig(c) }),
	"share.coordinator.state.topic.prune.interval.ms":        reaches("7", func(c *config.Static) any { return shareConfig(c) }),
	"share.coordinator.write.timeout.ms":                     reaches("7", func(c *config.Static) any { return shareConfig(c) }),

	// Transactions.
	"add.partitions.to.txn.retry.backoff.ms":                      reaches("7", func(c *config.Static) any { pause, _ := verifyPauses(c); return pause }),
	"add.partitions.to.txn.retry.backoff.max.ms":                  reaches("7", func(c *config.Static) any { _, patience := verifyPauses(c); return patience }),
	"transaction.max.timeout.ms":                                  shows("9999", refusesTimeout),
	"transactional.id.expiration.ms":                              shows("1", forgetsTransactions, "transaction.remove.expired.transaction.cleanup.interval.ms=20"),
	"transaction.remove.expired.transaction.cleanup.interval.ms":  shows("20", forgetsTransactions, "transactional.id.expiration.ms=1"),
	"transaction.state.log.load.buffer.size":                      reaches("7", func(c *config.Static) any { return shardLogOptions(c, metadata.TransactionTopic).LoadBytes }),
	"transaction.abort.timed.out.transaction.cleanup.interval.ms": reaches("7", transactions),
	"transaction.partition.verification.enable":                   elsewhere("internal/api/verifies_test.go"),

	// Replication.
	"num.replica.fetchers":                  elsewhere("test/cluster/configs_test.go"),
	"replica.fetch.backoff.ms":              reaches("7", replication),
	"replica.fetch.max.bytes":               reaches("7", replication),
	"replica.fetch.min.bytes":               reaches("7", replication),
	"replica.fetch.response.max.bytes":      reaches("7", replication),
	"replica.fetch.wait.max.ms":             reaches("7", replication),
	"replica.lag.time.max.ms":               reaches("7000", replication),
	"replica.socket.timeout.ms":             refused("7", "replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms"),
	"replica.socket.receive.buffer.bytes":   hasReceiveBuffer,
	"replication.quota.window.num":          reaches("7", replication),
	"replication.quota.window.size.seconds": reaches("7", replication),
	"leader.replication.throttled.rate":     rate("leader.replication.throttled.rate"),
	"follower.replication.throttled.rate":   rate("follower.replication.throttled.rate"),

	// The cluster.
	"broker.heartbeat.interval.ms":                    elsewhere("internal/controller/sessions_test.go"),
	"broker.session.timeout.ms":                       elsewhere("internal/controller/sessions_test.go"),
	"auto.leader.rebalance.enable":                    elsewhere("internal/controller/leaders_balance_test.go"),
	"leader.imbalance.check.interval.seconds":         elsewhere("internal/controller/leaders_balance_test.go"),
	"request.timeout.ms":                              elsewhere("internal/api/forward_test.go"),
	"initial.broker.registration.timeout.ms":          reaches("7", func(c *config.Static) any { return startLimit(c) }),
	"server.max.startup.time.ms":                      reaches("7", func(c *config.Static) any { return startLimit(c) }),
	"socket.connection.setup.timeout.ms":              reaches("7", func(c *config.Static) any { return connectTimeout(c) }),
	"socket.connection.setup.timeout.max.ms":          reaches("7", func(c *config.Static) any { return connectTimeout(c) }),
	"controller.quorum.fetch.timeout.ms":              reaches("7000", func(c *config.Static) any { return electionTicks(c) }),
	"controller.quorum.election.timeout.ms":           reaches("7000", func(c *config.Static) any { return electionTicks(c) }),
	"controller.quorum.fetch.max.bytes":               reaches("7", quorums),
	"controller.quorum.fetch.snapshot.max.bytes":      reaches("7", quorums),
	"controller.quorum.append.linger.ms":              reaches("7", quorums),
	"controller.quorum.election.backoff.max.ms":       reaches("7", quorums),
	"controller.quorum.retry.backoff.ms":              reaches("7", quorums),
	"internal.metadata.max.batch.size.in.bytes":       reaches("7", quorums),
	"internal.metadata.delete.delay.millis":           reaches("7", quorums),
	"metadata.max.retention.bytes":                    reaches("7", quorums),
	"metadata.max.retention.ms":                       reaches("7", quorums),
	"metadata.max.idle.interval.ms":                   elsewhere("internal/controller/performance_test.go"),
	"controller.performance.always.log.threshold.ms":  elsewhere("internal/controller/performance_test.go"),
	"controller.performance.sample.period.ms":         elsewhere("internal/controller/performance_test.go"),
	"controller.quorum.request.timeout.ms":            reaches("7", timeout("controller.quorum.request.timeout.ms")),
	"controller.socket.timeout.ms":                    reaches("7", timeout("controller.socket.timeout.ms")),
	"metadata.log.segment.bytes":                      reaches("9000000", func(c *config.Static) any { return *metadataLogConfig(c) }),
	"internal.metadata.log.segment.bytes":             reaches("7000", func(c *config.Static) any { return *metadataLogConfig(c) }),
	"metadata.log.segment.ms":                         reaches("7", func(c *config.Static) any { return *metadataLogConfig(c) }),
	"metadata.log.max.record.bytes.between.snapshots": elsewhere("internal/node/snapshot_test.go"),
	"metadata.log.max.snapshot.interval.ms": shows("7", func(t *testing.T, n *running) {
		mustEqual(t, n.snapshots.intervalMs, 7)
	}),
	"unclean.leader.election.interval.ms": elsewhere("internal/controller/leaders_balance_test.go"),
	"controlled.shutdown.enable":          reaches("false", func(c *config.Static) any { return handsOver(c) }, "controller.quorum.voters=1@localhost:1,2@localhost:2", "listeners=PLAINTEXT://:1,CONTROLLER://:2", "controller.listener.names=CONTROLLER"),

	// brolga's own.
	"console.listener":      elsewhere("internal/daemon/console_test.go"),
	"console.allowed.hosts": elsewhere("internal/daemon/console_test.go"),
	"audit.log.file":        elsewhere("internal/node/audit_file_test.go"),
	"console.read.only":     elsewhere("internal/daemon/console_test.go"),
	"console.connect.urls":  elsewhere("test/console/connect_test.go"),
	"console.users.file":    elsewhere("internal/daemon/console_test.go"),
	"metrics.listener": shows("http://127.0.0.1:0", func(t *testing.T, n *running) {
		code, _ := n.get("/healthz")
		mustEqual(t, code, 200)
	}),
	"log.format": elsewhere("internal/daemon/run_test.go"),
}

func groups(c *config.Static) any       { return groupConfig(c) }
func transactions(c *config.Static) any { return transactionConfig(c) }
func moves(c *config.Static) any        { return fmt.Sprint(moveLimits(c)) }
func quorums(c *config.Static) any {
	o := quorumOptions(c)
	text := fmt.Sprint(o.Retention)
	o.Retention, o.Log = nil, nil
	return fmt.Sprintf("%+v %s", o, text)
}
func replication(c *config.Static) any { return replicationConfig(c) }
func cleaner(c *config.Static) any     { return cleanerConfig(c, &config.Effective{Static: c}) }

func timeout(key string) func(*config.Static) any {
	return func(c *config.Static) any { return (&Node{cfg: c}).durationOr(key, 2000) }
}

// autoTopic returns the settings with which an internal topic is created.
func autoTopic(name string) func(*config.Static) any {
	return func(c *config.Static) any {
		t := controller.AutoTopic(name, c)
		text := fmt.Sprint(t.NumPartitions, t.ReplicationFactor)
		for _, c := range t.Configs {
			text += " " + c.Name + "=" + *c.Value
		}
		return text
	}
}

// elsewhere names a file with a test that sets the key and checks its effect.
func elsewhere(file string) proof {
	return func(t *testing.T, key string) {
		text := must(os.ReadFile("../../" + file))(t)
		if !strings.Contains(string(text), key) {
			t.Errorf("%s does not prove %s", file, key)
		}
	}
}

// limits checks that a connection limit reaches the server, from the file and at run time.
func limits(value string) proof {
	return func(t *testing.T, key string) {
		static := must(config.Load(config.Standalone(), nil))(t)
		before := fmt.Sprint(connectionLimits(&config.Effective{Static: static}))
		if after := fmt.Sprint(connectionLimits(&config.Effective{Static: static, Cluster: map[string]string{key: value}})); before == after {
			t.Errorf("%s=%s changes nothing: %s", key, value, before)
		}
		reaches(value, func(c *config.Static) any { return connectionLimits(&config.Effective{Static: c}) })(t, key)
	}
}

// rate checks that a throttle which only dynamic configs can set takes effect.
func rate(key string) proof {
	return func(t *testing.T, _ string) {
		static := must(config.Load(config.Standalone(), nil))(t)
		mustEqual(t, throttledRate(&config.Effective{Static: static, Cluster: map[string]string{key: "7"}}, key), 7)
	}
}

func mustEqual[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func nodeIs(id int32) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		mustEqual(t, ask(n, &wire.MetadataRequest{}, 9, &wire.MetadataResponse{}).Brokers[0].NodeId, id)
	}
}

func listenerIs(name string) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		mustEqual(t, n.Image().Broker(1).Endpoints[0].Name, name)
		nodeIs(1)(t, n)
	}
}

func advertises(address string) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		b := ask(n, &wire.MetadataRequest{}, 9, &wire.MetadataResponse{}).Brokers[0]
		mustEqual(t, fmt.Sprintf("%s:%d", b.Host, b.Port), address)
	}
}

// hasFile looks for a file below the directory that replaces DIR.
func hasFile(path string) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		if _, err := os.Stat(filepath.Join(filepath.Dir(n.dir), path)); err != nil {
			t.Error(err)
		}
	}
}

// make creates a topic with the cluster's defaults.
func (r *running) make(t *testing.T, name string) *metadata.Topic {
	t.Helper()
	must(r.client().CreateTopic(limit(t), -1, -1, nil, name))(t)
	return r.Image().TopicByName(name)
}

func refusesTopic(want wire.ErrorCode) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		resp := ask(n, &wire.CreateTopicsRequest{TimeoutMs: 1000, Topics: []wire.CreateTopicsRequestCreatableTopic{{Name: "t", NumPartitions: -1, ReplicationFactor: -1}}}, 7, &wire.CreateTopicsResponse{})
		mustEqual(t, resp.Topics[0].ErrorCode, want)
	}
}

func createsNothing(t *testing.T, n *running) {
	name := "t"
	resp := ask(n, &wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: &name}}, AllowAutoTopicCreation: true}, 9, &wire.MetadataResponse{})
	mustEqual(t, resp.Topics[0].ErrorCode, wire.UnknownTopicOrPartition)
	mustEqual(t, n.Image().TopicByName("t") == nil, true)
}

func deletesNothing(t *testing.T, n *running) {
	must(n.client().CreateTopic(limit(t), 1, 1, nil, "t"))(t)
	responses := must(n.client().DeleteTopics(limit(t), "t"))(t)
	if !slices.ContainsFunc(responses.Sorted(), func(r kadm.DeleteTopicResponse) bool { return r.Err != nil }) {
		t.Error("the topic was deleted")
	}
}

// offsetsCodecs counts the batches in __consumer_offsets by codec.
func offsetsCodecs(t *testing.T, n *running) map[batch.Codec]int {
	t.Helper()
	found := map[batch.Codec]int{}
	for _, file := range must(filepath.Glob(filepath.Join(n.dir, metadata.OffsetsTopic+"-*", "*.log")))(t) {
		if err := batch.ForEach(must(os.ReadFile(file))(t), func(h batch.Header, _ []byte) error {
			found[h.Codec()]++
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// closesIdle checks that the server closes an idle connection long before the test's timeout.
func closesIdle(t *testing.T, n *running) {
	c := n.raw()
	c.ask(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	if _, err := c.c.Read(make([]byte, 1)); err == nil || isTimeout(err) {
		t.Errorf("reading an idle connection: %v", err)
	}
}

func closesLarge(t *testing.T, n *running) {
	c := n.raw()
	must(c.c.Write([]byte{0, 0, 0, 101, 0}))(t)
	if _, err := c.c.Read(make([]byte, 1)); err == nil || isTimeout(err) {
		t.Errorf("after a request that is too large: %v", err)
	}
}

func isTimeout(err error) bool {
	e, ok := err.(net.Error)
	return ok && e.Timeout()
}

// backlogIs reads the backlog of a listening socket from the operating system.
func backlogIs(want uint32) func(*testing.T, *running) {
	return func(t *testing.T, n *running) {
		raw := must(n.listeners[0].socket.(*net.TCPListener).SyscallConn())(t)
		if err := raw.Control(func(fd uintptr) {
			mustEqual(t, must(unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO))(t).Sacked, want)
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// hasReceiveBuffer checks the receive buffer of a fetcher's connection. Linux doubles the
// configured size.
func hasReceiveBuffer(t *testing.T, _ string) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer l.Close()
	dial := withReceiveBuffer(func(address string, timeout time.Duration) (net.Conn, error) {
		return net.DialTimeout("tcp", address, timeout)
	}, 7000)
	c := must(dial(l.Addr().String(), time.Minute))(t)
	defer c.Close()
	raw := must(c.(*net.TCPConn).SyscallConn())(t)
	if err := raw.Control(func(fd uintptr) {
		mustEqual(t, must(unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF))(t), 14000)
	}); err != nil {
		t.Fatal(err)
	}
}
