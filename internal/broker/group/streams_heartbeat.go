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
	heartbeat, rejection := newStreamsHeartbeat(client, version, req)
	if rejection != nil {
		return rejection, nil
	}

	result, code := shard.Execute(c.partitions, req.GroupId,
		func(m *machine, op *shard.Operation) streamsResult { return m.streamsHeartbeat(op, heartbeat) })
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
func (m *machine) streamsHeartbeat(op *shard.Operation, req *streamsHeartbeat) streamsResult {
	group, joins := m.streamsGroup(req.GroupId), req.MemberEpoch == joinEpoch
	if group == nil {
		// A join may convert an empty classic group, but no group of another type.
		classic := m.group(req.GroupId)
		switch {
		case m.modernGroup(req.GroupId) != nil, classic != nil && (classic.state != empty || !joins):
			return streamsError(wire.GroupIdNotFound, "Group %s is not a streams group.", req.GroupId)
		case req.MemberEpoch < joinEpoch:
			return streamsError(wire.GroupIdNotFound, "Group %s not found.", req.GroupId)
		case !joins:
			// Avoid GROUP_ID_NOT_FOUND, which is fatal to an application that resumes after a long pause.
			return streamsError(wire.UnknownMemberId, "Group %s has no member %s.", req.GroupId, req.MemberId)
		}

		m.dropEmptyClassicGroup(op, req.GroupId)
		return m.startStreamsGroup(op, req, 1, 1).heartbeat(op, req) // both epochs start at 1, as for a consumer group
	}

	// A joining member may bring another topology. One with an older epoch is admitted and reported as stale. Any other replaces the
	// group's topology, which is only possible while the group is empty.
	switch current := group.streams.topology; {
	case req.MemberEpoch < joinEpoch:
		return group.leave(op, req)
	case !joins:
		return group.heartbeat(op, req)
	case current.stored && (req.topology.Equal(current.Topology) || req.Topology.Epoch < current.Record.Epoch):
		return group.heartbeat(op, req)
	case len(group.members) > 0:
		return streamsError(wire.InvalidRequest, "Topology updates are not supported yet.")
	}
	return m.startStreamsGroup(op, req, group.epoch, group.targetEpoch).heartbeat(op, req)
}

// startStreamsGroup stores the joining member's topology for a new or empty group, and returns the group as it will be
// once that record is replayed.
func (m *machine) startStreamsGroup(op *shard.Operation, req *streamsHeartbeat, epoch, targetEpoch int32) *streamsGroup {
	c := newStreamsState(strings.Clone(req.GroupId), m.state.topics)
	c.epoch, c.targetEpoch = epoch, targetEpoch
	c.streams.topology = req.topology
	op.Append(topologyRecord(c.id, req.topology))
	return &streamsGroup{&consumerGroup{m, c}}
}

// leave removes a leaving member. A static member that leaves temporarily keeps its tasks until its session expires.
func (g *streamsGroup) leave(op *shard.Operation, req *streamsHeartbeat) streamsResult {
	if req.InstanceId != nil && g.static[*req.InstanceId] == "" {
		return streamsError(wire.UnknownMemberId, "Instance id %s is unknown.", *req.InstanceId)
	}
	if left := g.leaveConsumer(op, req.membership()).resp; left.ErrorCode != wire.None {
		return streamsError(left.ErrorCode, "%s", *left.ErrorMessage)
	}

	g.noteShutdown(req)
	resp := rejectStreams(wire.None, "") // a response with the default values, not a rejection
	resp.MemberId, resp.MemberEpoch = req.MemberId, req.MemberEpoch
	return streamsResult{resp: resp}
}

// noteShutdown records a request to shut down the application. It applies until the group is empty.
func (g *streamsGroup) noteShutdown(req *streamsHeartbeat) {
	if s := g.m.streamsSession(g.id); req.ShutdownApplication && s.shutdownBy == "" {
		s.shutdownBy = req.MemberId
		g.m.log.Warn("Member requested a shutdown of the application", "group", g.id, "member", req.MemberId)
	}
}

