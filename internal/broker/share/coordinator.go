package share

import (
	"log/slog"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Config is the coordinator's part of the broker configuration. It does not change while the
// broker runs.
type Config struct {
	// UpdatesPerSnapshot is the number of update records written for a share partition between two snapshots
	// (share.coordinator.snapshot.update.records.per.snapshot).
	UpdatesPerSnapshot int
	// WriteTimeoutMs is how long a request waits for its records to be committed before it fails with a retriable error
	// (share.coordinator.write.timeout.ms).
	WriteTimeoutMs int64
	// SnapshotAfterMs is the age after which a share partition gets a new snapshot, if that allows much of the log to
	// be pruned (share.coordinator.cold.partition.snapshot.interval.ms).
	SnapshotAfterMs int64
	// PruneIntervalMs is the interval at which records superseded by snapshots are deleted
	// (share.coordinator.state.topic.prune.interval.ms).
	PruneIntervalMs int64
}

// Options configures a Coordinator. Log may be nil.
type Options struct {
	Runtime *shard.Runtime
	Config  Config
	// Exists reports whether a partition is in the latest metadata image. It is called from any
	// goroutine.
	Exists func(topic wire.UUID, partition int32) bool
	// Partitions returns the number of partitions of __share_group_state or, before the topic
	// exists, share.coordinator.state.topic.num.partitions.
	Partitions func() int32
	// Remind passes each partition to Leader.Resume on its leader. It must not block, and may be nil.
	Remind func([]Unfinished)
	Log    *slog.Logger
}

// Coordinator stores the state of the share partitions whose partition of __share_group_state this broker leads. Its
// request methods block until the response is ready.
type Coordinator struct {
	opts       Options
	partitions *shard.Partitions[*machine]
}

// New returns a Coordinator that leads no partition yet.
func New(opts Options) *Coordinator {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}

	c := &Coordinator{opts: opts}
	c.partitions = shard.NewPartitions(shard.PartitionsOptions[*machine]{
		Runtime: opts.Runtime, Count: opts.Partitions, CommitTimeoutMs: opts.Config.WriteTimeoutMs,
		New: func(number int32) *machine { return newMachine(number, &c.opts) },
		LoadFailed: func(number, epoch int32, err error) {
			opts.Log.Error("Failed to load share partition state; it remains unavailable", "topic", metadata.ShareStateTopic,
				"partition", number, "epoch", epoch, "err", err)
		},
	})
	return c
}

// KeyOf returns the coordinator key of a share partition, which determines its partition of __share_group_state.
func KeyOf(group string, topic wire.UUID, partition int32) string {
	return group + ":" + topic.String() + ":" + strconv.Itoa(int(partition))
}

// ValidKey reports whether a key has the format produced by KeyOf.
func ValidKey(key string) bool {
	parts := strings.Split(key, ":")
	if len(parts) < 3 { // a group ID may contain colons
		return false
	}

	id, number := parts[len(parts)-2], parts[len(parts)-1]
	_, idErr := wire.ParseUUID(id)
	n, numberErr := strconv.ParseInt(number, 10, 32)
	hasGroup := len(key) > len(id)+len(number)+len("::")
	return hasGroup && idErr == nil && numberErr == nil && n >= 0
}

// PartitionFor returns the partition of __share_group_state that stores the share partition with the given key.
func (c *Coordinator) PartitionFor(key string) int32 { return c.partitions.PartitionFor(key) }

// Elected notifies the coordinator that this broker has become the leader of a partition of __share_group_state, whose
// state it loads from log.
func (c *Coordinator) Elected(number, epoch int32, log shard.Log) {
	c.partitions.Elected(number, epoch, log)
}

// Leads reports whether this broker has been elected for the partition.
func (c *Coordinator) Leads(number int32) bool { return c.partitions.Leads(number) }

// Resigned notifies the coordinator that this broker no longer leads the partition.
func (c *Coordinator) Resigned(number int32) { c.partitions.Resigned(number) }

// Close fails all pending requests and waits for all shards to stop.
func (c *Coordinator) Close() { c.partitions.Close() }

// Initialize creates the state of share partitions, or resets it if the state epoch is higher
// (InitializeShareGroupState, version 0).
func (c *Coordinator) Initialize(req *wire.InitializeShareGroupStateRequest) *wire.InitializeShareGroupStateResponse {
	return initializeResponse(c.run(req.GroupId, initializeItems(req), (*machine).initialize))
}

// Read returns the state of share partitions to their leader and fences writes from earlier leaders
// (ReadShareGroupState, version 0).
func (c *Coordinator) Read(req *wire.ReadShareGroupStateRequest) *wire.ReadShareGroupStateResponse {
	return readResponse(c.run(req.GroupId, readItems(req), (*machine).read))
}

// Write stores the delivery state of records (WriteShareGroupState, versions 0–1; version 1 adds
// DeliveryCompleteCount).
func (c *Coordinator) Write(req *wire.WriteShareGroupStateRequest) *wire.WriteShareGroupStateResponse {
	return writeResponse(c.run(req.GroupId, writeItems(req), (*machine).write))
}

// Delete deletes the state of share partitions (DeleteShareGroupState, version 0).
func (c *Coordinator) Delete(req *wire.DeleteShareGroupStateRequest) *wire.DeleteShareGroupStateResponse {
	return deleteResponse(c.run(req.GroupId, deleteItems(req), (*machine).delete))
}

// ReadSummary returns the start offsets of share partitions, without per-record state (ReadShareGroupStateSummary,
// versions 0–1; version 1 adds DeliveryCompleteCount).
func (c *Coordinator) ReadSummary(req *wire.ReadShareGroupStateSummaryRequest) *wire.ReadShareGroupStateSummaryResponse {
	return summaryResponse(c.run(req.GroupId, summaryItems(req), (*machine).summary))
}

// run processes each item on the loop of its partition and returns the results once they are committed.
func (c *Coordinator) run(group string, items []item, decide func(m *machine, op *shard.Operation, key stateKey, it *item) item) []item {
	// All items are started before the first wait, so that their commits overlap.
	replies := make([]*shard.Reply[item], len(items))
	for i := range items {
		it := &items[i]
		key := stateKey{group, it.topic, it.partition}
		coordinatorKey := KeyOf(group, it.topic, it.partition)
		replies[i] = shard.Start(c.partitions, coordinatorKey, func(m *machine, op *shard.Operation, r *shard.Reply[item]) {
			r.Value = decide(m, op, key, it)
			op.Respond(r)
		})
	}

	results := make([]item, len(items))
	for i, reply := range replies {
		result, code := reply.Wait()
		if code != wire.None {
			result = items[i].failed(code, code.Error())
		}
		result.topic, result.partition = items[i].topic, items[i].partition
		results[i] = result
	}
	return results
}
