package group

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareHeartbeat is a ShareGroupHeartbeat in progress.
type shareHeartbeat struct {
	*wire.ShareGroupHeartbeatRequest
	client Client
}

// ShareGroupHeartbeat joins or leaves a share group, renews the member's session, and returns its assignment (KIP-932,
// version 1).
func (c *Coordinator) ShareGroupHeartbeat(client Client, req *wire.ShareGroupHeartbeatRequest) *wire.ShareGroupHeartbeatResponse {
	if problem := checkShareHeartbeat(req); problem != "" {
		return rejectShare(wire.InvalidRequest, "%s", problem)
	}

	h := &shareHeartbeat{req, client}
	resp, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, t *shard.Operation) *wire.ShareGroupHeartbeatResponse {
		return m.shareHeartbeat(t, h)
	})
	if code != wire.None {
		return rejectShare(code, "%s", c.ledger.Explain(req.GroupId))
	}
	return resp
}

func rejectShare(code wire.ErrorCode, format string, args ...any) *wire.ShareGroupHeartbeatResponse {
	resp := &wire.ShareGroupHeartbeatResponse{ErrorCode: code}
	if message := fmt.Sprintf(format, args...); message != "" {
		resp.ErrorMessage = &message
	}
	return resp
}

// checkShareHeartbeat performs the validation that does not depend on the group. It returns an error message, or "" if
// the request is valid.
func checkShareHeartbeat(req *wire.ShareGroupHeartbeatRequest) string {
	blank := func(s string) bool { return strings.TrimSpace(s) == "" }
	switch {
	case blank(req.MemberId):
		return "MemberId can't be empty."
	case blank(req.GroupId):
		return "GroupId can't be empty."
	case req.RackId != nil && blank(*req.RackId):
		return "RackId can't be empty."
	case req.MemberEpoch == joinEpoch && len(req.SubscribedTopicNames) == 0:
		return "SubscribedTopicNames must be set in first request."
	case req.MemberEpoch < leaveEpoch:
		return "MemberEpoch is invalid."
	}
	return ""
}

// shareHeartbeat handles a ShareGroupHeartbeat request.
func (m *machine) shareHeartbeat(t *shard.Operation, h *shareHeartbeat) *wire.ShareGroupHeartbeatResponse {
	g := m.shareGroup(h.GroupId)
	if g == nil {
		switch {
		case m.groupKind(h.GroupId) != nil:
			return rejectShare(wire.GroupIdNotFound, "Group %s is not a share group.", h.GroupId)
		case h.MemberEpoch < joinEpoch:
			return rejectShare(wire.GroupIdNotFound, "Group %s not found.", h.GroupId)
		case h.MemberEpoch != joinEpoch:
			// Avoid GROUP_ID_NOT_FOUND, which is fatal to a consumer that resumes after a long pause.
			return rejectShare(wire.UnknownMemberId, "Group %s has no member %s.", h.GroupId, h.MemberId)
		}

		c := newShareState(strings.Clone(h.GroupId), m.state.topics)
		c.epoch, c.targetEpoch = 1, 1 // as for a new consumer group
		g = &shareGroup{&consumerGroup{m, c}}
	}

	mem := g.members[h.MemberId]
	switch {
	case mem == nil && h.MemberEpoch != joinEpoch:
		return rejectShare(wire.UnknownMemberId, "Member %s is not a member of group %s.", h.MemberId, g.id)
	case h.MemberEpoch == leaveEpoch:
		m.log.Info("Member left the group", "group", g.id, "member", mem.id)
		g.groupChange(t).leave(mem)
		return &wire.ShareGroupHeartbeatResponse{MemberId: &h.MemberId, MemberEpoch: leaveEpoch}
	case mem == nil && len(g.members) >= m.config.ShareMaxSize:
		return rejectShare(wire.GroupMaxSizeReached, "The share group has reached its maximum capacity of %d members.", m.config.ShareMaxSize)
	case mem == nil: // a new member has no epoch to check
	case h.MemberEpoch > mem.current.epoch:
		return rejectShare(wire.FencedMemberEpoch,
			"The share group member has a greater member epoch (%d) than the one known by the group coordinator (%d). "+
				"The member must abandon all its partitions and rejoin.", h.MemberEpoch, mem.current.epoch)
	case h.MemberEpoch != joinEpoch && h.MemberEpoch != mem.current.epoch && h.MemberEpoch != mem.current.previousEpoch:
		// The previous epoch is accepted, because the member may have missed the last response.
		return rejectShare(wire.FencedMemberEpoch,
			"The share group member has a smaller member epoch (%d) than the one known by the group coordinator (%d), and it does not match the "+
				"previous member epoch (%d). The member must abandon all its partitions and rejoin.", h.MemberEpoch,
			mem.current.epoch, mem.current.previousEpoch)
	}
	return g.heartbeat(t, h, mem)
}