// heartbeat handles the heartbeat of an existing or joining member.
func (g *streamsGroup) heartbeat(op *shard.Operation, req *streamsHeartbeat) streamsResult {
	change := g.groupChange(op)
	membership := req.membership()
	settings := g.m.streamsConfig(g.id)

	// A member that has missed a promotion still reports the standby task. It must not be fenced for that.
	if known := g.members[req.MemberId]; known != nil && req.hasReported {
		membership.reported = known.current.promoted(req.reported)
	}
	before, isNew, rejection := change.memberOf(membership)
	if rejection != nil {
		op.Records = nil // the caller may have appended the topology of a new group
		return streamsError(rejection.resp.ErrorCode, "%s", *rejection.resp.ErrorMessage)
	}

	// There are no records to discard here: only a join can have appended any, and a join reports no tasks.
	configured := g.streams.topology.configure(change.topics)
	if problem := checkReportedTasks(req, configured, &before.current); problem != "" {
		return streamsError(wire.InvalidRequest, "%s", problem)
	}

	// The first member starts the initial rebalance delay, and ends any earlier shutdown.
	if len(g.members) == 0 {
		s := g.m.streamsSession(g.id)
		s.shutdownBy = ""
		s.endpoints = nil
		s.delayedUntilMs = g.m.Runtime.MonotonicMs() + settings.InitialRebalanceDelayMs
	}
	g.noteShutdown(req)

	// Only replay may modify the stored member, so the changes are made to a copy.
	mem := *before
	change.members[mem.id] = &mem
	replaces := !isNew && g.members[mem.id] == nil
	memberChanged := change.updateStreamsMember(&mem, req)

	// A target assignment that is being computed has the tasks of a replaced static member under its old ID.
	missesReplacement := replaces && g.m.assigning[g.id]
	outdated := memberChanged || missesReplacement || change.hash() != g.topicsHash ||
		!slices.Equal(settings.assignmentConfigs(), g.streams.configs)

	// The offsets are stored before the target is computed, because the assignor uses them.
	session := g.touch(&mem)
	session.storeOffsets(req, configured)
	if outdated {
		change.newEpoch()
	}

	targetEpoch := change.refreshTarget(&mem)
	previous := before.current // updateStreamsMember may have changed mem.current
	mem.current = reconcileTasks(mem.current, targetEpoch, mem.target, membership.reported, req.hasReported, change.taskFree(&mem))
	if !mem.current.same(&previous) {
		op.Append(change.memberRecords().current(change.id, mem.id, &mem.current))
	}
	session.awaitRevocation(&mem, !mem.current.revoking.same(previous.revoking))

	changed := !mem.current.partitions.same(previous.partitions)
	if changed && mem.streams.UserEndpoint != nil {
		change.endpointsChanged()
	}
	resp := change.streamsResponse(&mem, req, settings, configured)
	session.expectHeartbeat(resp.HeartbeatIntervalMs, op)

	// A member reports its tasks after a failed request. Any difference may be due to a lost response.
	reportDiffers := req.hasReported && !req.reported.same(mem.current.partitions)
	if req.MemberEpoch == joinEpoch || changed || reportDiffers {
		resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = taskLists[wire.StreamsGroupHeartbeatResponseTaskIds](
			g.streams.topology, mem.current.partitions)
	}
	return streamsResult{resp, configured.Missing}
}

// checkReportedTasks returns an error message if the member reports a task that the topology does not have, and ""
// otherwise. A task that the member holds is valid even if its topic has since been recreated with fewer partitions.
func checkReportedTasks(req *streamsHeartbeat, configured *topology.Configured, current *memberAssignment) string {
	if configured.Problem != nil {
		return ""
	}

	for role, list := range [...][]wire.StreamsGroupHeartbeatRequestTaskIds{req.ActiveTasks, req.StandbyTasks, req.WarmupTasks} {
		for _, ids := range list {
			tasks, known := configured.Tasks[ids.SubtopologyId]
			if !known {
				return fmt.Sprintf("Subtopology %s does not exist in the topology.", ids.SubtopologyId)
			}
			for _, n := range ids.Partitions {
				if n >= 0 && n < tasks {
					continue
				}
				task := topicPartition{subtopologyKey(ids.SubtopologyId), n}
				if !current.holds(task.as(taskRole(role))) {
					return fmt.Sprintf("Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d", n, ids.SubtopologyId, tasks)
				}
			}
		}
	}
	return ""
}

