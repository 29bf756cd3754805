package tables

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// ResetTarget says where a table continues in each partition.
type ResetTarget string

// The targets of a reset.
const (
	ResetEarliest ResetTarget = "earliest"
	ResetLatest   ResetTarget = "latest"
	// ResetCurrent keeps the table's offset, unless the log has diverged or ends before it.
	ResetCurrent ResetTarget = "current"
)

// Reset is a plan to attach a table to the topic that now has its name. It removes no rows, and acknowledges gaps and a loss.
type Reset struct {
	// SameTopic is false if the cluster ID or the topic ID has changed. Equal offsets then need not be the same records.
	SameTopic  bool
	Partitions []PartitionReset

	warehouse *Warehouse
	table     *iceberg.Table
	progress  *progress
}

// PartitionReset has the next offset to copy before and after a reset, and the range of the partition's committed records.
type PartitionReset struct {
	Partition int32 `json:"partition"`
	From      int64 `json:"from"`
	To        int64 `json:"to"`
	Start     int64 `json:"start"`
	End       int64 `json:"end"`
}

// PlanReset changes nothing. offsets, which may be nil, overrides the target for some partitions.
func (w *Warehouse) PlanReset(
	ctx context.Context, client *kgo.Client, topic string, to ResetTarget, offsets map[int32]int64,
) (*Reset, error) {
	table, state, err := w.loadWithProgress(ctx, topic)
	if err != nil {
		return nil, err
	}

	src, err := openSource(ctx, client, topic)
	if err != nil {
		return nil, err
	}
	starts, err := src.offsets(ctx, logStart)
	if err != nil {
		return nil, err
	}
	ends, err := src.offsets(ctx, logEnd)
	if err != nil {
		return nil, err
	}

	for partition, offset := range offsets {
		if end, ok := ends[partition]; !ok || offset < starts[partition] || offset > end {
			return nil, fmt.Errorf("invalid offset: topic %s has no offset %d in partition %d", topic, offset, partition)
		}
	}

	plan := &Reset{SameTopic: state.ClusterID == src.clusterID && state.TopicID == src.topicID(), warehouse: w, table: table, progress: state}
	state.extend(len(src.partitions))
	if !plan.SameTopic {
		state.Positions = state.Positions[:len(src.partitions)]
		maps.DeleteFunc(state.LastRecords, func(partition int32, _ fingerprint) bool { return int(partition) >= len(src.partitions) })
	}

	for partition := range int32(len(src.partitions)) {
		at := position{Epoch: unknownEpoch}
		offset, explicit := offsets[partition]
		switch {
		case explicit:
			at.Offset = offset
		case to == ResetEarliest:
			at.Offset = starts[partition]
		case to == ResetLatest:
			at.Offset = ends[partition]
		case to == ResetCurrent:
			if at, err = plan.resume(ctx, src, partition, ends[partition]); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("invalid target %q: use earliest, latest or current", to)
		}

		plan.Partitions = append(plan.Partitions, PartitionReset{
			Partition: partition, From: state.Positions[partition].Offset, To: at.Offset, Start: starts[partition], End: ends[partition],
		})
		if explicit || to != ResetCurrent || at.Offset != state.Positions[partition].Offset {
			delete(state.LastRecords, partition)
		}
		state.Positions[partition] = at
	}

	state.ClusterID, state.TopicID = src.clusterID, src.topicID()
	state.Diverged, state.Gaps, state.Lost = nil, nil, false
	state.WasReset = true
	return plan, nil
}

// resume returns a partition's position for ResetCurrent.
func (r *Reset) resume(ctx context.Context, src *source, partition int32, end int64) (position, error) {
	at := r.progress.Positions[partition]

	var err error
	switch stored, diverged := r.progress.Diverged[partition]; {
	case !r.SameTopic:
		at = position{min(at.Offset, end), unknownEpoch}
	case src.partitions[partition].LeaderEpoch < at.Epoch:
		err = divergence{Offset: min(at.Offset, end)}
	case diverged:
		err = stored
	default:
		err = src.read(ctx, partition, at, end).Err
	}
	if err == nil && r.progress.LastRecords[partition].Offset < end {
		err = src.verify(ctx, partition, r.progress)
	}

	switch d, diverged := errors.AsType[divergence](err); {
	case d.Exact: // d is zero unless the log has diverged
		return position{d.Offset, unknownEpoch}, nil
	case diverged:
		return at, fmt.Errorf("the log of partition %d %v. Find the first record that differs from its row in the table, for example "+
			"in its timestamp, and add --offset %[1]d=OFFSET", partition, d)
	case err != nil && !errors.Is(err, rangeread.ErrDeleted): // the writer reports a gap
		return at, partitionError(partition, err)
	}
	return at, nil
}

// Warnings describes the records that the plan would skip or copy twice.
func (r *Reset) Warnings() (all []string) {
	var skipped, repeated int64
	for _, p := range r.Partitions {
		if r.SameTopic {
			skipped += max(p.To-p.From, 0)
			repeated += max(p.From-p.To, 0)
		} else {
			skipped += max(p.To-p.Start, 0)
		}
	}

	if !r.SameTopic {
		all = append(all, "The table keeps the rows of the previous topic or cluster, whose offsets may appear again.")
	}
	if skipped > 0 && !r.SameTopic {
		all = append(all, fmt.Sprintf("%d of this topic's offsets are assumed to have rows already. That is true only of records that "+
			"were restored or mirrored. If producers have written since, give their first offsets with --offset.", skipped))
	} else if skipped > 0 {
		all = append(all, fmt.Sprintf("%d of this topic's offsets will not be copied.", skipped))
	}
	if repeated > 0 {
		all = append(all, fmt.Sprintf("%d of the table's offsets will be copied again, and can then have two rows.", repeated))
	}
	return all
}

// Apply commits the plan. It returns iceberg.ErrConflict if the table has changed since the plan was made.
func (r *Reset) Apply(ctx context.Context) error {
	change, err := r.table.Begin(ctx)
	if err != nil {
		return err
	}

	change.Properties = r.progress.properties()
	t, err := change.Commit(ctx, iceberg.Append)
	if err != nil {
		return err
	}

	return r.warehouse.catalog.Tidy(ctx, t)
}
