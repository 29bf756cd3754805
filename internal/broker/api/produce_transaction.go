package api

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A batch that starts a transaction in its partition must first be verified with the transaction coordinator (KIP-890):
// Stage returns server.ErrNotReady, Prepare contacts the coordinator, and the request is staged again. From version 12,
// this also adds the partition to the transaction; older clients add it themselves.

// produceAddsPartitionsVersion is the first version that adds partitions to transactions.
const produceAddsPartitionsVersion = 12

// preparedProduce is the result of Prepare for the request that is staged next.
type preparedProduce struct {
	done     bool
	rejected []rejectedPart
}

type rejectedPart struct {
	part *replica.Partition
	code wire.ErrorCode
}

// prepared reports whether a transactional request can be staged: either Prepare has run for it, or none of its batches needs
// verification.
func (r *produceRun) prepared() bool {
	state := stateOf(r.conn)
	if state.prepared.done {
		return true
	}
	return len(r.api.unverifiedParts(&r.req, r)) == 0
}

// clearPrepared discards the result of Prepare once its request has been staged.
func (r *produceRun) clearPrepared() {
	if r.req.transactional != nil {
		stateOf(r.conn).prepared = preparedProduce{}
	}
}

// verificationEnabled reports whether transactions are verified
// (transaction.partition.verification.enable).
func (a *API) verificationEnabled() bool {
	value, _ := a.Config().Lookup("transaction.partition.verification.enable")
	return value != "false"
}

// transactional sets the options for a transactional batch, or returns why the transaction
// does not accept it.
func (r *produceRun) transactional(part *replica.Partition, records []byte, opts *replica.StageOptions) error {
	for _, rejected := range stateOf(r.conn).prepared.rejected {
		if rejected.part == part {
			// The producer will retry the batch, so its later ones must not overtake it.
			if rejected.code == wire.NotEnoughReplicas {
				part.RecordRejected(records, opts.NowMs)
			}
			return rejected.code
		}
	}

	opts.Guarded = r.req.version >= produceAddsPartitionsVersion || r.api.verificationEnabled()
	opts.FromZero = r.req.version >= produceAddsPartitionsVersion
	opts.AllAcks = opts.AllAcks || r.req.acks == acksOne // see promisedAcks
	return nil
}

// unverifiedPart is a partition in which a request would begin a transaction.
type unverifiedPart struct {
	part     *replica.Partition
	producer txn.Producer
}

// unverifiedParts returns the partitions in which a request would begin a transaction.
func (a *API) unverifiedParts(req *produceRequest, run *produceRun) []unverifiedPart {
	if req.version < produceAddsPartitionsVersion && !a.verificationEnabled() {
		return nil
	}

	var found []unverifiedPart
	for i := range req.topics {
		topic := &req.topics[i]
		for j := range req.parts[topic.first : topic.first+topic.count] {
			entry := &req.parts[topic.first+j]
			// Staging reports the errors of the batches that are skipped here.
			if !batch.ClaimsTransaction(entry.records) || req.check(topic, j) != nil {
				continue
			}
			part, err := run.find(topic, entry.index)
			if err != nil {
				continue
			}
			if id, epoch, needed := part.Guard(entry.records); needed {
				found = append(found, unverifiedPart{part, txn.Producer{ID: id, Epoch: epoch}})
			}
		}
	}
	return found
}

// Prepare implements server.Handler. It does all the waiting for which Stage has returned server.ErrNotReady.
func (a *API) Prepare(conn *server.Conn, frame []byte) error {
	begin := time.Now()
	defer func() { stateOf(conn).prepareTime = time.Since(begin) }()

	awaitHeld(conn)
	if rule := stateOf(conn).fault.rule; rule != nil {
		prepareFault(conn, rule)
	}

	// This run stages nothing. It only parses the request, and finds and authorizes its partitions.
	run := &produceRun{api: a, conn: conn, image: a.Image()}
	req := &run.req
	if err := run.reserve(frame); err != nil {
		return err
	}
	if req.transactional == nil {
		return nil // the request was only held by its memory, its quota or a fault
	}

	prepared := preparedProduce{done: true}
	parts := a.unverifiedParts(req, run)
	for len(parts) > 0 {
		producer, some := parts[0].producer, parts
		rest := slices.IndexFunc(parts, func(u unverifiedPart) bool { return u.producer != producer })
		parts = nil
		if rest >= 0 { // clients do not mix producers in one request
			some, parts = some[:rest], some[rest:]
		}
		a.verify(req, producer, some, &prepared)
	}
	stateOf(conn).prepared = prepared
	return nil
}

// verify checks with the coordinator the partitions in which a producer starts its transaction.
func (a *API) verify(req *produceRequest, producer txn.Producer, parts []unverifiedPart, prepared *preparedProduce) {
	add := txn.Addition{TransactionalID: string(req.transactional), Producer: producer, VerifyOnly: req.version < produceAddsPartitionsVersion}
	for _, u := range parts {
		add.Partitions = append(add.Partitions, txn.Partition{Topic: u.part.Topic(), Number: u.part.Number()})
	}

	for i, code := range a.Verifier.Verify(add) {
		if code == wire.None {
			parts[i].part.Verified(producer.ID, producer.Epoch)
			continue
		}
		prepared.rejected = append(prepared.rejected, rejectedPart{parts[i].part, unverifiedCode(code, req.version)})
	}
}

// unverifiedCode returns the error code for a transaction that could not be verified.
// Producers do not expect coordinator errors, but retry after NOT_ENOUGH_REPLICAS.
func unverifiedCode(code wire.ErrorCode, version int16) wire.ErrorCode {
	if isTransactionError(code) {
		return produceErrorCode(version, code)
	}
	return wire.NotEnoughReplicas
}