// heartbeat handles the heartbeat of an existing or joining member. before is nil for a joining member.
func (g *shareGroup) heartbeat(t *shard.Operation, h *shareHeartbeat, before *consumerMember) *wire.ShareGroupHeartbeatResponse {
	c := g.groupChange(t)
	mem := consumerMember{id: strings.Clone(h.MemberId)}
	old := new(wire.ConsumerGroupMemberMetadataValue)
	if before != nil {
		mem, old = *before, before.meta
	}
	mem.meta = h.merge(old)
	c.members[mem.id] = &mem

	if before == nil || mem.meta != old {
		t.Append(shareMemberRecord(c.id, mem.id, mem.meta))
	}
	if before == nil || !sameSubscription(old, mem.meta) {
		c.newEpoch()
	}

	// Without memory for new share partitions, only a joining member is rejected. The others keep consuming the partitions that they
	// have.
	if fits := c.initialize(false); !fits && before == nil {
		t.Records = nil
		return rejectShare(wire.CoordinatorNotAvailable, "The coordinator has no memory left for this user's share partitions.")
	}

	// Partitions can be shared, so the member adopts its target without revoking anything or waiting for others.
	targetEpoch := c.target(&mem)
	had := mem.current
	if had.epoch != targetEpoch || before == nil {
		mem.current = memberAssignment{epoch: targetEpoch, previousEpoch: had.epoch, partitions: mem.target}
		t.Append(shareCurrentRecord(c.id, mem.id, &mem.current))
	}

	resp := &wire.ShareGroupHeartbeatResponse{
		MemberId: &h.MemberId, MemberEpoch: mem.current.epoch, HeartbeatIntervalMs: g.touch(&mem).expect(c.interval(&mem), t),
	}
	if h.SubscribedTopicNames != nil || h.MemberEpoch != mem.current.epoch || !mem.current.partitions.same(had.partitions) {
		resp.Assignment = &wire.ShareGroupHeartbeatResponseAssignment{TopicPartitions: []wire.ShareGroupHeartbeatResponseTopicPartitions{}}
		for topic, partitions := range mem.current.partitions.topics {
			resp.Assignment.TopicPartitions = append(resp.Assignment.TopicPartitions,
				wire.ShareGroupHeartbeatResponseTopicPartitions{TopicId: topic, Partitions: partitions.numbers()})
		}
	}
	return resp
}

// merge returns the member's metadata updated with the heartbeat's fields. It returns old itself if nothing has
// changed.
func (h *shareHeartbeat) merge(old *wire.ConsumerGroupMemberMetadataValue) *wire.ConsumerGroupMemberMetadataValue {
	updated := *old
	updated.ClientId, updated.ClientHost = h.client.ID, javaHost(h.client.Host)
	if h.RackId != nil {
		updated.RackId = h.RackId
	}
	if h.SubscribedTopicNames != nil {
		updated.SubscribedTopicNames = sortedNames(h.SubscribedTopicNames)
	}

	if reflect.DeepEqual(&updated, old) {
		return old
	}
	return &updated
}
