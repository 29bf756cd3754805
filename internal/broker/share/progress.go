package share

import (
	"cmp"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// StoredRange is a range of offsets with its delivery state, as a coordinator stores it.
type StoredRange = wire.ReadShareGroupStateResponseStateBatch

// Progress is the state that a share group had in the original of a restored or mirrored partition.
type Progress struct {
	Group string
	// Topic and Partition identify the copy, and End is the offset at which its copied records end.
	Topic     wire.UUID
	Partition int32
	End       int64
	// Start is the original's start offset. Its Ranges may overlap, and be in any order.
	Start  int64
	Ranges []StoredRange
}

// rangesPerWrite keeps the requests of StoreCompleted far below the size limits of requests and records.
const rangesPerWrite = 10_000

// StoreCompleted marks the records of a copy as complete that were complete in its original. It can be repeated after an error.
//
// It does nothing unless the group's start offset in the copy is at least the original's. A group that repeats earlier jobs must also
// repeat their successors, or the last job to run for a key would be an old one.
func (p *Persister) StoreCompleted(original Progress) error {
	completed := original.completed()
	if len(completed) == 0 {
		return nil
	}

	target := []item{{topic: original.Topic, partition: original.Partition}}
	stored := summarizedItems(p.ReadSummary(summaryRequest(original.Group, target)))[0]
	if stored.code != wire.None {
		return stored.code
	}
	if stored.start == noOffset || stored.start < original.Start {
		return nil
	}

	// The writes have the stored epochs, so they fence no leader. The lowest offsets go first, so that an interruption leaves no key with a
	// complete job behind an incomplete one.
	var count int64
	for chunk := range slices.Chunk(completed.from(stored.start), rangesPerWrite) {
		for _, b := range chunk {
			count += b.last - b.first + 1
		}
		stored.batches, stored.complete = chunk, int32(min(count, math.MaxInt32))
		if code := writtenItems(p.Write(writeRequest(original.Group, []item{stored})))[0].code; code != wire.None {
			return code
		}
	}
	return nil
}

// completed returns the complete offsets below End. Later ones will belong to new jobs.
func (p *Progress) completed() (completed stateBatches) {
	// In this order, each merge changes only the end of the list.
	sorted := slices.SortedFunc(slices.Values(p.Ranges), func(a, b StoredRange) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	var merged stateBatches
	for _, r := range sorted {
		merged = merged.merge(stateBatch{r.FirstOffset, r.LastOffset, r.DeliveryState, r.DeliveryCount})
	}

	// With the highest count, a completion outranks the failed attempts that the copy may have stored.
	done := stateBatch{state: int8(acknowledged), count: math.MaxInt16}
	for _, b := range merged {
		if state(b.state).terminal() {
			completed = completed.push(b.first, min(b.last, p.End-1), &done)
		}
	}
	return completed
}
