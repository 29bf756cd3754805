package group

import "github.com/brolga-io/brolga/internal/model/wire"

// ShareGroupDescribe returns the state, members and assignments of share groups (version 1). A group of another type
// gets GROUP_ID_NOT_FOUND, like a missing group, but with a different message. The caller fills in the authorized
// operations.
func (c *Coordinator) ShareGroupDescribe(req *wire.ShareGroupDescribeRequest) *wire.ShareGroupDescribeResponse {
	groups := describeEach(c, req.GroupIds, rejectEmptyID, (*machine).describeShareGroup, newShareDescription)
	return &wire.ShareGroupDescribeResponse{Groups: groups}
}

func newShareDescription(id string, code wire.ErrorCode) *wire.ShareGroupDescribeResponseDescribedGroup {
	d := &wire.ShareGroupDescribeResponseDescribedGroup{}
	d.SetDefaults()
	d.GroupId, d.ErrorCode = id, code
	return d
}

func (m *machine) describeShareGroup(id string) *wire.ShareGroupDescribeResponseDescribedGroup {
	described := newShareDescription(id, wire.None)
	group := m.shareGroup(id)
	if group == nil {
		message := "Group " + id + " not found."
		if m.groupKind(id) != nil {
			message = "Group " + id + " is not a share group."
		}
		described.ErrorCode, described.ErrorMessage = wire.GroupIdNotFound, &message
		return described
	}

	described.GroupState = group.status().state
	described.GroupEpoch = group.epoch
	described.AssignmentEpoch = group.targetEpoch
	described.AssignorName = "simple"
	if len(group.members) == 0 {
		described.AssignmentEpoch = group.epoch // an empty group's assignment is always up to date
	}

	topics := m.topics()
	for _, mem := range group.sortedMembers() {
		row := wire.ShareGroupDescribeResponseMember{
			MemberId: mem.id, RackId: mem.meta.RackId, MemberEpoch: mem.current.epoch,
			ClientId: mem.meta.ClientId, ClientHost: mem.meta.ClientHost, SubscribedTopicNames: mem.meta.SubscribedTopicNames,
		}
		for id, partitions := range mem.current.partitions.topics {
			if topic, ok := topics.TopicByID(id); ok {
				row.Assignment.TopicPartitions = append(row.Assignment.TopicPartitions,
					wire.ShareGroupDescribeResponseTopicPartitions{TopicId: id, TopicName: topic.Name, Partitions: partitions.numbers()})
			}
		}
		described.Members = append(described.Members, row)
	}
	return described
}
