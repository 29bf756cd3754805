package api

// InitProducerId (key 22), versions 0–5.
//
//	v2  flexible
//	v3  the producer's current id and epoch (KIP-360)
//	v4  PRODUCER_FENCED
//	v5  TRANSACTION_ABORTABLE (KIP-890)
//
// Version 6 (two-phase commit, KIP-939) is unstable in Kafka and not supported. A producer without a transactional ID
// always gets a new producer ID with epoch 0, regardless of its previous ID.

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	noProducerID    = -1
	noProducerEpoch = -1
)

func (a *API) initProducerID(c *Call, req *wire.InitProducerIdRequest) *wire.InitProducerIdResponse {
	resp := &wire.InitProducerIdResponse{}
	resp.SetDefaults()
	resp.ProducerEpoch = noProducerEpoch

	switch {
	case (req.ProducerId == noProducerID) != (req.ProducerEpoch == noProducerEpoch): // a producer sends both or neither
		resp.ErrorCode = wire.InvalidRequest
	case req.TransactionalId != nil && *req.TransactionalId == "":
		resp.ErrorCode = wire.InvalidRequest
	case req.TransactionalId != nil:
		defer a.Transactions.Use(*req.TransactionalId, c.stateOwner())()
		producer, code := a.Transactions.InitProducerID(connectionNumber(c), *req.TransactionalId, req.TransactionTimeoutMs,
			txn.Producer{ID: req.ProducerId, Epoch: req.ProducerEpoch})
		resp.ErrorCode = code
		if code == wire.None {
			resp.ProducerId, resp.ProducerEpoch = producer.ID, producer.Epoch
		}
	default:
		id, err := a.ProducerIDs.Next()
		if err != nil {
			a.log.Warn("Failed to allocate a producer ID", "err", err)
			resp.ErrorCode = wire.CoordinatorLoadInProgress // clients retry
			break
		}
		resp.ProducerId, resp.ProducerEpoch = id, 0
	}
	return resp
}
