package api

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// connectionNumber returns the sequence number of the client's connection, for the coordinator. In the old transaction
// protocol, epochs do not distinguish consecutive transactions, but a later connection has a higher number.
func connectionNumber(c *Call) uint64 { return stateOf(c.Conn).number }

// partitionsToAdd converts the topics of a request and returns which of their partitions do not
// exist, in the same order.
func (a *API) partitionsToAdd(
	c *Call, id string, producer txn.Producer, topics []wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic,
) (add txn.Addition, missing []bool, anyMissing bool) {
	add = txn.Addition{TransactionalID: id, Producer: producer}
	for i := range topics {
		topic := c.Image.TopicByName(topics[i].Name)
		for _, number := range topics[i].Partitions {
			unknown := topic == nil || topic.Partition(number) == nil
			add.Partitions = append(add.Partitions, commitlog.TopicPartition{Topic: topics[i].Name, Partition: number})
			missing = append(missing, unknown)
			anyMissing = anyMissing || unknown
		}
	}
	return add, missing, anyMissing
}

// isTransactionError reports whether a verification failed because of the producer or its
// transaction, and not because of the coordinator.
func isTransactionError(code wire.ErrorCode) bool {
	switch code {
	case wire.ProducerFenced, wire.InvalidProducerEpoch, wire.InvalidProducerIdMapping, wire.InvalidTxnState,
		wire.TransactionAbortable, wire.ConcurrentTransactions:
		return true
	}
	return false
}
