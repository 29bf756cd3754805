package history

import (
	"fmt"
	"sync"
	"time"
)

// Partition identifies a partition. A topic that was deleted and recreated has a different name in the history.
type Partition struct {
	Topic  string
	Number int32
}

func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Number) }

// Outcome is the outcome of an operation.
type Outcome uint8

// Outcomes.
const (
	Unknown Outcome = iota // there was no response, or the response is inconclusive
	OK
	Failed // definitely had no effect
)

// Produce is a record that a producer sent with acks=all.
type Produce struct {
	Partition
	Producer       string
	Value          string // unique in the run
	Invoked, Ended time.Duration
	Outcome        Outcome
	Offset         int64 // if OK
	// MayResend is set for client libraries that bump their producer epoch after an error and then resend records whose
	// outcome is unknown.
	MayResend bool
}

// Poll is a record that a consumer received.
type Poll struct {
	Partition
	Consumer string
	Offset   int64
	Epoch    int32
	Value    string
	At       time.Duration
	// Session connects polls that continue at the position of the previous one, without a new
	// assignment or a seek in between. 0 means unknown.
	Session int
}

// End is the result of ListOffsets for the latest offset.
type End struct {
	Partition
	Invoked, Ended time.Duration
	Offset         int64
}

// Shown is a high watermark reported by a leader or follower. Given reports whether the same process could serve the
// record just below it.
type Shown struct {
	Partition
	Node          int32
	At            time.Duration
	HighWatermark int64
	Given         bool
}

// OutOfRange is a fetch that was rejected with OFFSET_OUT_OF_RANGE.
type OutOfRange struct {
	Partition
	Offset  int64
	Invoked time.Duration
}

// Batch is a record batch in a replica's log.
type Batch struct {
	Base, Last int64
	Epoch      int32
	Hash       [32]byte // hash of the whole batch
	Values     []string // values of its records; nil for control batches
	Sender     Sender
}

// Sender is the producer ID and epoch in a batch.
type Sender struct {
	ID    int64
	Epoch int16
}

// EpochStart is an entry of the leader epoch cache.
type EpochStart struct {
	Epoch int32
	Start int64
}

// Replica is the content of a replica's log.
type Replica struct {
	Partition
	Node          int32
	When          string // "at the end", "when killed at 3.2s", …
	Final         bool   // read after the run, when everything was replicated
	Start         int64
	HighWatermark int64  // from its checkpoint, so it may be lower than the real one
	TopicID       string // from partition.metadata, or ""
	Batches       []Batch
	Epochs        []EpochStart // from its checkpoint, or nil
}

// State is a version of a partition in the metadata log.
type State struct {
	Partition
	Offset int64 // offset in the metadata log
	Leader int32 // -1 if there is no leader
	Epoch  int32
	ISR    []int32
}

// Metadata is a node's metadata image at an offset. It may have been built live, by replaying
// the whole log, or from a snapshot and the rest of the log.
type Metadata struct {
	Node      int32
	How       string
	EndOffset int64
	Hash      [32]byte
}

// Commit is an offset that a group's only owner committed or, with Fetched, that OffsetFetch
// returned.
type Commit struct {
	Partition
	Group          string
	Fetched        bool
	Offset         int64 // -1 if no offset is committed
	Invoked, Ended time.Duration
	Outcome        Outcome
}

// History is everything that was observed during a run.
type History struct {
	mu sync.Mutex

	MinISR      int
	Produces    []Produce
	Polls       []Poll
	Final       []Poll // a complete read at the end by a new consumer
	Ends        []End
	Shown       []Shown
	OutOfRanges []OutOfRange
	Replicas    []Replica
	States      []State
	Metadata    []Metadata
	Commits     []Commit

	Txns           []Txn
	Takeovers      []Takeover
	PollsCommitted []Poll // received by consumers with read_committed
	FinalCommitted []Poll // a complete read at the end with read_committed
	TxnOffsets     []TxnOffset

	Deliveries  []Delivery
	QueueStarts []QueueStart // in response order

	Changes    []Change
	Recoveries []Recovery
	BadReads   []BadRead
	Starts     []Start
	Deletes    []Delete
	TopicIDs   map[string]string // topics that exist at the end, according to the metadata
	Healed     time.Duration     // when the last fault ended; 0 if unknown
	Waits      []Wait
	Lines      []Line // lines selected by IndicatesBug
	Samples    []Sample
	MemoryCap  int64 // in bytes; 0 for no limit
}

// Record calls f with the history locked, so that f can add to it.
func (h *History) Record(f func(h *History)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f(h)
}

// Acked returns the number of acknowledged records.
func (h *History) Acked() int {
	n := 0
	for _, p := range h.Produces {
		if p.Outcome == OK {
			n++
		}
	}
	return n
}
