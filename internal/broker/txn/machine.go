package txn

import (
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxWaitMs is how long a request waits for the previous transaction to complete. Clients would
	// retry, but some treat CONCURRENT_TRANSACTIONS as fatal.
	maxWaitMs = 1_000
	// maxIDs limits the number of transactional IDs per partition, because each uses memory until it expires. It applies only
	// without Options.Stored.
	maxIDs = 100_000
	// maxWaiting limits the requests that wait for one transactional ID.
	maxWaiting = 100
)

// machine is the state machine of one partition of __transaction_state. The shard's loop owns
// all of it.
type machine struct {
	shard.Operations

	opts    *Options
	markers *markerChannel
	log     *slog.Logger

	limitWarnings *ratelimit.Limiter // rate-limits the warning about maxIDs

	// ids is the replicated state. Only Replay changes it.
	ids map[string]*transaction
	// softStates holds the soft state of each transactional ID that has one.
	softStates map[string]*softState
	sweep      []string // IDs still to check in the current expiration pass
}

// softState is the state of a transactional ID that is not stored, and is lost when the coordinator changes.
type softState struct {
	// conn is the newest connection from which the producer sent a request.
	conn uint64
	// initGiven is the producer in the last InitProducerId request, and initReturned is the producer that it returned. They
	// identify a retry of that request if the record's version cannot store transaction.bumped.
	initGiven, initReturned Producer
	waiting                 []*waitingRequest
	abortAtMs               int64 // monotonic time at which the open transaction is aborted
	pendingMarkers          *pendingMarkers
}

// waitingRequest is a request that waits for a transaction to complete.
type waitingRequest struct {
	reply shard.Failer
	retry func(t *shard.Operation)
}

func newMachine(number int32, o *Options, markers *markerChannel) *machine {
	m := &machine{opts: o, markers: markers, log: o.Log.With("topic", Topic, "partition", number)}
	m.limitWarnings = ratelimit.New(o.Runtime.Now, 1/time.Minute.Seconds(), 0)
	m.reset()
	return m
}

func (m *machine) reset() {
	m.ForgetOperations()
	m.ids = map[string]*transaction{}
	m.softStates = map[string]*softState{}
	m.sweep = nil
}

// Replay implements shard.Machine.
func (m *machine) Replay(_ int64, r shard.Record) error {
	id, tx, err := readRecord(r)
	switch {
	case err != nil:
		return err
	case tx != nil:
		m.ids[id] = tx
	case id != "": // a tombstone; the ID is empty for an unknown record type
		delete(m.ids, id)
	}
	return nil
}

// Loaded implements shard.Machine. The timeouts of open transactions restart, because their producers may have been
// unable to reach a coordinator. Markers for prepared transactions are sent once the loaded log is known to be
// committed. Open transactions from a backup are aborted at once.
func (m *machine) Loaded(int64) {
	var ending []string
	for _, id := range slices.Sorted(maps.Keys(m.ids)) { // sorted for deterministic simulation
		switch tx := m.ids[id]; {
		case tx.status == ongoing && m.retired(tx.producer):
			m.scheduleTimeout(id, 0)
		case tx.status == ongoing:
			m.scheduleTimeout(id, int64(tx.timeoutMs))
		case tx.status.isPreparing():
			ending = append(ending, id)
		}
	}
	m.scheduleSweep()

	// This operation has no records, so its callback runs when the loaded log is committed.
	m.Submit(nil, func(op *shard.Operation) {
		op.Then(func(err error) {
			if err != nil {
				return
			}
			for _, id := range ending {
				m.writeMarkers(id)
			}
		})
	})

	if len(m.ids) > 0 {
		m.log.Info("Finished loading transactional IDs", "ids", len(m.ids), "ending", len(ending))
	}
}

// Unloaded implements shard.Machine.
func (m *machine) Unloaded(err error) {
	for _, soft := range m.softStates {
		for _, w := range soft.waiting {
			w.reply.Fail(shard.CodeOf(err))
		}
	}
	m.reset()
}

// softStateOf returns the soft state of a transactional ID and creates it if needed.
func (m *machine) softStateOf(id string) *softState {
	soft := m.softStates[id]
	if soft == nil {
		soft = &softState{initGiven: noProducer, initReturned: noProducer}
		m.softStates[id] = soft
	}
	return soft
}

// wait parks a request until the ending transaction is complete, and then invokes the again callback. If the request
// may not wait or has waited too long, it fails with CONCURRENT_TRANSACTIONS, and the client retries.
func (m *machine) wait(id string, req *txnRequest, reply shard.Failer, again func(op *shard.Operation)) {
	soft := m.softStateOf(id)
	now := m.Runtime.MonotonicMs()
	if req.untilMs == 0 {
		req.untilMs = now + maxWaitMs
	}
	if !req.mayWait || now >= req.untilMs || len(soft.waiting) >= maxWaiting {
		reply.Fail(wire.ConcurrentTransactions)
		return
	}

	waiter := &waitingRequest{reply: reply, retry: again}
	soft.waiting = append(soft.waiting, waiter)

	m.Shard.Schedule(waiter, req.untilMs-now, func(int64) shard.Result {
		for i := range soft.waiting {
			if soft.waiting[i] == waiter {
				soft.waiting = append(soft.waiting[:i:i], soft.waiting[i+1:]...)
				break
			}
		}
		reply.Fail(wire.ConcurrentTransactions)
		return shard.Result{}
	})
}

// wake runs the requests that waited for the transaction to complete.
func (m *machine) wake(id string) {
	soft := m.softStates[id]
	if soft == nil {
		return
	}

	waiting := soft.waiting
	soft.waiting = nil
	for _, w := range waiting {
		m.Shard.Cancel(w)
		m.Submit(w.reply, w.retry)
	}
}

// txnRequest is the common part of all requests about a transactional ID.
type txnRequest struct {
	id       string
	producer Producer // the producer ID and epoch in the request
	// conn is the sequence number of the client's connection; newer connections have higher numbers. It is 0 for
	// KIP-890 requests, whose epochs already distinguish transactions.
	conn    uint64
	mayWait bool
	untilMs int64 // monotonic deadline for waiting; set by the first wait
	// spareID is a producer ID to use if one is needed, or noProducerID.
	spareID int64
}

// errNeedsID is the result of a request that needs a spare producer ID and has none.
const errNeedsID wire.ErrorCode = -1000

// Stale is the result of a request on a connection that the producer has since replaced. Such a request was delayed and
// may belong to a transaction that has already ended, as described in the 2024 Jepsen analysis of the transaction
// protocol.
const Stale wire.ErrorCode = -1001

// check returns an error code if the request's producer is not the current producer of its transactional ID, or Stale if that producer
// has since used a newer connection. Otherwise it records the request's connection as the newest.
func (m *machine) check(tx *transaction, req *txnRequest) wire.ErrorCode {
	switch current := m.currentOf(tx); {
	case tx == nil || req.producer.ID != current.ID:
		return wire.InvalidProducerIdMapping
	case req.producer.Epoch != current.Epoch, m.retired(req.producer):
		return wire.ProducerFenced
	}

	if req.conn == 0 {
		return wire.None
	}
	soft := m.softStateOf(req.id)
	if req.conn < soft.conn {
		return Stale
	}
	soft.conn = req.conn
	return wire.None
}

// currentOf is like transaction.current, but returns noProducer for nil.
func (m *machine) currentOf(tx *transaction) Producer {
	if tx == nil {
		return noProducer
	}
	return tx.current()
}
