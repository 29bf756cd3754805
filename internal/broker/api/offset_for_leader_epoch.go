package api

// OffsetForLeaderEpoch (key 23), versions 2–4.
//
//	v3  the replica id of the sender, -2 for clients
//	v4  flexible
//
// Clients use it to find out whether the log was truncated below their position (KIP-320).

import "github.com/brolga-io/brolga/internal/model/wire"

func (a *API) offsetForLeaderEpoch(c *Call, req *wire.OffsetForLeaderEpochRequest) *wire.OffsetForLeaderEpochResponse {
	resp := &wire.OffsetForLeaderEpochResponse{}
	resp.SetDefaults()
	for i := range req.Topics {
		requested := &req.Topics[i]
		topic := wire.OffsetForLeaderEpochResponseOffsetForLeaderTopicResult{Topic: requested.Topic}
		for j := range requested.Partitions {
			entry := &requested.Partitions[j]
			var result wire.OffsetForLeaderEpochResponseEpochEndOffset
			result.SetDefaults()
			result.Partition = entry.Partition

			part, err := a.Replicas.Find(c.Image, requested.Topic, entry.Partition)
			switch {
			case err != nil: // reported below
			case req.ReplicaId < 0:
				result.LeaderEpoch, result.EndOffset, err = part.EndOfEpochForConsumer(entry.CurrentLeaderEpoch, entry.LeaderEpoch)
			default:
				result.LeaderEpoch, result.EndOffset, err = part.EndOfEpoch(entry.CurrentLeaderEpoch, entry.LeaderEpoch)
			}
			result.ErrorCode = errorCode(err)
			topic.Partitions = append(topic.Partitions, result)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
