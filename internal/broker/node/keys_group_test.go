package node

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// groupKeys are the keys of the group, share and transaction coordinators.
var groupKeys = []keyCheck{
	// Groups.
	{"offsets.topic.compression.codec", withNode("1", func(t *testing.T, n *testNode) {
		offsets := kadm.Offsets{}
		offsets.AddOffset("t", 0, 1, -1)
		n.createTopic(t, "t")
		must(n.client().CommitOffsets(limit(t), "g", offsets))(t)
		mustEqual(t, offsetsCodecs(t, n)[batch.Gzip] > 0, true)
	})},
	{"group.initial.rebalance.delay.ms", withNode("300", joinsLate)},
	{"group.initial.rebalance.delay.ms", passes("7", "groups.opts.Config.InitialRebalanceDelayMs", "7")},
	{"offsets.commit.timeout.ms", passes("7", "groups.opts.Config.OffsetCommitTimeoutMs", "7")},
	{"offsets.commit.timeout.ms", passes("7", "transactions.opts.Config.CommitTimeoutMs", "7")},
	{"offsets.load.buffer.size", shardLogHas("7", metadata.OffsetsTopic, "LoadBytes")},
	{"group.coordinator.cached.buffer.max.bytes", passes("700000", "cachedBufferBytes.v", "700000")},
	{"offsets.retention.check.interval.ms", passes("7000", "groups.opts.Config.OffsetsRetentionCheckIntervalMs", "7000")},
	{"offsets.retention.minutes", passes("7", "groups.opts.Config.OffsetsRetentionMs", "420000")},
	{"group.max.size", withNode("1", joinIs(wire.GroupMaxSizeReached, withOneMember))},
	{"group.min.session.timeout.ms", withNode("10001", joinIs(wire.InvalidSessionTimeout, withoutMembers))},
	{"group.max.session.timeout.ms", withNode("9999", joinIs(wire.InvalidSessionTimeout, withoutMembers))},
	{"offset.metadata.max.bytes", withNode("2", rejectsMetadata)},

	// Groups with the consumer protocol.
	{"group.coordinator.rebalance.protocols", withNode("classic", func(t *testing.T, n *testNode) {
		req := &wire.ConsumerGroupHeartbeatRequest{GroupId: "g", MemberId: "m"}
		mustEqual(t, roundTrip(n, req, 1, &wire.ConsumerGroupHeartbeatResponse{}).ErrorCode, wire.UnsupportedVersion)
	})},
	{"group.consumer.max.size", passes("7", "groups.opts.Config.ConsumerMaxSize", "7")},
	{"group.consumer.assignors", passes("range", "groups.opts.Config.ConsumerAssignors", "[range]")},
	{"group.consumer.migration.policy", passes("downgrade", "groups.opts.Config.ConsumerUpgrade", "false")},
	{"group.consumer.migration.policy", passes("upgrade", "groups.opts.Config.ConsumerDowngrade", "false")},
	{"group.consumer.regex.refresh.interval.ms", passes("20000", "groups.opts.Config.ConsumerRegexRefreshMs", "20000")},
	{"group.consumer.session.timeout.ms", withNode("50000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.consumerGroupConfig("g").SessionTimeoutMs, 50000)
	})},
	{"group.consumer.heartbeat.interval.ms", withNode("6000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.consumerGroupConfig("g").HeartbeatIntervalMs, 6000)
	})},
	{"group.consumer.assignment.interval.ms", withNode("2000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.consumerGroupConfig("g").AssignmentIntervalMs, 2000)
	})},
	{"group.consumer.min.session.timeout.ms", rejects("46000", "group.consumer.session.timeout.ms must be greater than or equal")},
	{"group.consumer.min.session.timeout.ms", boundsGroupConfig(40000)},
	{"group.consumer.max.session.timeout.ms", rejects("44000", "group.consumer.max.session.timeout.ms must be greater than or equal")},
	{"group.consumer.max.session.timeout.ms", boundsGroupConfig(70000)},
	{"group.consumer.min.heartbeat.interval.ms", rejects("6000", "group.consumer.heartbeat.interval.ms must be greater than or equal")},
	{"group.consumer.min.heartbeat.interval.ms", boundsGroupConfig(4000)},
	{"group.consumer.max.heartbeat.interval.ms", rejects("4000", "group.consumer.max.heartbeat.interval.ms must be greater than or equal")},
	{"group.consumer.max.heartbeat.interval.ms", boundsGroupConfig(16000)},
	{"group.consumer.min.assignment.interval.ms", rejects("2000", "group.consumer.assignment.interval.ms must be greater than or equal")},
	{"group.consumer.min.assignment.interval.ms", boundsGroupConfig(500)},
	{"group.consumer.max.assignment.interval.ms", rejects("500", "group.consumer.assignment.interval.ms must be less than or equal")},
	{"group.consumer.max.assignment.interval.ms", boundsGroupConfig(16000)},

	// Streams groups.
	{"group.streams.assignors", rejects("com.vendor.Assignor", "Class cannot be found")},
	{"group.streams.max.size", streamsConfigHas("7", "MaxSize", "7")},
	{"group.streams.session.timeout.ms", streamsConfigHas("50000", "SessionTimeoutMs", "50000")},
	{"group.streams.heartbeat.interval.ms", streamsConfigHas("6000", "HeartbeatIntervalMs", "6000")},
	{"group.streams.assignment.interval.ms", streamsConfigHas("2000", "AssignmentIntervalMs", "2000")},
	{"group.streams.initial.rebalance.delay.ms", streamsConfigHas("7", "InitialRebalanceDelayMs", "7")},
	{"group.streams.num.standby.replicas", streamsConfigHas("2", "StandbyReplicas", "2")},
	{"group.streams.rack.aware.assignment.tags", streamsConfigHas("zone,rack", "RackAwareTags", "[zone rack]")},
	{"group.streams.task.offset.interval.ms", streamsConfigHas("20000", "TaskOffsetIntervalMs", "20000")},
	{"group.streams.acceptable.recovery.lag", streamsConfigHas("7", "AcceptableRecoveryLag", "7")},
	{"group.streams.topology.description.plugin.class",
		streamsConfigHas("org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin", "KeepDescription", "true")},
	{"group.streams.topology.description.plugin.class", rejects("com.vendor.Plugin", "Java classes cannot be loaded")},
	{"group.streams.min.session.timeout.ms", boundsGroupConfig(40000)},
	{"group.streams.max.session.timeout.ms", boundsGroupConfig(70000)},
	{"group.streams.min.heartbeat.interval.ms", boundsGroupConfig(4000)},
	{"group.streams.max.heartbeat.interval.ms", boundsGroupConfig(16000)},
	{"group.streams.min.assignment.interval.ms", boundsGroupConfig(500)},
	{"group.streams.max.assignment.interval.ms", boundsGroupConfig(16000)},
	{"group.streams.min.task.offset.interval.ms", boundsGroupConfig(10000)},
	{"group.streams.max.standby.replicas", rejects("1", "group.streams.num.standby.replicas must be", "group.streams.num.standby.replicas=2")},
	{"group.streams.max.warmup.replicas", rejects("1", "group.streams.num.warmup.replicas must be")},

	// Share groups.
	{"group.share.assignors", rejects("com.vendor.Assignor", "Class cannot be found")},
	{"share.coordinator.cached.buffer.max.bytes", passes("700000", "cachedShareBufferBytes.v", "700000")},
	{"group.share.max.size", passes("7", "groups.opts.Config.ShareMaxSize", "7")},
	{"group.share.initialize.retry.interval.ms", passes("7", "groups.opts.Config.ShareInitializeRetryMs", "7")},
	{"group.share.session.timeout.ms", withNode("50000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.shareGroupConfig("g").SessionTimeoutMs, 50000)
	})},
	{"group.share.heartbeat.interval.ms", withNode("6000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.shareGroupConfig("g").HeartbeatIntervalMs, 6000)
	})},
	{"group.share.assignment.interval.ms", withNode("2000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.shareGroupConfig("g").AssignmentIntervalMs, 2000)
	})},
	{"group.share.min.session.timeout.ms", rejects("46000", "group.share.session.timeout.ms must be greater than or equal")},
	{"group.share.min.session.timeout.ms", boundsGroupConfig(40000)},
	{"group.share.max.session.timeout.ms", rejects("44000", "group.share.max.session.timeout.ms must be greater than or equal")},
	{"group.share.max.session.timeout.ms", boundsGroupConfig(70000)},
	{"group.share.min.heartbeat.interval.ms", rejects("6000", "group.share.heartbeat.interval.ms must be greater than or equal")},
	{"group.share.min.heartbeat.interval.ms", boundsGroupConfig(4000)},
	{"group.share.max.heartbeat.interval.ms", rejects("4000", "group.share.max.heartbeat.interval.ms must be greater than or equal")},
	{"group.share.max.heartbeat.interval.ms", boundsGroupConfig(16000)},
	{"group.share.min.assignment.interval.ms", rejects("2000", "group.share.assignment.interval.ms must be greater than or equal")},
	{"group.share.min.assignment.interval.ms", boundsGroupConfig(500)},
	{"group.share.max.assignment.interval.ms", rejects("500", "group.share.assignment.interval.ms must be less than or equal")},
	{"group.share.max.assignment.interval.ms", boundsGroupConfig(16000)},
	{"share.coordinator.load.buffer.size", shardLogHas("7", metadata.ShareStateTopic, "LoadBytes")},
	{"share.coordinator.state.topic.compression.codec", shardLogHas("1", metadata.ShareStateTopic, "Codec")},
	{"share.coordinator.snapshot.update.records.per.snapshot", passes("70", "shareCoordinator.opts.Config.UpdatesPerSnapshot", "70")},
	{"share.coordinator.cold.partition.snapshot.interval.ms", passes("70", "shareCoordinator.opts.Config.SnapshotAfterMs", "70")},
	{"share.coordinator.state.topic.prune.interval.ms", passes("70", "shareCoordinator.opts.Config.PruneIntervalMs", "70")},
	{"share.coordinator.write.timeout.ms", passes("70", "shareCoordinator.opts.Config.WriteTimeoutMs", "70")},

	// Record delivery in share groups.
	{"group.share.record.lock.duration.ms", withNode("31000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").LockMs, 31000)
	})},
	{"group.share.retry.backoff.ms", withNode("700", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").BackoffMs, 700)
	})},
	{"group.share.failed.records", withNode("drop", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").DeadLetters, false)
	})},
	{"group.share.retry.backoff.max.ms", withNode("7000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").MaxBackoffMs, 7000)
	})},
	{"group.share.retry.duration.ms", withNode("7000", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").RetryMs, 7000)
	})},
	{"group.share.isolation.level", withNode("read_uncommitted", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").CommittedOnly, false)
	})},
	{"group.share.delivery.count.limit", withNode("6", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").Deliveries, 6)
	})},
	{"group.share.partition.max.record.locks", withNode("2100", func(t *testing.T, n *testNode) {
		mustEqual(t, n.broker.sharedRecordsConfig("g").Locks, 2100)
	})},
	{"group.share.min.record.lock.duration.ms",
		rejects("30000", "group.share.record.lock.duration.ms must be greater than or equal", "group.share.record.lock.duration.ms=20000")},
	{"group.share.min.record.lock.duration.ms", boundsGroupConfig(10000)},
	{"group.share.max.record.lock.duration.ms",
		rejects("30000", "group.share.record.lock.duration.ms must be less than or equal", "group.share.record.lock.duration.ms=31000")},
	{"group.share.max.record.lock.duration.ms", boundsGroupConfig(70000)},
	{"group.share.min.delivery.count.limit",
		rejects("5", "group.share.delivery.count.limit must be greater than or equal", "group.share.delivery.count.limit=4")},
	{"group.share.min.delivery.count.limit", boundsGroupConfig(3)},
	{"group.share.max.delivery.count.limit",
		rejects("5", "group.share.max.delivery.count.limit must be greater than or equal", "group.share.delivery.count.limit=6")},
	{"group.share.max.delivery.count.limit", boundsGroupConfig(11)},
	{"group.share.min.partition.max.record.locks", rejects("1500", "group.share.partition.max.record.locks must be greater than or equal",
		"group.share.partition.max.record.locks=1000")},
	{"group.share.min.partition.max.record.locks", boundsGroupConfig(150)},
	{"group.share.max.partition.max.record.locks", rejects("2000",
		"group.share.max.partition.max.record.locks must be greater than or equal", "group.share.partition.max.record.locks=3000")},
	{"group.share.max.partition.max.record.locks", boundsGroupConfig(5000)},
	{"group.share.max.share.sessions",
		rejects("100", "group.share.max.share.sessions must be greater than or equal to group.share.max.size")},
	{"group.share.max.share.sessions", passes("700", "shares.opts.MaxSessions", "700")},
	{"errors.deadletterqueue.auto.create.topics.enable", withNode("true", createsDeadLetterTopic)},
	{"errors.deadletterqueue.topic.name.prefix", withNode("dead.", requiresDeadLetterPrefix)},

	// Transactions.
	{"add.partitions.to.txn.retry.backoff.ms", passes("7", "verifier.opts.Pause", "7ms")},
	{"add.partitions.to.txn.retry.backoff.max.ms", passes("70", "verifier.opts.GiveUpAfter", "70ms")},
	{"transaction.max.timeout.ms", withNode("9999", rejectsTimeout)},
	{"transactional.id.expiration.ms",
		withNode("1", expiresTransactionalID, "transaction.remove.expired.transaction.cleanup.interval.ms=20")},
	{"transaction.remove.expired.transaction.cleanup.interval.ms",
		withNode("20", expiresTransactionalID, "transactional.id.expiration.ms=1")},
	{"transaction.state.log.load.buffer.size", shardLogHas("7", metadata.TransactionTopic, "LoadBytes")},
	{"transaction.abort.timed.out.transaction.cleanup.interval.ms", passes("7000", "transactions.opts.Config.AbortCheckMs", "7000")},
	{"transaction.partition.verification.enable", withNode("true", unverifiedProduceIs(wire.InvalidProducerIdMapping))},
	{"transaction.partition.verification.enable", withNode("false", unverifiedProduceIs(wire.None))},
}

