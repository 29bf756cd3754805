package commitlog

// LateTxn is a transaction that has been open for so long that its coordinator must have lost
// it.
type LateTxn struct {
	ProducerID    int64
	FirstOffset   int64
	LastTimestamp int64 // ms, of its newest batch
}

// LateTransaction returns the first open transaction without new records since a time in ms.
// It blocks read_committed consumers. A log that is not loaded reports none.
func (l *Log) LateTransaction(sinceMs int64) (t LateTxn, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inUse == nil || l.producers == nil {
		return t, false
	}
	for _, open := range l.producers.open {
		if p := l.producers.byID[open.producerID]; p != nil && p.lastTimestamp < sinceMs {
			return LateTxn{open.producerID, open.firstOffset, p.lastTimestamp}, true
		}
	}
	return t, false
}
