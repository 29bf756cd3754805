package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeTopicPartitions (key 75), version 0: describes topics with pagination (KIP-966). A response has at most
// max.request.partition.size.limit partitions, regardless of the requested limit.
func (a *API) describeTopicPartitions(c *Call, req *wire.DescribeTopicPartitionsRequest) *wire.DescribeTopicPartitionsResponse {
	resp := &wire.DescribeTopicPartitionsResponse{Topics: []wire.DescribeTopicPartitionsResponseTopic{}}
	page := &topicPage{c: c, view: brokerView{call: c}, resp: resp, remaining: a.partitionLimit(req)}
	if req.Cursor != nil {
		page.from, page.fromPartition = req.Cursor.TopicName, req.Cursor.PartitionIndex
	}

	for _, name := range page.names(req) {
		if !page.add(name) {
			break
		}
	}
	return resp
}

// partitionLimit returns the number of partitions on a page, which is at least 1.
func (a *API) partitionLimit(req *wire.DescribeTopicPartitionsRequest) int {
	limit := int(a.Config().Static.Int("max.request.partition.size.limit"))
	if n := int(req.ResponsePartitionLimit); n < limit {
		limit = n
	}
	return max(limit, 1)
}

// topicPage builds one response up to its partition limit.
type topicPage struct {
	c             *Call
	view          brokerView
	resp          *wire.DescribeTopicPartitionsResponse
	remaining     int
	from          string // first topic of this page
	fromPartition int32  // first partition of that topic
}

// names returns the topics to describe, sorted, starting at the cursor.
func (p *topicPage) names(req *wire.DescribeTopicPartitionsRequest) []string {
	var names []string
	if len(req.Topics) == 0 {
		for t := range p.c.Image.Topics() {
			if t.Name >= p.from {
				names = append(names, t.Name)
			}
		}
		return names
	}

	for i := range req.Topics {
		if name := req.Topics[i].Name; name >= p.from {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// add describes as much of a topic as fits in the page. If the page cannot hold all of it, add sets the next cursor and returns false.
func (p *topicPage) add(name string) bool {
	if p.remaining == 0 {
		p.resp.NextCursor = &wire.DescribeTopicPartitionsResponseCursor{TopicName: name}
		return false
	}

	row := wire.DescribeTopicPartitionsResponseTopic{
		Name: &name, IsInternal: metadata.InternalTopic(name), TopicAuthorizedOperations: noOperations,
		Partitions: []wire.DescribeTopicPartitionsResponsePartition{},
	}
	topic := p.c.Image.TopicByName(name)
	if topic == nil {
		row.ErrorCode = wire.UnknownTopicOrPartition
		if metadata.InvalidTopicNameReason(name) != "" {
			row.ErrorCode = wire.InvalidTopicException
		}
		p.resp.Topics = append(p.resp.Topics, row)
		return true
	}

	row.TopicId, row.TopicAuthorizedOperations = topic.ID, allOperations(topicOperations)

	first := int32(0)
	if name == p.from {
		first = max(p.fromPartition, 0)
	}
	end := min(int(first)+p.remaining, topic.PartitionCount())
	for i := int(first); i < end; i++ {
		row.Partitions = append(row.Partitions, p.partition(int32(i), topic.Partition(int32(i))))
		p.remaining--
	}
	p.resp.Topics = append(p.resp.Topics, row)

	if end < topic.PartitionCount() {
		p.resp.NextCursor = &wire.DescribeTopicPartitionsResponseCursor{TopicName: name, PartitionIndex: int32(end)}
		return false
	}
	return true
}

func (p *topicPage) partition(index int32, part *metadata.Partition) wire.DescribeTopicPartitionsResponsePartition {
	row := wire.DescribeTopicPartitionsResponsePartition{
		PartitionIndex: index, LeaderId: part.Leader, LeaderEpoch: part.LeaderEpoch,
		ReplicaNodes: part.Replicas, IsrNodes: part.ISR,
		EligibleLeaderReplicas: orEmpty(part.ELR), LastKnownElr: orEmpty(part.LastKnownELR),
		OfflineReplicas: p.view.offlineReplicas(part),
	}
	if code := p.view.leaderError(part); code != wire.None {
		row.ErrorCode, row.LeaderId = code, -1 // no leader
	}
	return row
}

// orEmpty returns ids, or an empty list instead of a null one.
func orEmpty(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}
