package sampler

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// The isolation levels of a ListOffsets request.
const (
	readUncommitted = 0
	readCommitted   = 1
)

// ListOffsets requests, for each partition, the first offset at or after a timestamp. The result has an entry for every
// requested partition, with Err set if the lookup failed.
func (s *Sampler) ListOffsets(
	ctx context.Context, isolation int8, want map[clusterinfo.TopicPartition]int64,
) map[clusterinfo.TopicPartition]clusterinfo.ListedOffset {
	found := make(map[clusterinfo.TopicPartition]clusterinfo.ListedOffset, len(want))

	// A lookup by timestamp may wait for the object store, so it has its own client. Negative values, such as AtEnd, are not times.
	remaining, client := want, s.Client
	for _, timestamp := range want {
		if timestamp >= 0 {
			client = s.SearchClient()
			break
		}
	}

	if m := s.Meta.Newest.Load(); m != nil && len(want) > maxRoutedPartitions && client == s.Client {
		remaining = s.listOffsetsAtLeaders(ctx, m, isolation, want, found)
	}
	if len(remaining) > 0 {
		for _, shard := range client.RequestSharded(ctx, newListOffsetsRequest(isolation, remaining)) {
			addListedOffsets(found, shard)
		}
	}

	for p := range want {
		if _, ok := found[p]; !ok {
			found[p] = clusterinfo.ListedOffset{Offset: -1, Timestamp: -1, Err: kerr.UnknownTopicOrPartition}
		}
	}
	return found
}

// maxRoutedPartitions is the size of the largest ListOffsets request that the client library routes. It fetches the
// metadata of all requested topics first, which costs more than the request itself.
const maxRoutedPartitions = 500

// listOffsetsAtLeaders sends requests to the leaders in meta and adds the results to found. It returns the part of want for
// which meta has no leader or the wrong one.
func (s *Sampler) listOffsetsAtLeaders(
	ctx context.Context, meta *clusterinfo.Metadata, isolation int8, want map[clusterinfo.TopicPartition]int64,
	found map[clusterinfo.TopicPartition]clusterinfo.ListedOffset,
) map[clusterinfo.TopicPartition]int64 {
	byLeader, remaining := map[int32]map[clusterinfo.TopicPartition]int64{}, map[clusterinfo.TopicPartition]int64{}
	for p, timestamp := range want {
		t := meta.Topics[p.Topic]
		if t == nil || p.Partition < 0 || int(p.Partition) >= len(t.Partitions) || t.Partitions[p.Partition].Leader < 0 {
			remaining[p] = timestamp
			continue
		}
		leader := t.Partitions[p.Partition].Leader
		if byLeader[leader] == nil {
			byLeader[leader] = make(map[clusterinfo.TopicPartition]int64, len(want)/max(1, meta.Online()))
		}
		byLeader[leader][p] = timestamp
	}

	shards := make(chan kgo.ResponseShard, len(byLeader))
	for leader, part := range byLeader {
		go func() {
			shard := kgo.ResponseShard{Req: newListOffsetsRequest(isolation, part)}
			shard.Resp, shard.Err = s.Client.Broker(int(leader)).RetriableRequest(ctx, shard.Req)
			shards <- shard
		}()
	}
	for range byLeader {
		addListedOffsets(found, <-shards)
	}

	for p, l := range found {
		if errors.Is(l.Err, kerr.NotLeaderForPartition) {
			remaining[p] = want[p]
		}
	}
	return remaining
}

func newListOffsetsRequest(isolation int8, want map[clusterinfo.TopicPartition]int64) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.IsolationLevel = isolation
	req.TimeoutMillis = int32(readPatience.Milliseconds())

	index := make(map[string]int, len(want))
	for p, timestamp := range want {
		i, ok := index[p.Topic]
		if !ok {
			i = len(req.Topics)
			index[p.Topic] = i
			req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.Topic})
		}
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Partition, partition.Timestamp = p.Partition, timestamp
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, partition)
	}
	return req
}

// addListedOffsets adds one broker's results to found or, if its request failed, the error for each partition in it.
func addListedOffsets(found map[clusterinfo.TopicPartition]clusterinfo.ListedOffset, shard kgo.ResponseShard) {
	if shard.Err != nil {
		for _, t := range shard.Req.(*kmsg.ListOffsetsRequest).Topics {
			for _, p := range t.Partitions {
				at := clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}
				found[at] = clusterinfo.ListedOffset{Offset: -1, Timestamp: -1, Err: shard.Err}
			}
		}
		return
	}
	for _, t := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
		for _, p := range t.Partitions {
			at := clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			found[at] = clusterinfo.ListedOffset{Offset: p.Offset, Timestamp: p.Timestamp, Err: kerr.ErrorForCode(p.ErrorCode)}
		}
	}
}

// TopicBounds requests the bounds of the given partitions. With read_committed, the end is the last stable offset.
func (s *Sampler) TopicBounds(ctx context.Context, topic string, partitions []int32, isolation int8) (map[int32]clusterinfo.Bounds, error) {
	starts, ends := map[clusterinfo.TopicPartition]int64{}, map[clusterinfo.TopicPartition]int64{}
	for _, p := range partitions {
		at := clusterinfo.TopicPartition{Topic: topic, Partition: p}
		starts[at], ends[at] = clusterinfo.AtStart, clusterinfo.AtEnd
	}

	first := s.ListOffsets(ctx, isolation, starts)
	last := s.ListOffsets(ctx, isolation, ends)

	all := map[int32]clusterinfo.Bounds{}
	for _, p := range partitions {
		at := clusterinfo.TopicPartition{Topic: topic, Partition: p}
		start, end := first[at], last[at]
		if start.Err != nil {
			return nil, failure.OfPartition(topic, p, start.Err)
		}
		if end.Err != nil {
			return nil, failure.OfPartition(topic, p, end.Err)
		}
		all[p] = clusterinfo.Bounds{Start: start.Offset, End: end.Offset}
	}
	return all, nil
}
