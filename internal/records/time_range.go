package records

import (
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TimeRange selects records by timestamp. Producers choose timestamps, so the first record past the end time does not end the range.
type TimeRange struct {
	from, Until int64               // inclusive and exclusive
	later       map[int32]recordRun // by partition, the current run of records past the end time
	unread      OffsetRanges
	Exhaustive  bool // never stop before the end of a partition
}

// recordRun is the size of a sequence of consecutive records.
type recordRun struct{ records, bytes int64 }

// A scan spends 1/lookaheadShare of its byte budget, and at least minLookahead records per partition, on records past the end time.
// Without a limit, a short range at the start of a large topic could never be read within the budget.
const (
	lookaheadShare = 64
	minLookahead   = 100
)

// newTimeRange returns nil if the query has no end time.
func newTimeRange(q MessageQuery) *TimeRange {
	if q.Until == nil || *q.Until < 0 {
		return nil
	}
	t := &TimeRange{from: math.MinInt64, Until: int64(*q.Until), later: map[int32]recordRun{}}
	if q.Position == PositionTime && q.Timestamp != nil {
		t.from = int64(*q.Timestamp)
	}
	return t
}

// admit reports whether the next record of a partition is within the range.
func (t *TimeRange) admit(r *kgo.Record) bool {
	at := r.Timestamp.UnixMilli()
	if at >= t.Until {
		run := t.later[r.Partition]
		t.later[r.Partition] = recordRun{run.records + 1, run.bytes + int64(RecordBytes(r))}
		return false
	}
	delete(t.later, r.Partition)
	return at >= t.from
}

// stopIfPassed stops a forward reader whose last lookahead bytes were all past the end time, and reports whether it did.
func (t *TimeRange) stopIfPassed(r *partitionReader, lookahead int64) bool {
	if run := t.later[r.partition]; t.Exhaustive || !r.forward || r.done() || run.records < minLookahead || run.bytes < lookahead {
		return false
	}
	t.unread.Add(r.partition, r.next, r.stop)
	r.stop = r.next
	return true
}

func (t *TimeRange) warning() string {
	return fmt.Sprintf("Reading stopped well past the end time. Any records with earlier timestamps in %s are not included.", &t.unread)
}
