package httpproxy

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records/budget"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// The timestamps that stand for the start and the end of a partition.
const (
	earliest = -2
	latest   = -1
)

// retryDelay is the pause before a partition that has failed is read again.
const retryDelay = 250 * time.Millisecond

// cursor is a position in a partition.
type cursor struct {
	partition int32
	offset    int64 // of the next record
	epoch     int32 // the leader epoch of the record before it, which reveals a truncation, or noEpoch
}

// noEpoch stands for a leader epoch that is not known.
const noEpoch = -1

// cursorAfter returns the position that follows a record.
func cursorAfter(r *kgo.Record) cursor {
	return cursor{partition: r.Partition, offset: r.Offset + 1, epoch: r.LeaderEpoch}
}

// fetched is the result of reading at a cursor.
type fetched struct {
	from    cursor
	records []*kgo.Record // without control records
	next    cursor        // the position after the records; for rangeread.ErrDeleted, the start of the log
	err     error
}

// isTruncation reports whether a fetch has failed because the log no longer has the position.
func isTruncation(err error) bool {
	return errors.Is(err, rangeread.ErrDiverged) || errors.Is(err, kerr.OffsetOutOfRange)
}

// errNoRoom postpones a partition to the next fetch.
var errNoRoom = errors.New("no room for more records")

// leaders implements rangeread.Topic for single attempts.
type leaders struct {
	*topic
	client *kgo.Client
}

func (l leaders) Leader(partition int32) int32   { return l.leader(partition) }
func (l leaders) Broker(id int32) kmsg.Requestor { return l.client.Broker(int(id)) }
func (l leaders) Refresh(context.Context) error  { return nil }

// newRoom returns the memory, in bytes, for the records that one reader holds. It shrinks with the number of readers, so that slow
// ones cannot use up the budget.
func (s *Server) newRoom() *atomic.Int64 {
	const allReaders, oneReader = 64 << 20, 2 << 20
	readers := s.streamSlots.Used() + s.instanceSlots.Used()
	room := new(atomic.Int64)
	room.Store(min(max(allReaders/(readers+1), freeBytes), oneReader))
	return room
}

// fetch reads at the cursors without waiting for new records, and subtracts what it returns from room. The results are in the order of
// the cursors, and have the errors of their partitions. fetch itself fails only if it gets no turn to run.
func (ss *session) fetch(ctx context.Context, meta *topic, cursors []cursor, committed bool, room *atomic.Int64) ([]fetched, error) {
	release, err := ss.server.fetches.take(ctx, ss.caller.User, 1)
	if err != nil {
		return nil, err
	}
	defer release()

	// The order is random so that the same partitions do not use up the room each time.
	positions := make([]rangeread.Position, len(cursors))
	for i, j := range rand.Perm(len(cursors)) {
		at := cursors[j]
		positions[i] = rangeread.Position{Partition: at.partition, Offset: at.offset}
		if meta.has(at.partition) {
			positions[i].Epochs = &rangeread.Epochs{Leader: meta.partitions[at.partition].LeaderEpoch, LastRecord: at.epoch}
		}
	}

	reads := ss.server.reads.For(ss.caller.User)
	reader := rangeread.Reader{
		Topic:     leaders{topic: meta, client: ss.client},
		Name:      meta.name,
		ID:        meta.id,
		Committed: committed,
		Control:   true,
		MaxBytes:  int32(max(room.Load()/int64(max(len(cursors), 1)), freeBytes)),
		Decode: func(opts kgo.ProcessFetchPartitionOpts, resp *kmsg.FetchResponseTopicPartition) (kgo.FetchPartition, int64) {
			left := room.Load()
			if left <= 0 && len(resp.RecordBatches) > 0 {
				return kgo.FetchPartition{Err: errNoRoom}, opts.Offset
			}

			part, next := reads.DecodeRecords(opts, resp, left)
			for _, r := range part.Records {
				const overhead = 200
				room.Add(-int64(sizeOf(r) + overhead*(1+len(r.Headers))))
			}
			return part, next
		},
	}

	ctx, cancel := ss.server.requestContext()
	defer cancel()
	results := reader.Poll(ctx, positions)

	all := make([]fetched, len(cursors))
	for i, at := range cursors {
		all[i] = meta.interpret(at, results[at.partition])
	}
	return all, nil
}

