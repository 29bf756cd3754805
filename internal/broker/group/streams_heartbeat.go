package group

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// StreamsGroupHeartbeat joins or leaves a streams group, renews the member's session, and returns its tasks (KIP-1071). It
// supports versions 0–1; version 1 adds topology descriptions and the status for missing client tags.
//
// missing lists the internal topics that the caller should create. It is shared and must not be modified.
func (c *Coordinator) StreamsGroupHeartbeat(
	client Client, version int16, req *wire.StreamsGroupHeartbeatRequest,
) (resp *wire.StreamsGroupHeartbeatResponse, missing []wire.CreateTopicsRequestCreatableTopic) {
	h, rejection := newStreamsHeartbeat(client, version, req)
	if rejection != nil {
		return rejection, nil
	}

	result, code := shard.Execute(c.partitions, req.GroupId,
		func(m *machine, t *shard.Operation) streamsResult { return m.streamsHeartbeat(t, h) })
	if code != wire.None {
		return rejectStreams(code, "%s", c.ledger.Explain(req.GroupId)), nil
	}
	return result.resp, result.missing
}

type streamsResult struct {
	resp    *wire.StreamsGroupHeartbeatResponse
	missing []wire.CreateTopicsRequestCreatableTopic
}

func streamsError(code wire.ErrorCode, format string, args ...any) streamsResult {
	return streamsResult{resp: rejectStreams(code, format, args...)}
}

// streamsHeartbeat handles a StreamsGroupHeartbeat request.
func (m *machine) streamsHeartbeat(t *shard.Operation, h *streamsHeartbeat) streamsResult {
	g, joins := m.streamsGroup(h.GroupId), h.MemberEpoch == joinEpoch
	if g == nil {
		// A join may convert an empty classic group, but no group of another type.
		classic := m.group(h.GroupId)
		switch {
		case m.modernGroup(h.GroupId) != nil, classic != nil && (classic.state != empty || !joins):
			return streamsError(wire.GroupIdNotFound, "Group %s is not a streams group.", h.GroupId)
		case h.MemberEpoch < joinEpoch:
			return streamsError(wire.GroupIdNotFound, "Group %s not found.", h.GroupId)
		case !joins:
			// Avoid GROUP_ID_NOT_FOUND, which is fatal to an application that resumes after a long pause.
			return streamsError(wire.UnknownMemberId, "Group %s has no member %s.", h.GroupId, h.MemberId)
		}

		m.dropEmptyClassicGroup(t, h.GroupId)
		return m.startStreamsGroup(t, h, 1, 1).heartbeat(t, h) // both epochs start at 1, as for a consumer group
	}

	// A joining member may bring another topology. One with an older epoch is admitted and reported as stale. Any other replaces the
	// group's topology, which is only possible while the group is empty.
	switch current := g.streams.topology; {
	case h.MemberEpoch < joinEpoch:
		return g.leave(t, h)
	case !joins, current.stored && (h.topology.Equal(current.Topology) || h.Topology.Epoch < current.Record.Epoch):
		return g.heartbeat(t, h)
	case len(g.members) > 0:
		return streamsError(wire.InvalidRequest, "Topology updates are not supported yet.")
	}
	return m.startStreamsGroup(t, h, g.epoch, g.targetEpoch).heartbeat(t, h)
}

// startStreamsGroup stores the joining member's topology for a new or empty group, and returns the group as it will be
// once that record is replayed.
func (m *machine) startStreamsGroup(t *shard.Operation, h *streamsHeartbeat, epoch, targetEpoch int32) *streamsGroup {
	c := newStreamsState(strings.Clone(h.GroupId), m.state.topics)
	c.epoch, c.targetEpoch, c.streams.topology = epoch, targetEpoch, h.topology
	t.Append(topologyRecord(c.id, h.topology))
	return &streamsGroup{&consumerGroup{m, c}}
}

// leave removes a leaving member. A static member that leaves temporarily keeps its tasks until its session expires.
func (g *streamsGroup) leave(t *shard.Operation, h *streamsHeartbeat) streamsResult {
	if h.InstanceId != nil && g.static[*h.InstanceId] == "" {
		return streamsError(wire.UnknownMemberId, "Instance id %s is unknown.", *h.InstanceId)
	}
	if left := g.leaveConsumer(t, h.membership()).resp; left.ErrorCode != wire.None {
		return streamsError(left.ErrorCode, "%s", *left.ErrorMessage)
	}

	g.noteShutdown(h)
	resp := rejectStreams(wire.None, "")
	resp.MemberId, resp.MemberEpoch = h.MemberId, h.MemberEpoch
	return streamsResult{resp: resp}
}

// noteShutdown records a request to shut down the application. It applies until the group is empty.
func (g *streamsGroup) noteShutdown(h *streamsHeartbeat) {
	if s := g.m.streamsSession(g.id); h.ShutdownApplication && s.shutdownBy == "" {
		s.shutdownBy = h.MemberId
		g.m.log.Warn("Member requested a shutdown of the application", "group", g.id, "member", h.MemberId)
	}
}

