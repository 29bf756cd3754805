package group

import (
	"log/slog"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// offsetsTopic is the topic whose partitions' leaders coordinate the groups.
const offsetsTopic = "__consumer_offsets"

// Options configures a Coordinator. Metrics and Log may be nil.
type Options struct {
	Runtime *shard.Runtime
	Config  Config
	// Stored, if set, limits the memory of the state.
	Stored *fair.StateBudget
	// Topics returns the latest metadata image. It is called from any goroutine.
	Topics func() Topics
	// ConsumerGroup returns the settings of a consumer group. It is called from
	// any goroutine.
	ConsumerGroup func(id string) ConsumerGroupConfig
	// ShareGroup returns the settings of a share group. ShareStates is the client for the share coordinators.
	ShareGroup  func(id string) ConsumerGroupConfig
	ShareStates ShareStates
	// StreamsGroup returns the settings of a streams group, which must not be modified. See StreamsConfigs.
	StreamsGroup func(id string) *StreamsGroupConfig
	// ListOffsets sends a ListOffsets request to the partition leaders.
	ListOffsets func(*wire.ListOffsetsRequest) *wire.ListOffsetsResponse
	// Partitions returns the number of partitions of __consumer_offsets or, before the topic
	// exists, offsets.topic.num.partitions.
	Partitions func() int32
	// MaxMessageBytes returns the max.message.bytes of __consumer_offsets.
	MaxMessageBytes func() int
	// MetadataVersion returns the finalized metadata.version, which limits the versions of records. It may be nil.
	MetadataVersion func() int16
	// RestoredEnd returns the offset at which the records from a backup end in a partition of __consumer_offsets, or 0. The
	// members at that offset are removed when the partition is loaded. It may be nil.
	RestoredEnd func(partition int32) int64
	// Expired is called for each member that is removed for lack of heartbeats, except for a classic member that has not completed
	// its first join and a static member that has announced its absence. It must not block, and may be nil.
	Expired func(Expiry)
	// NewUUID returns 16 random bytes.
	NewUUID func() wire.UUID
	Metrics *metrics.Group
	Log     *slog.Logger
}

// Coordinator coordinates the groups whose partition of __consumer_offsets this broker leads. Its request methods block
// until the response is ready; JoinGroup and SyncGroup can block for up to the group's rebalance timeout.
type Coordinator struct {
	opts       Options
	partitions *shard.Partitions[*machine]
	ledger     *shard.Ledger
}

// New returns a Coordinator that leads no partition yet.
func New(opts Options) *Coordinator {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Metrics == nil {
		opts.Metrics = new(metrics.Group)
	}

	c := &Coordinator{opts: opts}
	c.ledger = shard.NewLedger(shard.LedgerOptions{Budget: opts.Stored, IDs: "groups", IDBytes: groupBytes, Extra: extraBytes})
	c.partitions = shard.NewPartitions(shard.PartitionsOptions[*machine]{
		Ledger:          c.ledger,
		Runtime:         opts.Runtime,
		Count:           opts.Partitions,
		CommitTimeoutMs: opts.Config.OffsetCommitTimeoutMs,
		New: func(number int32) *machine {
			m := newMachine(number, &c.opts)
			m.initializeStates = c.initializeStates
			return m
		},
		LoadFailed: func(number, epoch int32, err error) {
			opts.Log.Error("Failed to load groups; they remain unavailable", "topic", offsetsTopic, "partition", number, "epoch", epoch, "err", err)
		},
	})

	opts.Metrics.Counts.Set(c.Counts)
	return c
}

// PartitionFor returns the partition of __consumer_offsets whose leader
// coordinates the group.
func (c *Coordinator) PartitionFor(groupID string) int32 { return c.partitions.PartitionFor(groupID) }

// Elected notifies the coordinator that this broker has become the leader of a partition of __consumer_offsets. It
// returns immediately and loads the groups from log in the background. An epoch that is not newer than the current one
// is ignored.
func (c *Coordinator) Elected(number, epoch int32, log shard.Log) {
	c.partitions.Elected(number, epoch, log)
}

// Leads reports whether this broker has been elected for the partition.
func (c *Coordinator) Leads(number int32) bool { return c.partitions.Leads(number) }

// Resigned notifies the coordinator that this broker no longer leads the partition. Pending requests fail with
// NOT_COORDINATOR. It does not block.
func (c *Coordinator) Resigned(number int32) { c.partitions.Resigned(number) }

// Close fails all pending requests and waits for all shards to stop.
func (c *Coordinator) Close() { c.partitions.Close() }
