//go:build integration

package differential

import (
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The members of share groups use the topic b, which has one partition. Which partitions they get of a larger topic is arbitrary.

func shareGroupHeartbeat(c *call) wire.Request {
	c.useVersion(wire.APIKeyShareGroupHeartbeat)
	m := c.memberOf(share)
	epoch := c.heartbeatEpoch(m)
	req := &wire.ShareGroupHeartbeatRequest{
		GroupId: m.groupID, MemberId: mostly(c, m.id, m.id, ""), MemberEpoch: epoch, RackId: mostly(c, nil, new("rack"), new("")),
	}
	if (c.oneIn(4) || epoch == 0) != c.rarely() {
		req.SubscribedTopicNames = mostly(c, []string{c.prefix + "b"}, []string{c.prefix + "c"}, []string{})
	}
	lost := c.losesResponse()
	onResponse(c, func(resp *wire.ShareGroupHeartbeatResponse) {
		if !lost {
			m.learnEpoch(resp.ErrorCode, resp.MemberEpoch)
		}
	})
	return req
}

func shareGroupDescribe(c *call) wire.Request {
	c.useVersion(wire.APIKeyShareGroupDescribe)
	return &wire.ShareGroupDescribeRequest{GroupIds: c.groupIDs(), IncludeAuthorizedOperations: c.oneIn(2)}
}

// The types of acknowledgement.
const gap, accept, release, reject, renew = 0, 1, 2, 3, 4

// acknowledgements acknowledges the first range that the member has acquired or, rarely, other records.
func (c *call) acknowledgements(m *member, renewing bool, frequent int8) []wire.ShareFetchRequestAcknowledgementBatch {
	var b wire.ShareFetchRequestAcknowledgementBatch
	b.FirstOffset = int64(c.intN(4))
	b.LastOffset = b.FirstOffset + pick[int64](c, 0, 1, 2, -1)
	if !c.rarely() {
		if len(m.acquired) == 0 {
			return nil
		}
		b.FirstOffset = m.acquired[0].FirstOffset
		b.LastOffset = pick(c, m.acquired[0].LastOffset, m.acquired[0].LastOffset, b.FirstOffset)
		m.acquired[0].FirstOffset = b.LastOffset + 1
		if m.acquired[0].FirstOffset > m.acquired[0].LastOffset {
			m.acquired = m.acquired[1:]
		}
	}
	for range pick(c, 1, 1, mostly(c, b.LastOffset-b.FirstOffset+1, 0, 2)) {
		kind := pick[int8](c, accept, frequent, frequent, reject)
		if renewing {
			kind = pick(c, renew, kind)
		}
		b.AcknowledgeTypes = append(b.AcknowledgeTypes, mostly(c, kind, gap, renew, 5))
	}
	return []wire.ShareFetchRequestAcknowledgementBatch{b}
}

// acquire merges adjacent ranges, so that later requests do not depend on how a broker has grouped the records.
func (m *member) acquire(ranges []wire.ShareFetchResponseAcquiredRecords) {
	for _, r := range ranges {
		if last := len(m.acquired) - 1; last >= 0 && m.acquired[last].LastOffset+1 == r.FirstOffset {
			m.acquired[last].LastOffset = r.LastOffset
		} else {
			m.acquired = append(m.acquired, r)
		}
	}
}

func (m *member) learnSession(requested int32, code wire.ErrorCode) {
	switch code {
	case wire.None:
		m.sessionEpoch = requested + 1
	case wire.ShareSessionNotFound:
		m.sessionEpoch = 0
	}
}

func shareFetch(c *call) wire.Request {
	c.useVersion(wire.APIKeyShareFetch)
	m := c.memberOf(share)
	id := c.topicID(c.prefix + mostly(c, "b", "b", "b", "c"))
	req := &wire.ShareFetchRequest{
		GroupId: &m.groupID, MemberId: &m.id, ShareSessionEpoch: mostly(c, m.sessionEpoch, 0, -1, m.sessionEpoch+1),
		MaxWaitMs: int32(c.patience.Milliseconds()), MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: pick[int32](c, 500, 1, 3),
		BatchSize: pick[int32](c, 500, 500, 2), ShareAcquireMode: pick[int8](c, 0, 1), IsRenewAck: c.rarely(),
	}
	if req.ShareSessionEpoch == 0 && m.sessionEpoch > 0 {
		c.remarks = append(c.remarks, "replaces a session")
	}
	if req.IsRenewAck && !c.oneIn(8) {
		req.MaxWaitMs = 0
		req.MinBytes = 0
		req.MaxBytes = 0
		req.MaxRecords = 0
	}
	partition := wire.ShareFetchRequestFetchPartition{}
	if c.oneIn(2) {
		partition.AcknowledgementBatches = c.acknowledgements(m, req.IsRenewAck, pick[int8](c, accept, accept, reject, reject, release))
	}
	topics := []wire.ShareFetchRequestFetchTopic{{TopicId: id, Partitions: []wire.ShareFetchRequestFetchPartition{partition}}}
	req.Topics = mostly(c, topics, nil)
	if c.oneIn(2) && req.Topics == nil {
		req.ForgottenTopicsData = []wire.ShareFetchRequestForgottenTopic{{TopicId: id, Partitions: []int32{0}}}
	}
	onResponse(c, func(resp *wire.ShareFetchResponse) {
		m.learnSession(req.ShareSessionEpoch, resp.ErrorCode)
		m.ackFailed = m.ackFailed || req.IsRenewAck || resp.ErrorCode != wire.None || req.Topics == nil
		for _, topic := range resp.Responses {
			for _, p := range topic.Partitions {
				m.acquire(p.AcquiredRecords)
				m.ackFailed = m.ackFailed || p.AcknowledgeErrorCode != wire.None
			}
		}
	})
	return req
}

func shareAcknowledge(c *call) wire.Request {
	c.useVersion(wire.APIKeyShareAcknowledge)
	m := c.memberOf(share)
	req := &wire.ShareAcknowledgeRequest{
		GroupId: &m.groupID, MemberId: &m.id, ShareSessionEpoch: mostly(c, m.sessionEpoch, 0, -1, -1, m.sessionEpoch+1), IsRenewAck: c.oneIn(5),
	}
	partition := wire.ShareAcknowledgeRequestAcknowledgePartition{PartitionIndex: mostly[int32](c, 0, 1)}
	for _, b := range c.acknowledgements(m, req.IsRenewAck, release) {
		partition.AcknowledgementBatches = append(partition.AcknowledgementBatches, wire.ShareAcknowledgeRequestAcknowledgementBatch(b))
	}
	partitions := []wire.ShareAcknowledgeRequestAcknowledgePartition{partition}
	req.Topics = []wire.ShareAcknowledgeRequestAcknowledgeTopic{{TopicId: c.topicID(c.prefix + mostly(c, "b", "c")), Partitions: partitions}}
	onResponse(c, func(resp *wire.ShareAcknowledgeResponse) {
		m.learnSession(req.ShareSessionEpoch, resp.ErrorCode)
		m.ackFailed = m.ackFailed || req.IsRenewAck || len(resp.Responses) == 0 || resp.Responses[0].Partitions[0].ErrorCode != wire.None
	})
	return req
}

func closesShareSession(req wire.Request) bool {
	if fetch, ok := req.(*wire.ShareFetchRequest); ok {
		return fetch.ShareSessionEpoch == -1
	}
	return req.(*wire.ShareAcknowledgeRequest).ShareSessionEpoch == -1
}

func (c *call) shareTopic() string { return c.prefix + mostly(c, "b", "a", "c") }

func describeShareGroupOffsets(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeShareGroupOffsets)
	group := wire.DescribeShareGroupOffsetsRequestGroup{GroupId: c.groupID()}
	if c.oneIn(2) {
		group.Topics = []wire.DescribeShareGroupOffsetsRequestTopic{{TopicName: c.shareTopic(), Partitions: []int32{0}}}
	}
	return &wire.DescribeShareGroupOffsetsRequest{Groups: []wire.DescribeShareGroupOffsetsRequestGroup{group}}
}

func alterShareGroupOffsets(c *call) wire.Request {
	c.useVersion(wire.APIKeyAlterShareGroupOffsets)
	partitions := []wire.AlterShareGroupOffsetsRequestPartition{
		{PartitionIndex: mostly[int32](c, 0, 1, -1), StartOffset: mostly(c, int64(c.intN(3)), 100, -1)},
	}
	if partitions[0].StartOffset < 0 {
		c.remarks = append(c.remarks, "negative offset")
	}
	topics := []wire.AlterShareGroupOffsetsRequestTopic{{TopicName: c.shareTopic(), Partitions: partitions}}
	return &wire.AlterShareGroupOffsetsRequest{GroupId: c.groupID(), Topics: topics}
}

func deleteShareGroupOffsets(c *call) wire.Request {
	c.useVersion(wire.APIKeyDeleteShareGroupOffsets)
	topics := []wire.DeleteShareGroupOffsetsRequestTopic{{TopicName: c.shareTopic()}}
	return &wire.DeleteShareGroupOffsetsRequest{GroupId: c.groupID(), Topics: topics}
}
