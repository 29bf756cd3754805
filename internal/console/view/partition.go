package view

import "github.com/brolga-io/brolga/internal/jsontype"

// Partition is one partition of a topic.
type Partition struct {
	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the offsets are outdated: the time of the last sample, or 0 if there is none."`

	Partition   int32          `json:"partition"`
	Leader      int32          `json:"leader" doc:"-1 if there is none."`
	LeaderEpoch int32          `json:"leaderEpoch"`
	Preferred   bool           `json:"preferred" doc:"Whether the leader is the preferred replica."`
	Replicas    []Replica      `json:"replicas" doc:"In assignment order."`
	Start       jsontype.Int64 `json:"start" doc:"Log start offset; -1 if unknown."`
	End         jsontype.Int64 `json:"end" doc:"Log end offset; -1 if unknown."`
	Records     jsontype.Int64 `json:"records" doc:"End offset minus start offset; -1 if unknown."`
	Bytes       jsontype.Int64 `json:"bytes" doc:"Size of the leader's log; -1 if unknown."`
	In          float64        `json:"in" doc:"Records written per second; -1 if unknown."`
	Problem     string         `json:"problem,omitempty" doc:"Reason why the offsets are unknown."`
}

// Replica is one copy of a partition.
type Replica struct {
	Broker   int32          `json:"broker"`
	InSync   bool           `json:"inSync"`
	Offline  bool           `json:"offline"`
	Bytes    jsontype.Int64 `json:"bytes" doc:"-1 if unknown."`
	Lag      jsontype.Int64 `json:"lag" doc:"Offset lag behind the leader; -1 if unknown."`
	Adding   bool           `json:"adding" doc:"Whether a reassignment is adding this replica."`
	Removing bool           `json:"removing" doc:"Whether a reassignment is removing this replica."`
}

// AddPartitions increases the number of partitions.
type AddPartitions struct {
	Total int `json:"total" doc:"The new partition count."`
}

// DeleteRecords deletes the oldest records of partitions. Exactly one of all, timestamp and
// offsets is set.
type DeleteRecords struct {
	All       bool            `json:"all,omitempty" doc:"Delete all records, in all partitions unless partitions is set."`
	Timestamp *jsontype.Int64 `json:"timestamp,omitempty" doc:"Delete the records before this time, in all partitions unless partitions is set."`
	Offsets   []BeforeOffset  `json:"offsets,omitempty" doc:"Delete the records before these offsets."`

	Partitions []int32 `json:"partitions,omitempty"`
}

// BeforeOffset is the new log start offset of a partition.
type BeforeOffset struct {
	Partition int32          `json:"partition"`
	Offset    jsontype.Int64 `json:"offset" doc:"First offset to keep; -1 for the end offset."`
}

// DeletedRecords contains the result for each partition.
type DeletedRecords struct {
	jsontype.Done
	Partitions []DeletedRange `json:"partitions"`
}

// DeletedRange is the range of deleted offsets in a partition.
type DeletedRange struct {
	Partition int32          `json:"partition"`
	From      jsontype.Int64 `json:"from"`
	To        jsontype.Int64 `json:"to" doc:"Exclusive: the first offset that is kept."`
	Problem   string         `json:"problem,omitempty"`
}

// Election triggers a leader election.
type Election struct {
	Unclean    bool    `json:"unclean,omitempty" doc:"Allow an out-of-sync replica to become leader, which may lose records."`
	Partitions []int32 `json:"partitions,omitempty" doc:"Default: all."`
}

// Elected contains the result for each partition.
type Elected struct {
	jsontype.Done
	Partitions []PartitionResult `json:"partitions"`
}

// PartitionResult is the result for one partition.
type PartitionResult struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	OK        bool   `json:"ok"`
	Problem   string `json:"problem,omitempty"`
}

// ProducerList contains the active producers of a topic.
type ProducerList struct {
	Producers []Producer `json:"producers"`
}

// Producer is an idempotent or transactional producer of a partition.
type Producer struct {
	Partition    int32           `json:"partition"`
	ProducerID   jsontype.Int64  `json:"producerId"`
	Epoch        int32           `json:"epoch"`
	LastSequence int32           `json:"lastSequence"`
	LastWrite    jsontype.Int64  `json:"lastWrite" doc:"Timestamp of the last write."`
	OpenTxnFrom  *jsontype.Int64 `json:"openTxnFrom,omitempty" doc:"First offset of the producer's open transaction."`
}
