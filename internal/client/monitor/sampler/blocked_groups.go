package sampler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/health"
)

// BlockedGroups lists the groups that are blocked by open transactions. It is immutable.
type BlockedGroups struct {
	At     time.Time
	Groups []health.BlockedGroup // the oldest transaction first
	// stable holds the last stable offsets of the partitions in which an active group has unread records.
	stable map[clusterinfo.TopicPartition]stableOffset
	// undecided is set if another poll may find out more. hidden is set if a group has waited for a while, but within its limit, behind a
	// transaction whose start the observer cannot see.
	undecided, hidden bool
}

type stableOffset struct {
	offset int64
	since  time.Time // when a transaction was first seen to be open at this offset; zero if none is
}

// errNotSampled is returned by a poller whose input has not been sampled yet.
var errNotSampled = errors.New("groups and offsets have not been sampled yet")

// fetchBlockedGroups requests transactions only if the last stable offset of a partition with unread
// records has stopped advancing. It sends no requests if all active groups are caught up.
func (s *Sampler) fetchBlockedGroups(ctx context.Context, prev *BlockedGroups) (*BlockedGroups, error) {
	sched.Poll(ctx, awaitLimit, func() bool { return s.Groups.sampled(s.Now(), staleAfter) && s.Ends.sampled(s.Now(), staleAfter) })
	groups, ends := s.Groups.Newest.Load(), s.Ends.Newest.Load()
	if groups == nil || ends == nil {
		return nil, errNotSampled
	}

	blocked := &BlockedGroups{At: s.Now(), stable: map[clusterinfo.TopicPartition]stableOffset{}}
	if prev == nil {
		prev = &BlockedGroups{}
	}

	// While a partition's end offset equals its previous last stable offset, no transaction is open below the end, so it needs no request.
	want := map[clusterinfo.TopicPartition]int64{}
	for _, group := range groups.Groups {
		for _, p := range group.unread(ends) {
			if was, ok := prev.stable[p]; ok && was.offset == ends.Get(p.Topic, p.Partition).End {
				blocked.stable[p] = was
			} else {
				want[p] = clusterinfo.AtEnd
			}
		}
	}

	held := map[clusterinfo.TopicPartition]BlockingTransaction{}
	for p, listed := range s.ListOffsets(ctx, readCommitted, want) {
		end := ends.Get(p.Topic, p.Partition).End
		was, known := prev.stable[p]
		switch {
		case listed.Err != nil:
			if known {
				blocked.stable[p] = was // a leader change must not reset the age
			}
			blocked.undecided = true
			continue
		case listed.Offset >= end:
			blocked.stable[p] = stableOffset{offset: listed.Offset}
		case was.offset == listed.Offset && !was.since.IsZero():
			blocked.stable[p] = was
		default:
			blocked.stable[p] = stableOffset{offset: listed.Offset, since: blocked.At}
		}

		// A last stable offset that has advanced since the previous poll blocks nobody yet.
		if listed.Offset < end && (!known || was.offset == listed.Offset) {
			held[p] = BlockingTransaction{TopicPartition: p, Stable: listed.Offset, End: end, OpenMs: -1}
		}
	}

	if len(held) > 0 {
		s.addBlockedGroups(ctx, blocked, groups, held)
	}
	return blocked, nil
}

// unread returns the assigned partitions that may have records that the group has not read. It may list a partition more than once.
func (g *Group) unread(allEnds *Ends) []clusterinfo.TopicPartition {
	var all []clusterinfo.TopicPartition
	if g.MemberCount() < 0 {
		all = slices.Collect(maps.Keys(g.Commits)) // the assignment is hidden
	}
	for _, m := range g.Members {
		all = append(all, m.Assigned...)
	}
	return slices.DeleteFunc(all, func(p clusterinfo.TopicPartition) bool {
		ends := allEnds.Get(p.Topic, p.Partition)
		return ends.Err != nil || g.Commits[p].Offset >= ends.End
	})
}

// addBlockedGroups adds the groups that have waited too long in the held partitions, and fills in the transactions that hold them.
func (s *Sampler) addBlockedGroups(
	ctx context.Context, blocked *BlockedGroups, groups *Groups, held map[clusterinfo.TopicPartition]BlockingTransaction,
) {
	if t := s.LatestTransactions(ctx); t != nil {
		for _, open := range t.Open {
			for _, p := range open.Partitions {
				if blocking, ok := held[p.TopicPartition]; ok && p.From == blocking.Stable && open.Began >= 0 {
					blocking.Transaction, blocking.OpenMs = open, t.At.UnixMilli()-open.Began
					held[p.TopicPartition] = blocking
				}
			}
		}
	}

	partitions := slices.SortedFunc(maps.Keys(held), clusterinfo.ComparePartitions)
	for _, group := range s.readersOf(ctx, groups, partitions) {
		first, limit := len(blocked.Groups), group.Progress.limit
		for _, p := range partitions {
			blocking := held[p]
			txn := blocking.Transaction
			open := max(time.Duration(blocking.OpenMs)*time.Millisecond, blocked.At.Sub(blocked.stable[p].since))

			// For a transaction that ACLs may hide, OpenMs counts from its last record. It is not hanging while its producer writes.
			mayHang := txn != nil && txn.Hanging() && (!txn.MayBeHidden || blocking.OpenMs >= blockingAfter.Milliseconds())
			due := mayHang || (limit >= 0 && open > limit)
			startKnown := txn != nil && !txn.MayBeHidden
			if (!due && startKnown) || !s.isWaiting(ctx, group, blocking) {
				continue
			}
			if !due {
				blocked.undecided = blocked.undecided || open < blockingAfter
				blocked.hidden = blocked.hidden || open >= blockingAfter
				continue
			}

			found := health.BlockedGroup{Group: group.Name, Producer: -1}
			if txn != nil {
				found.Producer = txn.Producer
				found.TransactionalID = txn.ID
				found.Open = open
				found.Hanging = txn.Hanging() && !txn.MayBeHidden
			}

			// A group has one entry for each producer that blocks it.
			i := slices.IndexFunc(blocked.Groups[first:], func(other health.BlockedGroup) bool { return other.Producer == found.Producer })
			if i < 0 {
				i = len(blocked.Groups) - first
				blocked.Groups = append(blocked.Groups, found)
			}
			entry := &blocked.Groups[first+i]
			entry.Partitions = append(entry.Partitions, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
		}
	}

	slices.SortStableFunc(blocked.Groups, func(x, y health.BlockedGroup) int { return cmp.Compare(y.Open, x.Open) })
}

// readersOf returns copies of the groups that may read one of the partitions, with their current limits.
func (s *Sampler) readersOf(ctx context.Context, groups *Groups, partitions []clusterinfo.TopicPartition) (readers []*Group) {
	for _, name := range groups.Names {
		group := groups.Groups[name]
		topics := group.Topics()
		if slices.ContainsFunc(partitions, func(p clusterinfo.TopicPartition) bool { return slices.Contains(topics, p.Topic) }) {
			readers = append(readers, new(*group))
		}
	}

	if s.version.Load() == nil { // which addLimits needs
		s.detectVersion(ctx)
	}
	s.addLimits(ctx, readers)
	return readers
}

// isAssigned reports whether a partition is assigned to a member.
func (g *Group) isAssigned(p clusterinfo.TopicPartition) bool {
	return slices.ContainsFunc(g.Members, func(m Member) bool { return slices.Contains(m.Assigned, p) })
}
