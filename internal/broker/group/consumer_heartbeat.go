package group

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// consumerHeartbeat is a ConsumerGroupHeartbeat in progress.
type consumerHeartbeat struct {
	*wire.ConsumerGroupHeartbeatRequest
	client Client
	// reported holds the partitions that the member owns. It is only valid if hasReported is set.
	reported    assignment
	hasReported bool
	// resolved holds the topics that match the member's regular expression, if it has been resolved.
	resolved *wire.ConsumerGroupRegularExpressionValue
}

// heartbeatResult is either a response or a regular expression that must be resolved first.
type heartbeatResult struct {
	resp    *wire.ConsumerGroupHeartbeatResponse
	resolve string
}

// ConsumerGroupHeartbeat joins or leaves a consumer group, renews the member's session, and returns its assignment
// (KIP-848). It supports versions 0–1; version 1 adds regular expressions and client-generated member IDs.
//
// mayDescribe reports whether the client is authorized to describe a topic. Regular expressions only match such topics.
func (c *Coordinator) ConsumerGroupHeartbeat(
	client Client, version int16, req *wire.ConsumerGroupHeartbeatRequest, mayDescribe func(topic string) bool,
) *wire.ConsumerGroupHeartbeatResponse {
	if rejection := c.checkConsumerHeartbeat(version, req); rejection != nil {
		return rejection
	}
	if req.MemberId == "" {
		req.MemberId = c.opts.NewUUID().String() // version 0 lets the coordinator generate the ID
	}

	heartbeat := &consumerHeartbeat{ConsumerGroupHeartbeatRequest: req, client: client, hasReported: req.TopicPartitions != nil}
	var owned []assignedPartition
	for _, topic := range req.TopicPartitions {
		for _, p := range topic.Partitions {
			owned = append(owned, assignedPartition{topicPartition{topic.TopicId, p}, 0})
		}
	}
	heartbeat.reported = newAssignment(owned)

	// A regular expression is resolved here, because that is too slow for the loop. The heartbeat is then submitted once more.
	for {
		result, code := shard.Execute(c.partitions, req.GroupId,
			func(m *machine, op *shard.Operation) heartbeatResult { return m.consumerHeartbeat(op, heartbeat) })
		switch {
		case code != wire.None:
			return heartbeatError(code, c.ledger.Explain(req.GroupId))
		case result.resp != nil:
			return result.resp
		}

		release, err := client.reserveForPattern()
		if err != nil {
			return heartbeatError(wire.CoordinatorLoadInProgress, err.Error())
		}
		topics, err := resolveRegex(c.opts.Topics(), result.resolve, mayDescribe)
		release()
		if err != nil {
			return heartbeatError(wire.InvalidRegularExpression,
				fmt.Sprintf("SubscribedTopicRegex `%s` is not a valid regular expression: %s.", result.resolve, err))
		}
		heartbeat.resolved = topics
	}
}

func heartbeatError(code wire.ErrorCode, message string) *wire.ConsumerGroupHeartbeatResponse {
	resp := &wire.ConsumerGroupHeartbeatResponse{ErrorCode: code}
	if message != "" {
		resp.ErrorMessage = &message
	}
	return resp
}

