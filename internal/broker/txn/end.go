package txn

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// endRequest is an EndTxn request in progress.
type endRequest struct {
	txnRequest
	commit bool
	// bumps is set if ending the transaction bumps the producer epoch (EndTxn version 5, KIP-890).
	bumps bool
	reply *shard.Reply[Producer]
}

// End commits or aborts a producer's transaction. It returns once the outcome is committed to the log; the markers are
// written afterwards. If bumps is set, it returns the producer ID and epoch for the next transaction. A client that
// missed the response may retry.
func (c *Coordinator) End(conn uint64, id string, producer Producer, commit, bumps bool) (Producer, wire.ErrorCode) {
	req := &endRequest{
		txnRequest: txnRequest{id: id, producer: producer, conn: conn, mayWait: true, spareID: noProducerID}, commit: commit, bumps: bumps,
	}
	if bumps {
		req.conn = 0 // the epoch already tells this transaction from the next
	}

	return withSpareID(c, &req.txnRequest, func() (Producer, wire.ErrorCode) {
		return shard.Start(c.partitions, id, func(m *machine, op *shard.Operation, r *shard.Reply[Producer]) {
			req.reply = r
			m.end(op, req)
		}).Wait()
	})
}

// end decides an EndTxn request.
func (m *machine) end(op *shard.Operation, req *endRequest) {
	tx := m.ids[req.id]
	if req.bumps && tx != nil && tx.isPreviousEpoch(req.producer) {
		m.endRetried(op, req, tx)
		return
	}
	if code := m.check(tx, &req.txnRequest); code != wire.None {
		req.reply.Fail(code)
		return
	}

	switch {
	case req.bumps && tx.status.isPreparing():
		m.wait(req.id, &req.txnRequest, req.reply, func(op *shard.Operation) { m.end(op, req) })
	case tx.status == ongoing || (req.bumps && !req.commit): // with KIP-890, an abort needs no open transaction
		if req.bumps && tx.producer.Epoch >= maxProducerEpoch && req.spareID == noProducerID {
			req.reply.Fail(errNeedsID)
			return
		}

		next := tx.end(op.NowMs, req.commit, req.bumps, req.spareID)
		m.decideEnd(op, req.id, next)
		req.reply.Value = next.current()
		op.Respond(req.reply)
	case !req.bumps && tx.status != empty && tx.status.commits() == req.commit:
		req.reply.Value = tx.current()
		op.Respond(req.reply) // a retry after a lost response
	case req.bumps:
		// The partition leaders may have begun the transaction at a new coordinator, and this error is fatal to the producer
		// (KAFKA-21181). Only the current coordinator can commit a record, so the error waits for one that changes nothing.
		m.store(op, req.id, tx)
		op.Waiting = req.reply
		op.Then(func(error) { req.reply.Fail(wire.InvalidTxnState) })
	default:
		req.reply.Fail(wire.InvalidTxnState)
	}
}

// endRetried handles a retry of an EndTxn that has already bumped the epoch.
func (m *machine) endRetried(op *shard.Operation, req *endRequest, tx *transaction) {
	switch {
	case tx.status == ongoing, tx.status == empty:
		req.reply.Fail(wire.ProducerFenced) // the producer has since begun a transaction or initialized again
	case tx.status.commits() == req.commit:
		req.reply.Value = tx.current()
		op.Respond(req.reply)
	case tx.status.commits():
		req.reply.Fail(wire.InvalidTxnState) // it cannot abort what has been committed
	default:
		req.reply.Fail(wire.ProducerFenced) // it wants to commit, but the transaction was aborted, for example by its timeout
	}
}

