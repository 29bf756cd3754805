package quorum

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Batch is one committed batch of the metadata log.
type Batch struct {
	BaseOffset, EndOffset int64 // EndOffset is exclusive
	Epoch                 int32
	TimestampMs           int64
	SizeInBytes           int
	// Records are the values of the data records; a control batch has none. They are valid during
	// the call only.
	Records [][]byte
}

// Subscriber consumes the committed log. Its methods are called from one goroutine, in log order. Returning an error ends
// the subscription. It is unrelated to the observers of the quorum, which are nodes without a vote.
type Subscriber interface {
	// Snapshot replaces the subscriber's state with that of a snapshot. The implementation must call read exactly once.
	// read calls each with the value of every record, which is only valid during that call.
	Snapshot(id SnapshotID, read func(each func(value []byte) error) error) error
	// Batch delivers the next batch, which starts at the end offset of the previous batch or snapshot.
	Batch(b Batch) error
	// Failed is called when the subscription has ended with an error.
	Failed(err error)
}

// subscription is the state of one call of Subscribe.
type subscription struct {
	observer Subscriber
	next     int64         // offset of the next batch to deliver
	wake     chan struct{} // capacity 1
	stop     chan struct{} // closed to end the goroutine
	done     chan struct{} // closed when the goroutine has ended
}

// Subscribe delivers the committed log to observer, starting at offset from. If from is 0 or below the start of the log, it
// begins with the latest snapshot. A snapshot is also delivered if this node later installs one from the leader. The
// subscription ends after an error, when the quorum is closed, or when stop is called; stop waits for any call in progress.
func (q *Quorum) Subscribe(from int64, observer Subscriber) (stop func()) {
	sub := &subscription{
		observer: observer,
		next:     from,
		wake:     make(chan struct{}, 1),
		stop:     make(chan struct{}),
		done:     make(chan struct{}),
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	if q.stopped {
		close(sub.done)
		return func() {}
	}

	q.subscriptions = append(q.subscriptions, sub)
	// Close sets stopped under the mutex before it waits, so it cannot miss this goroutine.
	q.running.Add(1)
	go q.runSubscription(sub)
	return func() {
		q.endSubscription(sub)
		<-sub.done
	}
}

// endSubscription signals the subscription's goroutine to stop. It is idempotent.
func (q *Quorum) endSubscription(sub *subscription) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, other := range q.subscriptions {
		if other == sub {
			q.subscriptions = append(q.subscriptions[:i], q.subscriptions[i+1:]...)
			close(sub.stop)
			return
		}
	}
}

// wakeReadersLocked notifies the subscriptions and the callers of AwaitCommitted of new commits.
func (q *Quorum) wakeReadersLocked() {
	if q.commits != nil {
		close(q.commits)
		q.commits = nil
	}
	for _, sub := range q.subscriptions {
		sched.Notify(sub.wake)
	}
}

// runSubscription is the goroutine of a subscription. It delivers what is committed, and then waits for more.
func (q *Quorum) runSubscription(sub *subscription) {
	defer q.running.Done()
	defer close(sub.done)

	for {
		more, err := q.deliver(sub)
		if err != nil {
			if q.copyDeleted.Load() {
				err = ErrCopyDeleted // the files were removed while they were being read
			}
			q.endSubscription(sub)
			sub.observer.Failed(err)
			return
		}

		if more {
			if sched.Closed(sub.stop) {
				return
			}
			continue
		}

		select {
		case <-sub.stop:
			return
		case <-sub.wake:
		}
	}
}

// deliver passes the next batches to the subscriber, or a snapshot if it needs one. It returns false if there is nothing to
// do until the next commit.
func (q *Quorum) deliver(sub *subscription) (more bool, err error) {
	q.mu.Lock()
	end := q.highWatermark
	snapshot := q.snapshotForLocked(sub.next)
	if snapshot != nil && snapshot.ID.EndOffset <= sub.next {
		snapshot = nil
	}
	// While a snapshot is being installed, the table is ahead of the disk and there is nothing to deliver.
	wait := snapshot == nil && (sub.next >= end || sub.next < q.table.anchor.endOffset)

	// The log is read and the subscriber is called without the mutex. The pin keeps adoptSnapshot from deleting the log
	// meanwhile, but does not delay a snapshot from the leader, which is detected below.
	q.pins++
	q.mu.Unlock()
	defer q.unpin()

	switch {
	case wait:
		return false, nil
	case snapshot != nil:
		return true, q.deliverSnapshot(sub, snapshot)
	}

	raw, err := q.readCommitted(sub.next, scanBytes, end)
	if err != nil {
		if q.supersededBySnapshot(sub.next) {
			return true, nil // the next call delivers the snapshot, or waits for it
		}
		return false, err
	}
	return true, sub.deliverBatches(raw)
}

// supersededBySnapshot reports whether offset is no longer in the log because this node is installing a later snapshot.
func (q *Quorum) supersededBySnapshot(offset int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return offset < q.table.anchor.endOffset
}

// unpin releases a reader's pin, which prevented deletion of old log segments.
func (q *Quorum) unpin() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.pins--
}

// deliverSnapshot delivers a snapshot and moves the subscription to its end.
func (q *Quorum) deliverSnapshot(sub *subscription, snapshot *snapshotHeader) error {
	err := sub.observer.Snapshot(snapshot.ID, func(each func(value []byte) error) error {
		_, err := walkSnapshot(q.opts.FS, q.opts.Dir, snapshot.ID, "", each)
		return err
	})
	sub.next = snapshot.ID.EndOffset
	return err
}

// deliverBatches delivers complete batches, which must start at the subscription's position, and advances it.
func (s *subscription) deliverBatches(raw []byte) error {
	return batch.ForEach(raw, func(header batch.Header, b []byte) error {
		if header.BaseOffset != s.next {
			return fmt.Errorf("batch starts at offset %d, expected %d", header.BaseOffset, s.next)
		}

		out := Batch{
			BaseOffset:  header.BaseOffset,
			EndOffset:   header.NextOffset(),
			Epoch:       header.PartitionLeaderEpoch,
			TimestampMs: header.MaxTimestamp,
			SizeInBytes: len(b),
		}
		if !header.IsControl() {
			out.Records = make([][]byte, 0, header.Count)
			err := eachValue(b, func(value []byte) error {
				out.Records = append(out.Records, value)
				return nil
			})
			if err != nil {
				return err
			}
		}

		s.next = out.EndOffset
		return s.observer.Batch(out)
	})
}
