package sampler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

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
func (k *Sampler) fetchBlockedGroups(ctx context.Context, prev *BlockedGroups) (*BlockedGroups, error) {
	awaitCondition(ctx, awaitLimit, func() bool { return k.Groups.sampled(k.Now(), staleAfter) && k.Ends.sampled(k.Now(), staleAfter) })
	g, e := k.Groups.Newest.Load(), k.Ends.Newest.Load()
	if g == nil || e == nil {
		return nil, errNotSampled
	}

	b := &BlockedGroups{At: k.Now(), stable: map[clusterinfo.TopicPartition]stableOffset{}}
	if prev == nil {
		prev = &BlockedGroups{}
	}

	// While a partition's end offset equals its previous last stable offset, no transaction is open below the end, so it needs no request.
	want := map[clusterinfo.TopicPartition]int64{}
	for _, s := range g.Groups {
		for _, p := range s.unread(e) {
			if was, ok := prev.stable[p]; ok && was.offset == e.Get(p.Topic, p.Partition).End {
				b.stable[p] = was
			} else {
				want[p] = clusterinfo.AtEnd
			}
		}
	}

	const readCommitted = 1
	held := map[clusterinfo.TopicPartition]BlockingTransaction{}
	for p, l := range k.ListOffsets(ctx, readCommitted, want) {
		end := e.Get(p.Topic, p.Partition).End
		was, known := prev.stable[p]
		switch {
		case l.Err != nil:
			if known {
				b.stable[p] = was // a leader change must not reset the age
			}
			b.undecided = true
			continue
		case l.Offset >= end:
			b.stable[p] = stableOffset{offset: l.Offset}
		case was.offset == l.Offset && !was.since.IsZero():
			b.stable[p] = was
		default:
			b.stable[p] = stableOffset{l.Offset, b.At}
		}

		// A last stable offset that has advanced since the previous poll blocks nobody yet.
		if l.Offset < end && (!known || was.offset == l.Offset) {
			held[p] = BlockingTransaction{TopicPartition: p, Stable: l.Offset, End: end, OpenMs: -1}
		}
	}

	if len(held) > 0 {
		k.addBlockedGroups(ctx, b, g, held)
	}
	return b, nil
}

// unread returns the assigned partitions that may have records that the group has not read. It may list a partition more than once.
func (s *Group) unread(e *Ends) []clusterinfo.TopicPartition {
	var all []clusterinfo.TopicPartition
	if s.MemberCount() < 0 {
		all = slices.Collect(maps.Keys(s.Commits)) // the assignment is hidden
	}
	for _, m := range s.Members {
		all = append(all, m.Assigned...)
	}
	return slices.DeleteFunc(all, func(p clusterinfo.TopicPartition) bool {
		ends := e.Get(p.Topic, p.Partition)
		return ends.Err != nil || s.Commits[p].Offset >= ends.End
	})
}

// addBlockedGroups adds the groups that have waited too long in the held partitions, and fills in the transactions that hold them.
func (k *Sampler) addBlockedGroups(
	ctx context.Context, b *BlockedGroups, g *Groups, held map[clusterinfo.TopicPartition]BlockingTransaction,
) {
	if t := k.LatestTransactions(ctx); t != nil {
		for _, open := range t.Open {
			for _, p := range open.Partitions {
				if h, ok := held[p.TopicPartition]; ok && p.From == h.Stable && open.Began >= 0 {
					h.Transaction, h.OpenMs = open, t.At.UnixMilli()-open.Began
					held[p.TopicPartition] = h
				}
			}
		}
	}

	partitions := slices.SortedFunc(maps.Keys(held), clusterinfo.ComparePartitions)
	for _, s := range k.readersOf(ctx, g, partitions) {
		first, limit := len(b.Groups), s.Progress.limit
		for _, p := range partitions {
			h := held[p]
			t, open := h.Transaction, max(time.Duration(h.OpenMs)*time.Millisecond, b.At.Sub(b.stable[p].since))

			// For a transaction that ACLs may hide, OpenMs counts from its last record. It is not hanging while its producer writes.
			mayHang := t != nil && t.Hanging() && (!t.MayBeHidden || h.OpenMs >= blockingAfter.Milliseconds())
			due := mayHang || (limit >= 0 && open > limit)
			startKnown := t != nil && !t.MayBeHidden
			if (!due && startKnown) || !k.isWaiting(ctx, s, h) {
				continue
			}
			if !due {
				b.undecided = b.undecided || open < blockingAfter
				b.hidden = b.hidden || open >= blockingAfter
				continue
			}

			found := health.BlockedGroup{Group: s.Name, Producer: -1}
			if t != nil {
				found.Producer = t.Producer
				found.TransactionalID = t.ID
				found.Open = open
				found.Hanging = t.Hanging() && !t.MayBeHidden
			}

			// A group has one entry for each producer that blocks it.
			i := slices.IndexFunc(b.Groups[first:], func(other health.BlockedGroup) bool { return other.Producer == found.Producer })
			if i < 0 {
				i, b.Groups = len(b.Groups)-first, append(b.Groups, found)
			}
			b.Groups[first+i].Partitions = append(b.Groups[first+i].Partitions, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
		}
	}

	slices.SortStableFunc(b.Groups, func(x, y health.BlockedGroup) int { return cmp.Compare(y.Open, x.Open) })
}

// readersOf returns copies of the groups that may read one of the partitions, with their current limits.
func (k *Sampler) readersOf(ctx context.Context, g *Groups, partitions []clusterinfo.TopicPartition) (readers []*Group) {
	for _, name := range g.Names {
		s := g.Groups[name]
		topics := s.Topics()
		if slices.ContainsFunc(partitions, func(p clusterinfo.TopicPartition) bool { return slices.Contains(topics, p.Topic) }) {
			readers = append(readers, new(*s))
		}
	}

	if k.version.Load() == nil { // which addLimits needs
		k.detectVersion(ctx)
	}
	k.addLimits(ctx, readers)
	return readers
}

// isAssigned reports whether a partition is assigned to a member.
func (s *Group) isAssigned(p clusterinfo.TopicPartition) bool {
	return slices.ContainsFunc(s.Members, func(m Member) bool { return slices.Contains(m.Assigned, p) })
}
