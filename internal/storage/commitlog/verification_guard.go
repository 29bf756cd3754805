package commitlog

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// A producer's first transactional batch starts a transaction in the log. If a delayed batch arrives after its
// transaction has ended, it starts a hanging transaction that blocks read_committed consumers forever (KIP-890). The
// first batch therefore needs a guard: the caller verifies the transaction with the coordinator, and a marker that
// arrives in the meantime invalidates the guard.

// verificationGuard tracks a pending or completed verification of a producer's next transaction.
type verificationGuard struct {
	epoch       int16 // producer epoch
	leaderEpoch int32
	verified    bool
}

// maxGuards limits the number of guards per log. Clients whose guards are dropped retry.
const maxGuards = 10_000

// BeginVerification reports whether the batch would start a transaction that must be verified first. If so, the caller must call
// MarkVerified before staging the batch. Duplicates, and batches that will be rejected for another reason, need no guard.
func (l *Log) BeginVerification(leaderEpoch int32, header *batch.Header) (needed bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if err := l.checkWritableLocked(); err != nil {
		return false, err
	}
	if err := l.loadProducersLocked(); err != nil {
		return false, err
	}
	if err := l.loadRecentBatchesLocked(header, Client); err != nil {
		return false, err
	}

	if l.duplicateLocked(header, Client) != nil || l.producers.check(header, Client) != nil {
		return false, nil // Stage will not append it
	}
	if l.producers.hasOpenTxn(header) || l.isVerifiedLocked(leaderEpoch, header) {
		return false, nil
	}

	if l.guards == nil {
		l.guards = map[int64]verificationGuard{}
	}
	if len(l.guards) >= maxGuards {
		clear(l.guards)
	}
	l.guards[header.ProducerID] = verificationGuard{epoch: header.ProducerEpoch, leaderEpoch: leaderEpoch}
	return true, nil
}

// MarkVerified records that the coordinator has confirmed the transaction. It has no effect if a marker has ended that
// transaction since BeginVerification (see dropGuardLocked), or if the log was replaced.
func (l *Log) MarkVerified(producerID int64, producerEpoch int16) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState == nil {
		return
	}
	if g, ok := l.guards[producerID]; ok && g.epoch == producerEpoch {
		g.verified = true
		l.guards[producerID] = g
	}
}

// isVerifiedLocked reports whether the transaction that h would start has been verified in this leader epoch.
func (l *Log) isVerifiedLocked(leaderEpoch int32, h *batch.Header) bool {
	g, ok := l.guards[h.ProducerID]
	return ok && g.verified && g.epoch == h.ProducerEpoch && g.leaderEpoch == leaderEpoch
}

// dropGuardLocked removes the guard of the transaction that the marker ends. A marker with a bumped epoch does not
// affect the guard of the next transaction.
func (l *Log) dropGuardLocked(marker *batch.Header, bumped bool) {
	g, ok := l.guards[marker.ProducerID]
	ended := g.epoch < marker.ProducerEpoch || (g.epoch == marker.ProducerEpoch && !bumped)
	if ok && ended {
		delete(l.guards, marker.ProducerID)
	}
}

// checkBeginLocked returns an error if a transactional batch would start a transaction but is not allowed to.
func (l *Log) checkBeginLocked(leaderEpoch int32, header *batch.Header, guarded bool) error {
	if l.producers.hasOpenTxn(header) {
		return nil
	}
	if guarded && !l.isVerifiedLocked(leaderEpoch, header) {
		return fmt.Errorf("producer %d epoch %d: %w", header.ProducerID, header.ProducerEpoch, ErrUnverifiedTxn)
	}
	// Producers with an open transaction cannot be evicted, so they may take only half of the limit.
	if len(l.producers.open) >= max(l.producers.max/2, 1) {
		return fmt.Errorf("%d: %w", len(l.producers.open), ErrTooManyTransactions)
	}
	delete(l.guards, header.ProducerID) // a guard starts only one transaction
	return nil
}

// hasOpenTxn reports whether the producer has an open transaction in the epoch of the batch.
func (ps *producers) hasOpenTxn(h *batch.Header) bool {
	p := ps.byID[h.ProducerID]
	return p != nil && p.epoch == h.ProducerEpoch && p.txnFirstOffset != Unknown
}
