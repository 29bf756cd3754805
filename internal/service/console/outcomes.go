package console

import (
	"context"
	"errors"
	"math"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// outcomes determines whether transactional records were committed or aborted. Brokers reveal the outcome only
// indirectly, through the records that a read_committed fetch omits.
type outcomes struct {
	cluster *cluster
	topic   *clusterinfo.Topic
	known   map[int32]committedRange
}

// committedRange holds the offsets of the committed records in the range [from, next) of a partition.
type committedRange struct {
	from, next int64
	offsets    map[int64]bool
}

// outcomeLookback is the number of offsets before a record at which the fetch starts, because pages are usually read
// backward.
const outcomeLookback = 200

func newOutcomes(cluster *cluster, topic *clusterinfo.Topic) *outcomes {
	return &outcomes{cluster: cluster, topic: topic, known: map[int32]committedRange{}}
}

// outcome returns the outcome of a record's transaction, or "" if the record is not transactional or the outcome is
// unknown.
func (o *outcomes) outcome(ctx context.Context, r *kgo.Record) records.Outcome {
	if !r.Attrs.IsTransactional() || r.Attrs.IsControl() {
		return ""
	}

	c, ok := o.known[r.Partition]
	if !ok || r.Offset < c.from || r.Offset >= c.next {
		c = o.fetchCommitted(ctx, r.Partition, max(0, r.Offset-outcomeLookback), r.Offset)
		o.known[r.Partition] = c
	}

	// A record that the fetch has passed without returning it was aborted. If the fetch stopped short of it, it lies at or beyond the
	// last stable offset.
	switch {
	case c.offsets[r.Offset]:
		return records.OutcomeCommitted
	case c.offsets == nil:
		return ""
	case r.Offset < c.next:
		return records.OutcomeAborted
	}
	return records.OutcomeOpen
}

// fetchCommitted fetches the committed records in a range. If the fetch fails, the offsets field of the result is nil.
func (o *outcomes) fetchCommitted(ctx context.Context, partition int32, from, upTo int64) committedRange {
	f := o.cluster.Reader(o.topic, 1<<20)
	f.Committed = true

	c := committedRange{from: from, next: from, offsets: map[int64]bool{}}
	for c.next <= upTo {
		got := f.Read(ctx, []rangeread.Position{{Partition: partition, Offset: c.next}})[partition]
		// If retention has deleted only records before upTo, the read continues at the new start of the log.
		canContinue := errors.Is(got.Err, rangeread.ErrDeleted) && got.Next <= upTo
		if got.Err != nil && !canContinue {
			return committedRange{next: math.MaxInt64} // spares the other records the wait
		}
		if got.Err != nil {
			c.from = got.Next
		}

		for _, r := range got.Records {
			c.offsets[r.Offset] = true
		}
		if got.Next <= c.next {
			break // reached the last stable offset
		}
		c.next = got.Next
	}
	return c
}