// boundsGroupConfig checks a key such as group.share.min.session.timeout.ms: a group may set
// share.session.timeout.ms to the bound, but not beyond it.
func boundsGroupConfig(bound int) check {
	return func(t *testing.T, key string) {
		parts := strings.SplitN(key, ".", 4)
		name, beyond := parts[1]+"."+parts[3], bound+1
		if parts[2] == "min" {
			beyond = bound - 1
		}
		withNode(strconv.Itoa(bound), func(t *testing.T, n *testNode) {
			mustEqual(t, n.alterConfig(metadata.GroupResource, "g", name, strconv.Itoa(bound)).ErrorCode, wire.None)
			mustEqual(t, n.alterConfig(metadata.GroupResource, "g", name, strconv.Itoa(beyond)).ErrorCode, wire.InvalidConfig)
		})(t, key)
	}
}

// streamsConfigHas checks a field of the settings that the coordinator gets for a streams group.
func streamsConfigHas(value, field, want string) check {
	return withNode(value, func(t *testing.T, n *testNode) {
		settings := group.StreamsConfigs(n.effective.Load, n.Image)("g")
		mustEqual(t, fmt.Sprint(reflect.ValueOf(*settings).FieldByName(field).Interface()), want)
	})
}

// shardLogHas checks a numeric field of the options with which a coordinator opens its topic.
func shardLogHas(value, topic, name string) check {
	return func(t *testing.T, key string) {
		cfg := must(config.Load(config.Standalone(), []string{key + "=" + value}))(t)
		mustEqual(t, fmt.Sprintf("%d", reflect.ValueOf(shardLogOptions(cfg, topic)).FieldByName(name).Interface()), value)
	}
}

