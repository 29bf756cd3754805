package txn

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// addRequest adds partitions to a transaction, or verifies that they belong to it.
type addRequest struct {
	txnRequest
	partitions []commitlog.TopicPartition
	verifyOnly bool
	reply      *shard.Reply[[]wire.ErrorCode]
}

// Addition is a request to add partitions to a transaction. The first addition begins the transaction.
type Addition struct {
	TransactionalID string
	Producer        Producer
	Partitions      []commitlog.TopicPartition
	// VerifyOnly checks that the partitions belong to the transaction without adding them.
	VerifyOnly bool
}

// AddPartitions adds partitions to a client's transaction and returns one code for all of them. conn is the sequence
// number of the client's connection.
func (c *Coordinator) AddPartitions(conn uint64, add Addition) wire.ErrorCode {
	_, code := c.startAdd(conn, true, add).Wait()
	return code
}

// AddForLeaders adds or verifies partitions on behalf of their leaders, which hold a producer's batch until they get
// the result (KIP-890). It returns a code for each partition. It does not wait for a transaction that is ending, which would delay
// the other additions; Verifier retries instead.
func (c *Coordinator) AddForLeaders(adds []Addition) [][]wire.ErrorCode {
	replies := make([]*shard.Reply[[]wire.ErrorCode], len(adds))
	for i := range adds {
		replies[i] = c.startAdd(0, false, adds[i])
	}

	codes := make([][]wire.ErrorCode, len(adds))
	for i, reply := range replies {
		partitionCodes, code := reply.Wait()
		if code != wire.None {
			partitionCodes = slices.Repeat([]wire.ErrorCode{code}, len(adds[i].Partitions))
		}
		codes[i] = partitionCodes
	}
	return codes
}

func (c *Coordinator) startAdd(conn uint64, mayWait bool, add Addition) *shard.Reply[[]wire.ErrorCode] {
	req := &addRequest{
		txnRequest: txnRequest{id: add.TransactionalID, producer: add.Producer, conn: conn, mayWait: mayWait, spareID: noProducerID},
		partitions: add.Partitions, verifyOnly: add.VerifyOnly,
	}
	return shard.Start(c.partitions, req.id, func(m *machine, op *shard.Operation, r *shard.Reply[[]wire.ErrorCode]) {
		req.reply = r
		m.add(op, req)
	})
}

// add decides an addRequest, and begins a transaction if none is open.
func (m *machine) add(op *shard.Operation, req *addRequest) {
	tx := m.ids[req.id]
	if code := m.check(tx, &req.txnRequest); code != wire.None {
		req.reply.Fail(code)
		return
	}

	if pending := m.softStateOf(req.id).pendingMarkers; pending != nil {
		pending.awaited = true
		if pending.held {
			m.complete(op, req.id, pending)
			tx = tx.complete(op.NowMs)
		}
	}
	if tx.status.isPreparing() {
		m.wait(req.id, &req.txnRequest, req.reply, func(op *shard.Operation) { m.add(op, req) })
		return
	}

	// The response is only queued here, so its codes can still be set below.
	req.reply.Value = make([]wire.ErrorCode, len(req.partitions))
	op.Respond(req.reply)
	if req.verifyOnly {
		for i, p := range req.partitions {
			if tx.status != ongoing || !tx.has(p) {
				req.reply.Value[i] = wire.TransactionAbortable
			}
		}
		return
	}

	if tx.status == ongoing && !slices.ContainsFunc(req.partitions, func(p commitlog.TopicPartition) bool { return !tx.has(p) }) {
		return // all partitions belong to the transaction already
	}

	next := *tx
	next.status = ongoing
	next.bumped = false // the producer has shown that it knows the current epoch
	next.updatedMs = op.NowMs
	if tx.status != ongoing {
		next.startMs = op.NowMs
		m.scheduleTimeout(req.id, int64(tx.timeoutMs))
	}

	next.partitions = slices.Concat(tx.partitions, req.partitions)
	slices.SortFunc(next.partitions, comparePartitions)
	next.partitions = slices.Compact(next.partitions)
	m.store(op, req.id, &next)
}
