package txn

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// initRequest is an InitProducerId request with a transactional ID.
type initRequest struct {
	txnRequest
	timeoutMs int32
	reply     *shard.Reply[Producer]
}

// InitProducerID makes the caller the only producer for its transactional ID. It fences the previous producer and
// aborts its open transaction. given is the client's previous producer ID and epoch; the request is rejected if they
// are stale (KIP-360).
func (c *Coordinator) InitProducerID(conn uint64, id string, timeoutMs int32, given Producer) (Producer, wire.ErrorCode) {
	if timeoutMs <= 0 || int64(timeoutMs) > c.opts.Config.MaxTimeoutMs {
		return noProducer, wire.InvalidTransactionTimeout
	}

	req := &initRequest{
		txnRequest: txnRequest{id: id, producer: given, conn: conn, mayWait: true, spareID: noProducerID}, timeoutMs: timeoutMs,
	}
	return withSpareID(c, &req.txnRequest, func() (Producer, wire.ErrorCode) {
		return shard.Start(c.partitions, id, func(m *machine, op *shard.Operation, r *shard.Reply[Producer]) {
			req.reply = r
			m.init(op, req)
		}).Wait()
	})
}

// withSpareID calls attempt, and retries with a newly allocated producer ID if it returns errNeedsID.
func withSpareID[T any](c *Coordinator, req *txnRequest, attempt func() (T, wire.ErrorCode)) (T, wire.ErrorCode) {
	value, code := attempt()
	for code == errNeedsID {
		id, err := c.opts.IDs.Next()
		if err != nil {
			c.opts.Log.Warn("Failed to allocate a producer ID", "err", err)
			return value, wire.CoordinatorLoadInProgress // a retriable error for clients
		}
		req.spareID = id
		value, code = attempt()
	}
	return value, code
}

// init decides an InitProducerId request. It runs again after waiting for a transaction to end, and after errNeedsID.
func (m *machine) init(op *shard.Operation, req *initRequest) {
	tx := m.ids[req.id]
	if tx == nil {
		m.initNew(op, req)
		return
	}
	if m.retired(req.producer) {
		req.reply.Fail(wire.ProducerFenced)
		return
	}

	// A client without a producer ID is a new instance, and may always take over. Any other must be the current producer, or have missed
	// only the last bump. This is checked before the abort below, so that a fenced producer cannot abort its successor's transaction.
	soft := m.softStateOf(req.id)
	retried := req.producer == soft.initGiven && tx.producer == soft.initReturned && tx.status == empty
	outdated := req.producer != noProducer && req.producer != tx.current()
	if outdated && !retried && !tx.isPreviousEpoch(req.producer) {
		req.reply.Fail(wire.ProducerFenced)
		return
	}

	again := func(op *shard.Operation) { m.init(op, req) }
	switch {
	case tx.status.isPreparing():
		m.wait(req.id, &req.txnRequest, req.reply, again)
	case outdated:
		m.resume(op, req, tx)
	case tx.producer.Epoch >= maxProducerEpoch && req.spareID == noProducerID:
		req.reply.Fail(errNeedsID)
	case tx.status == ongoing:
		// The request is decided again once the open transaction has been aborted.
		next := tx.abortAndBump(op.NowMs, req.spareID)
		req.spareID = noProducerID // the abort may have used it
		m.decideEnd(op, req.id, next)
		m.wait(req.id, &req.txnRequest, req.reply, again)
	case m.retired(tx.producer) && req.spareID == noProducerID:
		req.reply.Fail(errNeedsID)
	default:
		next := tx.nextProducer(op.NowMs, req.spareID, m.retired(tx.producer))
		next.status = empty
		next.timeoutMs = req.timeoutMs
		next.startMs = noStartMs
		// A producer that bumps its own epoch may miss the response, and must be able to retry at another coordinator (KAFKA-20357).
		next.bumped = req.producer != noProducer
		m.completeInit(op, req, next)
	}
}

// resume returns the current epoch to a producer that has not learned of the last bump: the abort of its transaction, or
// its own earlier request. No other producer can have initialized since, because that would have cleared bumped and initGiven.
// The epoch is not bumped again, so a delayed duplicate of the request cannot fence the producer.
func (m *machine) resume(op *shard.Operation, req *initRequest, tx *transaction) {
	next := *tx
	next.timeoutMs, next.updatedMs = req.timeoutMs, op.NowMs
	if !tx.status.commits() { // keep a commit outcome visible to a retried EndTxn
		next.status = empty
		next.startMs = noStartMs
	}
	m.completeInit(op, req, &next)
}

// initNew gives a transactional ID its first producer ID.
func (m *machine) initNew(op *shard.Operation, req *initRequest) {
	switch {
	case len(m.ids) >= maxIDs && !m.HasLedger(): // a ledger limits each user instead
		if m.limitWarnings.Allow() {
			m.log.Warn("The partition has reached its transactional ID limit; new IDs are rejected with COORDINATOR_NOT_AVAILABLE. "+
				"Make applications reuse their transactional.id, or lower transactional.id.expiration.ms",
				"limit", maxIDs, "transactionalId", req.id)
		}
		req.reply.Fail(wire.CoordinatorNotAvailable)
	case req.spareID == noProducerID:
		req.reply.Fail(errNeedsID)
	default:
		m.completeInit(op, req, &transaction{
			producer: Producer{req.spareID, 0}, previousID: noProducerID, nextID: noProducerID,
			timeoutMs: req.timeoutMs, status: empty, startMs: noStartMs, updatedMs: op.NowMs,
		})
	}
}

// completeInit records the new producer and responds with it.
func (m *machine) completeInit(op *shard.Operation, req *initRequest, next *transaction) {
	soft := m.softStateOf(req.id)
	soft.conn = max(soft.conn, req.conn)
	soft.initGiven, soft.initReturned = req.producer, next.producer

	m.store(op, req.id, next)
	req.reply.Value = next.producer
	op.Respond(req.reply)
}

// nextProducer returns the transaction with the epoch bumped, or with spare as the new producer ID if the epoch is
// exhausted or the ID is retired.
func (tx *transaction) nextProducer(nowMs, spare int64, retired bool) *transaction {
	next := *tx
	next.updatedMs = nowMs
	if tx.producer.Epoch < maxProducerEpoch && !retired {
		next.producer.Epoch++
		return &next
	}
	next.previousID, next.producer = tx.producer.ID, Producer{spare, 0}
	return &next
}
