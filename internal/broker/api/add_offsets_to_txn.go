package api

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// AddOffsetsToTxn (key 25), versions 0–4.
//
//	v2  PRODUCER_FENCED
//	v3  flexible
//	v4  TRANSACTION_ABORTABLE
//
// It adds the partition of __consumer_offsets that stores the group's offsets to the transaction.
func (a *API) addOffsetsToTxn(c *Call, req *wire.AddOffsetsToTxnRequest) *wire.AddOffsetsToTxnResponse {
	resp := &wire.AddOffsetsToTxnResponse{}
	if c.Image.TopicByName(metadata.OffsetsTopic) == nil && a.createCoordinatorTopic(c, metadata.OffsetsTopic) == nil {
		resp.ErrorCode = wire.CoordinatorNotAvailable
		return resp
	}

	code := a.Transactions.AddPartitions(connectionNumber(c), txn.Addition{
		TransactionalID: req.TransactionalId,
		Producer:        txn.Producer{ID: req.ProducerId, Epoch: req.ProducerEpoch},
		Partitions:      []commitlog.TopicPartition{{Topic: metadata.OffsetsTopic, Partition: a.Groups.PartitionFor(req.GroupId)}},
	})
	if code == txn.Stale {
		return nil // closes the connection, which the producer has replaced
	}
	resp.ErrorCode = code
	return resp
}
