package group

// Config is the coordinator's part of the broker configuration. It does not change while the
// broker runs.
type Config struct {
	// InitialRebalanceDelayMs is how long the first rebalance of an empty group
	// waits for more members (group.initial.rebalance.delay.ms).
	InitialRebalanceDelayMs int64
	// MinSessionTimeoutMs and MaxSessionTimeoutMs bound the session timeout that members may request
	// (group.min.session.timeout.ms, group.max.session.timeout.ms).
	MinSessionTimeoutMs, MaxSessionTimeoutMs int32
	// MaxSize is the maximum number of members of a group (group.max.size).
	MaxSize int
	// OffsetMetadataMaxBytes limits the size of the metadata string of a committed offset (offset.metadata.max.bytes).
	OffsetMetadataMaxBytes int
	// OffsetsRetentionMs is how long offsets are kept after their group became
	// empty, or after the commit if there is no group (offsets.retention.minutes).
	OffsetsRetentionMs int64
	// OffsetsRetentionCheckIntervalMs is the interval between checks for expired offsets
	// (offsets.retention.check.interval.ms).
	OffsetsRetentionCheckIntervalMs int64
	// OffsetCommitTimeoutMs is how long a request waits for its records to be committed before it fails with a
	// retriable error (offsets.commit.timeout.ms).
	OffsetCommitTimeoutMs int64
	// ConsumerMaxSize is the maximum number of members of a consumer group
	// (group.consumer.max.size).
	ConsumerMaxSize int
	// ConsumerAssignors lists the assignors that members may request. The first one is the default
	// (group.consumer.assignors).
	ConsumerAssignors []string
	// ConsumerRegexRefreshMs is the interval at which regular expressions are resolved even if no topic was created,
	// because ACLs may have changed (group.consumer.regex.refresh.interval.ms).
	ConsumerRegexRefreshMs int64
	// ConsumerUpgrade allows converting a non-empty classic group to the consumer protocol, and ConsumerDowngrade
	// allows the reverse (group.consumer.migration.policy).
	ConsumerUpgrade, ConsumerDowngrade bool
	// ShareMaxSize is the maximum number of members of a share group (group.share.max.size).
	ShareMaxSize int
	// ShareInitializeRetryMs is the delay before retrying a failed share partition initialization
	// (group.share.initialize.retry.interval.ms).
	ShareInitializeRetryMs int64
}

// ConsumerGroupConfig holds the dynamic settings of one consumer group or share group.
type ConsumerGroupConfig struct {
	SessionTimeoutMs, HeartbeatIntervalMs int32 // apply to all members
	// AssignmentIntervalMs is the minimum time between two target assignment computations.
	AssignmentIntervalMs int64
	// SetsOffsetReset is set if a share group has its own share.auto.offset.reset.
	SetsOffsetReset bool
}

const (
	// newMemberJoinTimeoutMs is how long a new member may wait in one JoinGroup. A new member sends no heartbeats, so
	// this timeout is the only way to detect that it has failed. A live client retries.
	newMemberJoinTimeoutMs = 5 * 60_000
	// maxProtocols limits the protocols of one member. Clients send two or three.
	maxProtocols = 100
	// maxMetadataFactor limits the memory for a group's protocol metadata, as a multiple of the maximum record size. A
	// separate limit is needed because members may list several protocols, but only one is stored.
	maxMetadataFactor = 8
)
