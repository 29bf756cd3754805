package api

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeProducers (key 61), version 0 (KIP-664).
//
// Every replica reports the producers of its own log. Idempotent producers are included.
func (a *API) describeProducers(c *Call, req *wire.DescribeProducersRequest) *wire.DescribeProducersResponse {
	resp := &wire.DescribeProducersResponse{}
	resp.SetDefaults()
	for i := range req.Topics {
		t := &req.Topics[i]
		row := wire.DescribeProducersResponseTopicResponse{Name: t.Name}
		for _, number := range t.PartitionIndexes {
			row.Partitions = append(row.Partitions, a.producersOf(c, t.Name, number))
		}
		resp.Topics = append(resp.Topics, row)
	}
	return resp
}

// maxQuotedName exceeds the length of any valid topic name.
const maxQuotedName = 256

func (a *API) producersOf(c *Call, topic string, number int32) wire.DescribeProducersResponsePartitionResponse {
	row := wire.DescribeProducersResponsePartitionResponse{PartitionIndex: number}
	// Truncate the name, because the error message repeats it for each partition.
	if fault := metadata.InvalidTopicNameReason(topic[:min(len(topic), maxQuotedName)]); fault != "" {
		row.ErrorCode, row.ErrorMessage = wire.InvalidTopicException, &fault
		return row
	}
	if c.Image.TopicByName(topic) == nil {
		row.ErrorCode = wire.UnknownTopicOrPartition
		row.ErrorMessage = new(row.ErrorCode.Error())
		return row
	}

	part, err := a.Replicas.Find(c.Image, topic, number)
	if err != nil {
		row.ErrorCode = errorCode(err)
		return row
	}

	producers, err := part.Log().ActiveProducers()
	row.ErrorCode = errorCode(err)
	for _, producer := range producers {
		row.ActiveProducers = append(row.ActiveProducers, wire.DescribeProducersResponseProducerState{
			ProducerId: producer.ProducerID, ProducerEpoch: int32(producer.ProducerEpoch),
			LastSequence: producer.LastSequence, LastTimestamp: producer.LastTimestamp,
			CoordinatorEpoch: producer.CoordinatorEpoch, CurrentTxnStartOffset: producer.TxnStartOffset,
		})
	}
	return row
}
