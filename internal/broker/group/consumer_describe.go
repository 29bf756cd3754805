package group

import "github.com/brolga-io/brolga/internal/model/wire"

// Types of a member in ConsumerGroupDescribe (KIP-1099).
const (
	classicMemberType  = 0
	consumerMemberType = 1
)

// ConsumerGroupDescribe returns the state, members and assignments of consumer groups. It supports versions 0–1;
// version 1 adds each member's protocol. A group of another type gets GROUP_ID_NOT_FOUND, like a missing group, but
// with a different message. The caller fills in the authorized operations.
func (c *Coordinator) ConsumerGroupDescribe(req *wire.ConsumerGroupDescribeRequest) *wire.ConsumerGroupDescribeResponse {
	groups := describeEach(c, req.GroupIds, rejectEmptyID, (*machine).describeConsumerGroup, newConsumerDescription)
	return &wire.ConsumerGroupDescribeResponse{Groups: groups}
}

func newConsumerDescription(id string, code wire.ErrorCode) *wire.ConsumerGroupDescribeResponseDescribedGroup {
	d := &wire.ConsumerGroupDescribeResponseDescribedGroup{}
	d.SetDefaults()
	d.GroupId, d.ErrorCode = id, code
	return d
}

func (m *machine) describeConsumerGroup(id string) *wire.ConsumerGroupDescribeResponseDescribedGroup {
	described := newConsumerDescription(id, wire.None)
	group := m.consumerGroup(id)
	if group == nil {
		message := "Group " + id + " not found."
		if m.groupKind(id) != nil {
			message = "Group " + id + " is not a consumer group."
		}
		described.ErrorCode, described.ErrorMessage = wire.GroupIdNotFound, &message
		return described
	}

	change := group.groupChange(nil) // read-only
	described.GroupState = group.state()
	described.GroupEpoch = group.epoch
	described.AssignmentEpoch = group.targetEpoch
	described.AssignorName = change.assignorName()

	for _, mem := range group.sortedMembers() {
		meta := mem.meta
		row := wire.ConsumerGroupDescribeResponseMember{
			MemberId:             mem.id,
			InstanceId:           meta.InstanceId,
			RackId:               meta.RackId,
			MemberEpoch:          mem.current.epoch,
			ClientId:             meta.ClientId,
			ClientHost:           meta.ClientHost,
			SubscribedTopicNames: meta.SubscribedTopicNames,
			SubscribedTopicRegex: meta.SubscribedTopicRegex,
			// Partitions pending revocation are still owned.
			Assignment:       change.described(mem.current.partitions.with(mem.current.revoking)),
			TargetAssignment: change.described(mem.target),
			MemberType:       consumerMemberType,
		}
		if row.SubscribedTopicRegex == nil {
			row.SubscribedTopicRegex = new(string) // as in Kafka
		}
		if mem.usesClassic() {
			row.MemberType = classicMemberType
		}
		described.Members = append(described.Members, row)
	}
	return described
}

// described converts an assignment to its response form with topic names. Deleted topics are omitted.
func (c *groupChange) described(a assignment) wire.ConsumerGroupDescribeResponseAssignment {
	var out wire.ConsumerGroupDescribeResponseAssignment
	for id, partitions := range a.topics {
		if topic, ok := c.topics.TopicByID(id); ok {
			out.TopicPartitions = append(out.TopicPartitions, wire.ConsumerGroupDescribeResponseTopicPartitions{
				TopicId: id, TopicName: topic.Name, Partitions: partitions.numbers(),
			})
		}
	}
	return out
}