// heartbeat handles the heartbeat of an existing or joining member.
func (g *streamsGroup) heartbeat(t *shard.Operation, h *streamsHeartbeat) streamsResult {
	c, claim, settings := g.groupChange(t), h.membership(), g.m.streamsConfig(g.id)
	if known := g.members[h.MemberId]; known != nil && h.hasReported {
		claim.reported = known.current.promoted(h.reported)
	}
	before, isNew, rejection := c.memberOf(claim)
	if rejection != nil {
		t.Records = nil // the caller may have appended the topology of a new group
		return streamsError(rejection.resp.ErrorCode, "%s", *rejection.resp.ErrorMessage)
	}

	// There are no records to discard here: only a join can have appended any, and a join reports no tasks.
	configured := g.streams.topology.configure(c.topics)
	if problem := checkReportedTasks(h, configured, &before.current); problem != "" {
		return streamsError(wire.InvalidRequest, "%s", problem)
	}

	// The first member starts the initial rebalance delay, and ends any earlier shutdown.
	if len(g.members) == 0 {
		s := g.m.streamsSession(g.id)
		s.shutdownBy, s.endpoints, s.delayedUntilMs = "", nil, g.m.Runtime.MonotonicMs()+settings.InitialRebalanceDelayMs
	}
	g.noteShutdown(h)

	// Only replay may modify the stored member, so the changes are made to a copy.
	mem := *before
	c.members[mem.id] = &mem
	replaces := !isNew && g.members[mem.id] == nil
	// A target assignment that is being computed has the tasks of a replaced static member under its old ID.
	outdated := c.updateStreamsMember(&mem, h) || (replaces && g.m.assigning[g.id]) || c.hash() != g.topicsHash ||
		!slices.Equal(settings.assignmentConfigs(), g.streams.configs)

	// The offsets are stored before the target is computed, because the assignor uses them.
	session := g.touch(&mem)
	session.storeOffsets(h, configured)
	if outdated {
		c.newEpoch()
	}

	targetEpoch, had := c.target(&mem), before.current
	mem.current = reconcileTasks(mem.current, targetEpoch, mem.target, claim.reported, h.hasReported, c.taskFree(&mem))
	if !mem.current.same(&had) {
		t.Append(c.memberRecords().current(c.id, mem.id, &mem.current))
	}
	session.awaitRevocation(&mem, !mem.current.revoking.same(had.revoking))

	changed := !mem.current.partitions.same(had.partitions)
	if changed && mem.streams.UserEndpoint != nil {
		c.endpointsChanged()
	}
	resp := c.streamsResponse(&mem, h, settings, configured)
	session.expect(resp.HeartbeatIntervalMs, t)

	// A member reports its tasks after a failed request. Any difference may be due to a lost response.
	if h.MemberEpoch == joinEpoch || changed || (h.hasReported && !h.reported.same(mem.current.partitions)) {
		resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = taskLists[wire.StreamsGroupHeartbeatResponseTaskIds](
			g.streams.topology, mem.current.partitions)
	}
	return streamsResult{resp, configured.Missing}
}

// checkReportedTasks returns an error message if the member reports a task that the topology does not have, and ""
// otherwise. A task that the member holds is valid even if its topic has since been recreated with fewer partitions.
func checkReportedTasks(h *streamsHeartbeat, configured *topology.Configured, has *memberAssignment) string {
	if configured.Problem != nil {
		return ""
	}

	for role, list := range [...][]wire.StreamsGroupHeartbeatRequestTaskIds{h.ActiveTasks, h.StandbyTasks, h.WarmupTasks} {
		for _, ids := range list {
			tasks, known := configured.Tasks[ids.SubtopologyId]
			if !known {
				return fmt.Sprintf("Subtopology %s does not exist in the topology.", ids.SubtopologyId)
			}
			for _, n := range ids.Partitions {
				if (n < 0 || n >= tasks) && !has.holds(topicPartition{subtopologyKey(ids.SubtopologyId), n}.as(taskRole(role))) {
					return fmt.Sprintf("Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d", n, ids.SubtopologyId, tasks)
				}
			}
		}
	}
	return ""
}

// updateStreamsMember stores the heartbeat's metadata and reports whether the change requires a new assignment. A static
// member may change its address without one.
func (c *groupChange) updateStreamsMember(mem *consumerMember, h *streamsHeartbeat) bool {
	old, next := mem.streams, h.merge(mem.streams)
	if old != nil && sameStreamsMeta(old, next) {
		return false
	}

	mem.streams, mem.meta = next, commonMeta(next)
	c.t.Append(c.memberRecords().member(c.id, mem))
	if (old == nil && next.UserEndpoint != nil) || (old != nil && !sameEndpoint(old.UserEndpoint, next.UserEndpoint)) {
		c.endpointsChanged()
	}

	if old != nil && old.ProcessId != next.ProcessId && h.MemberEpoch == joinEpoch {
		// The member's new process may already run some of the tasks that it inherits.
		if kept, taken := mem.current.partitions.split(c.taskFree(mem)); len(taken) > 0 {
			mem.current.partitions, mem.current.state = kept, unreleased
		}
	}
	return old == nil || h.InstanceId == nil || !sameAssignorInput(old, next)
}

