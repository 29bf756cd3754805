package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// streamsType is the type of streams groups, and their protocol type.
const streamsType = "streams"

// notReadyState is the state of a streams group whose topics are missing or incorrectly partitioned.
const notReadyState = "NotReady"

// streamsGroup is a view of a streams group (KIP-1071) for the duration of one operation. It is a consumer group whose
// members are assigned tasks instead of partitions.
type streamsGroup struct{ *consumerGroup }

// streamsGroup returns the group if it is a streams group, or nil.
func (m *machine) streamsGroup(id string) *streamsGroup {
	if g := m.modernGroup(id); g != nil && g.streams != nil {
		return &streamsGroup{g}
	}
	return nil
}

// status implements groupKind.
func (g *streamsGroup) status() groupStatus {
	s := groupStatus{groupType: streamsType, protocolType: streamsType, state: g.state(), empty: len(g.members) == 0}
	if !s.empty && g.streams.validatedEpoch != g.streams.topology.Record.Epoch {
		s.state = notReadyState
	}
	return s
}

// subscribesTo implements groupKind. An empty group keeps its topology, but its offsets can be deleted and can expire.
func (g *streamsGroup) subscribesTo(topic string) bool {
	_, reads := g.streams.topology.Reader(topic)
	return reads && len(g.members) > 0
}

// tombstones implements groupKind.
func (g *streamsGroup) tombstones(b *tombstones) bool {
	return b.add(streamsGroupTombstones(g.consumerState)...)
}

// checkCommit implements groupKind. A member with an outdated epoch must have owned the active task that consumes the partition
// since that epoch.
func (g *streamsGroup) checkCommit(req *commitRequest) wire.ErrorCode {
	return g.checkMemberCommit(req, func(item *commitItem) topicPartition {
		id, reads := g.streams.topology.Reader(item.topic)
		if !reads {
			return topicPartition{number: -1} // no member has this task
		}
		return topicPartition{subtopologyKey(id), item.partition}
	})
}

// streamsSession is the soft state of a streams group that has members.
type streamsSession struct {
	// delayedUntilMs is when the initial rebalance delay ends, on the runtime's monotonic clock.
	delayedUntilMs int64
	// shutdownBy is the first member that has requested a shutdown of the application, or "".
	shutdownBy string
	// endpointEpoch changes whenever the endpoint information does. endpoints caches that information, or is nil.
	endpointEpoch int32
	endpoints     []wire.StreamsGroupHeartbeatResponseEndpointToPartitions
}

// endpointEpochShift reserves a range of endpoint information epochs for each leader epoch of the partition, so that a
// member does not mistake the information of the previous coordinator for current.
const endpointEpochShift = 20

// streamsSession returns the group's soft state and creates it if needed. endSession drops it with the last member.
func (m *machine) streamsSession(id string) *streamsSession {
	s := m.streamsSessions[id]
	if s == nil {
		s = &streamsSession{endpointEpoch: m.Shard.Epoch() << endpointEpochShift}
		m.streamsSessions[id] = s
	}
	return s
}

// forgetStreamsSession drops the soft state of a streams group that has no members left.
func (m *machine) forgetStreamsSession(id string) {
	if m.streamsSessions[id] != nil {
		if g := m.streamsGroup(id); g == nil || len(g.members) == 0 {
			delete(m.streamsSessions, id)
		}
	}
}

// initialDelayMs returns the remaining initial rebalance delay, which only streams groups have.
func (c *groupChange) initialDelayMs() int64 {
	if c.streams == nil || c.m.streamsSessions[c.id] == nil {
		return 0
	}
	return max(c.m.streamsSessions[c.id].delayedUntilMs-c.m.Runtime.MonotonicMs(), 0)
}

// streamsEpochBumped counts a rebalance. If topics have changed, so may the partitions that each endpoint has.
func (c *groupChange) streamsEpochBumped() {
	c.m.metrics.StreamsRebalances.Inc()
	if c.hash() != c.topicsHash && len(c.endpoints()) > 0 {
		c.endpointsChanged()
	}
}

// streamsMembersLeft completes the removal of members from a streams group.
func (c *groupChange) streamsMembersLeft(left []*consumerMember) {
	if c.count() == 0 {
		c.op.Append(c.records().targetEpoch(c.id, c.epoch, 0)) // the empty assignment is up to date
	}
	if slices.ContainsFunc(left, func(mem *consumerMember) bool { return mem.streams.UserEndpoint != nil }) {
		c.endpointsChanged()
	}
}

// endpointsChanged makes all members fetch the endpoint information with their next heartbeat.
func (c *groupChange) endpointsChanged() {
	s := c.m.streamsSession(c.id)
	invalidate := func() {
		s.endpointEpoch++
		s.endpoints = nil
	}

	invalidate()
	c.op.Then(func(err error) {
		if err != nil {
			invalidate() // the cache may include the rejected change
		}
	})
}

// endpoints returns the partitions of each member that has an endpoint for interactive queries. It is never nil.
func (c *groupChange) endpoints() []wire.StreamsGroupHeartbeatResponseEndpointToPartitions {
	session := c.m.streamsSession(c.id)
	if session.endpoints != nil {
		return session.endpoints
	}

	members := map[string]*consumerMember{}
	for mem := range c.each {
		if mem.streams.UserEndpoint != nil {
			members[mem.id] = mem
		}
	}

	session.endpoints = make([]wire.StreamsGroupHeartbeatResponseEndpointToPartitions, 0, len(members))
	for _, id := range slices.Sorted(maps.Keys(members)) {
		mem := members[id]
		session.endpoints = append(session.endpoints, wire.StreamsGroupHeartbeatResponseEndpointToPartitions{
			UserEndpoint:      wire.StreamsGroupHeartbeatResponseEndpoint(*mem.streams.UserEndpoint),
			ActivePartitions:  c.inputPartitions(mem.current.partitions, activeTask),
			StandbyPartitions: c.inputPartitions(mem.current.partitions, standbyTask),
		})
	}
	return session.endpoints
}

// inputPartitions returns the partitions that the tasks with the role consume.
func (c *groupChange) inputPartitions(tasks assignment, role taskRole) (list []wire.StreamsGroupHeartbeatResponseTopicPartition) {
	topo := c.streams.topology
	for _, s := range topo.bySubtopology(tasks, role) {
		subtopology := topo.byKey[s.tasks[0].as(activeTask).topic]
		for _, name := range topology.Inputs(subtopology) {
			topic, _ := c.topics.TopicByName(name)
			end, _ := slices.BinarySearchFunc(s.tasks, topic.Partitions, func(p assignedPartition, n int32) int { return int(p.number) - int(n) })
			if end > 0 { // the topic may have fewer partitions than the subtopology has tasks
				list = append(list, wire.StreamsGroupHeartbeatResponseTopicPartition{Topic: name, Partitions: s.tasks[:end].numbers()})
			}
		}
	}
	return list
}
