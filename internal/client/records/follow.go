package records

import (
	"context"
	"errors"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// cursorQueue holds, by leader, the cursors that are not part of a fetch. A cursor is either here or in one fetch, so that no record is
// read twice when a leader changes.
type cursorQueue map[int32][]rangeread.Cursor

func (q cursorQueue) add(r *Reader, partition int32, offset int64) {
	leader := r.scan.fetcher.Topic.Leader(partition)
	at := rangeread.Position{Partition: partition, Offset: offset}
	q[leader] = append(q[leader], rangeread.Cursor{Reader: r.scan.fetcher, Position: at})
}

// leaderFetch is a fetch from one leader.
type leaderFetch struct {
	leader   int32
	cursors  []rangeread.Cursor
	response rangeread.Response
}

// follow continues finished scans without an end. It keeps one fetch for all topics waiting at each leader, so that a record is passed on
// as soon as it arrives, and an idle topic or leader does not slow down a busy one.
func (rw *ReadWriter) follow(ctx context.Context, readers []*Reader, each RecordFunc) error {
	const idleWait, partitionCheckInterval = time.Second, 3 * time.Second
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	queue, readerOf := cursorQueue{}, map[string]*Reader{}
	for _, r := range readers {
		readerOf[r.Topic()] = r
		r.partitions = len(r.scan.readers)
		r.scan.fetcher.MaxWait = 0 // for the retries of single partitions
		for _, warning := range r.scan.Warnings() {
			r.warn(warning)
		}
		for _, p := range r.scan.readers {
			queue.add(r, p.partition, p.next)
		}
	}

	check := time.NewTicker(partitionCheckInterval)
	defer check.Stop()
	done, fetching := make(chan leaderFetch), map[int32]bool{}
	for {
		for leader, cursors := range queue {
			if fetching[leader] {
				continue
			}
			fetching[leader] = true
			delete(queue, leader)
			broker := cursors[0].Topic.Broker(leader)
			go func() {
				select {
				case done <- leaderFetch{leader, cursors, rangeread.Fetch(ctx, broker, idleWait, cursors)}:
				case <-ctx.Done():
				}
			}()
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-check.C:
			metadata := rw.RefreshMetadata(ctx)
			for _, r := range readers {
				r.addNewPartitions(ctx, metadata.Topics[r.Topic()], queue)
			}
		case fetch := <-done:
			fetching[fetch.leader] = false
			for _, c := range fetch.cursors {
				r := readerOf[c.Name]
				if fetch.response.Throttled() { // the client library delays the next fetch (KIP-219)
					queue.add(r, c.Partition, c.Offset)
					continue
				}
				next, err := r.deliver(ctx, c, fetch.response.Result(c), each)
				if err != nil || r.scan.Stopped != "" {
					return err
				}
				queue.add(r, c.Partition, next)
			}
		}
	}
}

// deliver passes on the selected records of a fetch at a cursor, and returns the offset at which to continue.
func (r *Reader) deliver(ctx context.Context, c rangeread.Cursor, result rangeread.Result, each RecordFunc) (next int64, _ error) {
	if result.Err != nil { // Read retries, and looks for a new leader
		result = c.Read(ctx, []rangeread.Position{c.Position})[c.Partition]
	}
	switch {
	case ctx.Err() != nil:
		return 0, ctx.Err()
	case errors.Is(result.Err, rangeread.ErrDeleted):
		r.Missed(c.Partition, c.Offset, result.Next)
	case result.Err != nil:
		return 0, r.explain(ctx, failure.OfPartition(c.Name, c.Partition, result.Err))
	}

	for _, record := range result.Records {
		if !r.Matches(record) {
			continue
		}
		if more, err := each(record); err != nil || !more {
			r.scan.Stopped = "limit"
			return 0, err
		}
	}
	return result.Next, r.selection.Flush()
}

// addNewPartitions queues the partitions that were added to the topic, from offset 0, unless the selection names partitions.
func (r *Reader) addNewPartitions(ctx context.Context, topic *clusterinfo.Topic, queue cursorQueue) {
	if len(r.selection.Partitions) > 0 || topic == nil || len(topic.Partitions) <= r.partitions {
		return
	}
	if r.scan.fetcher.Topic.Refresh(ctx) != nil { // the next fetch reports a deleted topic
		return
	}
	for ; r.partitions < len(topic.Partitions); r.partitions++ {
		queue.add(r, int32(r.partitions), 0)
	}
}