// interpret converts the result of reading at a cursor. It drops control records, but advances the position past them.
func (t *topic) interpret(at cursor, got rangeread.Result) fetched {
	result := fetched{from: at, next: at, err: got.Err}
	switch {
	case errors.Is(got.Err, errNoRoom):
		result.err = nil
	case errors.Is(got.Err, budget.ErrRecordTooLarge):
		result.err = unreadable(t.name, at.partition, at.offset, "it is too large or has too many headers")
	case errors.Is(got.Err, kerr.CorruptMessage):
		result.err = unreadable(t.name, at.partition, at.offset, "its batch is corrupt or is too large after decompression")
	case isTruncation(got.Err) && t.partitions[at.partition].LeaderEpoch < at.epoch:
		result.err = kerr.FencedLeaderEpoch // the position is from a newer leader than the one that has answered
	}

	for _, r := range got.Records {
		if !r.Attrs.IsControl() {
			result.records = append(result.records, r)
		}
		result.next = cursorAfter(r)
	}

	if got.Next > result.next.offset { // the epoch of an aborted or removed record is not known
		result.next = cursor{partition: at.partition, offset: got.Next, epoch: noEpoch}
	}
	return result
}

// listOffsets asks the leaders once for the offsets at a timestamp. After an error, some partitions are missing.
func (ss *session) listOffsets(ctx context.Context, wanted map[*topic][]int32, timestamp int64, committed bool) (
	found map[clusterinfo.TopicPartition]int64, err error,
) {
	requests := map[int32]*kmsg.ListOffsetsRequest{}
	for t, partitions := range wanted {
		byLeader := map[int32][]kmsg.ListOffsetsRequestTopicPartition{}
		for _, partition := range partitions {
			p := kmsg.ListOffsetsRequestTopicPartition{Partition: partition, CurrentLeaderEpoch: noEpoch, Timestamp: timestamp}
			byLeader[t.leader(partition)] = append(byLeader[t.leader(partition)], p)
		}
		for leader, part := range byLeader {
			if requests[leader] == nil {
				requests[leader] = kmsg.NewPtrListOffsetsRequest()
			}
			requests[leader].Topics = append(requests[leader].Topics, kmsg.ListOffsetsRequestTopic{Topic: t.name, Partitions: part})
		}
	}

	// Partitions without a leader fail, but the others are still listed.
	if requests[noLeader] != nil {
		delete(requests, noLeader)
		err = kerr.LeaderNotAvailable
	}

	found = map[clusterinfo.TopicPartition]int64{}
	var mu sync.Mutex
	var running sync.WaitGroup
	for leader, req := range requests {
		if committed {
			req.IsolationLevel = 1 // read_committed
		}
		running.Go(func() {
			resp, leaderErr := req.RequestWith(ctx, ss.client.Broker(int(leader)))
			mu.Lock()
			defer mu.Unlock()
			if leaderErr == nil {
				leaderErr = collectOffsets(resp, found)
			}
			err = cmp.Or(err, leaderErr)
		})
	}
	running.Wait()
	return found, err
}

// collectOffsets adds the offsets of the partitions that have no error, and returns the first error of the others.
func collectOffsets(resp *kmsg.ListOffsetsResponse, into map[clusterinfo.TopicPartition]int64) (err error) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				into[clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.Offset
			}
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}

// findOffsets returns the offsets at a timestamp, or the end of a partition that has no later record. It waits for leader changes.
func (ss *session) findOffsets(meta *topic, partitions []int32, timestamp int64, committed bool) (offsets map[int32]int64, err error) {
	offsets = map[int32]int64{}
	if timestamp >= 0 { // first, so that a record that arrives in between is not skipped
		if offsets, err = ss.findOffsets(meta, partitions, latest, committed); err != nil {
			return nil, err
		}
	}

	ctx, cancel := ss.server.requestContext()
	defer cancel()
	for {
		found, err := ss.listOffsets(ctx, map[*topic][]int32{meta: partitions}, timestamp, committed)
		if err == nil {
			for at, offset := range found {
				if offset >= 0 { // -1 means that no record is that late, so the end remains
					offsets[at.Partition] = offset
				}
			}
			if len(offsets) == len(partitions) {
				return offsets, nil
			}
			err = kerr.OffsetNotAvailable
		}

		if !explain(err).temporary() || sched.Sleep(ctx, retryDelay) != nil {
			return nil, err
		}

		// A leader may have changed.
		current, err := ss.topic(meta.name, retryDelay)
		if err != nil {
			return nil, err
		}
		if current.id != meta.id {
			return nil, kerr.UnknownTopicID
		}
		meta = current
	}
}
