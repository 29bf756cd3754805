package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// Reassignments contains the reassignments in progress.
type Reassignments struct {
	Moves []Move          `json:"moves"`
	AsOf  jsontype.Millis `json:"asOf"`
}

// Move is a reassignment in progress.
type Move struct {
	Topic     string         `json:"topic"`
	Partition int32          `json:"partition"`
	Replicas  []int32        `json:"replicas"`
	Adding    []int32        `json:"adding"`
	Removing  []int32        `json:"removing"`
	Bytes     jsontype.Int64 `json:"bytes" doc:"Bytes to copy to each new replica; -1 if unknown."`
	Copied    jsontype.Int64 `json:"copied" doc:"Bytes copied by the slowest new replica; -1 if unknown."`
	Done      float64        `json:"done" doc:"Progress, from 0 to 1."`
}

// PlanQuery selects the topics to reassign and the brokers to use.
type PlanQuery struct {
	Topics            []string `json:"topics"`
	Brokers           []int32  `json:"brokers,omitempty" doc:"Default: all online brokers."`
	ReplicationFactor int      `json:"replicationFactor,omitempty" doc:"Default: unchanged."`
}

// Plan is a proposed reassignment.
type Plan struct {
	Partitions []PlannedMove  `json:"partitions" doc:"Only the partitions whose assignment changes."`
	MovedBytes jsontype.Int64 `json:"movedBytes" doc:"Total bytes to copy; -1 if unknown."`
	JSON       string         `json:"json" doc:"The plan in the JSON format of kafka-reassign-partitions."`
}

// PlannedMove is the old and new assignment of a partition.
type PlannedMove struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Before    []int32 `json:"before"`
	After     []int32 `json:"after"`
}

// Reassign starts reassignments. An empty list of replicas cancels the one in progress.
type Reassign struct {
	Partitions []NewReplicas  `json:"partitions"`
	Throttle   jsontype.Int64 `json:"throttle,omitempty" doc:"Replication throttle per broker, in bytes per second. Default: none. It remains in effect until it is removed with changeThrottle."`
}

// Throttle is the current reassignment throttle.
type Throttle struct {
	BytesPerSecond jsontype.Int64 `json:"bytesPerSecond" doc:"Lowest throttle of any broker; -1 if none is set."`
	Brokers        []int32        `json:"brokers" doc:"The brokers that have a throttle."`
}

// NewThrottle changes the reassignment throttle.
type NewThrottle struct {
	BytesPerSecond jsontype.Int64 `json:"bytesPerSecond" doc:"0 removes the throttle."`
}

// NewReplicas is the new assignment of a partition.
type NewReplicas struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas" doc:"The first replica is the preferred leader. An empty list cancels the reassignment."`
}

// Reassigned contains the result for each partition.
type Reassigned struct {
	jsontype.Done
	Partitions []manage.PartitionResult `json:"partitions"`
}
