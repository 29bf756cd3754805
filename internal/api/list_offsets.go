package api

// ListOffsets (key 2), versions 1–11.
//
//	v2   isolation level
//	v4   leader epochs (KIP-320)
//	v5   OFFSET_NOT_AVAILABLE instead of LEADER_NOT_AVAILABLE
//	v6   flexible
//	v7   -3, the record with the largest timestamp (KIP-734)
//	v8   -4, the start of the local log (KIP-405)
//	v9   -5, the last tiered offset (KIP-1005)
//	v10  timeout for remote lookups
//	v11  -6, the first offset not tiered yet (KIP-1023)
//
// Difference from Kafka: an unknown isolation level is INVALID_REQUEST.

import (
	"github.com/brolga-io/brolga/internal/replica"
	"github.com/brolga-io/brolga/internal/wire"
)

// consumerReplicaID is the replica ID of clients that are not brokers.
const consumerReplicaID = -1

// timestampServed reports whether a version supports a special timestamp.
func timestampServed(timestamp int64, version int16) bool {
	switch timestamp {
	case replica.LatestTimestamp, replica.EarliestTimestamp:
		return true
	case replica.MaxTimestamp:
		return version >= 7
	case replica.EarliestLocalTimestamp:
		return version >= 8
	case replica.LatestTieredTimestamp:
		return version >= 9
	case replica.EarliestPendingUploadTimestamp:
		return version >= 11
	}
	return timestamp >= 0
}

func (a *API) listOffsets(c *Call, req *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	twice := duplicateOffsets(req)
	resp := &wire.ListOffsetsResponse{}
	resp.SetDefaults()
	for i := range req.Topics {
		t := &req.Topics[i]
		topic := wire.ListOffsetsResponseListOffsetsTopicResponse{Name: t.Name}
		for j := range t.Partitions {
			q := &t.Partitions[j]
			var result wire.ListOffsetsResponseListOffsetsPartitionResponse
			result.SetDefaults()
			result.PartitionIndex = q.PartitionIndex
			if twice[topicPartition{t.Name, q.PartitionIndex}] {
				result.ErrorCode = wire.InvalidRequest
			} else {
				a.listOffset(c, req, t.Name, q, &result)
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// ListOffsets handles an in-process request for partitions that this broker leads.
func (a *API) ListOffsets(req *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	return a.listOffsets(&Call{Version: listOffsetsVersion, Image: a.Image()}, req)
}

// listOffsetsVersion is the highest supported version.
const listOffsetsVersion = 11

// listOffset looks up the requested offset of one partition.
func (a *API) listOffset(c *Call, req *wire.ListOffsetsRequest, topic string,
	q *wire.ListOffsetsRequestListOffsetsPartition, result *wire.ListOffsetsResponseListOffsetsPartitionResponse) {
	switch {
	case !timestampServed(q.Timestamp, c.Version):
		result.ErrorCode = wire.UnsupportedVersion
		return
	case req.IsolationLevel != readUncommitted && req.IsolationLevel != readCommitted:
		result.ErrorCode = wire.InvalidRequest
		return
	}
	p, err := a.Replicas.Find(c.Image, topic, q.PartitionIndex)
	if err == nil {
		var found replica.FoundOffset
		found, err = p.OffsetFor(replica.OffsetQuery{
			Timestamp:     q.Timestamp,
			LeaderEpoch:   q.CurrentLeaderEpoch,
			CommittedOnly: req.IsolationLevel == readCommitted,
			ToLogEnd:      req.ReplicaId != consumerReplicaID,
		})
		result.Offset, result.Timestamp, result.LeaderEpoch = found.Offset, found.Timestamp, found.LeaderEpoch
	}
	result.ErrorCode = errorCode(err)
}

type topicPartition struct {
	topic     string
	partition int32
}

// duplicateOffsets returns the partitions that are requested more than once.
func duplicateOffsets(req *wire.ListOffsetsRequest) map[topicPartition]bool {
	seen := make(map[topicPartition]bool)
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			tp := topicPartition{req.Topics[i].Name, req.Topics[i].Partitions[j].PartitionIndex}
			_, again := seen[tp]
			seen[tp] = again
		}
	}
	return seen
}
