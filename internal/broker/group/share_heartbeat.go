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

	heartbeat := &shareHeartbeat{req, client}
	resp, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, op *shard.Operation) *wire.ShareGroupHeartbeatResponse {
		return m.shareHeartbeat(op, heartbeat)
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
func (m *machine) shareHeartbeat(op *shard.Operation, req *shareHeartbeat) *wire.ShareGroupHeartbeatResponse {
	group := m.shareGroup(req.GroupId)
	if group == nil {
		switch {
		case m.groupKind(req.GroupId) != nil:
			return rejectShare(wire.GroupIdNotFound, "Group %s is not a share group.", req.GroupId)
		case req.MemberEpoch < joinEpoch:
			return rejectShare(wire.GroupIdNotFound, "Group %s not found.", req.GroupId)
		case req.MemberEpoch != joinEpoch:
			// Avoid GROUP_ID_NOT_FOUND, which is fatal to a consumer that resumes after a long pause.
			return rejectShare(wire.UnknownMemberId, "Group %s has no member %s.", req.GroupId, req.MemberId)
		}

		c := newShareState(strings.Clone(req.GroupId), m.state.topics)
		c.epoch, c.targetEpoch = 1, 1 // as for a new consumer group
		group = &shareGroup{&consumerGroup{m, c}}
	}

	mem := group.members[req.MemberId]
	switch {
	case mem == nil && req.MemberEpoch != joinEpoch:
		return rejectShare(wire.UnknownMemberId, "Member %s is not a member of group %s.", req.MemberId, group.id)
	case req.MemberEpoch == leaveEpoch:
		m.log.Info("Member left the group", "group", group.id, "member", mem.id)
		group.groupChange(op).leave(mem)
		return &wire.ShareGroupHeartbeatResponse{MemberId: &req.MemberId, MemberEpoch: leaveEpoch}
	case mem == nil && len(group.members) >= m.config.ShareMaxSize:
		return rejectShare(wire.GroupMaxSizeReached, "The share group has reached its maximum capacity of %d members.", m.config.ShareMaxSize)
	case mem == nil: // a new member has no epoch to check
	case req.MemberEpoch > mem.current.epoch:
		return rejectShare(wire.FencedMemberEpoch,
			"The share group member has a greater member epoch (%d) than the one known by the group coordinator (%d). "+
				"The member must abandon all its partitions and rejoin.", req.MemberEpoch, mem.current.epoch)
	case req.MemberEpoch != joinEpoch && req.MemberEpoch != mem.current.epoch && req.MemberEpoch != mem.current.previousEpoch:
		// The previous epoch is accepted, because the member may have missed the last response.
		return rejectShare(wire.FencedMemberEpoch,
			"The share group member has a smaller member epoch (%d) than the one known by the group coordinator (%d), and it does not match the "+
				"previous member epoch (%d). The member must abandon all its partitions and rejoin.", req.MemberEpoch,
			mem.current.epoch, mem.current.previousEpoch)
	}
	return group.heartbeat(op, req, mem)
}

// heartbeat handles the heartbeat of an existing or joining member. before is nil for a joining member.
func (g *shareGroup) heartbeat(op *shard.Operation, req *shareHeartbeat, before *consumerMember) *wire.ShareGroupHeartbeatResponse {
	change := g.groupChange(op)
	mem := consumerMember{id: strings.Clone(req.MemberId)}
	old := new(wire.ConsumerGroupMemberMetadataValue)
	if before != nil {
		mem, old = *before, before.meta
	}
	mem.meta = req.merge(old)
	change.members[mem.id] = &mem

	if before == nil || mem.meta != old {
		op.Append(shareMemberRecord(change.id, mem.id, mem.meta))
	}
	subscribes := before == nil || !sameSubscription(old, mem.meta)
	if subscribes {
		change.newEpoch()
	}

	// Without memory for new share partitions, only a new subscription is rejected. The other members keep consuming the partitions
	// that they have.
	if fits := change.initialize(false); !fits && subscribes {
		op.Records = nil
		return rejectShare(wire.CoordinatorNotAvailable, "The coordinator has no memory left for this user's share partitions.")
	}

	// Partitions can be shared, so the member adopts its target without revoking anything or waiting for others.
	targetEpoch := change.refreshTarget(&mem)
	previous := mem.current
	if previous.epoch != targetEpoch || before == nil {
		mem.current = memberAssignment{epoch: targetEpoch, previousEpoch: previous.epoch, partitions: mem.target}
		op.Append(shareCurrentRecord(change.id, mem.id, &mem.current))
	}

	resp := &wire.ShareGroupHeartbeatResponse{
		MemberId: &req.MemberId, MemberEpoch: mem.current.epoch, HeartbeatIntervalMs: g.touch(&mem).expectHeartbeat(change.interval(&mem), op),
	}
	isFullRequest := req.SubscribedTopicNames != nil
	if isFullRequest || req.MemberEpoch != mem.current.epoch || !mem.current.partitions.same(previous.partitions) {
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