// streamsResponse builds the response to a successful heartbeat, except for the tasks.
func (c *groupChange) streamsResponse(
	mem *consumerMember, h *streamsHeartbeat, settings *StreamsGroupConfig, configured *topology.Configured,
) *wire.StreamsGroupHeartbeatResponse {
	t, s := c.streams.topology, c.m.streamsSession(c.id)
	resp := &wire.StreamsGroupHeartbeatResponse{
		MemberId:                 h.MemberId,
		MemberEpoch:              mem.current.epoch,
		HeartbeatIntervalMs:      c.interval(mem),
		Status:                   []topology.Status{},
		TaskOffsetIntervalMs:     settings.TaskOffsetIntervalMs,
		AcceptableRecoveryLag:    settings.AcceptableRecoveryLag,
		EndpointInformationEpoch: s.endpointEpoch,
	}

	status := func(code int8, format string, args ...any) {
		detail := fmt.Sprintf(format, args...)
		resp.Status = append(resp.Status, topology.Status{StatusCode: code, StatusDetail: detail[:min(len(detail), wire.MaxStringLength)]})
	}

	stale := mem.streams.TopologyEpoch < t.Record.Epoch
	if stale {
		status(topology.StaleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.",
			mem.streams.TopologyEpoch, t.Record.Epoch)
	}

	if delayMs := c.initialDelayMs(); delayMs > 0 {
		status(topology.AssignmentDelayed, "Assignment delayed due to the configured initial rebalance delay.")
		resp.HeartbeatIntervalMs = int32(min(int64(settings.HeartbeatIntervalMs), delayMs+slackMs))
	} else if c.epoch != c.targetEpoch && c.count() > 1 && c.untilTarget() > 0 {
		status(topology.AssignmentDelayed, "Assignment delayed due to the configured assignment interval.")
	}

	if p := configured.Problem; p != nil {
		status(p.StatusCode, "%s", p.StatusDetail)
		if p.StatusCode != topology.MissingInternalTopics {
			// Kafka Streams may derive the time that it waits for source topics from the interval.
			resp.HeartbeatIntervalMs = settings.HeartbeatIntervalMs
		}
	}

	if s.shutdownBy != "" {
		status(topology.ShutdownApplication,
			"Streams group member %s encountered a fatal error and requested a shutdown for the entire application.", s.shutdownBy)
	}
	if missing := missingTags(mem.streams, settings.RackAwareTags); h.version >= 1 && len(missing) > 0 {
		status(topology.MissingClientTags, "Missing required client tags for rack-aware standby assignment: [%s]. "+
			"Configure them via 'client.tag.<tagKey>' in your Streams config.", strings.Join(missing, ", "))
	}

	// A joining member may have the same epoch from an earlier incarnation of the group.
	if h.EndpointInformationEpoch != s.endpointEpoch || (h.MemberEpoch == joinEpoch && len(c.endpoints()) > 0) {
		resp.PartitionsByUserEndpoint = c.endpoints()
	}

	resp.TopologyDescriptionRequired = settings.KeepDescription && !stale && t.description == nil && !t.descriptionFailed
	return resp
}

// tagValue returns the value of a client tag.
func tagValue(meta *wire.StreamsGroupMemberMetadataValue, key string) (string, bool) {
	for _, tag := range meta.ClientTags {
		if tag.Key == key {
			return tag.Value, true
		}
	}
	return "", false
}

func missingTags(meta *wire.StreamsGroupMemberMetadataValue, required []string) (missing []string) {
	for _, key := range required {
		if _, ok := tagValue(meta, key); !ok {
			missing = append(missing, key)
		}
	}
	return missing
}

// taskOffsets holds the sums of the changelog offsets and end offsets that a member last reported, sorted by task. The
// lists are replaced, never modified.
type taskOffsets struct{ offsets, endOffsets []taskOffset }

// storeOffsets keeps the reported offsets of the tasks that exist, which bounds their number.
func (s *consumerSession) storeOffsets(h *streamsHeartbeat, configured *topology.Configured) {
	if h.TaskOffsets == nil && h.TaskEndOffsets == nil {
		return
	}
	if s.tasks == nil {
		s.tasks = new(taskOffsets)
	}

	existing := func(list []taskOffset) (kept []taskOffset) {
		for _, o := range list {
			if o.Partition >= 0 && o.Partition < configured.Tasks[o.SubtopologyId] {
				kept = append(kept, o)
			}
		}
		return kept
	}

	if h.TaskOffsets != nil {
		s.tasks.offsets = existing(h.TaskOffsets)
	}
	if h.TaskEndOffsets != nil {
		s.tasks.endOffsets = existing(h.TaskEndOffsets)
	}
}

// taskOffsets returns the offsets that a member has reported to this coordinator.
func (g *consumerGroup) taskOffsets(member string) taskOffsets {
	if s := g.m.sessions[sessionKey{g.id, member}]; s != nil && s.tasks != nil {
		return *s.tasks
	}
	return taskOffsets{}
}
