package records

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/budget"
)

// SkippedPartitions holds the partitions that a read skips, with the cause for each.
type SkippedPartitions map[int32]error

var errMissedFirstPage = errors.New("partition is not in the cursor")

// IsUnavailable reports whether an error affects only one partition or its leader, so that the
// other partitions can still be read.
func IsUnavailable(err error) bool {
	if errors.As(err, new(*failure.Error)) || errors.Is(err, context.Canceled) {
		return false
	}
	return kerr.IsRetriable(err) || failure.Unreachable(err) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, failure.ErrStalled) || errors.Is(err, failure.ErrThrottled)
}

// AvailableBounds returns the offset ranges of the partitions that can be read, and the other
// partitions. It fails if none can be read.
func (rw *ReadWriter) AvailableBounds(
	ctx context.Context, topic *clusterinfo.Topic, partitions []int32, isolation int8,
) (map[int32]clusterinfo.Bounds, SkippedPartitions, error) {
	skipped := SkippedPartitions{}
	starts, ends := map[clusterinfo.TopicPartition]int64{}, map[clusterinfo.TopicPartition]int64{}
	for _, p := range partitions {
		if topic.Partitions[p].Leader < 0 {
			skipped[p] = kerr.LeaderNotAvailable
			continue
		}
		at := clusterinfo.TopicPartition{Topic: topic.Name, Partition: p}
		starts[at], ends[at] = clusterinfo.AtStart, clusterinfo.AtEnd
	}

	// The requests run concurrently, so that an unresponsive broker costs only one timeout.
	var startOffsets map[clusterinfo.TopicPartition]clusterinfo.ListedOffset
	var running sync.WaitGroup
	running.Go(func() { startOffsets = rw.ListOffsets(ctx, isolation, starts) })
	endOffsets := rw.ListOffsets(ctx, isolation, ends)
	running.Wait()

	bounds := map[int32]clusterinfo.Bounds{}
	for at, end := range endOffsets {
		start := startOffsets[at]
		if start.Err != nil {
			end.Err = start.Err
		}
		switch {
		case end.Err == nil:
			bounds[at.Partition] = clusterinfo.Bounds{Start: start.Offset, End: max(start.Offset, end.Offset)}
		case IsUnavailable(end.Err):
			skipped[at.Partition] = end.Err
		default:
			return nil, nil, failure.OfPartition(topic.Name, at.Partition, end.Err)
		}
	}

	if len(bounds) == 0 && len(skipped) > 0 {
		return nil, nil, skipped.err(topic.Name)
	}
	return bounds, skipped, ctx.Err()
}

// err returns the error of the first unavailable partition, or nil. It is for operations that must
// not skip partitions.
func (s SkippedPartitions) err(topic string) error {
	if len(s) == 0 {
		return nil
	}
	first := slices.Min(slices.Collect(maps.Keys(s)))
	return failure.OfPartition(topic, first, s[first])
}

// Summary lists the partitions, with a warning that names the cause for the first.
func (s SkippedPartitions) Summary() Unavailable {
	if len(s) == 0 {
		return Unavailable{}
	}

	partitions := slices.Sorted(maps.Keys(s))
	cause := "leader not responding"
	switch err := s[partitions[0]]; {
	case errors.Is(err, kerr.LeaderNotAvailable):
		cause = "no leader"
	case errors.Is(err, kerr.KafkaStorageError):
		cause = "storage error: a disk or the object store has failed"
	case errors.Is(err, failure.ErrStalled):
		cause = "no records returned: the object store may be slow or unavailable"
	case errors.Is(err, failure.ErrThrottled):
		cause = "throttled by a quota"
	case errors.Is(err, budget.ErrBatchTooLarge):
		cause = "a batch is too large after decompression"
	case errors.Is(err, kerr.CorruptMessage):
		cause = "corrupt records"
	case errors.Is(err, errMissedFirstPage):
		cause = "missing since the first page; refresh to retry"
	}

	const maxListed = 20
	list := wording.IDs(partitions[:min(len(partitions), maxListed)])
	if len(partitions) > maxListed {
		list = fmt.Sprintf("%s (%d in total)", list, len(partitions))
	}
	warning := fmt.Sprintf("Partition %s is unavailable (%s). Its records are not included.", list, cause)
	if len(partitions) > 1 {
		warning = fmt.Sprintf("Partitions %s are unavailable (%s). Their records are not included.", list, cause)
	}

	for _, p := range partitions[:min(len(partitions), maxListedRanges)] {
		if failed, ok := errors.AsType[*failure.ReadError](s[p]); ok {
			warning += fmt.Sprintf(" Reading partition %d stopped at offset %d.", p, failed.Offset)
		}
	}
	return Unavailable{UnavailablePartitions: partitions, Warning: warning}
}

// maxListedRanges limits the offsets that a message names.
const maxListedRanges = 10

// OffsetRanges collects offsets for a message.
type OffsetRanges struct {
	listed []string
	Count  int
}

// Add adds the offsets [from, to) of a partition.
func (o *OffsetRanges) Add(partition int32, from, to int64) {
	o.Count++
	switch {
	case o.Count > maxListedRanges: // counted, but not listed
	case to == from+1:
		o.listed = append(o.listed, fmt.Sprintf("offset %d of partition %d", from, partition))
	default:
		o.listed = append(o.listed, fmt.Sprintf("offsets %d to %d of partition %d", from, to-1, partition))
	}
}

func (o *OffsetRanges) String() string {
	if o.Count > len(o.listed) {
		return strings.Join(o.listed, ", ") + " and others"
	}
	return strings.Join(o.listed, ", ")
}

// AddWarning returns u with a warning that the offsets, if any, were deleted during a read.
func (o *OffsetRanges) AddWarning(u Unavailable) Unavailable {
	if o.Count > 0 {
		u.Warning = strings.TrimSpace(u.Warning + " Records were deleted before they could be read: " + o.String() + ".")
	}
	return u
}
