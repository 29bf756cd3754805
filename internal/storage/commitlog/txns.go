package commitlog

import "math"

// completedTxn is a transaction whose marker was appended.
type completedTxn struct {
	producerID  int64
	firstOffset int64
	lastOffset  int64 // offset of the marker
	lastStable  int64 // last stable offset after the marker
	aborted     bool
}

// indexEntry returns t as an entry of the transaction index.
func (t *completedTxn) indexEntry() AbortedTxn {
	return AbortedTxn{ProducerID: t.producerID, FirstOffset: t.firstOffset, LastOffset: t.lastOffset, LastStableOffset: t.lastStable}
}

// firstUnstable returns the first offset of the oldest open transaction, or MaxInt64.
func (ps *producers) firstUnstable() int64 {
	if len(ps.open) == 0 {
		return math.MaxInt64
	}
	return ps.open[0].firstOffset
}

// LastStableOffset returns the offset up to which a read_committed consumer may read. All records below it are below
// highWatermark and are not part of an undecided transaction.
func (l *Log) LastStableOffset(highWatermark int64) (int64, error) {
	// Skipping mu is safe, because txnState changes when a transactional batch is staged, before any high watermark can cover
	// it.
	if l.txnState.Load() == txnsNone {
		return highWatermark, nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.loadProducersLocked(); err != nil {
		return 0, err
	}
	return l.lastStableLocked(highWatermark), nil
}

// MayBeStableBeyond reports whether LastStableOffset may exceed offset. It returns true rather than wait for the log.
func (l *Log) MayBeStableBeyond(offset, highWatermark int64) bool {
	if !l.mu.TryLock() {
		return true
	}
	defer l.mu.Unlock()
	return l.loadedState == nil || l.producers == nil || l.lastStableLocked(highWatermark) > offset
}

// lastStableLocked implements LastStableOffset for a log whose producers are loaded.
func (l *Log) lastStableLocked(highWatermark int64) int64 {
	// A transaction is decided once the high watermark has passed its marker.
	n := 0
	for _, t := range l.unreplicatedTxns {
		if t.lastOffset >= highWatermark {
			l.unreplicatedTxns[n] = t
			n++
		}
	}
	l.unreplicatedTxns = l.unreplicatedTxns[:n]

	lso := min(highWatermark, l.producers.firstUnstable())
	for _, t := range l.unreplicatedTxns {
		lso = min(lso, t.firstOffset)
	}
	l.updateTxnStateLocked()
	// A transaction may have begun among records that have since been deleted.
	return max(lso, min(l.start.Load(), highWatermark))
}

// Values of Log.txnState, which tracks whether LastStableOffset must consider any transactions.
const (
	txnsUnknown int32 = iota // the producer state is not loaded
	txnsNone
	txnsSome
)

// updateTxnStateLocked must be called when the open or unreplicated transactions change.
func (l *Log) updateTxnStateLocked() {
	state := txnsSome
	if l.producers != nil && len(l.producers.open) == 0 && len(l.unreplicatedTxns) == 0 {
		state = txnsNone
	}
	l.txnState.Store(state)
}

// OpenTransactions returns the first offset of every open transaction, keyed by producer ID.
func (l *Log) OpenTransactions() (map[int64]int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.loadProducersLocked(); err != nil {
		return nil, err
	}

	open := make(map[int64]int64, len(l.producers.open))
	for _, t := range l.producers.open {
		open[t.producerID] = t.firstOffset
	}
	return open, nil
}
