package node

import (
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// buildGroups creates the group coordinator.
func (b *brokerPart) buildGroups() {
	b.groups = group.New(group.Options{
		Stored:  b.stored,
		Runtime: b.runtime,
		Config:  groupConfig(b.cfg),
		Topics: func() group.Topics {
			return group.TopicsOf(b.Image())
		},
		ConsumerGroup:   b.consumerGroupConfig,
		ShareGroup:      b.shareGroupConfig,
		ShareStates:     b.sharePersister,
		ListOffsets:     b.listOffsets,
		Partitions:      b.partitionsOf(metadata.OffsetsTopic, "offsets.topic.num.partitions"),
		MaxMessageBytes: b.offsetsMaxMessageBytes,
		NewUUID:         bootstrap.NewUUID,
		Log:             b.logger(logging.Group),
		MetadataVersion: func() int16 { return b.Image().Feature(metadata.MetadataVersion) },
		Metrics:         &b.metrics.Group,
		StreamsGroup:    group.StreamsConfigs(b.effective.Load, b.Image),
		Expired:         func(e group.Expiry) { b.api.SessionExpired(e) },
		RestoredEnd: func(partition int32) int64 {
			return b.replicas.RestoredEnd(b.Image(), metadata.OffsetsTopic, partition)
		},
	})
}

// groupConfig returns the configuration of the group coordinator.
func groupConfig(cfg *config.Static) group.Config {
	return group.Config{
		InitialRebalanceDelayMs:         cfg.Long("group.initial.rebalance.delay.ms"),
		MinSessionTimeoutMs:             int32(cfg.Int("group.min.session.timeout.ms")),
		MaxSessionTimeoutMs:             int32(cfg.Int("group.max.session.timeout.ms")),
		MaxSize:                         cfg.Int("group.max.size"),
		OffsetMetadataMaxBytes:          cfg.Int("offset.metadata.max.bytes"),
		OffsetsRetentionMs:              cfg.Long("offsets.retention.minutes") * 60_000,
		OffsetsRetentionCheckIntervalMs: cfg.Long("offsets.retention.check.interval.ms"),
		OffsetCommitTimeoutMs:           cfg.Long("offsets.commit.timeout.ms"),
		ConsumerMaxSize:                 cfg.Int("group.consumer.max.size"),
		ConsumerAssignors:               consumerAssignors(cfg),
		ConsumerRegexRefreshMs:          cfg.Long("group.consumer.regex.refresh.interval.ms"),
		ShareMaxSize:                    cfg.Int("group.share.max.size"),
		ShareInitializeRetryMs:          cfg.Long("group.share.initialize.retry.interval.ms"),
		ConsumerUpgrade:                 allowsMigration(cfg, "UPGRADE"),
		ConsumerDowngrade:               allowsMigration(cfg, "DOWNGRADE"),
	}
}

func consumerAssignors(cfg *config.Static) []string {
	var names []string
	for _, text := range cfg.List("group.consumer.assignors") {
		name, _ := config.ConsumerAssignor(text) // already validated
		names = append(names, name)
	}
	return names
}

// allowsMigration reports whether non-empty groups may migrate between protocols in the given direction.
func allowsMigration(cfg *config.Static, direction string) bool {
	policy := cfg.String("group.consumer.migration.policy")
	return strings.EqualFold(policy, direction) || strings.EqualFold(policy, "BIDIRECTIONAL")
}

// consumerGroupConfig returns the settings of a group with the consumer protocol.
func (b *brokerPart) consumerGroupConfig(id string) group.ConsumerGroupConfig {
	return b.modernGroupConfig("consumer", id)
}

// shareGroupConfig returns the settings of a share group.
func (b *brokerPart) shareGroupConfig(id string) group.ConsumerGroupConfig {
	return b.modernGroupConfig("share", id)
}

// modernGroupConfig returns the settings of a consumer or share group. It caches the defaults, because it is called for
// every heartbeat and few groups have overrides.
func (b *brokerPart) modernGroupConfig(kind, id string) group.ConsumerGroupConfig {
	configs, effective := b.Image().Config(metadata.GroupResource, id), b.effective.Load()
	if len(configs) > 0 {
		return resolveGroupConfig(effective, kind, configs)
	}

	defaults := b.groupDefaults.Load()
	if defaults == nil || defaults.of != effective {
		defaults = &groupDefaults{
			of: effective, consumer: resolveGroupConfig(effective, "consumer", nil), share: resolveGroupConfig(effective, "share", nil),
		}
		b.groupDefaults.Store(defaults)
	}
	if kind == "share" {
		return defaults.share
	}
	return defaults.consumer
}

// groupDefaults caches the settings of groups without overrides for one effective broker configuration.
type groupDefaults struct {
	of              *config.Effective
	consumer, share group.ConsumerGroupConfig
}

// resolveGroupConfig returns the settings of a group that has the given overrides. kind is "consumer" or "share".
func resolveGroupConfig(effective *config.Effective, kind string, configs map[string]string) group.ConsumerGroupConfig {
	value := func(name string) int32 {
		text, _, _ := effective.GroupValue(name, configs)
		return int32(validatedInt(name, text))
	}

	return group.ConsumerGroupConfig{
		SessionTimeoutMs: value(kind + ".session.timeout.ms"), HeartbeatIntervalMs: value(kind + ".heartbeat.interval.ms"),
		AssignmentIntervalMs: int64(value(kind + ".assignment.interval.ms")), SetsOffsetReset: configs[config.ShareOffsetResetKey] != "",
	}
}

// offsetsCodec returns the compression codec of __consumer_offsets. The config uses the same codec IDs as record
// batches.
func offsetsCodec(cfg *config.Static) batch.Codec {
	return batch.Codec(cfg.Int("offsets.topic.compression.codec"))
}

// partitionsOf returns a function for the number of partitions that a coordinator's topic has, or will have according to key.
func (b *brokerPart) partitionsOf(topic, key string) func() int32 {
	return func() int32 {
		if t := b.Image().TopicByName(topic); t != nil {
			return int32(t.PartitionCount())
		}
		return int32(b.cfg.Int(key))
	}
}

// coordinator is notified about the partitions of its topic that this broker leads.
type coordinator interface {
	Elected(number, epoch int32, log shard.Log)
	Resigned(number int32)
}

// coordinatorOf returns the coordinator that stores its state in topic, or nil.
func (b *brokerPart) coordinatorOf(topic string) coordinator {
	switch topic {
	case metadata.OffsetsTopic:
		return b.groups
	case metadata.TransactionTopic:
		return b.transactions
	case metadata.ShareStateTopic:
		return b.shareCoordinator
	}
	return nil
}

// notifyCoordinators notifies the coordinators of leadership changes in their topics and of deleted topics. It is a publisher
// step that runs after the replicas are updated.
func (b *brokerPart) notifyCoordinators(image *metadata.Image, delta *metadata.Delta) {
	for _, t := range delta.DeletedTopics {
		if c := b.coordinatorOf(t.Name); c != nil {
			for p := range t.Partitions() {
				c.Resigned(p)
			}
		}
		b.groups.TopicDeleted(t.Name, t.ID)
	}

	b.groups.TopicsChanged(delta)

	for _, t := range delta.CreatedTopics {
		if c := b.coordinatorOf(t.Name); c != nil {
			for p := range t.Partitions() {
				b.notifyCoordinator(c, image, t, p)
			}
		}
	}
	for _, changed := range delta.ChangedTopics {
		if c := b.coordinatorOf(changed.New.Name); c != nil {
			for _, p := range changed.Partitions {
				b.notifyCoordinator(c, image, changed.New, p)
			}
		}
	}
}

// notifyCoordinator reports to a coordinator whether this broker leads a partition of its topic and, if so, gives it the log.
func (b *brokerPart) notifyCoordinator(coord coordinator, image *metadata.Image, topic *metadata.Topic, number int32) {
	partition, err := b.replicas.FindByID(image, topic.ID, number)
	if err != nil {
		coord.Resigned(number)
		return
	}
	epoch, leads := partition.Elected()
	if !leads {
		coord.Resigned(number)
		return
	}

	opts := shardLogOptions(b.cfg, topic.Name)
	kept := &b.cachedBufferBytes
	if topic.Name == metadata.ShareStateTopic {
		kept = &b.cachedShareBufferBytes
	}
	opts.NowMs = b.nowMs
	opts.KeptBytes = func() int { return int(kept.Load()) }
	coord.Elected(number, epoch, partition.ShardLog(opts))
}

// shardLogOptions returns the options with which a coordinator reads and writes its topic.
func shardLogOptions(cfg *config.Static, topic string) replica.ShardLogOptions {
	var opts replica.ShardLogOptions
	loadKey := "transaction.state.log.load.buffer.size"
	switch topic {
	case metadata.OffsetsTopic:
		opts.Codec = offsetsCodec(cfg)
		loadKey = "offsets.load.buffer.size"
	case metadata.ShareStateTopic:
		opts.Codec = batch.Codec(cfg.Int("share.coordinator.state.topic.compression.codec"))
		loadKey = "share.coordinator.load.buffer.size"
	}
	opts.LoadBytes = int(cfg.Applied(loadKey))
	return opts
}

// cachedBufferBytes returns the value of a coordinator's cached.buffer.max.bytes key.
func cachedBufferBytes(e *config.Effective, name string) int64 {
	text, _ := e.Lookup(name)
	return validatedInt(name, text)
}

// The keys that cachedBufferBytes reads.
const (
	groupBufferKey = "group.coordinator.cached.buffer.max.bytes"
	shareBufferKey = "share.coordinator.cached.buffer.max.bytes"
)

// resign stops coordinating for partitions that went offline, because another broker may acknowledge commits for
// them before this one learns of the leader change.
func (b *brokerPart) resign(partitions []commitlog.TopicPartition) {
	for _, tp := range partitions {
		if c := b.coordinatorOf(tp.Topic); c != nil {
			c.Resigned(tp.Partition)
		}
	}
}
