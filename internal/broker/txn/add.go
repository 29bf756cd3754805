package txn

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// addRequest adds partitions to a transaction, or verifies that they belong to it.
type addRequest struct {
	txnRequest
	partitions []Partition
	verifyOnly bool
	reply      *shard.Reply[[]wire.ErrorCode]
}

// Addition is a request to add partitions to a transaction. The first addition begins the transaction.
type Addition struct {
	TransactionalID string
	Producer        Producer
	Partitions      []Partition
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
	for i, r := range replies {
		of, code := r.Wait()
		if code != wire.None {
			of = slices.Repeat([]wire.ErrorCode{code}, len(adds[i].Partitions))
		}
		codes[i] = of
	}
	return codes
}

func (c *Coordinator) startAdd(conn uint64, mayWait bool, add Addition) *shard.Reply[[]wire.ErrorCode] {
	q := &addRequest{
		txnRequest: txnRequest{id: add.TransactionalID, producer: add.Producer, conn: conn, mayWait: mayWait, spareID: noProducerID},
		partitions: add.Partitions, verifyOnly: add.VerifyOnly,
	}
	return shard.Start(c.partitions, q.id, func(m *machine, t *shard.Operation, r *shard.Reply[[]wire.ErrorCode]) {
		q.reply = r
		m.add(t, q)
	})
}

// add decides an addRequest, and begins a transaction if none is open.
func (m *machine) add(t *shard.Operation, q *addRequest) {
	tx := m.ids[q.id]
	if code := m.check(tx, &q.txnRequest); code != wire.None {
		q.reply.Fail(code)
		return
	}
	if tx.status.isPreparing() {
		m.wait(q.id, &q.txnRequest, q.reply, func(t *shard.Operation) { m.add(t, q) })
		return
	}

	// The response is only queued here, so its codes can still be set below.
	q.reply.Value = make([]wire.ErrorCode, len(q.partitions))
	t.Respond(q.reply)
	if q.verifyOnly {
		for i, p := range q.partitions {
			if tx.status != ongoing || !tx.has(p) {
				q.reply.Value[i] = wire.TransactionAbortable
			}
		}
		return
	}

	if tx.status == ongoing && !slices.ContainsFunc(q.partitions, func(p Partition) bool { return !tx.has(p) }) {
		return // all partitions belong to the transaction already
	}

	next := *tx
	next.status, next.bumped, next.updatedMs = ongoing, false, t.NowMs
	if tx.status != ongoing {
		next.startMs = t.NowMs
		m.scheduleTimeout(q.id, int64(tx.timeoutMs))
	}

	next.partitions = slices.Concat(tx.partitions, q.partitions)
	slices.SortFunc(next.partitions, comparePartitions)
	next.partitions = slices.Compact(next.partitions)
	m.store(t, q.id, &next)
}