// end returns the transaction in the PrepareCommit or PrepareAbort state, or completed if it has no partitions. If bump
// is set, the epoch is bumped so that delayed requests cannot join the next transaction. If the epoch is exhausted,
// spare becomes the next producer ID.
func (tx *transaction) end(nowMs int64, commit, bump bool, spare int64) *transaction {
	next := *tx
	next.updatedMs, next.bumped = nowMs, bump
	next.status = prepareAbort
	if commit {
		next.status = prepareCommit
	}

	if bump {
		next.producer.Epoch++
		if tx.producer.Epoch >= maxProducerEpoch {
			next.nextID = spare
		}
	}

	if tx.status != ongoing {
		next.startMs = nowMs
	}
	if len(tx.partitions) == 0 {
		return next.complete(nowMs)
	}
	return &next
}

// abortAndBump is end for a transaction that the coordinator aborts on its own.
func (tx *transaction) abortAndBump(nowMs, spare int64) *transaction {
	return tx.end(nowMs, false, true, spare)
}

// complete returns the transaction after all markers have been written.
func (tx *transaction) complete(nowMs int64) *transaction {
	next := *tx
	next.partitions, next.updatedMs = nil, nowMs
	next.status = completeAbort
	if tx.status.commits() {
		next.status = completeCommit
	}
	if tx.nextID != noProducerID {
		next.producer = Producer{ID: tx.nextID, Epoch: 0}
		next.previousID, next.nextID = tx.producer.ID, noProducerID
	}
	return &next
}

// decideEnd records the outcome of a transaction and sends the markers once the record is committed. Sending them
// earlier could leave the transaction partially committed if the record were lost.
func (m *machine) decideEnd(op *shard.Operation, id string, next *transaction) {
	m.store(op, id, next)
	m.Shard.Cancel(timeoutKey(id))
	op.Then(func(err error) {
		switch {
		case err != nil:
			m.retryTimeout(id)
		case next.status.isPreparing():
			m.writeMarkers(id)
		}
	})
}

// timeoutKey is the timer key of an open transaction.
type timeoutKey string

// retryTimeoutMs is the delay before retrying the abort of a timed-out transaction.
const retryTimeoutMs = 100

// scheduleTimeout aborts the transaction after the delay if it is still open. The deadline is rounded up to a multiple of
// AbortCheckMs, except for a transaction from a backup.
func (m *machine) scheduleTimeout(id string, delayMs int64) {
	nowMs := m.Runtime.MonotonicMs()
	if intervalMs := m.opts.Config.AbortCheckMs; intervalMs > 0 && !m.retired(m.currentOf(m.ids[id])) {
		delayMs += intervalMs - 1 - (nowMs+delayMs+intervalMs-1)%intervalMs // round up to the next check
	}
	m.softStateOf(id).abortAtMs = nowMs + delayMs
	m.Shard.Schedule(timeoutKey(id), delayMs, m.Decision(nil, func(op *shard.Operation) { m.timeOut(op, id) }))
}

// retryTimeout rearms the timeout after a failure to record the outcome, because the producer may never retry.
func (m *machine) retryTimeout(id string) {
	if tx := m.ids[id]; tx != nil && tx.status == ongoing {
		m.scheduleTimeout(id, max(m.softStateOf(id).abortAtMs-m.Runtime.MonotonicMs(), retryTimeoutMs))
	}
}

// timeOut aborts the transaction if it is still open. It bumps the epoch, so that the producer cannot continue the transaction.
func (m *machine) timeOut(op *shard.Operation, id string) {
	tx := m.ids[id]
	if tx == nil || tx.status != ongoing {
		return
	}

	spare := noProducerID
	if tx.producer.Epoch >= maxProducerEpoch {
		// The loop must not block, so the abort is retried while a block of producer IDs is being fetched.
		spare = m.opts.IDs.TryNext()
		if spare == noProducerID {
			m.scheduleTimeout(id, retryTimeoutMs)
			return
		}
	}

	if m.retired(tx.producer) {
		m.log.Debug("Aborting a transaction that was open in the backup", "transactionalId", id, "producerId", tx.producer.ID)
	} else {
		m.log.Info("Aborting timed-out transaction", "transactionalId", id, "producerId", tx.producer.ID, "timeoutMs", tx.timeoutMs)
	}
	m.decideEnd(op, id, tx.abortAndBump(op.NowMs, spare))
}
