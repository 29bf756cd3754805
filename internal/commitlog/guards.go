package commitlog

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/batch"
)

// A transaction begins in a log with the first batch of its producer. A batch that comes
// late, when the transaction was ended already, would begin one that nobody ends, and
// read_committed consumers would wait for ever (KIP-890). So the first batch needs a guard:
// the caller asks the transaction coordinator, and a marker that comes meanwhile takes the
// guard away.

// guard is a producer that may begin a transaction, or for which the coordinator is being
// asked.
type guard struct {
	epoch       int16
	leaderEpoch int32
	verified    bool
}

// maxGuards limits the guards of a log; refused clients retry.
const maxGuards = 10_000

// Guard reports whether the batch would begin a transaction that has to be verified first.
// Then call Verified before the batch is staged. Batches that will be refused for another
// reason, and duplicates, need no guard.
func (l *Log) Guard(leaderEpoch int32, h *batch.Header) (needed bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.changeableLocked(); err != nil {
		return false, err
	}
	if err := l.loadProducersLocked(); err != nil {
		return false, err
	}
	if err := l.recallLocked(h, Client); err != nil {
		return false, err
	}
	if l.duplicateLocked(h, Client) != nil || l.producers.check(h, Client) != nil || l.producers.opened(h) || l.guardedLocked(leaderEpoch, h) {
		return false, nil
	}
	if l.guards == nil {
		l.guards = map[int64]guard{}
	}
	if len(l.guards) >= maxGuards {
		clear(l.guards)
	}
	l.guards[h.ProducerID] = guard{epoch: h.ProducerEpoch, leaderEpoch: leaderEpoch}
	return true, nil
}

// Verified records that the coordinator knows the transaction. It has no effect if a marker
// has arrived since Guard, or if the log was replaced.
func (l *Log) Verified(producerID int64, producerEpoch int16) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inUse == nil {
		return
	}
	if g, ok := l.guards[producerID]; ok && g.epoch == producerEpoch {
		g.verified = true
		l.guards[producerID] = g
	}
}

func (l *Log) guardedLocked(leaderEpoch int32, h *batch.Header) bool {
	g, ok := l.guards[h.ProducerID]
	return ok && g.verified && g.epoch == h.ProducerEpoch && g.leaderEpoch == leaderEpoch
}

// dropGuardLocked removes the guard of the transaction that the marker ends. A marker that
// bumped the epoch leaves the next transaction alone.
func (l *Log) dropGuardLocked(marker *batch.Header, bumped bool) {
	if g, ok := l.guards[marker.ProducerID]; ok && (g.epoch < marker.ProducerEpoch || g.epoch == marker.ProducerEpoch && !bumped) {
		delete(l.guards, marker.ProducerID)
	}
}

// checkBeginLocked checks whether a transactional batch may begin a transaction, if it does.
func (l *Log) checkBeginLocked(leaderEpoch int32, h *batch.Header, guarded bool) error {
	if l.producers.opened(h) {
		return nil
	}
	if guarded && !l.guardedLocked(leaderEpoch, h) {
		return fmt.Errorf("producer %d epoch %d: %w", h.ProducerID, h.ProducerEpoch, ErrUnguarded)
	}
	if len(l.producers.open) >= max(l.producers.max/2, 1) {
		return fmt.Errorf("%d: %w", len(l.producers.open), ErrTooManyTransactions)
	}
	delete(l.guards, h.ProducerID)
	return nil
}

// opened reports whether the producer has an open transaction in the epoch of the batch.
func (ps *producers) opened(h *batch.Header) bool {
	p := ps.byID[h.ProducerID]
	return p != nil && p.epoch == h.ProducerEpoch && p.txnFirstOffset != Unknown
}