func createsDeadLetterTopic(t *testing.T, n *testNode) {
	waittest.Until(t, "the dead letter is written", func() bool { return n.writeDeadLetter("dlq.new") == nil })
}

func requiresDeadLetterPrefix(t *testing.T, n *testNode) {
	if err := n.writeDeadLetter("dlq.t"); err == nil || !strings.Contains(err.Error(), "does not start with dead.") {
		t.Fatalf("writing to a topic with the default prefix: got %v, want an error about the prefix", err)
	}
	n.create("dead.t", config.DeadLetterEnableKey, "TRUE")
	waittest.Until(t, "the dead letter is written", func() bool { return n.writeDeadLetter("dead.t") == nil })
}

// writeDeadLetter makes topic the dead-letter topic of a group, and tries once to write a letter.
func (r *testNode) writeDeadLetter(topic string) error {
	r.configureGroup("g", config.DeadLetterTopicKey, topic)
	return r.writeDeadLetterOf("g")
}

// unverifiedProduceIs checks the response to a transactional batch that the coordinator does not
// know about.
func unverifiedProduceIs(want wire.ErrorCode) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		id := "x"
		n.create("t")
		mustEqual(t, n.initProducerID(id), wire.None)
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = 4711, 0, 0, true
		b := batch.NewBuilder(o)
		b.Append(time.Now().UnixMilli(), nil, []byte("v"))
		req := &wire.ProduceRequest{TransactionalId: &id, Acks: -1, TimeoutMs: 30_000, TopicData: []wire.ProduceRequestTopicProduceData{{
			Name: "t", PartitionData: []wire.ProduceRequestPartitionProduceData{{Records: b.Build(nil)}},
		}}}
		mustEqual(t, roundTrip(n, req, 9, &wire.ProduceResponse{}).Responses[0].PartitionResponses[0].ErrorCode, want)
	}
}

