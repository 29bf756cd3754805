package history

import "time"

// Change is an operation on a metadata resource, such as a topic or a config. The value of a
// resource that does not exist is "".
type Change struct {
	Resource       string // "topic t", "config t/retention.ms"
	Client         string
	Op             ChangeOp
	Value          string
	Invoked, Ended time.Duration
	Outcome        Outcome
}

// ChangeOp is the operation of a Change. If a request was rejected because of the current
// state, for example with TOPIC_ALREADY_EXISTS, it has observed that state and is recorded as
// a successful Read or Exists.
type ChangeOp uint8

// Operations.
const (
	Write  ChangeOp = iota // sets Value unconditionally
	Create                 // only succeeds if the resource does not exist
	Remove                 // only succeeds if the resource exists
	Read                   // returned Value, either from the active controller or after the end of the run
	Exists                 // observed that the resource exists
)

// Recovery is the result of recovering a log from the files of an earlier process.
type Recovery struct {
	Partition
	Node    int32
	When    string
	Start   int64 // log start offset
	Synced  int64 // recovery point from the checkpoint; everything before it was synced
	End     int64 // end of the log after recovery
	Refused bool  // the log was reported as damaged, and will be copied from another replica before it can lead
}

// BadRead is a batch with an invalid CRC that a client received.
type BadRead struct {
	Partition
	Consumer string
	Offset   int64
	At       time.Duration
}

// Start is the result of ListOffsets for the earliest offset.
type Start struct {
	Partition
	Invoked, Ended time.Duration
	Offset         int64
}

// Delete is a DeleteRecords request up to an offset.
type Delete struct {
	Partition
	Before         int64
	Invoked, Ended time.Duration
	Outcome        Outcome
}

// Wait is the time that the cluster took to reach a required state after all faults were healed.
type Wait struct {
	What        string
	Took, Limit time.Duration
	Done        bool // false if the wait timed out
}

// Line is a line of a node's log.
type Line struct {
	Node int32
	Text string
}

// Sample is the resource usage of a node's process.
type Sample struct {
	Node, Life  int32 // Life is the sequence number of the node's process
	At          time.Duration
	Quiet       bool // no fault had affected the node for a while, so this is a baseline or the final state
	Goroutines  int  // 0 if unknown
	Files       int  // open file descriptors, excluding one for each log file
	MemoryBytes int64
}
