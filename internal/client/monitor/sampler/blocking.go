package sampler

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
	"github.com/brolga-io/brolga/internal/model/health"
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
func (s *Sampler) BlockingTransactions(transactions *Transactions, ends *Ends) map[clusterinfo.TopicPartition]BlockingTransaction {
	all := map[clusterinfo.TopicPartition]BlockingTransaction{}
	if transactions.TooOld {
		for p, stable := range transactions.stableOffsets {
			all[p] = BlockingTransaction{TopicPartition: p, Stable: stable, End: ends.Get(p.Topic, p.Partition).End, OpenMs: -1}
		}
		return all
	}

	for _, txn := range transactions.Open {
		openMs := transactions.At.UnixMilli() - txn.Began
		if !transactions.MayBlock(txn) {
			continue
		}
		for _, p := range txn.Partitions {
			if stable, ok := transactions.stableOffsets[p.TopicPartition]; ok && p.From >= 0 && p.From <= stable {
				all[p.TopicPartition] = BlockingTransaction{
					TopicPartition: p.TopicPartition, Stable: stable, End: ends.Get(p.Topic, p.Partition).End,
					Transaction: txn, OpenMs: openMs,
				}
			}
		}
	}
	return all
}

// MayBlock reports whether a transaction has been open for long enough that BlockingTransactions considers it.
func (t *Transactions) MayBlock(txn *Transaction) bool {
	return txn.Began >= 0 && (t.At.UnixMilli()-txn.Began >= blockingAfter.Milliseconds() || txn.Hanging())
}

// minReadRate is the commit rate, in records per second, above which a group counts as making progress.
const minReadRate = 0.5

// WaitingGroups returns the groups that wait for a blocking transaction, even if that is within their limits.
func (s *Sampler) WaitingGroups(ctx context.Context, blocking BlockingTransaction) (names []string) {
	groups := cmp.Or(s.Groups.Newest.Load(), &Groups{})
	for _, name := range groups.Names {
		if s.isWaiting(ctx, groups.Groups[name], blocking) {
			names = append(names, name)
		}
	}
	return names
}

// isWaiting reports whether a group has consumed everything before a blocking transaction. A group that is past the
// last stable offset uses read_uncommitted and is not blocked.
func (s *Sampler) isWaiting(ctx context.Context, group *Group, blocking BlockingTransaction) bool {
	commit, ok := group.Commits[blocking.TopicPartition]
	switch {
	case !ok:
		return blocking.Stable == 0 && group.isAssigned(blocking.TopicPartition) // there is nothing to commit yet
	case group.MemberCount() == 0 || commit.Offset > blocking.Stable || commit.Offset >= blocking.End:
		return false
	case commit.Offset == blocking.Stable:
		return true
	case commit.Out > minReadRate:
		return false
	}

	// The offsets between the commit and the transaction may hold nothing that the group would receive.
	const maxRangeLength = 1000 // a longer range is assumed to contain records
	if blocking.Stable-commit.Offset > maxRangeLength {
		return false
	}
	_, found, err := s.firstRecord(ctx, blocking.TopicPartition, commit.Offset, blocking.Stable)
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

const maxCachedRanges = 5000

// firstRecord returns the offset of the first record in [from, to) that a read_committed consumer would receive. Transaction markers,
// aborted records and records that compaction has removed occupy offsets too. If it finds none, or fails, it returns how far it has read.
// If from is past the last stable offset, which only a read_uncommitted consumer can reach, it reads as that consumer does.
func (s *Sampler) firstRecord(ctx context.Context, p clusterinfo.TopicPartition, from, to int64) (offset int64, found bool, _ error) {
	meta := s.Meta.Newest.Load()
	if meta == nil || meta.Topics[p.Topic] == nil {
		return from, false, kerr.UnknownTopicOrPartition
	}

	key := offsetRange{p, meta.Topics[p.Topic].ID, from, to}
	s.firstRecords.mu.Lock()
	offset, known := s.firstRecords.offsets[key]
	s.firstRecords.mu.Unlock()
	if known {
		return offset, offset < to, nil
	}

	denial := failure.DenialKey{Request: "Fetch", Resource: p.Topic}
	if err := cmp.Or(ctx.Err(), s.Denials.Recent(denial, s.Now())); err != nil {
		return from, false, err
	}

	reader := s.Reader(meta.Topics[p.Topic], 16<<10)
	reader.Committed = true
	for offset = from; offset < to && !found; {
		fetched := reader.Poll(ctx, []rangeread.Position{{Partition: p.Partition, Offset: offset}})[p.Partition]
		switch {
		case fetched.Err != nil:
			s.Denials.Record(denial, s.Now(), fetched.Err)
			return offset, false, fetched.Err
		case len(fetched.Records) > 0:
			offset, found = fetched.Records[0].Offset, true
		case fetched.PastEnd && reader.Committed:
			reader.Committed = false
		case fetched.Next <= offset:
			return offset, false, nil // the last stable offset, which will advance
		default:
			offset = fetched.Next
		}
	}

	offset = min(offset, to)
	s.firstRecords.put(key, offset)
	return offset, offset < to, nil
}

// put adds an entry. A full cache is emptied first.
func (r *firstRecords) put(at offsetRange, offset int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.offsets == nil || len(r.offsets) >= maxCachedRanges {
		r.offsets = map[offsetRange]int64{}
	}
	r.offsets[at] = offset
}

// AwaitedTransactions returns a sentence for each partition in which a share group has nothing to deliver until a transaction ends.
// Unlike the finding group_blocked, it does not wait until that has taken too long. It sends no request if there is no such partition.
func (s *Sampler) AwaitedTransactions(ctx context.Context, group *Group) (causes []string) {
	var held []clusterinfo.TopicPartition
	for p, c := range group.Commits {
		if c.Queue != nil && c.Queue.Uncommitted > 0 && c.Queue.Ready+c.Queue.Delayed == 0 {
			held = append(held, p)
		}
	}
	if len(held) == 0 {
		return nil
	}

	transactions := cmp.Or(s.LatestTransactions(ctx), new(Transactions))
	for _, p := range held {
		blocked := health.BlockedGroup{Group: group.Name, Producer: -1, Partitions: []string{fmt.Sprint(p.Topic, "-", p.Partition)}}
		// Without delayed records, the due ones end at the last stable offset.
		holdsBack := func(open TransactionPartition) bool {
			return open.TopicPartition == p && open.From == group.Commits[p].Queue.DueEnd
		}
		for _, txn := range transactions.Open {
			if slices.ContainsFunc(txn.Partitions, holdsBack) {
				blocked.Producer, blocked.TransactionalID = txn.Producer, txn.ID
			}
		}
		causes = append(causes, blocked.Cause())
	}
	slices.Sort(causes)
	return causes
}
