package adminapi

import "github.com/brolga-io/brolga/internal/model/health"

// QueueStatusOperation returns the QueueStatuses for a QueueQuery. Like DescribeShareGroupOffsets, it requires DESCRIBE on each group
// and topic.
const QueueStatusOperation = "queues.status"

// RedriveGroupPrefix followed by a topic's name is the group that tracks which of its dead letters were redriven. No consumer joins such a
// group, so the sampler's list of groups omits it unless it is requested by name, and its offsets in that topic do not expire.
const RedriveGroupPrefix = "sent-back."

// RedriveProtocolType is the protocol type with which a redrive joins such a group to lock it.
const RedriveProtocolType = "brolga-redrive"

// MaxQueues limits the share partitions in a QueueQuery.
const MaxQueues = 100

// QueueQuery names share partitions that the broker leads.
type QueueQuery struct {
	Queues []Queue `json:"queues"`
}

// Queue is a share partition, with the start offset and the lag from DescribeShareGroupOffsets. A leader knows them only while members
// are connected.
type Queue struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Start     int64  `json:"start"`
	Lag       *int64 `json:"lag,omitempty"`
}

// QueueStatuses has an entry for each share partition of the query. It is null if the broker is not the leader or access is denied.
type QueueStatuses struct {
	Statuses []*QueueStatus `json:"statuses"`
}

// QueueStatus counts the records of a share partition by their delivery state. Like the lag, it counts offsets.
type QueueStatus struct {
	Ready    int64 `json:"ready"`
	InFlight int64 `json:"inFlight"`
	Retrying int64 `json:"retrying"` // waiting for the retry backoff
	Delayed  int64 `json:"delayed"`  // not due yet
	// Uncommitted records are in or behind an open transaction, for which a read_committed group waits.
	Uncommitted int64 `json:"uncommitted,omitempty"`
	// Archiving records have failed, and wait until their dead letters are stored.
	Archiving int64 `json:"archiving,omitempty"`
	// DeadLetterTopic is where failed records go, or "" if they are dropped. The broker may not have created it yet.
	DeadLetterTopic string `json:"deadLetterTopic,omitempty"`
	// Blocked records wait for an earlier one with the same key. The leader counts the records whose keys it has not read yet
	// as Ready. BlockingOffset is the record that blocks the most, or nil if none does.
	Blocked        int64  `json:"blocked,omitempty"`
	BlockingOffset *int64 `json:"blockingOffset,omitempty"`
	// Estimated is set if no fetch has reached the first delayed record. Delayed then assumes that timestamps increase.
	Estimated  bool  `json:"estimated"`
	DueEnd     int64 `json:"dueEnd"`     // the offset after the last record that is due
	Paced      bool  `json:"paced"`      // the group has a backoff, a delay or an order
	WindowFull bool  `json:"windowFull"` // waiting or blocked records keep others from being delivered
	// A record that was rejected or ran out of attempts is DeadLettered once it is in the dead-letter topic, and Dropped if it never will
	// be. Both count what this broker has seen since it started or the offsets were reset, and are nil if it is too old to report them.
	DeadLettered *int64 `json:"deadLettered,omitempty"`
	Dropped      *int64 `json:"dropped,omitempty"`
	Dropping     bool   `json:"dropping"` // the partition has the finding queue_records_dropped
	// Dropped includes the incomplete offsets that retention (Expired) or DeleteRecords (Deleted) has removed. Some may have had no record.
	Expired int64 `json:"expired,omitempty"`
	Deleted int64 `json:"deleted,omitempty"`
	// OnlyFails is set if jobs are failing, and none of the latest deliveries has succeeded.
	OnlyFails bool `json:"onlyFails,omitempty"`
	// Workload is nil if the broker is too old to report it.
	Workload *health.Workload `json:"workload,omitempty"`
	Oldest   health.OldestJob `json:"oldest,omitzero"`
}
