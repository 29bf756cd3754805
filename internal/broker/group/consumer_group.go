package group

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// consumerType is the type of consumer groups.
const consumerType = "consumer"

// consumerGroup is a view of a consumer group (KIP-848) for the duration of one operation. Share and streams groups are built on
// it. The members' soft state is in machine.sessions.
type consumerGroup struct {
	m *machine
	*consumerState
}

// consumerGroup returns the group if it is a consumer group, or nil.
func (m *machine) consumerGroup(id string) *consumerGroup {
	if g := m.modernGroup(id); g != nil && g.isConsumerGroup() {
		return g
	}
	return nil
}

// modernGroup returns the group if it is a consumer, share or streams group, or nil.
func (m *machine) modernGroup(id string) *consumerGroup {
	if stored := m.state.group(id); stored != nil && stored.consumer != nil {
		return &consumerGroup{m, stored.consumer}
	}
	return nil
}

// settings returns the group's current settings.
func (g *consumerGroup) settings() ConsumerGroupConfig {
	switch {
	case g.share != nil:
		return g.m.shareConfig(g.id)
	case g.streams != nil:
		return g.m.streamsConfig(g.id).ConsumerGroupConfig
	}
	return g.m.groupConfig(g.id)
}

// state returns Kafka's name for the group's state.
func (g *consumerGroup) state() string {
	switch {
	case len(g.members) == 0:
		return "Empty"
	case g.epoch > g.targetEpoch:
		return "Assigning"
	}

	for _, mem := range g.members {
		if mem.current.state != memberStable || mem.current.epoch != g.targetEpoch {
			return "Reconciling"
		}
	}
	return "Stable"
}

// status implements groupKind.
func (g *consumerGroup) status() groupStatus {
	return groupStatus{groupType: consumerType, protocolType: consumerProtocolType, state: g.state(), empty: len(g.members) == 0}
}

// idle implements groupKind.
func (g *consumerGroup) idle() bool { return len(g.members) == 0 }

// subscribesTo implements groupKind.
func (g *consumerGroup) subscribesTo(topic string) bool {
	return g.subscriptions[topic] > 0
}

// retainedSince implements groupKind.
func (g *consumerGroup) retainedSince(c *committedOffset) (int64, bool) { return c.commitMs, true }

// tombstones implements groupKind.
func (g *consumerGroup) tombstones(b *tombstones) bool {
	return b.add(consumerGroupTombstones(g.id, g.consumerState)...)
}

// firstEpochCommit is the first OffsetCommit version that supports STALE_MEMBER_EPOCH.
const firstEpochCommit = 9

// checkCommit implements groupKind.
func (g *consumerGroup) checkCommit(req *commitRequest) wire.ErrorCode {
	return g.checkMemberCommit(req, func(item *commitItem) topicPartition { return topicPartition{item.topicID, item.partition} })
}

// checkMemberCommit checks a commit against the member's epoch. That epoch may be outdated because a heartbeat response is
// in flight, so a commit with an older epoch is accepted for partitions that were already assigned in that epoch
// (KIP-1251). assigned returns the partition or task that the member must own to commit an item. As in Kafka, the instance ID
// is not checked: a static member that has been replaced is unknown.
func (g *consumerGroup) checkMemberCommit(req *commitRequest, assigned func(*commitItem) topicPartition) wire.ErrorCode {
	if req.generation < 0 && len(g.members) == 0 {
		return wire.None // an admin client, or a consumer that assigns its own partitions
	}
	mem := g.members[req.memberID]
	if mem == nil {
		return wire.UnknownMemberId
	}

	stale := wire.StaleMemberEpoch
	if mem.usesClassic() {
		stale = wire.IllegalGeneration
	}
	switch {
	case req.version < firstEpochCommit && !mem.usesClassic(): // TxnOffsetCommit is treated as the latest version
		return wire.UnsupportedVersion
	case req.generation == mem.current.epoch:
		return wire.None
	case req.generation > mem.current.epoch || req.generation < 0:
		return stale
	}

	// The epoch is outdated, so the member must have owned each partition since then. An item whose metadata is too large is not
	// stored, so it does not count.
	for i := range req.items {
		partition := assigned(&req.items[i])
		owned, ok := mem.current.partitions.find(partition)
		if !ok {
			owned, ok = mem.current.revoking.find(partition)
		}
		if !req.items[i].tooLarge && (!ok || owned.since > req.generation) {
			return stale
		}
	}
	return wire.None
}

// find looks up a member by member ID and, for a static member, checks its instance ID.
func (g *consumerGroup) find(memberID string, instanceID *string) (*consumerMember, wire.ErrorCode) {
	if instanceID != nil {
		switch id, known := g.static[*instanceID]; {
		case !known:
			return nil, wire.UnknownMemberId
		case id != memberID:
			return nil, wire.FencedInstanceId
		}
	}
	if mem := g.members[memberID]; mem != nil {
		return mem, wire.None
	}
	return nil, wire.UnknownMemberId
}

