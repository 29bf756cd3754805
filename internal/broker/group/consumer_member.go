package group

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// memberOf returns the member that sent the heartbeat, or a new one if it joins. If a static member joins with a new member ID, it
// appends the records that replace the old one.
func (c *groupChange) memberOf(req *consumerHeartbeat) (mem *consumerMember, isNew bool, rejection *heartbeatResult) {
	reject := func(code wire.ErrorCode, format string, args ...any) (*consumerMember, bool, *heartbeatResult) {
		r := rejected(code, fmt.Sprintf(format, args...))
		return nil, false, &r
	}

	groupType, maxSize := consumerType, c.m.config.ConsumerMaxSize
	if c.streams != nil {
		groupType, maxSize = streamsType, c.m.streamsConfig(c.id).MaxSize
	}

	mem = c.consumerGroup.members[req.MemberId]
	if req.InstanceId != nil {
		id, known := c.static[*req.InstanceId]
		switch {
		case !known && req.MemberEpoch != joinEpoch:
			return reject(wire.UnknownMemberId, "Instance id %s is unknown.", *req.InstanceId)
		case known && id != req.MemberId && req.MemberEpoch != joinEpoch:
			return reject(wire.FencedInstanceId, "Static member %s with instance id %s was fenced by member %s.", req.MemberId, *req.InstanceId, id)
		case known && id != req.MemberId:
			// A new process may take over the instance ID only if its predecessor has left temporarily or uses the classic protocol.
			old := c.consumerGroup.members[id]
			if old.current.epoch != staticLeaveEpoch && !old.usesClassic() {
				return reject(wire.UnreleasedInstanceId,
					"Static member %s with instance id %s cannot join the group because the instance id is owned by %s member.",
					req.MemberId, *req.InstanceId, id)
			}
			return c.replace(old, strings.Clone(req.MemberId)), false, nil
		}
	}

	switch {
	case mem == nil && req.MemberEpoch != joinEpoch:
		return reject(wire.UnknownMemberId, "Member %s is not a member of group %s.", req.MemberId, c.id)
	case mem == nil && c.count() >= maxSize:
		return reject(wire.GroupMaxSizeReached, "The %s group has reached its maximum capacity of %d members.", groupType, maxSize)
	case mem == nil && !c.fits(req.MemberId):
		return reject(wire.GroupMaxSizeReached,
			"The %s group has reached its maximum capacity: its target assignment would be too large to store.", groupType)
	case mem == nil:
		meta := &wire.ConsumerGroupMemberMetadataValue{RebalanceTimeoutMs: -1}
		return &consumerMember{id: strings.Clone(req.MemberId), meta: meta}, true, nil
	}

	// A member that has missed the response with its new epoch repeats the previous one. That is safe if all partitions that it
	// reports are still assigned to it.
	current := &mem.current
	lostResponse := current.epoch != staticLeaveEpoch && req.MemberEpoch == current.previousEpoch && req.hasReported &&
		!slices.ContainsFunc(req.reported, func(p assignedPartition) bool { return !current.partitions.has(p.topicPartition) })
	switch {
	case req.MemberEpoch == joinEpoch || req.MemberEpoch == current.epoch || lostResponse:
		return mem, false, nil
	case req.MemberEpoch > current.epoch:
		return reject(wire.FencedMemberEpoch,
			"The %s group member has a greater member epoch (%d) than the one known by the group coordinator (%d). "+
				"The member must abandon all its partitions and rejoin.", groupType, req.MemberEpoch, current.epoch)
	}
	return reject(wire.FencedMemberEpoch,
		"The %s group member has a smaller member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", groupType, req.MemberEpoch, current.epoch)
}

// replace transfers a static member's state and partitions to its new member ID.
func (c *groupChange) replace(old *consumerMember, id string) *consumerMember {
	next := *old
	next.id = id
	// The new member starts in epoch 0, so the caller's reconciliation writes its current assignment.
	next.current = memberAssignment{partitions: old.current.partitions}

	c.remove(old)
	c.op.Append(c.memberRecords().member(c.id, &next))
	c.op.Append(c.records().target(c.id, id, next.target))

	group, oldID := c.id, old.id
	c.op.Then(func(err error) {
		if err == nil {
			c.m.endSession(group, oldID)
		}
	})
	return &next
}

// free reports whether the partition is unowned, or owned by the given member or by one that this change removes.
func (c *groupChange) free(p topicPartition, member string) bool {
	owner, owned := c.owners[p]
	if !owned || owner.id == member {
		return true
	}
	now, changed := c.members[owner.id]
	return changed && now == nil
}

// same reports whether a and b are equal, ignoring assignment epochs.
func (a *memberAssignment) same(b *memberAssignment) bool {
	return a.epoch == b.epoch && a.previousEpoch == b.previousEpoch && a.state == b.state && a.partitions.same(b.partitions) &&
		a.revoking.same(b.revoking)
}

