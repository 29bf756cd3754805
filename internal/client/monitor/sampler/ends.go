package sampler

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// Ends is an immutable snapshot of the start and end offsets of all partitions.
type Ends struct {
	at       time.Time
	startsAt time.Time
	Topics   map[string][]PartitionEnds // indexed by partition
	meta     *clusterinfo.Metadata      // the partitions that were requested
	failed   bool                       // the request failed for at least one partition
}

// SampledBefore reports whether the offsets were read before t. e may be nil.
func (e *Ends) SampledBefore(t time.Time) bool { return e != nil && e.at.Before(t) }

// PartitionEnds holds a partition's log start offset, its high watermark, and the rate of incoming records per second.
type PartitionEnds struct {
	Start, End int64 // -1 if unknown
	In         float64
	Err        error     // of the latest request
	At         time.Time // when End was last sampled

	// tail counts the offsets before End that are known to hold no record, and tailKnown is set if it is final. See measureTails.
	tail      int64
	tailKnown bool
}

// RecordsFrom returns an upper bound on the number of records from an offset on.
func (e PartitionEnds) RecordsFrom(offset int64) int64 { return max(0, e.End-e.tail-offset) }

// startsAge is the maximum age of start offsets, which rarely change.
// In a large cluster, it is startsIntervals polling intervals.
const (
	startsAge       = 10 * time.Second
	startsIntervals = 3
)

// fetchEnds requests the offsets of all partitions from their leaders.
func (s *Sampler) fetchEnds(ctx context.Context, prev *Ends) (*Ends, error) {
	meta := s.Meta.Fresh(ctx, s.Now, 2*time.Second)
	if meta == nil {
		return nil, errors.Join(s.Meta.Problem(), context.DeadlineExceeded)
	}

	ends, starts := map[clusterinfo.TopicPartition]int64{}, map[clusterinfo.TopicPartition]int64{}
	now := s.Now()
	allStarts := s.startOffsetsChanged.Swap(false) || prev == nil || now.Sub(prev.startsAt) > max(startsAge, startsIntervals*s.Ends.floor())
	for _, topic := range meta.Topics {
		for p, partition := range topic.Partitions {
			if partition.Leader < 0 {
				continue
			}
			at := clusterinfo.TopicPartition{Topic: topic.Name, Partition: int32(p)}
			ends[at] = clusterinfo.AtEnd
			if allStarts || prev.Get(topic.Name, int32(p)).Start < 0 || isNew(prev.meta, topic, p) {
				starts[at] = clusterinfo.AtStart
			}
		}
	}

	listedStarts := s.ListOffsets(ctx, readUncommitted, starts)
	listedEnds := s.ListOffsets(ctx, readUncommitted, ends)

	next := &Ends{at: now, startsAt: now, meta: meta, Topics: make(map[string][]PartitionEnds, len(meta.Topics))}
	if !allStarts {
		next.startsAt = prev.startsAt
	}
	for _, topic := range meta.Topics {
		list := make([]PartitionEnds, len(topic.Partitions))
		for p := range list {
			at := clusterinfo.TopicPartition{Topic: topic.Name, Partition: int32(p)}
			was := prev.Get(topic.Name, int32(p))
			if prev != nil && isNew(prev.meta, topic, p) {
				was = PartitionEnds{Start: -1, End: -1}
				if start, ok := listedStarts[at]; ok && start.Err == nil {
					was.End = start.Offset // all its records were appended since the previous response
				}
			}

			list[p] = nextEnds(was, listedStarts, listedEnds, at, prev.age(now))
			if list[p].Err == nil {
				list[p].At = now
			} else {
				next.failed = true
			}
		}
		next.Topics[topic.Name] = list
	}

	s.measureTails(ctx, next, prev)
	return next, nil
}

// nextEnds returns a partition's offsets and rate, updated from the ListOffsets results.
func nextEnds(
	was PartitionEnds, starts, ends map[clusterinfo.TopicPartition]clusterinfo.ListedOffset,
	at clusterinfo.TopicPartition, elapsed time.Duration,
) PartitionEnds {
	now := was
	if start, ok := starts[at]; ok && start.Err == nil {
		now.Start = start.Offset
	}

	end, ok := ends[at]
	switch {
	case !ok: // it was not requested, because it has no leader
		now.Err = kerr.LeaderNotAvailable
	case end.Err != nil:
		now.Err = end.Err
	default:
		now.Err, now.End = nil, end.Offset
		now.In = smoothRate(was.In, was.End, end.Offset, elapsed)
		if now.End != was.End {
			now.tail, now.tailKnown = 0, false
		}
	}
	return now
}

// rateTimeConstant is the time constant of the exponential moving average of rates.
const rateTimeConstant = 4 * time.Second

// smoothRate updates a moving average of the per-second rate of a counter. It returns 0 if the previous value is
// unknown or the counter has decreased.
func smoothRate(rate float64, was, now int64, elapsed time.Duration) float64 {
	if was < 0 || now < was || elapsed <= 0 {
		return 0
	}

	weight := 1 - math.Exp(-elapsed.Seconds()/rateTimeConstant.Seconds())
	rate += (float64(now-was)/elapsed.Seconds() - rate) * weight
	if rate < 0.005 { // the average of an idle counter would otherwise only approach 0
		return 0
	}
	return math.Round(rate*1000) / 1000
}

// Get returns the offsets of a partition, or -1 for both if they are unknown.
func (e *Ends) Get(topic string, partition int32) PartitionEnds {
	if e != nil {
		if list := e.Topics[topic]; int(partition) < len(list) && partition >= 0 {
			return list[partition]
		}
	}
	return PartitionEnds{Start: -1, End: -1}
}

// age returns the time since the offsets were requested, or 0 if e is nil.
func (e *Ends) age(now time.Time) time.Duration {
	if e == nil {
		return 0
	}
	return now.Sub(e.at)
}

// Records returns an upper bound on the number of records in a topic's partitions, and its rate of incoming records.
// ok is false if the offsets of any partition are unknown.
func (e *Ends) Records(topic string, partitions int) (n int64, in float64, ok bool) {
	ok = true
	for p := range partitions {
		ends := e.Get(topic, int32(p))
		in += ends.In
		if ends.Start < 0 || ends.End < 0 {
			ok = false
			continue
		}
		n += ends.RecordsFrom(ends.Start)
	}
	return n, in, ok
}

// RefreshStarts makes the next poll request all start offsets. Call it after deleting records.
func (s *Sampler) RefreshStarts() { s.startOffsetsChanged.Store(true) }
