package commitlog

// LateTxn describes an open transaction whose latest record timestamp is so old that it may be hanging.
type LateTxn struct {
	ProducerID    int64
	FirstOffset   int64
	LastTimestamp int64 // timestamp of the latest batch, in ms
}

// LateTransaction returns the oldest open transaction that has had no new records since sinceMs. Such a transaction
// blocks read_committed consumers. An unloaded log reports none.
func (l *Log) LateTransaction(sinceMs int64) (t LateTxn, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState == nil || l.producers == nil {
		return t, false
	}

	for _, open := range l.producers.open {
		if p := l.producers.byID[open.producerID]; p != nil && p.lastTimestamp < sinceMs {
			return LateTxn{ProducerID: open.producerID, FirstOffset: open.firstOffset, LastTimestamp: p.lastTimestamp}, true
		}
	}
	return t, false
}