// merge returns the member's metadata updated with the heartbeat's fields. It returns old itself if nothing has
// changed.
func (h *consumerHeartbeat) merge(old *wire.ConsumerGroupMemberMetadataValue) *wire.ConsumerGroupMemberMetadataValue {
	host := javaHost(h.client.Host)
	if h.unchanged(old) && old.ClientId == h.client.ID && old.ClientHost == host && old.ClassicMemberMetadata == nil {
		return old
	}

	// A null field, or -1 for the timeout, means that the value has not changed. A member that sends this heartbeat does not use the
	// classic protocol.
	updated := *old
	updated.ClientId, updated.ClientHost = h.client.ID, host
	updated.ClassicMemberMetadata = nil
	if h.InstanceId != nil {
		updated.InstanceId = h.InstanceId
	}
	if h.RackId != nil {
		updated.RackId = h.RackId
	}
	if h.RebalanceTimeoutMs != -1 {
		updated.RebalanceTimeoutMs = h.RebalanceTimeoutMs
	}
	if h.ServerAssignor != nil {
		updated.ServerAssignor = h.ServerAssignor
	}
	if h.SubscribedTopicNames != nil {
		updated.SubscribedTopicNames = sortedNames(h.SubscribedTopicNames)
	}
	if h.SubscribedTopicRegex != nil {
		updated.SubscribedTopicRegex = h.SubscribedTopicRegex
		// The empty expression ends the subscription.
		if *h.SubscribedTopicRegex == "" {
			updated.SubscribedTopicRegex = nil
		}
	}
	return &updated
}

// unchanged reports whether the heartbeat leaves the member's metadata unchanged, which is the common case.
func (h *consumerHeartbeat) unchanged(old *wire.ConsumerGroupMemberMetadataValue) bool {
	same := func(sent, known *string) bool { return sent == nil || !differs(sent, known) }
	if h.RebalanceTimeoutMs != -1 && h.RebalanceTimeoutMs != old.RebalanceTimeoutMs {
		return false
	}
	if !same(h.InstanceId, old.InstanceId) || !same(h.RackId, old.RackId) || !same(h.ServerAssignor, old.ServerAssignor) {
		return false
	}

	// The empty expression is stored as nil.
	regex := h.SubscribedTopicRegex
	sameRegex := same(regex, old.SubscribedTopicRegex) || (*regex == "" && old.SubscribedTopicRegex == nil)
	if !sameRegex {
		return false
	}

	// The names are sorted, which allocates, only if they differ as sent.
	names := h.SubscribedTopicNames
	return names == nil || slices.Equal(names, old.SubscribedTopicNames) || slices.Equal(sortedNames(names), old.SubscribedTopicNames)
}

// sortedNames returns a sorted copy without duplicates.
func sortedNames(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// sameSubscription reports whether a and b have the same topic names and regular expression.
func sameSubscription(a, b *wire.ConsumerGroupMemberMetadataValue) bool {
	return slices.Equal(a.SubscribedTopicNames, b.SubscribedTopicNames) && !differs(a.SubscribedTopicRegex, b.SubscribedTopicRegex)
}

// differs reports whether two nullable strings are different. Unlike in conflicts, nil differs from every string.
func differs(a, b *string) bool {
	return (a == nil) != (b == nil) || (a != nil && *a != *b)
}

// leaveConsumer removes a leaving member. A static member that leaves temporarily keeps its partitions until its
// session expires.
func (g *consumerGroup) leaveConsumer(op *shard.Operation, req *consumerHeartbeat) heartbeatResult {
	mem, code := g.find(req.MemberId, req.InstanceId)
	switch code {
	case wire.None:
	case wire.FencedInstanceId:
		return rejected(code, fmt.Sprintf("Static member %s with instance id %s was fenced by member %s.",
			req.MemberId, *req.InstanceId, g.static[*req.InstanceId]))
	default:
		return rejected(code, fmt.Sprintf("Member %s is not a member of group %s.", req.MemberId, g.id))
	}

	if req.MemberEpoch == staticLeaveEpoch {
		away := memberAssignment{epoch: staticLeaveEpoch, previousEpoch: mem.current.epoch, partitions: mem.current.partitions}
		op.Append(g.memberRecords().current(g.id, mem.id, &away))
	} else {
		g.groupChange(op).leave(mem)
	}

	g.m.log.Info("Member left the group", "group", g.id, "member", mem.id, "epoch", req.MemberEpoch)
	return heartbeatResult{resp: &wire.ConsumerGroupHeartbeatResponse{MemberId: &req.MemberId, MemberEpoch: req.MemberEpoch}}
}
