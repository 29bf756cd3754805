package api

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// txnOffsetsAddFrom is the first version of TxnOffsetCommit that adds the group's partition to the
// transaction, as AddOffsetsToTxn does for older clients.
const txnOffsetsAddFrom = 5

// TxnOffsetCommit (key 28), versions 0–6.
//
//	v2  leader epochs
//	v3  flexible; the consumer's group membership (KIP-447)
//	v4  TRANSACTION_ABORTABLE
//	v5  no AddOffsetsToTxn before it (KIP-890)
//	v6  topic ids, STALE_MEMBER_EPOCH, GROUP_ID_NOT_FOUND (KIP-1319)
func (a *API) txnOffsetCommit(c *Call, req *wire.TxnOffsetCommitRequest) *wire.TxnOffsetCommitResponse {
	defer a.Groups.Use(req.GroupId, c.stateOwner())()
	if c.Version < txnOffsetsAddFrom && !a.verificationEnabled() {
		return a.Groups.TxnOffsetCommit(c.Version, req, func(int32) wire.ErrorCode { return wire.None })
	}

	return a.Groups.TxnOffsetCommit(c.Version, req, func(partition int32) wire.ErrorCode {
		codes := a.Verifier.Verify(txn.Addition{
			TransactionalID: req.TransactionalId,
			Producer:        txn.Producer{ID: req.ProducerId, Epoch: req.ProducerEpoch},
			Partitions:      []commitlog.TopicPartition{{Topic: metadata.OffsetsTopic, Partition: partition}},
			VerifyOnly:      c.Version < txnOffsetsAddFrom,
		})
		return unverifiedOffsetsCode(codes[0])
	})
}

// unverifiedOffsetsCode returns the error code for a transaction that could not be verified.
func unverifiedOffsetsCode(code wire.ErrorCode) wire.ErrorCode {
	if code == wire.None || isTransactionError(code) {
		return code
	}
	return wire.CoordinatorLoadInProgress // clients retry
}
