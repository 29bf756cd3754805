package api

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// A batch that starts a transaction in its partition must first be verified with the transaction coordinator (KIP-890):
// Stage returns server.ErrNotReady, Prepare contacts the coordinator, and the request is staged again. From version 12,
// this also adds the partition to the transaction; older clients add it themselves.

// produceAddsPartitionsVersion is the first version that adds partitions to transactions.
const produceAddsPartitionsVersion = 12

// preparedProduce is the result of Prepare for the request that is staged next.
type preparedProduce struct {
	done     bool
	rejected []rejectedPartition
}

// rejectedPartition is a partition for which the verification has failed.
type rejectedPartition struct {
	part *replica.Partition
	code wire.ErrorCode
}

// readyToStage reports whether a transactional request can be staged: either Prepare has run for it, or none of its batches needs
// verification.
func (r *produceRun) readyToStage() bool {
	state := stateOf(r.conn)
	if state.prepared.done {
		return true
	}
	return len(r.api.unverifiedPartitions(&r.req, r)) == 0
}

// clearPrepared discards the result of Prepare once its request has been staged.
func (r *produceRun) clearPrepared() {
	if r.req.transactionalID != nil {
		stateOf(r.conn).prepared = preparedProduce{}
	}
}

// verificationEnabled reports whether transactions are verified
// (transaction.partition.verification.enable).
func (a *API) verificationEnabled() bool {
	value, _ := a.Config().Lookup("transaction.partition.verification.enable")
	return value != "false"
}

// admitTransactional sets the options for a batch of a transactional request, or returns why the transaction does not accept it.
func (r *produceRun) admitTransactional(part *replica.Partition, records []byte, opts *replica.StageOptions) error {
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

// unverifiedPartition is a partition in which a request would begin a transaction.
type unverifiedPartition struct {
	part     *replica.Partition
	producer txn.Producer
}

// unverifiedPartitions returns the partitions in which a request would begin a transaction.
func (a *API) unverifiedPartitions(req *produceRequest, run *produceRun) []unverifiedPartition {
	if req.version < produceAddsPartitionsVersion && !a.verificationEnabled() {
		return nil
	}

	var found []unverifiedPartition
	for i := range req.topics {
		topic := &req.topics[i]
		for j := range req.partitions[topic.first : topic.first+topic.count] {
			entry := &req.partitions[topic.first+j]
			// Staging reports the errors of the batches that are skipped here.
			if !batch.ClaimsTransaction(entry.records) || req.check(topic, j) != nil {
				continue
			}
			part, err := run.find(topic, entry.index)
			if err != nil {
				continue
			}
			if id, epoch, needed := part.BeginVerification(entry.records); needed {
				found = append(found, unverifiedPartition{part, txn.Producer{ID: id, Epoch: epoch}})
			}
		}
	}
	return found
}

// Prepare implements server.Handler. It does all the waiting for which Stage has returned server.ErrNotReady.
func (a *API) Prepare(conn *server.Conn, frame []byte) error {
	if wire.NewReader(frame).Int16() == wire.APIKeyOffsetCommit {
		return nil // it only needed a run of its own
	}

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
	if req.transactionalID == nil {
		return nil // the request was only held by its memory, its quota or a fault
	}

	prepared := preparedProduce{done: true}
	parts := a.unverifiedPartitions(req, run)
	for len(parts) > 0 {
		// Clients do not mix producers in one request, so this normally takes all partitions at once.
		producer := parts[0].producer
		n := slices.IndexFunc(parts, func(u unverifiedPartition) bool { return u.producer != producer })
		if n < 0 {
			n = len(parts)
		}
		a.verify(req, producer, parts[:n], &prepared)
		parts = parts[n:]
	}
	stateOf(conn).prepared = prepared
	return nil
}

// verify checks with the coordinator the partitions in which a producer starts its transaction.
func (a *API) verify(req *produceRequest, producer txn.Producer, parts []unverifiedPartition, prepared *preparedProduce) {
	add := txn.Addition{
		TransactionalID: string(req.transactionalID),
		Producer:        producer,
		VerifyOnly:      req.version < produceAddsPartitionsVersion,
	}
	for _, u := range parts {
		add.Partitions = append(add.Partitions, commitlog.TopicPartition{Topic: u.part.Topic(), Partition: u.part.Number()})
	}

	for i, code := range a.Verifier.Verify(add) {
		if code == wire.None {
			parts[i].part.MarkVerified(producer.ID, producer.Epoch)
			continue
		}
		prepared.rejected = append(prepared.rejected, rejectedPartition{parts[i].part, unverifiedCode(code, req.version)})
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
