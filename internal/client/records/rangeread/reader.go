// Package rangeread reads ranges of offsets from brolga or Apache Kafka, as a Kafka client.
//
// A read either advances or says why it cannot. In particular, an empty response never ends a range: brokers also send one
// while they throttle a client or download remote records. Control batches, aborted transactions and gaps left by compaction
// advance the position without yielding records.
//
// Responses are decoded by franz-go, but its consumer is not used. It does not reveal its position in a range that ends without
// a visible record, and it decodes whole responses, whose size after decompression has no bound.
package rangeread

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Causes of a failed read, besides Kafka's error codes, network errors, failure.ErrStalled and failure.ErrThrottled.
var (
	// ErrDeleted indicates that the records below Result.Next have been deleted. Reading can continue there.
	ErrDeleted = errors.New("the records were deleted")
	// ErrDiverged indicates that the log no longer has the record before the position (KIP-595).
	ErrDiverged = errors.New("the log was truncated")
)

// Position is where to read in a partition.
type Position struct {
	Partition int32
	Offset    int64
	// End is the exclusive end of the range, which the log is known to have reached. If it is 0, the range ends with the log.
	End int64
	// Epochs, if not nil, makes the leader validate the position.
	Epochs *Epochs
}

// Epochs holds the current leader epoch and that of the record before a position. Either may be -1.
type Epochs struct{ Leader, LastRecord int32 }

// Result is the outcome of reading at a Position. Unless Err is set, Next is above the position or the range has ended.
type Result struct {
	Records []*kgo.Record // within the range
	Next    int64         // next offset to read; at most End
	Err     error         // nil or a *failure.ReadError
	// PastEnd is set if the position is beyond the high watermark or, with read_committed, the last stable offset.
	PastEnd bool
}

// Topic locates the partitions of a topic.
type Topic interface {
	// Leader returns the ID of a partition's leader, or -1.
	Leader(partition int32) int32
	// Broker returns the connection to a broker. It is called concurrently.
	Broker(id int32) kmsg.Requestor
	// Refresh looks up the leaders again. An error ends the read.
	Refresh(ctx context.Context) error
}

// Reader reads the partitions of one topic. It uses no fetch session, and is not safe for concurrent use.
type Reader struct {
	Topic Topic
	Name  string
	ID    [16]byte // keeps the reader from continuing in a new topic with the same name

	Committed bool          // use read_committed
	Control   bool          // return control records
	MaxBytes  int32         // per partition and request
	MaxWait   time.Duration // how long a broker may wait for records
	// Patience is how long Read waits for a partition to advance. A throttled read gets at least two minutes.
	Patience time.Duration

	// Decode, if set, replaces kgo.ProcessFetchPartition. It may stop early to limit its memory.
	Decode func(kgo.ProcessFetchPartitionOpts, *kmsg.FetchResponseTopicPartition) (part kgo.FetchPartition, next int64)
	// Slots, if set, is a semaphore that limits the responses being received or decoded.
	Slots chan struct{}
}

const throttledPatience = 2 * time.Minute

// Read returns the next records at each position, by partition. It retries after leader changes, transient errors and empty
// responses until Patience runs out or ctx is done.
func (r *Reader) Read(ctx context.Context, positions []Position) map[int32]Result {
	all := make(map[int32]Result, len(positions))
	began := time.Now()
	deadline := began.Add(r.Patience)
	backoff := sched.Backoff{Min: 10 * time.Millisecond, Max: 250 * time.Millisecond}
	for {
		results := r.Poll(ctx, positions)
		var retry []Position
		mayHaveMoved := false
		for _, at := range positions {
			result := results[at.Partition]
			if _, retried := all[at.Partition]; !retried || result.Err == nil || ctx.Err() == nil {
				all[at.Partition] = result // otherwise the earlier error has the cause
			}

			switch {
			case errors.Is(result.Err, failure.ErrThrottled):
				deadline = began.Add(max(r.Patience, throttledPatience))
			case errors.Is(result.Err, failure.ErrStalled): // retried without looking up the leaders
			case isTransient(result.Err):
				mayHaveMoved = true
			default:
				continue
			}
			retry = append(retry, at)
		}

		positions = retry
		if len(retry) == 0 || !time.Now().Before(deadline) || sched.Sleep(ctx, backoff.Next()) != nil {
			return all
		}
		if mayHaveMoved && r.Topic.Refresh(ctx) != nil {
			return all
		}
	}
}

// ReadAll returns the records of a whole range, except any that are deleted before they are read.
func (r *Reader) ReadAll(ctx context.Context, at Position) (records []*kgo.Record, err error) {
	for at.Offset < at.End {
		got := r.Read(ctx, []Position{at})[at.Partition]
		if got.Err != nil && !errors.Is(got.Err, ErrDeleted) {
			return nil, cmp.Or(ctx.Err(), got.Err)
		}
		records = append(records, got.Records...)
		at.Offset = got.Next
	}
	return records, nil
}

// isTransient reports whether another attempt, possibly at a new leader, may succeed.
func isTransient(err error) bool {
	if err == nil || errors.Is(err, kerr.CorruptMessage) {
		return false
	}
	return kerr.IsRetriable(err) || failure.BrokerLost(err) || errors.Is(err, io.EOF) || errors.As(err, new(net.Error))
}