// updateStreamsMember stores the heartbeat's metadata and reports whether the change requires a new assignment. A static
// member may change its address without one.
func (c *groupChange) updateStreamsMember(mem *consumerMember, req *streamsHeartbeat) bool {
	old, next := mem.streams, req.merge(mem.streams)
	if old != nil && sameStreamsMeta(old, next) {
		return false
	}

	mem.streams, mem.meta = next, commonMeta(next)
	c.op.Append(c.memberRecords().member(c.id, mem))
	joinsWithEndpoint := old == nil && next.UserEndpoint != nil
	changesEndpoint := old != nil && !sameEndpoint(old.UserEndpoint, next.UserEndpoint)
	if joinsWithEndpoint || changesEndpoint {
		c.endpointsChanged()
	}

	if old != nil && old.ProcessId != next.ProcessId && req.MemberEpoch == joinEpoch {
		// The member's new process may already run some of the tasks that it inherits.
		if kept, taken := mem.current.partitions.split(c.taskFree(mem)); len(taken) > 0 {
			mem.current.partitions, mem.current.state = kept, unreleased
		}
	}
	return old == nil || req.InstanceId == nil || !sameAssignorInput(old, next)
}

// streamsResponse builds the response to a successful heartbeat, except for the tasks.
func (c *groupChange) streamsResponse(
	mem *consumerMember, req *streamsHeartbeat, settings *StreamsGroupConfig, configured *topology.Configured,
) *wire.StreamsGroupHeartbeatResponse {
	topo, session := c.streams.topology, c.m.streamsSession(c.id)
	resp := &wire.StreamsGroupHeartbeatResponse{
		MemberId:                 req.MemberId,
		MemberEpoch:              mem.current.epoch,
		HeartbeatIntervalMs:      c.interval(mem),
		Status:                   []topology.Status{},
		TaskOffsetIntervalMs:     settings.TaskOffsetIntervalMs,
		AcceptableRecoveryLag:    settings.AcceptableRecoveryLag,
		EndpointInformationEpoch: session.endpointEpoch,
	}

	status := func(code int8, format string, args ...any) {
		detail := fmt.Sprintf(format, args...)
		resp.Status = append(resp.Status, topology.Status{StatusCode: code, StatusDetail: detail[:min(len(detail), wire.MaxStringLength)]})
	}

	stale := mem.streams.TopologyEpoch < topo.Record.Epoch
	if stale {
		status(topology.StaleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.",
			mem.streams.TopologyEpoch, topo.Record.Epoch)
	}

	if delayMs := c.initialDelayMs(); delayMs > 0 {
		status(topology.AssignmentDelayed, "Assignment delayed due to the configured initial rebalance delay.")
		resp.HeartbeatIntervalMs = int32(min(int64(settings.HeartbeatIntervalMs), delayMs+slackMs))
	} else if c.epoch != c.targetEpoch && c.count() > 1 && c.untilTarget() > 0 {
		// A sole member does not wait for the interval; see assignsImmediately.
		status(topology.AssignmentDelayed, "Assignment delayed due to the configured assignment interval.")
	}

	if p := configured.Problem; p != nil {
		status(p.StatusCode, "%s", p.StatusDetail)
		if p.StatusCode != topology.MissingInternalTopics {
			// Kafka Streams may derive the time that it waits for source topics from the interval.
			resp.HeartbeatIntervalMs = settings.HeartbeatIntervalMs
		}
	}

	if session.shutdownBy != "" {
		status(topology.ShutdownApplication,
			"Streams group member %s encountered a fatal error and requested a shutdown for the entire application.", session.shutdownBy)
	}
	if missing := missingTags(mem.streams, settings.RackAwareTags); req.version >= 1 && len(missing) > 0 {
		status(topology.MissingClientTags, "Missing required client tags for rack-aware standby assignment: [%s]. "+
			"Configure them via 'client.tag.<tagKey>' in your Streams config.", strings.Join(missing, ", "))
	}

	// A joining member may have the same epoch from an earlier incarnation of the group.
	if req.EndpointInformationEpoch != session.endpointEpoch || (req.MemberEpoch == joinEpoch && len(c.endpoints()) > 0) {
		resp.PartitionsByUserEndpoint = c.endpoints()
	}

	resp.TopologyDescriptionRequired = settings.KeepDescription && !stale && topo.description == nil && !topo.descriptionFailed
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
func (s *consumerSession) storeOffsets(req *streamsHeartbeat, configured *topology.Configured) {
	if req.TaskOffsets == nil && req.TaskEndOffsets == nil {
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

	if req.TaskOffsets != nil {
		s.tasks.offsets = existing(req.TaskOffsets)
	}
	if req.TaskEndOffsets != nil {
		s.tasks.endOffsets = existing(req.TaskEndOffsets)
	}
}

// taskOffsets returns the offsets that a member has reported to this coordinator.
func (g *consumerGroup) taskOffsets(member string) taskOffsets {
	if s := g.m.sessions[sessionKey{g.id, member}]; s != nil && s.tasks != nil {
		return *s.tasks
	}
	return taskOffsets{}
}
