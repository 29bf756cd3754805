package api

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// endTxnBumpsEpochVersion is the first version of EndTxn that returns the producer ID and epoch for the next transaction.
const endTxnBumpsEpochVersion = 5

// EndTxn (key 26), versions 0–5.
//
//	v2  PRODUCER_FENCED
//	v3  flexible
//	v4  TRANSACTION_ABORTABLE
//	v5  the epoch is bumped after every transaction (KIP-890)
func (a *API) endTxn(c *Call, req *wire.EndTxnRequest) *wire.EndTxnResponse {
	resp := &wire.EndTxnResponse{}
	resp.SetDefaults()

	producer := txn.Producer{ID: req.ProducerId, Epoch: req.ProducerEpoch}
	bumpsEpoch := c.Version >= endTxnBumpsEpochVersion
	next, code := a.Transactions.End(connectionNumber(c), req.TransactionalId, producer, req.Committed, bumpsEpoch)
	if code == txn.Stale {
		return nil // closes the connection, which the producer has replaced
	}

	resp.ErrorCode = code
	if code == wire.None {
		resp.ProducerId, resp.ProducerEpoch = next.ID, next.Epoch
	}
	return resp
}
