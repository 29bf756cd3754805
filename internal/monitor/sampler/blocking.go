package sampler

import (
	"context"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/records/rangeread"
)

// blockingAfter is how long a transaction must be open before it is reported. Every transaction blocks consumers
// briefly.
const blockingAfter = 10 * time.Second

// BlockingTransaction is an open transaction that keeps read_committed consumers from reading the rest of a partition.
type BlockingTransaction struct {
	clusterinfo.TopicPartition
	Stable      int64 // last stable offset
	End         int64
	Transaction *Transaction // nil if the brokers do not support ListTransactions
	OpenMs      int64        // time since the transaction started, or -1 if unknown
}

// BlockingTransactions returns the transactions that have blocked a partition for a while.
func (k *Cluster) BlockingTransactions(t *Transactions, e *Ends) map[clusterinfo.TopicPartition]BlockingTransaction {
	all := map[clusterinfo.TopicPartition]BlockingTransaction{}
	if t.TooOld {
		for p, stable := range t.stableOffsets {
			all[p] = BlockingTransaction{p, stable, e.Get(p.Topic, p.Partition).End, nil, -1}
		}
		return all
	}
	for _, s := range t.Open {
		ms := t.At.UnixMilli() - s.Began
		if s.Began < 0 || ms < blockingAfter.Milliseconds() && !s.Hanging() {
			continue
		}
		for _, p := range s.Partitions {
			if stable, ok := t.stableOffsets[p.TopicPartition]; ok && p.From >= 0 && p.From <= stable {
				all[p.TopicPartition] = BlockingTransaction{p.TopicPartition, stable, e.Get(p.Topic, p.Partition).End, s, ms}
			}
		}
	}
	return all
}

// minReadRate is the commit rate, in records per second, above which a group counts as making progress.
const minReadRate = 0.5

// IsWaiting reports whether a group has consumed everything before a blocking transaction. A group that is past the
// last stable offset uses read_uncommitted and is not blocked.
func (k *Cluster) IsWaiting(ctx context.Context, s *Group, h BlockingTransaction) bool {
	c, ok := s.Commits[h.TopicPartition]
	switch {
	case !ok:
		return h.Stable == 0 && s.isAssigned(h.TopicPartition) // there is nothing to commit yet
	case len(s.Members) == 0 || c.Offset > h.Stable || c.Offset >= h.End:
		return false
	case c.Offset == h.Stable:
		return true
	case c.Out > minReadRate:
		return false
	}
	return k.isEmptyRange(ctx, h.TopicPartition, c.Offset, h.Stable)
}

// emptyRanges caches which offset ranges contain no committed records. Transaction markers and aborted records occupy
// offsets, so a group can be caught up even though its committed offset is below the last stable offset.
type emptyRanges struct {
	mu    sync.Mutex
	empty map[offsetRange]bool
}

type offsetRange struct {
	clusterinfo.TopicPartition
	from, to int64
}

// Limits of emptyRanges. A longer range is assumed to contain records.
const (
	maxRangeLength = 1000
	maxRanges      = 5000
)

// isEmptyRange reports whether a range contains no committed records.
func (k *Cluster) isEmptyRange(ctx context.Context, p clusterinfo.TopicPartition, from, to int64) bool {
	if to-from > maxRangeLength {
		return false
	}
	at := offsetRange{p, from, to}
	k.emptyRanges.mu.Lock()
	empty, known := k.emptyRanges.empty[at]
	k.emptyRanges.mu.Unlock()
	m := k.Meta.Newest.Load()
	if known || m == nil || m.Topics[p.Topic] == nil || ctx.Err() != nil {
		return empty
	}
	f := k.Reader(m.Topics[p.Topic], 64<<10)
	f.Committed = true
	for next := from; next < to; {
		got := f.Poll(ctx, []rangeread.Position{{Partition: p.Partition, Offset: next}})[p.Partition]
		switch {
		case got.Err != nil:
			return false // not cached, so the next call retries
		case len(got.Records) > 0 && got.Records[0].Offset < to:
			k.emptyRanges.put(at, false)
			return false
		case got.Next <= next:
			next = to // the last stable offset has been reached
		default:
			next = got.Next
		}
	}
	k.emptyRanges.put(at, true)
	return true
}

func (g *emptyRanges) put(at offsetRange, empty bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.empty == nil || len(g.empty) >= maxRanges {
		g.empty = map[offsetRange]bool{}
	}
	g.empty[at] = empty
}
