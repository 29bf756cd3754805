package group

import (
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// Types of a member in ConsumerGroupDescribe (KIP-1099).
const (
	classicMember = 0
	newMember     = 1
)

// ConsumerGroupDescribe returns the state, the members and the assignments of groups with the
// consumer protocol (versions 0–1; 1: the protocol of each member). A group of another type gets
// the same error as a missing one, GROUP_ID_NOT_FOUND, with another message. The caller fills in
// the authorised operations.
func (c *Coordinator) ConsumerGroupDescribe(req *wire.ConsumerGroupDescribeRequest) *wire.ConsumerGroupDescribeResponse {
	type row = wire.ConsumerGroupDescribeResponseDescribedGroup
	waits := make([]*shard.Reply[*row], len(req.GroupIds))
	for i, id := range req.GroupIds {
		if id != "" {
			waits[i] = shard.Start(c.partitions, id, func(m *machine, t *shard.Turn, r *shard.Reply[*row]) {
				r.Value = m.describeConsumerGroup(id)
				t.Answer(r)
			})
		}
	}
	resp := &wire.ConsumerGroupDescribeResponse{Groups: make([]row, len(waits))}
	for i, w := range waits {
		described, code := (*row)(nil), wire.InvalidGroupId
		if w != nil {
			described, code = w.Wait()
		}
		if code != wire.None {
			described = newConsumerDescription(req.GroupIds[i])
			described.ErrorCode = code
		}
		resp.Groups[i] = *described
	}
	return resp
}

func newConsumerDescription(id string) *wire.ConsumerGroupDescribeResponseDescribedGroup {
	d := &wire.ConsumerGroupDescribeResponseDescribedGroup{}
	d.SetDefaults()
	d.GroupId = id
	return d
}

func (m *machine) describeConsumerGroup(id string) *wire.ConsumerGroupDescribeResponseDescribedGroup {
	d := newConsumerDescription(id)
	g := m.consumerGroup(id)
	if g == nil {
		message := "Group " + id + " not found."
		if m.kind(id) != nil {
			message = "Group " + id + " is not a consumer group."
		}
		d.ErrorCode, d.ErrorMessage = wire.GroupIdNotFound, &message
		return d
	}
	c := g.change(nil) // to look at
	d.GroupState, d.GroupEpoch, d.AssignmentEpoch, d.AssignorName = g.state(), g.epoch, g.targetEpoch, c.assignorName()
	for _, mem := range g.sortedMembers() {
		meta := mem.meta
		row := wire.ConsumerGroupDescribeResponseMember{
			MemberId: mem.id, InstanceId: meta.InstanceId, RackId: meta.RackId, MemberEpoch: mem.current.epoch,
			ClientId: meta.ClientId, ClientHost: meta.ClientHost, SubscribedTopicNames: meta.SubscribedTopicNames,
			SubscribedTopicRegex: meta.SubscribedTopicRegex,
			Assignment:           c.described(mem.current.partitions.with(mem.current.revoking)), // it still owns those
			TargetAssignment:     c.described(mem.target), MemberType: newMember,
		}
		if row.SubscribedTopicRegex == nil {
			row.SubscribedTopicRegex = new(string) // as in Kafka
		}
		if mem.speaksClassic() {
			row.MemberType = classicMember
		}
		d.Members = append(d.Members, row)
	}
	return d
}

// described names the topics of an assignment. One that was deleted is left out.
func (c *change) described(a assignment) wire.ConsumerGroupDescribeResponseAssignment {
	var told wire.ConsumerGroupDescribeResponseAssignment
	for id, partitions := range a.topics {
		if topic, ok := c.topics.TopicByID(id); ok {
			told.TopicPartitions = append(told.TopicPartitions, wire.ConsumerGroupDescribeResponseTopicPartitions{
				TopicId: id, TopicName: topic.Name, Partitions: partitions.numbers(),
			})
		}
	}
	return told
}