// matched returns the topics that match a member's regular expression.
func (g *consumerGroup) matched(meta *wire.ConsumerGroupMemberMetadataValue) []string {
	if meta.SubscribedTopicRegex == nil {
		return nil
	}
	if v := g.regexes[*meta.SubscribedTopicRegex]; v != nil {
		return v.Topics
	}
	return nil
}

// sortedMembers returns the members sorted by ID.
func (g *consumerGroup) sortedMembers() []*consumerMember {
	return slices.SortedFunc(maps.Values(g.members), func(a, b *consumerMember) int { return cmp.Compare(a.id, b.id) })
}

// groupChange is an operation that modifies a consumer, share or streams group. It sees the group as it will be once the
// operation's records are replayed. Its members, regexes and epoch shadow those of consumerGroup, which remain as they were before
// the operation.
type groupChange struct {
	*consumerGroup
	op      *shard.Operation
	topics  Topics
	members map[string]*consumerMember                           // changed members; nil if removed
	regexes map[string]*wire.ConsumerGroupRegularExpressionValue // changed regular expressions; nil if removed
	epoch   int32
}

// groupChange starts a change of the group. The operation may be nil if the result is only used for reading.
func (g *consumerGroup) groupChange(op *shard.Operation) *groupChange {
	return &groupChange{consumerGroup: g, op: op, topics: g.m.topics(), epoch: g.epoch, members: map[string]*consumerMember{}}
}

// each calls yield for every member after the change.
func (c *groupChange) each(yield func(mem *consumerMember) bool) {
	for id, mem := range c.consumerGroup.members {
		if _, changed := c.members[id]; !changed && !yield(mem) {
			return
		}
	}
	for _, mem := range c.members {
		if mem != nil && !yield(mem) {
			return
		}
	}
}

// count returns the number of members after the change.
func (c *groupChange) count() int {
	n := len(c.consumerGroup.members)
	for id, mem := range c.members {
		_, was := c.consumerGroup.members[id]
		switch {
		case was && mem == nil:
			n--
		case !was && mem != nil:
			n++
		}
	}
	return n
}

// matched returns the topics that match a member's regular expression after the change.
func (c *groupChange) matched(meta *wire.ConsumerGroupMemberMetadataValue) []string {
	if meta.SubscribedTopicRegex != nil {
		if v := c.regexes[*meta.SubscribedTopicRegex]; v != nil {
			return v.Topics
		}
	}
	return c.consumerGroup.matched(meta)
}

// newEpoch bumps the group epoch, which invalidates the target assignment. It does nothing once the epoch has reached
// math.MaxInt32.
func (c *groupChange) newEpoch() {
	if c.epoch == math.MaxInt32 {
		return
	}

	c.epoch++
	if c.streams != nil {
		c.streamsEpochBumped()
	}
	c.op.Append(c.records().epoch(c))
}

// remove appends the tombstones for a member.
func (c *groupChange) remove(mem *consumerMember) {
	for _, r := range c.records().memberTombstones(c.id, mem.id) {
		c.op.Append(r)
	}
	c.members[mem.id] = nil
}

// dropRegexes deletes the regular expressions that no member subscribes to anymore.
func (c *groupChange) dropRegexes() {
	if len(c.consumerGroup.regexes) == 0 {
		return
	}

	used := map[string]bool{}
	for mem := range c.each {
		if r := mem.meta.SubscribedTopicRegex; r != nil {
			used[*r] = true
		}
	}

	for _, regex := range slices.Sorted(maps.Keys(c.consumerGroup.regexes)) {
		if !used[regex] {
			c.op.Append(regexTombstone(c.id, regex))
			c.setRegex(regex, nil)
		}
	}
}

// setRegex records the topics that match a regular expression after the change.
func (c *groupChange) setRegex(regex string, v *wire.ConsumerGroupRegularExpressionValue) {
	if c.regexes == nil {
		c.regexes = map[string]*wire.ConsumerGroupRegularExpressionValue{}
	}
	c.regexes[regex] = v
}

// leave removes members and schedules a new target assignment.
func (c *groupChange) leave(leaving ...*consumerMember) {
	for _, mem := range leaving {
		c.remove(mem)
	}
	c.dropRegexes()
	c.newEpoch()
	if c.streams != nil {
		c.streamsMembersLeft(leaving)
	}
	c.scheduleTarget()

	m, id := c.m, c.id
	c.op.Then(func(err error) {
		if err != nil {
			// Timers are set in a new operation, which does not run if the partition has been unloaded.
			m.Submit(nil, func(*shard.Operation) {
				for _, mem := range leaving {
					c.touch(mem) // the removal failed, so restart the member's session
				}
			})
			return
		}

		for _, mem := range leaving {
			m.endSession(id, mem.id)
		}
		m.downgradeLater(id)
	})
}
