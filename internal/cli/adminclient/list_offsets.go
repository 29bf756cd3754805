package adminclient

import (
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// The timestamps with a special meaning in ListOffsets.
const (
	LatestOffset                = -1
	EarliestOffset              = -2
	MaxTimestampOffset          = -3
	EarliestLocalOffset         = -4
	LatestTieredOffset          = -5
	EarliestPendingUploadOffset = -6
)

// ListedOffset is the result for a partition. The offset is -1 if there is none.
type ListedOffset struct {
	Offset int64
	Err    error
}

// ListOffsets returns each partition's offset for a timestamp, which is in Unix milliseconds or a
// special value such as LatestOffset. The error of a single partition is in its ListedOffset.
func (a *Client) ListOffsets(
	partitions []clusterinfo.TopicPartition, timestamp int64,
) (map[clusterinfo.TopicPartition]ListedOffset, error) {
	const readUncommitted = 0
	return a.ListOffsetsAt(partitions, timestamp, readUncommitted)
}

// ListOffsetsAt is like ListOffsets, with an isolation level. For level 1, read_committed, the
// latest offset is the last stable offset.
func (a *Client) ListOffsetsAt(
	partitions []clusterinfo.TopicPartition, timestamp int64, isolation int8,
) (map[clusterinfo.TopicPartition]ListedOffset, error) {
	offsets := make(map[clusterinfo.TopicPartition]ListedOffset, len(partitions))
	if len(partitions) == 0 {
		return offsets, nil
	}

	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = -1 // a client, not a follower
	req.IsolationLevel = isolation
	req.TimeoutMillis = int32(a.Timeout.Milliseconds())
	for topic, ids := range ByTopic(partitions) {
		rt := kmsg.NewListOffsetsRequestTopic()
		rt.Topic = topic
		for _, id := range ids {
			rp := kmsg.NewListOffsetsRequestTopicPartition()
			rp.Partition = id
			rp.Timestamp = timestamp
			rp.MaxNumOffsets = 1
			rp.CurrentLeaderEpoch = -1
			rt.Partitions = append(rt.Partitions, rp)
		}
		req.Topics = append(req.Topics, rt)
	}

	err := CallEach(a, "listOffsets", req, func(_ kgo.BrokerMetadata, resp *kmsg.ListOffsetsResponse) {
		for _, rt := range resp.Topics {
			for _, rp := range rt.Partitions {
				listed := ListedOffset{Offset: rp.Offset, Err: java.BrokerError(rp.ErrorCode, nil)}
				if len(rp.OldStyleOffsets) > 0 { // version 0 returns a list
					listed.Offset = rp.OldStyleOffsets[0]
				}
				offsets[clusterinfo.TopicPartition{Topic: rt.Topic, Partition: rp.Partition}] = listed
			}
		}
	})
	return offsets, err
}

// ByTopic groups partition numbers by topic, keeping their order.
func ByTopic(partitions []clusterinfo.TopicPartition) map[string][]int32 {
	m := map[string][]int32{}
	for _, tp := range partitions {
		m[tp.Topic] = append(m[tp.Topic], tp.Partition)
	}
	return m
}
