package api

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fakeCoordinator is another broker, which coordinates all transactions. It implements
// txn.Sender.
type fakeCoordinator struct {
	code      wire.ErrorCode
	requested []string
}

// AddPartitionsToTxn implements txn.Sender.
func (f *fakeCoordinator) AddPartitionsToTxn(_ int32, req *wire.AddPartitionsToTxnRequest) (*wire.AddPartitionsToTxnResponse, error) {
	resp := &wire.AddPartitionsToTxnResponse{}
	for i := range req.Transactions {
		q := &req.Transactions[i]
		codes := make([]wire.ErrorCode, 0, 1)
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				f.requested = append(f.requested, fmt.Sprintf("%s %s-%d verifyOnly=%v", q.TransactionalId, t.Name, p, q.VerifyOnly))
				codes = append(codes, f.code)
			}
		}
		resp.ResultsByTransaction = append(resp.ResultsByTransaction, wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult{
			TransactionalId: q.TransactionalId, TopicResults: addedResults(q.Topics, make([]bool, len(codes)), codes),
		})
	}
	return resp, nil
}

// WriteTxnMarkers implements txn.Sender.
func (f *fakeCoordinator) WriteTxnMarkers(int32, int32, *wire.WriteTxnMarkersRequest) (*wire.WriteTxnMarkersResponse, error) {
	return nil, errors.New("nobody sends markers")
}

func transactionalBatch(producerID int64, sequence int32) []byte {
	o := batch.NoProducer()
	o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = producerID, 0, sequence, true
	bld := batch.NewBuilder(o)
	bld.Append(recordMs, nil, []byte("v"))
	return bld.Build(nil)
}

// TestTransactionalProduceIsVerifiedWithCoordinator verifies that a partition accepts the first batch of a transaction
// only after checking with the coordinator, and later batches immediately.
func TestTransactionalProduceIsVerifiedWithCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		id := "tx"
		send := func(version int16, producer int64, sequence int32) wire.ErrorCode {
			req := produceTo("t", 0, -1, transactionalBatch(producer, sequence))
			req.TransactionalId = &id
			return b.client().produce(version, req).ErrorCode
		}
		if got := send(12, 1, 0); got != wire.NotEnoughReplicas { // a retriable error
			t.Errorf("without a coordinator: %s", got.Name())
		}
		b.topicOf(metadata.TransactionTopic, partitionRecord(metadata.TransactionTopic, 0, 2, 2))
		for version := int16(3); version <= 13; version++ {
			producer := int64(100 + version)
			b.coordinator = fakeCoordinator{code: wire.TransactionAbortable}
			want := wire.TransactionAbortable
			if version < 11 {
				want = wire.InvalidTxnState
			}
			if got := send(version, producer, 0); got != want {
				t.Errorf("version %d, refused by the coordinator: %s, want %s", version, got.Name(), want.Name())
			}
			b.coordinator = fakeCoordinator{}
			for sequence := range int32(3) {
				if got := send(version, producer, sequence); got != wire.None {
					t.Errorf("version %d, sequence %d: %s", version, sequence, got.Name())
				}
			}
			if want := fmt.Sprintf("[tx t-0 verifyOnly=%v]", version < 12); fmt.Sprint(b.coordinator.requested) != want {
				t.Errorf("version %d asked %v, want %s", version, b.coordinator.requested, want)
			}
		}
	})
}

// TestTransactionalBatchRequiresTransactionalID verifies that a batch with the transactional flag requires a transactional ID
// (CVE-2018-17196).
func TestTransactionalBatchRequiresTransactionalID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		for version := int16(3); version <= 13; version++ {
			req := produceTo("t", 0, 1, transactionalBatch(5, 0))
			if got := b.client().produce(version, req).ErrorCode; got != wire.TransactionalIdAuthorizationFailed {
				t.Errorf("version %d without transactional id: %v", version, got.Name())
			}
		}
	})
}