// checkConsumerHeartbeat performs the validation that does not depend on the group. It returns nil if the request is
// valid.
func (c *Coordinator) checkConsumerHeartbeat(version int16, req *wire.ConsumerGroupHeartbeatRequest) *wire.ConsumerGroupHeartbeatResponse {
	invalid := func(message string) *wire.ConsumerGroupHeartbeatResponse {
		return heartbeatError(wire.InvalidRequest, message)
	}
	blank := func(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }

	switch {
	case blank(&req.GroupId):
		return invalid("GroupId can't be empty.")
	case blank(req.InstanceId):
		return invalid("InstanceId can't be empty.")
	case blank(req.RackId):
		return invalid("RackId can't be empty.")
	case req.MemberEpoch < staticLeaveEpoch:
		return invalid("MemberEpoch is invalid.")
	case blank(&req.MemberId) && (version >= 1 || req.MemberEpoch != joinEpoch):
		return invalid("MemberId can't be empty.")
	case req.MemberEpoch == staticLeaveEpoch && req.InstanceId == nil:
		return invalid("InstanceId can't be null.")
	case req.MemberEpoch == joinEpoch && req.TopicPartitions == nil && req.MemberId != "":
		// librdkafka 2.15 sends an incomplete heartbeat when it subscribes right after leaving. It treats Kafka's
		// INVALID_REQUEST as fatal, whereas UNKNOWN_MEMBER_ID makes it rejoin with a full heartbeat.
		return heartbeatError(wire.UnknownMemberId, "TopicPartitions must be empty when (re-)joining.")
	case req.MemberEpoch == joinEpoch && req.RebalanceTimeoutMs == -1:
		return invalid("RebalanceTimeoutMs must be provided in first request.")
	case req.MemberEpoch == joinEpoch && (req.TopicPartitions == nil || len(req.TopicPartitions) > 0):
		return invalid("TopicPartitions must be empty when (re-)joining.")
	case req.MemberEpoch == joinEpoch && req.SubscribedTopicNames == nil && req.SubscribedTopicRegex == nil:
		return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
	}

	if a := req.ServerAssignor; a != nil && !slices.Contains(c.opts.Config.ConsumerAssignors, *a) {
		return heartbeatError(wire.UnsupportedAssignor,
			fmt.Sprintf("ServerAssignor %s is not supported. Supported assignors: %s.", *a, strings.Join(c.opts.Config.ConsumerAssignors, ", ")))
	}
	return nil
}

// consumerHeartbeat handles a ConsumerGroupHeartbeat request.
func (m *machine) consumerHeartbeat(op *shard.Operation, req *consumerHeartbeat) heartbeatResult {
	group := m.consumerGroup(req.GroupId)
	switch {
	case group == nil && m.modernGroup(req.GroupId) != nil:
		return rejected(wire.GroupIdNotFound, "Group "+req.GroupId+" is not a consumer group.")
	case group == nil && req.MemberEpoch < joinEpoch: // a leave request
		return rejected(wire.GroupIdNotFound, "Group "+req.GroupId+" not found.")
	case group == nil && req.MemberEpoch != joinEpoch:
		// Avoid GROUP_ID_NOT_FOUND, which is fatal to a consumer that resumes after a long pause.
		return rejected(wire.UnknownMemberId, "Group "+req.GroupId+" has no member "+req.MemberId+".")
	case req.MemberEpoch < joinEpoch:
		return group.leaveConsumer(op, req)
	}

	// This comes first, so that the operation has changed nothing when the heartbeat is submitted again.
	if regex := m.regexToResolve(group, req); regex != "" {
		return heartbeatResult{resolve: regex}
	}

	if group == nil {
		var code wire.ErrorCode
		switch group, code = m.newConsumerGroup(op, strings.Clone(req.GroupId)); code {
		case wire.None:
		case wire.GroupMaxSizeReached:
			return rejected(code, "Group "+req.GroupId+" has too many members to be upgraded to the consumer protocol.")
		default:
			return rejected(code, "Classic group "+req.GroupId+" cannot be upgraded to the consumer protocol. That requires "+
				"group.consumer.migration.policy to allow it, and every member to be a consumer whose assignments have no user data, "+
				"which some sticky and custom assignors add. Change the members' assignor, or stop them all first.")
		}
	}

	return group.heartbeat(op, req)
}

func rejected(code wire.ErrorCode, message string) heartbeatResult {
	return heartbeatResult{resp: heartbeatError(code, message)}
}

// newConsumerGroup creates or upgrades a group for its first consumer-protocol member, or returns an error code. An
// empty classic group is converted and keeps its offsets.
func (m *machine) newConsumerGroup(op *shard.Operation, id string) (*consumerGroup, wire.ErrorCode) {
	if old := m.group(id); old != nil && old.state != empty {
		return old.upgrade(op)
	}

	m.dropEmptyClassicGroup(op, id)
	created := newConsumerState(id, m.state.topics)
	created.epoch, created.targetEpoch = 1, 1 // as in Kafka; both epochs are bumped when the first member joins
	return &consumerGroup{m, created}, wire.None
}

// dropEmptyClassicGroup prepares an empty classic group, if there is one, for a change of type. It keeps its offsets.
func (m *machine) dropEmptyClassicGroup(op *shard.Operation, id string) {
	if stored := m.state.group(id); stored != nil && stored.meta != nil {
		op.Append(groupTombstone(id))
	}
	m.forget(id) // a group that has only given out member IDs has no record
}

