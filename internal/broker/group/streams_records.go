package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// streamsRecords are the records of streams groups. All have version 0 in Kafka 4.4.
type streamsRecords struct{ topology *streamsTopology }

func (r streamsRecords) epoch(c *groupChange) shard.Record {
	v := &wire.StreamsGroupMetadataValue{}
	v.SetDefaults()
	v.Epoch = c.epoch
	v.MetadataHash = c.hash()
	v.LastAssignmentConfigs = c.m.streamsConfig(c.id).assignmentConfigs()
	if r.topology.configure(c.topics).Problem == nil {
		v.ValidatedTopologyEpoch = r.topology.Record.Epoch
	}
	return encodeRecord(&wire.StreamsGroupMetadataKey{GroupId: c.id}, v)
}

func (streamsRecords) targetEpoch(group string, epoch int32, nowMs int64) shard.Record {
	return encodeRecord(&wire.StreamsGroupTargetAssignmentMetadataKey{GroupId: group},
		&wire.StreamsGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: nowMs})
}

func (r streamsRecords) target(group, member string, target assignment) shard.Record {
	v := &wire.StreamsGroupTargetAssignmentMemberValue{}
	v.ActiveTasks, v.StandbyTasks, v.WarmupTasks = taskLists[wire.StreamsGroupTargetAssignmentMemberValueTaskIds](r.topology, target)
	return encodeRecord(&wire.StreamsGroupTargetAssignmentMemberKey{GroupId: group, MemberId: member}, v)
}

func (streamsRecords) member(group string, mem *consumerMember) shard.Record {
	return encodeRecord(&wire.StreamsGroupMemberMetadataKey{GroupId: group, MemberId: mem.id}, mem.streams)
}

// streamsStateOffset is added to a memberState when it is stored, because Kafka numbers the states of streams group
// members from 1.
const streamsStateOffset = 1

type storedTasks = wire.StreamsGroupCurrentMemberAssignmentValueTaskIds

func (r streamsRecords) current(group, member string, current *memberAssignment) shard.Record {
	list := func(tasks assignment, role taskRole) (out []storedTasks) {
		for _, s := range r.topology.bySubtopology(tasks, role) {
			ids := storedTasks{SubtopologyId: s.id, Partitions: s.tasks.numbers(), AssignmentEpochs: []int32{}}
			if role == activeTask {
				for _, p := range s.tasks {
					ids.AssignmentEpochs = append(ids.AssignmentEpochs, p.since)
				}
			}
			out = append(out, ids)
		}
		return out
	}

	return encodeRecord(&wire.StreamsGroupCurrentMemberAssignmentKey{GroupId: group, MemberId: member},
		&wire.StreamsGroupCurrentMemberAssignmentValue{
			MemberEpoch: current.epoch, PreviousMemberEpoch: current.previousEpoch, State: int8(current.state) + streamsStateOffset,
			ActiveTasks: list(current.partitions, activeTask), ActiveTasksPendingRevocation: list(current.revoking, activeTask),
			StandbyTasks: list(current.partitions, standbyTask), StandbyTasksPendingRevocation: list(current.revoking, standbyTask),
			WarmupTasks: list(current.partitions, warmupTask), WarmupTasksPendingRevocation: list(current.revoking, warmupTask),
		})
}

// currentTasksOf decodes a member's current assignment. Missing assignment epochs default to the member epoch.
func currentTasksOf(value *wire.StreamsGroupCurrentMemberAssignmentValue) memberAssignment {
	// The lists are passed in the order of the taskRole values.
	decode := func(lists ...[]storedTasks) assignment {
		var tasks []assignedPartition
		for role, list := range lists {
			for _, ids := range list {
				key := subtopologyKey(ids.SubtopologyId)
				for i, number := range ids.Partitions {
					since := value.MemberEpoch
					if i < len(ids.AssignmentEpochs) {
						since = ids.AssignmentEpochs[i]
					}
					tasks = append(tasks, assignedPartition{topicPartition{key, number}.as(taskRole(role)), since})
				}
			}
		}
		return newAssignment(tasks)
	}

	a := memberAssignment{
		epoch: value.MemberEpoch, previousEpoch: value.PreviousMemberEpoch, state: memberState(value.State - streamsStateOffset),
		partitions: decode(value.ActiveTasks, value.StandbyTasks, value.WarmupTasks),
		revoking:   decode(value.ActiveTasksPendingRevocation, value.StandbyTasksPendingRevocation, value.WarmupTasksPendingRevocation),
	}
	if a.state < memberStable || a.state > unreleased {
		a.state = unrevoked // a state of a later Kafka release; the next heartbeat reconciles the member
	}
	return a
}

// memberTombstones returns the tombstones for a member. The metadata tombstone comes last, because replaying it removes
// the member.
func (streamsRecords) memberTombstones(group, member string) []shard.Record {
	return []shard.Record{
		encodeTombstone(&wire.StreamsGroupCurrentMemberAssignmentKey{GroupId: group, MemberId: member}),
		encodeTombstone(&wire.StreamsGroupTargetAssignmentMemberKey{GroupId: group, MemberId: member}),
		encodeTombstone(&wire.StreamsGroupMemberMetadataKey{GroupId: group, MemberId: member}),
	}
}

func topologyRecord(group string, t *streamsTopology) shard.Record {
	return encodeRecord(&wire.StreamsGroupTopologyKey{GroupId: group}, t.Record)
}

// streamsGroupTombstones returns the tombstones for a group and any remaining members, in Kafka's order.
func streamsGroupTombstones(c *consumerState) []shard.Record {
	var records []shard.Record
	for _, id := range slices.Sorted(maps.Keys(c.members)) {
		records = append(records, streamsRecords{}.memberTombstones(c.id, id)...)
	}
	return append(records,
		encodeTombstone(&wire.StreamsGroupTargetAssignmentMetadataKey{GroupId: c.id}),
		encodeTombstone(&wire.StreamsGroupMetadataKey{GroupId: c.id}),
		encodeTombstone(&wire.StreamsGroupTopologyKey{GroupId: c.id}))
}
