package sampler

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// blockingAfter is how long a transaction must be open before its partitions show it. It is a finding only after a group's own limit.
const blockingAfter = 10 * time.Second

// BlockingTransaction is an open transaction that keeps read_committed consumers from reading the rest of a partition.
type BlockingTransaction struct {
	clusterinfo.TopicPartition
	Stable      int64 // last stable offset
	End         int64
	Transaction *Transaction // nil if the brokers do not support ListTransactions
	OpenMs      int64        // time since the transaction started, or -1 if unknown
}

// BlockingTransactions returns the transactions that have blocked a partition for a while. Without ListTransactions, their ages are
// unknown, so it returns every partition that has an open transaction.
func (k *Sampler) BlockingTransactions(t *Transactions, e *Ends) map[clusterinfo.TopicPartition]BlockingTransaction {
	all := map[clusterinfo.TopicPartition]BlockingTransaction{}
	if t.TooOld {
		for p, stable := range t.stableOffsets {
			all[p] = BlockingTransaction{p, stable, e.Get(p.Topic, p.Partition).End, nil, -1}
		}
		return all
	}

	for _, s := range t.Open {
		ms := t.At.UnixMilli() - s.Began
		if s.Began < 0 || (ms < blockingAfter.Milliseconds() && !s.Hanging()) {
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

// isWaiting reports whether a group has consumed everything before a blocking transaction. A group that is past the
// last stable offset uses read_uncommitted and is not blocked.
func (k *Sampler) isWaiting(ctx context.Context, s *Group, h BlockingTransaction) bool {
	c, ok := s.Commits[h.TopicPartition]
	switch {
	case !ok:
		return h.Stable == 0 && s.isAssigned(h.TopicPartition) // there is nothing to commit yet
	case s.MemberCount() == 0 || c.Offset > h.Stable || c.Offset >= h.End:
		return false
	case c.Offset == h.Stable:
		return true
	case c.Out > minReadRate:
		return false
	}

	// The offsets between the commit and the transaction may hold nothing that the group would receive.
	const maxRangeLength = 1000 // a longer range is assumed to contain records
	if h.Stable-c.Offset > maxRangeLength {
		return false
	}
	_, found, err := k.firstRecord(ctx, h.TopicPartition, c.Offset, h.Stable)
	return err == nil && !found
}

// firstRecords caches the offset of the first committed record of a range, or the end of the range if it has none.
type firstRecords struct {
	mu      sync.Mutex
	offsets map[offsetRange]int64
}

type offsetRange struct {
	clusterinfo.TopicPartition
	topicID  [16]byte
	from, to int64
}

const maxRanges = 5000

// firstRecord returns the offset of the first record in [from, to) that a read_committed consumer would receive. Transaction markers,
// aborted records and records that compaction has removed occupy offsets too. If it finds none, or fails, it returns how far it has read.
// If from is past the last stable offset, which only a read_uncommitted consumer can reach, it reads as that consumer does.
func (k *Sampler) firstRecord(ctx context.Context, p clusterinfo.TopicPartition, from, to int64) (offset int64, found bool, _ error) {
	m := k.Meta.Newest.Load()
	if m == nil || m.Topics[p.Topic] == nil {
		return from, false, kerr.UnknownTopicOrPartition
	}

	at, denial := offsetRange{p, m.Topics[p.Topic].ID, from, to}, DenialKey{"Fetch", p.Topic}
	k.firstRecords.mu.Lock()
	offset, known := k.firstRecords.offsets[at]
	k.firstRecords.mu.Unlock()
	if known {
		return offset, offset < to, nil
	}

	if err := cmp.Or(ctx.Err(), k.Denials.Recent(denial, k.Now())); err != nil {
		return from, false, err
	}

	f := k.Reader(m.Topics[p.Topic], 16<<10)
	f.Committed = true
	for offset = from; offset < to && !found; {
		got := f.Poll(ctx, []rangeread.Position{{Partition: p.Partition, Offset: offset}})[p.Partition]
		switch {
		case got.Err != nil:
			k.Denials.Record(denial, k.Now(), got.Err)
			return offset, false, got.Err
		case len(got.Records) > 0:
			offset, found = got.Records[0].Offset, true
		case got.PastEnd && f.Committed:
			f.Committed = false
		case got.Next <= offset:
			return offset, false, nil // the last stable offset, which will advance
		default:
			offset = got.Next
		}
	}

	offset = min(offset, to)
	k.firstRecords.put(at, offset)
	return offset, offset < to, nil
}

// put adds an entry. A full cache is emptied first.
func (r *firstRecords) put(at offsetRange, offset int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.offsets == nil || len(r.offsets) >= maxRanges {
		r.offsets = map[offsetRange]int64{}
	}
	r.offsets[at] = offset
}