// joinIs checks the response to a second member of a group.
func joinIs(want wire.ErrorCode, ready func(*testNode)) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		n.awaitGroups()
		ready(n)
		req := joinRequest("g")
		req.SessionTimeoutMs = 10_000
		mustEqual(t, n.join(9, req).ErrorCode, want)
	}
}

func withoutMembers(*testNode) {}

func withOneMember(n *testNode) { n.member("g") }

// joinsLate checks that the first generation waits for more members.
func joinsLate(t *testing.T, n *testNode) {
	n.awaitGroups()
	begin := time.Now()
	mustEqual(t, n.join(9, joinRequest("g")).ErrorCode, wire.None)
	if took := time.Since(begin); took < 300*time.Millisecond {
		t.Errorf("the group was complete after %v", took)
	}
}

// rejectsMetadata checks that three characters of offset metadata are rejected.
func rejectsMetadata(t *testing.T, n *testNode) {
	n.awaitGroups()
	n.create("t")
	text := "abc"
	req := &wire.OffsetCommitRequest{}
	req.SetDefaults()
	req.GroupId = "g"
	req.Topics = []wire.OffsetCommitRequestTopic{{Name: "t", Partitions: []wire.OffsetCommitRequestPartition{
		{CommittedLeaderEpoch: -1, CommittedMetadata: &text},
	}}}
	mustEqual(t, roundTrip(n, req, 8, &wire.OffsetCommitResponse{}).Topics[0].Partitions[0].ErrorCode, wire.OffsetMetadataTooLarge)
}