// heartbeat handles the heartbeat of an existing or joining member.
func (g *consumerGroup) heartbeat(op *shard.Operation, req *consumerHeartbeat) heartbeatResult {
	change := g.groupChange(op)
	before, isNew, rejection := change.memberOf(req)
	if rejection != nil {
		return *rejection
	}

	// Only replay may modify the stored member, so the changes are made to a copy.
	mem := *before
	mem.meta = req.merge(before.meta)
	change.members[mem.id] = &mem
	if mem.meta != before.meta || isNew {
		op.Append(memberRecord(change.id, mem.id, mem.meta))
	}

	// A member's preference matters only if it changes the outcome of the vote. A new groupChange has the members as they were
	// before.
	newAssignor := differs(before.meta.ServerAssignor, mem.meta.ServerAssignor) && change.assignorName() != g.groupChange(op).assignorName()
	needsNewEpoch := isNew || newAssignor || !sameSubscription(before.meta, mem.meta)
	targetEpoch := change.subscribe(&mem, req, needsNewEpoch)

	previous := mem.current
	mem.current = reconcile(previous, targetEpoch, mem.target, req.reported, req.hasReported, func(p topicPartition) bool {
		return change.free(p, mem.id)
	})
	if !mem.current.same(&previous) {
		op.Append(currentRecord(change.id, mem.id, &mem.current))
	}

	session := g.touch(&mem)
	session.awaitRevocation(&mem, !mem.current.revoking.same(previous.revoking))
	resp := &wire.ConsumerGroupHeartbeatResponse{
		MemberId: &req.MemberId, MemberEpoch: mem.current.epoch, HeartbeatIntervalMs: session.expectHeartbeat(change.interval(&mem), op),
	}

	// A member sends all its fields when it joins or after an error, and then needs its assignment.
	isFullRequest := req.RebalanceTimeoutMs != -1 && (req.SubscribedTopicNames != nil || req.SubscribedTopicRegex != nil) && req.hasReported
	// Resend the assignment until the member reports it. After a lost response, librdkafka retries without sending a
	// full request.
	confirmed := req.hasReported && req.reported.same(mem.current.partitions)
	session.unacked = !mem.current.partitions.same(previous.partitions) || (session.unacked && !confirmed)
	if isFullRequest || req.MemberEpoch != previous.epoch || session.unacked {
		resp.Assignment = responseAssignment(mem.current.partitions)
	}
	return heartbeatResult{resp: resp}
}

// subscribe stores the topics that match the member's regular expression. It bumps the group epoch if they differ from the
// previous ones, or if changed is set because the member is new or its subscription or the group's assignor has changed. It
// returns the target assignment epoch, and may update mem.target.
func (c *groupChange) subscribe(mem *consumerMember, req *consumerHeartbeat, changed bool) int32 {
	joins, alone := req.MemberEpoch == joinEpoch, c.count() == 1
	matched := req.resolved != nil && mem.meta.SubscribedTopicRegex != nil
	// As in Kafka, explicitly named topics are assigned before those matched by the regular expression.
	namesFirst := matched && joins && alone && len(mem.meta.SubscribedTopicNames) > 0

	newMatches := false
	if matched && !namesFirst {
		newMatches = c.storeMatches(*mem.meta.SubscribedTopicRegex, req.resolved)
	}
	if changed || newMatches {
		c.dropRegexes()
		c.newEpoch()
	}

	// When the only member changes its subscription, the new target is deferred to its next heartbeat; see nextStepMs.
	targetEpoch := c.targetEpoch
	deferred := alone && changed && !joins
	if !deferred {
		targetEpoch = c.refreshTarget(mem)
	}

	// The matches are stored after the target was computed, so that they go into the next one.
	if namesFirst && c.storeMatches(*mem.meta.SubscribedTopicRegex, req.resolved) {
		c.newEpoch()
	}
	return targetEpoch
}

func responseAssignment(a assignment) *wire.ConsumerGroupHeartbeatResponseAssignment {
	out := &wire.ConsumerGroupHeartbeatResponseAssignment{TopicPartitions: []wire.ConsumerGroupHeartbeatResponseTopicPartitions{}}
	for topic, partitions := range a.topics {
		out.TopicPartitions = append(out.TopicPartitions, wire.ConsumerGroupHeartbeatResponseTopicPartitions{
			TopicId: topic, Partitions: partitions.numbers(),
		})
	}
	return out
}
