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
	// undecided is set if a group waits behind a transaction whose age is not known yet.
	undecided bool
}

type stableOffset struct {
	offset int64
	since  time.Time // when a transaction was first seen to be open at this offset; zero if none is
}

// errNotSampled is returned by a poller whose input has not been sampled yet.
var errNotSampled = errors.New("groups and offsets have not been sampled yet")

// fetchBlockedGroups requests transactions only if the last stable offset of a partition with unread
// records has stopped advancing. It sends no requests if all active groups are caught up.
func (k *Cluster) fetchBlockedGroups(ctx context.Context, prev *BlockedGroups) (*BlockedGroups, error) {
	awaitCondition(ctx, awaitLimit, func() bool { return k.Groups.sampled(k.Now(), staleAfter) && k.Ends.sampled(k.Now(), staleAfter) })
	g, e := k.Groups.Newest.Load(), k.Ends.Newest.Load()
	if g == nil || e == nil {
		return nil, errNotSampled
	}
	b := &BlockedGroups{At: k.Now(), stable: map[clusterinfo.TopicPartition]stableOffset{}}
	if prev == nil {
		prev = &BlockedGroups{}
	}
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
		if l.Err != nil {
			continue // reported as an offline partition or an unavailable broker
		}
		end := e.Get(p.Topic, p.Partition).End
		was, known := prev.stable[p]
		switch {
		case l.Offset >= end:
			b.stable[p] = stableOffset{offset: l.Offset}
		case was.offset == l.Offset && !was.since.IsZero():
			b.stable[p] = was
		default:
			b.stable[p] = stableOffset{l.Offset, b.At}
		}
		if l.Offset < end && (!known || was.offset == l.Offset) {
			held[p] = BlockingTransaction{TopicPartition: p, Stable: l.Offset, End: end, OpenMs: -1}
		}
	}
	if len(held) > 0 {
		k.addBlockedGroups(ctx, b, g, held)
	}
	return b, nil
}

// unread returns the assigned partitions that may have records that the group has not read.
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

func (k *Cluster) addBlockedGroups(
	ctx context.Context, b *BlockedGroups, g *Groups, held map[clusterinfo.TopicPartition]BlockingTransaction,
) {
	if t := k.LatestTransactions(ctx); t != nil {
		for _, open := range t.Open {
			for _, p := range open.Partitions {
				if h, ok := held[p.TopicPartition]; ok && p.From == h.Stable && open.Began >= 0 {
					h.Transaction, h.OpenMs = open, b.At.UnixMilli()-open.Began
					held[p.TopicPartition] = h
				}
			}
		}
	}
	partitions := slices.SortedFunc(maps.Keys(held), clusterinfo.ComparePartitions)
	for _, name := range g.Names {
		s, first := g.Groups[name], len(b.Groups)
		for _, p := range partitions {
			h := held[p]
			open := max(time.Duration(h.OpenMs)*time.Millisecond, b.At.Sub(b.stable[p].since))
			startKnown := h.Transaction != nil && !h.Transaction.MayBeHidden
			if open < blockingAfter && startKnown || !k.IsWaiting(ctx, s, h) {
				continue
			}
			if open < blockingAfter {
				b.undecided = true
				continue
			}
			found := health.BlockedGroup{Group: name, Producer: -1}
			if t := h.Transaction; t != nil {
				found.Producer = t.Producer
				found.TransactionalID = t.ID
				found.Open = open
				found.Hanging = t.Hanging() && !t.MayBeHidden
			}
			i := slices.IndexFunc(b.Groups[first:], func(other health.BlockedGroup) bool { return other.Producer == found.Producer })
			if i < 0 {
				i, b.Groups = len(b.Groups)-first, append(b.Groups, found)
			}
			b.Groups[first+i].Partitions = append(b.Groups[first+i].Partitions, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
		}
	}
	slices.SortStableFunc(b.Groups, func(x, y health.BlockedGroup) int { return cmp.Compare(y.Open, x.Open) })
}

// isAssigned reports whether a partition is assigned to a member.
func (s *Group) isAssigned(p clusterinfo.TopicPartition) bool {
	return slices.ContainsFunc(s.Members, func(m Member) bool { return slices.Contains(m.Assigned, p) })
}
