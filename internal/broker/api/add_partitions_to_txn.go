package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// AddPartitionsToTxn (key 24), versions 0–5.
//
//	v2  PRODUCER_FENCED
//	v3  flexible
//	v4  batched transactions, for requests from partition leaders (KIP-890)
//	v5  TRANSACTION_ABORTABLE
//
// If any partition does not exist, none is added, as in Kafka.
func (a *API) addPartitionsToTxn(c *Call, req *wire.AddPartitionsToTxnRequest) *wire.AddPartitionsToTxnResponse {
	if c.Version >= addPartitionsForLeaders {
		return a.AddPartitionsForLeaders(req)
	}

	resp := &wire.AddPartitionsToTxnResponse{}
	producer := txn.Producer{ID: req.V3AndBelowProducerId, Epoch: req.V3AndBelowProducerEpoch}
	add, missing, anyMissing := a.partitionsToAdd(c, req.V3AndBelowTransactionalId, producer, req.V3AndBelowTopics)
	code := wire.OperationNotAttempted
	if !anyMissing {
		code = a.Transactions.AddPartitions(connectionNumber(c), add)
		if code == txn.Stale {
			return nil // closes the connection, which the producer has replaced
		}
	}

	codes := slices.Repeat([]wire.ErrorCode{code}, len(missing))
	resp.ResultsByTopicV3AndBelow = addedResults(req.V3AndBelowTopics, missing, codes)
	return resp
}

// addPartitionsForLeaders is the first version that batches transactions and is sent by brokers.
const addPartitionsForLeaders = 4

// AddPartitionsForLeaders adds or verifies partitions on behalf of their leaders.
func (a *API) AddPartitionsForLeaders(req *wire.AddPartitionsToTxnRequest) *wire.AddPartitionsToTxnResponse {
	resp := &wire.AddPartitionsToTxnResponse{
		ResultsByTransaction: make([]wire.AddPartitionsToTxnResponseAddPartitionsToTxnResult, len(req.Transactions)),
	}
	c := &Call{Image: a.Image()}

	var adds []txn.Addition
	var positions []int // for each addition, the index of its transaction in the request
	for i := range req.Transactions {
		transaction, result := &req.Transactions[i], &resp.ResultsByTransaction[i]
		result.TransactionalId = transaction.TransactionalId
		producer := txn.Producer{ID: transaction.ProducerId, Epoch: transaction.ProducerEpoch}
		add, missing, anyMissing := a.partitionsToAdd(c, transaction.TransactionalId, producer, transaction.Topics)
		if anyMissing {
			codes := slices.Repeat([]wire.ErrorCode{wire.OperationNotAttempted}, len(missing))
			result.TopicResults = addedResults(transaction.Topics, missing, codes)
			continue
		}

		add.VerifyOnly = transaction.VerifyOnly
		adds = append(adds, add)
		positions = append(positions, i)
	}

	for i, codes := range a.Transactions.AddForLeaders(adds) {
		transaction := &req.Transactions[positions[i]]
		noneMissing := make([]bool, len(codes))
		resp.ResultsByTransaction[positions[i]].TopicResults = addedResults(transaction.Topics, noneMissing, codes)
	}
	return resp
}

// addedResults builds the results of all partitions, in the order of the request. missing and codes have one element for each partition,
// and a missing partition gets UNKNOWN_TOPIC_OR_PARTITION instead of its code.
func addedResults(
	topics []wire.AddPartitionsToTxnRequestAddPartitionsToTxnTopic, missing []bool, codes []wire.ErrorCode,
) []wire.AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult {
	results := make([]wire.AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult, len(topics))
	next := 0
	for i := range topics {
		results[i].Name = topics[i].Name
		for _, number := range topics[i].Partitions {
			code := codes[next]
			if missing[next] {
				code = wire.UnknownTopicOrPartition
			}
			results[i].ResultsByPartition = append(results[i].ResultsByPartition,
				wire.AddPartitionsToTxnResponseAddPartitionsToTxnPartitionResult{PartitionIndex: number, PartitionErrorCode: code})
			next++
		}
	}
	return results
}
