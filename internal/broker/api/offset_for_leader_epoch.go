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
		t := &req.Topics[i]
		topic := wire.OffsetForLeaderEpochResponseOffsetForLeaderTopicResult{Topic: t.Topic}
		for j := range t.Partitions {
			q := &t.Partitions[j]
			var result wire.OffsetForLeaderEpochResponseEpochEndOffset
			result.SetDefaults()
			result.Partition = q.Partition

			p, err := a.Replicas.Find(c.Image, t.Topic, q.Partition)
			switch {
			case err != nil: // reported below
			case req.ReplicaId < 0:
				result.LeaderEpoch, result.EndOffset, err = p.EndOfEpochForConsumer(q.CurrentLeaderEpoch, q.LeaderEpoch)
			default:
				result.LeaderEpoch, result.EndOffset, err = p.EndOfEpoch(q.CurrentLeaderEpoch, q.LeaderEpoch)
			}
			result.ErrorCode = errorCode(err)
			topic.Partitions = append(topic.Partitions, result)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
