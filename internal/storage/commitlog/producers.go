package commitlog

import (
	"fmt"
	"math"
	"sort"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// keptBatches is the number of recent batches retained per producer. It equals the maximum number that a client may
// have in flight.
const keptBatches = 5

// batchMeta holds the batch metadata needed to detect duplicates.
type batchMeta struct {
	lastOffset  int64
	timestamp   int64
	lastSeq     int32
	offsetDelta int32
}

func (m *batchMeta) firstOffset() int64 { return m.lastOffset - int64(m.offsetDelta) }

func (m *batchMeta) firstSeq() int32 {
	if m.lastSeq < m.offsetDelta {
		return math.MaxInt32 - (m.offsetDelta - m.lastSeq) + 1 // the sequence wrapped around within the batch
	}
	return m.lastSeq - m.offsetDelta
}

// producer is the state of one producer ID.
type producer struct {
	id               int64
	lastTimestamp    int64
	txnFirstOffset   int64 // first offset of the open transaction, or Unknown
	coordinatorEpoch int32
	epoch            int16
	n                int8  // number of valid elements in batches
	partial          bool  // the log may contain earlier batches; see loadRecentBatchesLocked
	idle             bool  // no writes since the last call to expire
	idleSinceMs      int64 // uptime at the first call to expire after the last write
	usedOffset       int64 // offset of the last write
	batches          [keptBatches]batchMeta
}

// last returns the producer's newest batch, or nil if it has none in its current epoch.
func (p *producer) last() *batchMeta {
	if p.n == 0 {
		return nil
	}
	return &p.batches[p.n-1]
}

func (p *producer) lastSeq() int32 {
	if m := p.last(); m != nil {
		return m.lastSeq
	}
	return batch.NoSequence
}

// duplicate returns the retained batch that the given one duplicates, or nil.
func (p *producer) duplicate(header *batch.Header) *batchMeta {
	if p.epoch != header.ProducerEpoch {
		return nil
	}

	last := header.LastSequence()
	for i := range p.batches[:p.n] {
		if m := &p.batches[i]; m.lastSeq == last && m.firstSeq() == header.BaseSequence {
			return m
		}
	}
	return nil
}

// add records the producer's newest batch, and forgets the oldest if there are keptBatches already.
func (p *producer) add(m batchMeta) {
	if p.n == keptBatches {
		copy(p.batches[:], p.batches[1:])
		p.n--
	}
	p.batches[p.n] = m
	p.n++
	p.lastTimestamp = m.timestamp
	p.use(m.lastOffset)
}

// use records a write at offset.
func (p *producer) use(offset int64) { p.usedOffset, p.idle = offset, false }

// setEpoch starts a new epoch and drops the batches of the old one.
func (p *producer) setEpoch(epoch int16) {
	if p.epoch != epoch {
		p.epoch = epoch
		p.n = 0
	}
}

// producers is the producer state of a log. Guarded by Log.mu.
type producers struct {
	byID map[int64]*producer
	// open holds the open transactions, sorted by first offset.
	open []openTxn
	max  int // number of producers at which get evicts some
}

// openTxn is a transaction that has records in the log but no marker yet.
type openTxn struct {
	firstOffset int64
	producerID  int64
}

func newProducers(max int) *producers { return &producers{max: max} }

// Origin is the source of a batch, which determines how it is validated.
type Origin uint8

// The origins of an append.
const (
	// Client batches are checked for duplicates, stale epochs and out-of-order sequence numbers.
	Client Origin = iota
	// Coordinator batches (group and transaction records, markers) have no sequence numbers.
	Coordinator
	// Replication and RaftLeader batches were checked when they were first appended.
	Replication
	RaftLeader
)

// check returns an error if the batch must not be appended. It does not modify the state.
func (ps *producers) check(header *batch.Header, origin Origin) error {
	known := ps.byID[header.ProducerID]
	if known == nil {
		if header.ProducerID == ResetProducerID {
			return fmt.Errorf("producer ID %d is reserved: %w", header.ProducerID, ErrInvalidProducerEpoch)
		}
		return nil // an unknown or expired producer may start at any sequence
	}

	if header.ProducerEpoch < known.epoch {
		return fmt.Errorf("producer %d has epoch %d, but the current epoch is %d: %w",
			header.ProducerID, header.ProducerEpoch, known.epoch, ErrInvalidProducerEpoch)
	}

	if header.IsControl() {
		return nil
	}

	if origin == Client {
		if err := known.checkSequence(header); err != nil {
			return err
		}
	}
	if known.txnFirstOffset != Unknown && !header.IsTransactional() {
		return fmt.Errorf("producer %d: %w", header.ProducerID, ErrInvalidTxnState)
	}
	return nil
}

// checkSequence returns ErrOutOfOrderSequence unless the batch continues the producer's sequence, or starts a new epoch at 0.
// A producer without an epoch may start at any sequence.
func (p *producer) checkSequence(header *batch.Header) error {
	if p.epoch == batch.NoProducerEpoch {
		return nil
	}

	if header.ProducerEpoch != p.epoch {
		if header.BaseSequence != 0 {
			return fmt.Errorf("producer %d sent sequence %d as the first of epoch %d: %w",
				header.ProducerID, header.BaseSequence, header.ProducerEpoch, ErrOutOfOrderSequence)
		}
		return nil
	}

	last := p.lastSeq()
	follows := int64(header.BaseSequence) == int64(last)+1
	wraps := header.BaseSequence == 0 && last == math.MaxInt32
	if follows || wraps {
		return nil
	}
	return fmt.Errorf("producer %d sent sequence %d, but its last sequence is %d: %w",
		header.ProducerID, header.BaseSequence, last, ErrOutOfOrderSequence)
}

// get returns the state of id and creates it if needed.
func (ps *producers) get(id int64) *producer {
	known := ps.byID[id]
	if known == nil {
		if len(ps.byID) >= ps.max {
			ps.evict()
		}
		known = &producer{
			id:               id,
			epoch:            batch.NoProducerEpoch,
			coordinatorEpoch: -1,
			txnFirstOffset:   Unknown,
			lastTimestamp:    batch.NoTimestamp,
		}
		ps.put(known)
	}
	return known
}

func (ps *producers) put(p *producer) {
	if ps.byID == nil {
		ps.byID = map[int64]*producer{}
	}
	ps.byID[p.id] = p
}

// update applies a data batch, whose offsets must already be assigned.
func (ps *producers) update(header *batch.Header) {
	p := ps.get(header.ProducerID)
	p.setEpoch(header.ProducerEpoch)
	p.add(metaOf(header))
	if header.IsTransactional() && p.txnFirstOffset == Unknown {
		p.txnFirstOffset = header.BaseOffset
		ps.open = append(ps.open, openTxn{firstOffset: header.BaseOffset, producerID: header.ProducerID})
	}
}

// checkMarker returns an error if a transaction marker must not be appended. bumped is AppendCheck.Bumped.
func (ps *producers) checkMarker(header *batch.Header, marker batch.EndTxnMarker, bumped bool) error {
	known := ps.byID[header.ProducerID]
	switch {
	case known == nil: // nothing is known that the marker could contradict
	case known.coordinatorEpoch > marker.CoordinatorEpoch:
		return fmt.Errorf("marker for producer %d has coordinator epoch %d, but the current epoch is %d: %w",
			header.ProducerID, marker.CoordinatorEpoch, known.coordinatorEpoch, ErrCoordinatorFenced)
	case known.epoch != header.ProducerEpoch: // the epoch is newer, because check has rejected older ones
	case known.txnFirstOffset != Unknown && bumped:
		return fmt.Errorf("producer %d with epoch %d has already started its next transaction: %w",
			header.ProducerID, header.ProducerEpoch, ErrInvalidProducerEpoch)
	case known.txnFirstOffset == Unknown && known.coordinatorEpoch == marker.CoordinatorEpoch:
		return fmt.Errorf("producer %d epoch %d: %w", header.ProducerID, header.ProducerEpoch, ErrRepeatedMarker)
	}
	return nil
}

// complete applies a transaction marker and returns the transaction that it ends. ok is false if the producer had no
// open transaction in this log.
func (ps *producers) complete(header *batch.Header, marker batch.EndTxnMarker, timestampMs int64) (txn completedTxn, ok bool) {
	if header.ProducerID == ResetProducerID {
		ps.reset()
		return txn, false
	}

	known := ps.get(header.ProducerID)
	known.setEpoch(header.ProducerEpoch)
	known.coordinatorEpoch = marker.CoordinatorEpoch
	known.lastTimestamp = timestampMs
	known.use(header.LastOffset())

	if known.txnFirstOffset == Unknown {
		return txn, false
	}

	txn = completedTxn{
		producerID:  header.ProducerID,
		firstOffset: known.txnFirstOffset,
		lastOffset:  header.LastOffset(),
		aborted:     !marker.Commit,
	}
	known.txnFirstOffset = Unknown
	for i, o := range ps.open {
		if o.producerID == header.ProducerID {
			ps.open = append(ps.open[:i], ps.open[i+1:]...)
			break
		}
	}

	txn.lastStable = txn.lastOffset + 1
	if len(ps.open) > 0 {
		txn.lastStable = ps.open[0].firstOffset
	}
	return txn, true
}

// expire removes producers that have no open transaction and have been idle for expirationMs. Kafka's
// ProducerStateManager compares the wall clock with the last record timestamp, so a clock jump makes it expire active
// producers and append their retries twice. Instead, idle time is measured here with a monotonic clock, starting at the
// first call to expire after the last write.
func (ps *producers) expire(uptimeMs, expirationMs int64) {
	for id, p := range ps.byID {
		switch {
		case !p.idle:
			p.idle, p.idleSinceMs = true, uptimeMs
		case p.txnFirstOffset == Unknown && uptimeMs-p.idleSinceMs >= expirationMs:
			delete(ps.byID, id)
		}
	}
}

// evict removes the 10% of producers that wrote least recently, by log offset, so that a client that keeps allocating
// new IDs cannot exhaust memory. Producers with an open transaction are never removed.
func (ps *producers) evict() {
	idle := make([]*producer, 0, len(ps.byID))
	for _, p := range ps.byID {
		if p.txnFirstOffset == Unknown {
			idle = append(idle, p)
		}
	}

	sort.Slice(idle, func(i, j int) bool { return idle[i].usedOffset < idle[j].usedOffset })
	for _, p := range idle[:min(len(idle), ps.max/10+1)] {
		delete(ps.byID, p.id)
	}
}

// ProducerState describes a producer, as reported by DescribeProducers.
type ProducerState struct {
	ProducerID       int64
	ProducerEpoch    int16
	LastSequence     int32
	LastTimestamp    int64 // Unix time in ms
	CoordinatorEpoch int32 // -1 if no marker has been written
	TxnStartOffset   int64 // Unknown if no transaction is open
}

func (p *producer) state() ProducerState {
	return ProducerState{
		ProducerID:       p.id,
		ProducerEpoch:    p.epoch,
		LastSequence:     p.lastSeq(),
		LastTimestamp:    p.lastTimestamp,
		CoordinatorEpoch: p.coordinatorEpoch,
		TxnStartOffset:   p.txnFirstOffset,
	}
}

// ActiveProducers returns the known producers, sorted by ID.
func (l *Log) ActiveProducers() ([]ProducerState, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.loadProducersLocked(); err != nil {
		return nil, err
	}

	out := make([]ProducerState, 0, len(l.producers.byID))
	for _, p := range l.producers.byID {
		out = append(out, p.state())
	}
	sort.Slice(out, func(i, j int) bool { return out[i].ProducerID < out[j].ProducerID })
	return out, nil
}

// ExpireProducers removes producers that have been idle for longer than producer.id.expiration.ms. uptimeMs is a
// monotonic clock reading, such as the time since the process started. Loading the log resets the idle time, because it
// is not persisted.
func (l *Log) ExpireProducers(uptimeMs int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.loadedState != nil && l.producers != nil {
		l.producers.expire(uptimeMs, l.env.producerExpiration())
	}
	l.chargeProducersLocked()
}
