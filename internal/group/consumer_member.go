package group

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// memberOf returns the member that sent the heartbeat, or a new one if it joins.
func (c *change) memberOf(h *consumerHeartbeat) (mem *consumerMember, isNew bool, refusal *heartbeatResult) {
	refuse := func(code wire.ErrorCode, format string, args ...any) (*consumerMember, bool, *heartbeatResult) {
		r := refused(code, fmt.Sprintf(format, args...))
		return nil, false, &r
	}
	mem = c.consumerGroup.members[h.MemberId]
	if h.InstanceId != nil {
		id, known := c.static[*h.InstanceId]
		switch {
		case !known && h.MemberEpoch != joinEpoch:
			return refuse(wire.UnknownMemberId, "Instance id %s is unknown.", *h.InstanceId)
		case known && id != h.MemberId && h.MemberEpoch != joinEpoch:
			return refuse(wire.FencedInstanceId, "Static member %s with instance id %s was fenced by member %s.", h.MemberId, *h.InstanceId, id)
		case known && id != h.MemberId:
			old := c.consumerGroup.members[id]
			if old.current.epoch != awayEpoch && !old.speaksClassic() {
				return refuse(wire.UnreleasedInstanceId,
					"Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
					h.MemberId, *h.InstanceId, id)
			}
			return c.replace(old, strings.Clone(h.MemberId)), false, nil
		}
	}
	switch {
	case mem == nil && h.MemberEpoch != joinEpoch:
		return refuse(wire.UnknownMemberId, "Member %s is not a member of group %s.", h.MemberId, c.id)
	case mem == nil && c.count() >= c.m.config.ConsumerMaxSize:
		return refuse(wire.GroupMaxSizeReached, "The consumer group has reached its maximum capacity of %d members.", c.m.config.ConsumerMaxSize)
	case mem == nil && !c.fits(h.MemberId):
		return refuse(wire.GroupMaxSizeReached,
			"The consumer group has reached its maximum capacity: its target assignment could not be stored any more.")
	case mem == nil:
		return &consumerMember{id: strings.Clone(h.MemberId), meta: &wire.ConsumerGroupMemberMetadataValue{RebalanceTimeoutMs: -1}}, true, nil
	}
	has := &mem.current
	lostAnswer := has.epoch != awayEpoch && h.MemberEpoch == has.previousEpoch && h.said &&
		!slices.ContainsFunc(h.reported, func(p assigned) bool { return !has.partitions.has(p.topicPartition) })
	switch {
	case h.MemberEpoch == joinEpoch || h.MemberEpoch == has.epoch || lostAnswer:
		return mem, false, nil
	case h.MemberEpoch > has.epoch:
		return refuse(wire.FencedMemberEpoch,
			"The consumer group member has a greater member epoch (%d) than the one known by the group coordinator (%d). "+
				"The member must abandon all its partitions and rejoin.", h.MemberEpoch, has.epoch)
	}
	return refuse(wire.FencedMemberEpoch,
		"The consumer group member has a smaller member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", h.MemberEpoch, has.epoch)
}

// replace lets a static member that comes back under a new id have what it had.
func (c *change) replace(old *consumerMember, id string) *consumerMember {
	next := *old
	next.id = id
	next.current = memberAssignment{partitions: old.current.partitions}
	c.remove(old)
	c.t.Append(memberRecord(c.id, id, next.meta))
	c.t.Append(targetRecord(c.id, id, next.target))
	group, oldID := c.id, old.id
	c.t.Then(func(err error) {
		if err == nil {
			c.m.endSession(group, oldID)
		}
	})
	return &next
}

// free reports whether nobody but the member may be reading the partition.
func (c *change) free(p topicPartition, member string) bool {
	holder, held := c.holders[p]
	if !held || holder.id == member {
		return true
	}
	now, changed := c.members[holder.id]
	return changed && now == nil
}

// same reports whether both are the same record.
func (a *memberAssignment) same(b *memberAssignment) bool {
	return a.epoch == b.epoch && a.previousEpoch == b.previousEpoch && a.state == b.state && a.partitions.same(b.partitions) &&
		a.revoking.same(b.revoking)
}