// offsetsCodecs counts the batches in __consumer_offsets by codec.
func offsetsCodecs(t *testing.T, n *testNode) map[batch.Codec]int {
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

// initProducerID requests a producer ID for a transactional ID, as soon as the coordinator is ready.
func (r *testNode) initProducerID(id string) wire.ErrorCode {
	r.t.Helper()
	code := wire.None
	waittest.Until(r.t, "a coordinator of transactions", func() bool {
		roundTrip(r, &wire.FindCoordinatorRequest{Key: id, KeyType: 1}, 3, &wire.FindCoordinatorResponse{})
		req := &wire.InitProducerIdRequest{}
		req.SetDefaults()
		req.TransactionalId, req.TransactionTimeoutMs = &id, 10_000
		code = roundTrip(r, req, 4, &wire.InitProducerIdResponse{}).ErrorCode
		return code != wire.NotCoordinator && code != wire.CoordinatorNotAvailable && code != wire.CoordinatorLoadInProgress
	})
	return code
}

func rejectsTimeout(t *testing.T, n *testNode) {
	mustEqual(t, n.initProducerID("x"), wire.InvalidTransactionTimeout)
}

// expiresTransactionalID checks that an unused transactional ID is deleted.
func expiresTransactionalID(t *testing.T, n *testNode) {
	mustEqual(t, n.initProducerID("x"), wire.None)
	waittest.Until(t, "the transactional id expires", func() bool {
		resp := roundTrip(n, &wire.ListTransactionsRequest{DurationFilter: -1}, 1, &wire.ListTransactionsResponse{})
		return resp.ErrorCode == wire.None && len(resp.TransactionStates) == 0
	})
}