// merge returns the member's metadata with what the heartbeat says, or was if it says nothing new.
func (h *consumerHeartbeat) merge(was *wire.ConsumerGroupMemberMetadataValue) *wire.ConsumerGroupMemberMetadataValue {
	host := javaHost(h.client.Host)
	if h.saysNothingNew(was) && was.ClientId == h.client.ID && was.ClientHost == host && was.ClassicMemberMetadata == nil {
		return was
	}
	is := *was
	is.ClientId, is.ClientHost, is.ClassicMemberMetadata = h.client.ID, host, nil
	if h.InstanceId != nil {
		is.InstanceId = h.InstanceId
	}
	if h.RackId != nil {
		is.RackId = h.RackId
	}
	if h.RebalanceTimeoutMs != -1 {
		is.RebalanceTimeoutMs = h.RebalanceTimeoutMs
	}
	if h.ServerAssignor != nil {
		is.ServerAssignor = h.ServerAssignor
	}
	if h.SubscribedTopicNames != nil {
		is.SubscribedTopicNames = sortedNames(h.SubscribedTopicNames)
	}
	if h.SubscribedTopicRegex != nil {
		if is.SubscribedTopicRegex = h.SubscribedTopicRegex; *h.SubscribedTopicRegex == "" {
			is.SubscribedTopicRegex = nil
		}
	}
	return &is
}

// saysNothingNew reports whether the heartbeat repeats what is known, as nearly all do.
func (h *consumerHeartbeat) saysNothingNew(was *wire.ConsumerGroupMemberMetadataValue) bool {
	same := func(said, known *string) bool { return said == nil || !differs(said, known) }
	regex := h.SubscribedTopicRegex
	return (h.RebalanceTimeoutMs == -1 || h.RebalanceTimeoutMs == was.RebalanceTimeoutMs) &&
		same(h.InstanceId, was.InstanceId) && same(h.RackId, was.RackId) && same(h.ServerAssignor, was.ServerAssignor) &&
		(same(regex, was.SubscribedTopicRegex) || *regex == "" && was.SubscribedTopicRegex == nil) &&
		(h.SubscribedTopicNames == nil || slices.Equal(h.SubscribedTopicNames, was.SubscribedTopicNames) ||
			slices.Equal(sortedNames(h.SubscribedTopicNames), was.SubscribedTopicNames))
}

func sortedNames(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// sameSubscription reports whether the members want the same topics.
func sameSubscription(a, b *wire.ConsumerGroupMemberMetadataValue) bool {
	return slices.Equal(a.SubscribedTopicNames, b.SubscribedTopicNames) && !differs(a.SubscribedTopicRegex, b.SubscribedTopicRegex)
}

func differs(a, b *string) bool {
	return (a == nil) != (b == nil) || a != nil && *a != *b
}

// consumerLeaves removes a member that leaves. A static one that will come back keeps its
// partitions until its session is over.
func (g *consumerGroup) consumerLeaves(t *shard.Turn, h *consumerHeartbeat) heartbeatResult {
	mem, code := g.find(h.MemberId, h.InstanceId)
	switch code {
	case wire.None:
	case wire.FencedInstanceId:
		return refused(code, fmt.Sprintf("Static member %s with instance id %s was fenced by member %s.",
			h.MemberId, *h.InstanceId, g.static[*h.InstanceId]))
	default:
		return refused(code, fmt.Sprintf("Member %s is not a member of group %s.", h.MemberId, g.id))
	}
	if h.MemberEpoch == awayEpoch {
		away := memberAssignment{epoch: awayEpoch, previousEpoch: mem.current.epoch, partitions: mem.current.partitions}
		t.Append(currentRecord(g.id, mem.id, &away))
	} else {
		g.change(t).leave(mem)
	}
	g.m.log.Info("a member leaves", "group", g.id, "member", mem.id, "epoch", h.MemberEpoch)
	return heartbeatResult{resp: &wire.ConsumerGroupHeartbeatResponse{MemberId: &h.MemberId, MemberEpoch: h.MemberEpoch}}
}
