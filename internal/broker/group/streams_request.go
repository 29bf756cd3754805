package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxClientTagBytes limits the total size of a member's client tags. Kafka Streams allows 5 tags of 50 characters.
	maxClientTagBytes = 16 << 10
	// maxEndpointHost limits the host of a member's endpoint, which is sent to all other members.
	maxEndpointHost = 255
)

// streamsHeartbeat is a validated StreamsGroupHeartbeat in progress.
type streamsHeartbeat struct {
	*wire.StreamsGroupHeartbeatRequest
	client  Client
	version int16
	// topology is set if the member joins.
	topology *streamsTopology
	// reported holds the tasks that the member runs. It is only valid if hasReported is set.
	reported    assignment
	hasReported bool
}

type taskOffset = wire.StreamsGroupHeartbeatRequestTaskOffset

// rejectStreams returns a response with only an error code and a message, which is truncated to fit into a protocol string.
func rejectStreams(code wire.ErrorCode, format string, args ...any) *wire.StreamsGroupHeartbeatResponse {
	resp := &wire.StreamsGroupHeartbeatResponse{}
	resp.SetDefaults()
	resp.ErrorCode = code
	if message := fmt.Sprintf(format, args...); message != "" {
		message = message[:min(len(message), wire.MaxStringLength)]
		resp.ErrorMessage = &message
	}
	return resp
}

// newStreamsHeartbeat performs the validation that does not depend on the group. It sorts the request's tags and offsets.
func newStreamsHeartbeat(
	client Client, version int16, req *wire.StreamsGroupHeartbeatRequest,
) (*streamsHeartbeat, *wire.StreamsGroupHeartbeatResponse) {
	if problem := cmp.Or(checkStreamsHeartbeat(req), checkStreamsLists(req)); problem != "" {
		return nil, rejectStreams(wire.InvalidRequest, "%s", problem)
	}

	heartbeat := &streamsHeartbeat{StreamsGroupHeartbeatRequest: req, client: client, version: version, hasReported: req.ActiveTasks != nil}
	if req.Topology != nil {
		if heartbeat.topology = newStreamsTopology(topology.FromRequest(req.Topology)); heartbeat.topology.Invalid != nil {
			return nil, rejectStreams(wire.StreamsInvalidTopology, "%s", heartbeat.topology.Invalid)
		}
	}
	heartbeat.reported = tasksOf(req.ActiveTasks, req.StandbyTasks, req.WarmupTasks)
	return heartbeat, nil
}

// checkStreamsHeartbeat returns the error message for an invalid field or combination of fields, or "".
func checkStreamsHeartbeat(req *wire.StreamsGroupHeartbeatRequest) string {
	blank := func(s *string) bool { return s != nil && strings.TrimSpace(*s) == "" }
	// A null list does not count as empty.
	notEmpty := func(tasks []wire.StreamsGroupHeartbeatRequestTaskIds) bool { return tasks == nil || len(tasks) > 0 }
	hasRegex := func(s wire.StreamsGroupHeartbeatRequestSubtopology) bool { return len(s.SourceTopicRegex) > 0 }
	joins := req.MemberEpoch == joinEpoch

	switch {
	case req.Topology != nil && slices.ContainsFunc(req.Topology.Subtopologies, hasRegex):
		return "Regular expressions for source topics are not supported yet."
	case blank(&req.MemberId):
		return "MemberId can't be empty."
	case blank(&req.GroupId):
		return "GroupId can't be empty."
	case blank(req.InstanceId):
		return "InstanceId can't be empty."
	case blank(req.RackId):
		return "RackId can't be empty."
	case joins && req.RebalanceTimeoutMs == -1:
		return "RebalanceTimeoutMs must be provided in first request."
	case joins && notEmpty(req.ActiveTasks):
		return "ActiveTasks must be empty when (re-)joining."
	case joins && notEmpty(req.StandbyTasks):
		return "StandbyTasks must be empty when (re-)joining."
	case joins && notEmpty(req.WarmupTasks):
		return "WarmupTasks must be empty when (re-)joining."
	case joins && req.Topology == nil:
		return "Topology must be non-null when (re-)joining."
	case req.MemberEpoch == staticLeaveEpoch && req.InstanceId == nil:
		return "InstanceId can't be null."
	case req.MemberEpoch < staticLeaveEpoch:
		return fmt.Sprintf("MemberEpoch is %d, but must be greater than or equal to -2.", req.MemberEpoch)
	case (req.ActiveTasks == nil) != (req.StandbyTasks == nil) || (req.ActiveTasks == nil) != (req.WarmupTasks == nil):
		return "If one task-type is non-null, all must be non-null."
	case !joins && req.Topology != nil:
		return "Topology can only be provided when (re-)joining."
	case req.UserEndpoint != nil && len(req.UserEndpoint.Host) > maxEndpointHost:
		return fmt.Sprintf("The host of UserEndpoint has %d bytes, but the limit is %d.", len(req.UserEndpoint.Host), maxEndpointHost)
	}
	return ""
}

// checkStreamsLists enforces the size limits of the request's lists, sorts the tags and offsets, and rejects duplicates.
func checkStreamsLists(req *wire.StreamsGroupHeartbeatRequest) string {
	for _, list := range [...][]wire.StreamsGroupHeartbeatRequestTaskIds{req.ActiveTasks, req.StandbyTasks, req.WarmupTasks} {
		tasks := 0
		for _, ids := range list {
			tasks += max(len(ids.Partitions), 1) // so that empty entries are limited too
		}
		if tasks > topology.MaxPartitions {
			return fmt.Sprintf("The request has %d tasks, but the limit is %d.", tasks, topology.MaxPartitions)
		}
	}

	bytes := 0
	for _, tag := range req.ClientTags {
		bytes += len(tag.Key) + len(tag.Value) + 1
	}
	if bytes > maxClientTagBytes {
		return fmt.Sprintf("The client tags have %d bytes, but the limit is %d.", bytes, maxClientTagBytes)
	}

	slices.SortFunc(req.ClientTags, func(a, b wire.StreamsGroupHeartbeatRequestKeyValue) int { return cmp.Compare(a.Key, b.Key) })
	for i := 1; i < len(req.ClientTags); i++ {
		if req.ClientTags[i].Key == req.ClientTags[i-1].Key {
			return fmt.Sprintf("Client tag %s is set twice.", req.ClientTags[i].Key)
		}
	}

	byTask := func(a, b taskOffset) int {
		return cmp.Or(cmp.Compare(a.SubtopologyId, b.SubtopologyId), cmp.Compare(a.Partition, b.Partition))
	}
	for _, list := range [...][]taskOffset{req.TaskOffsets, req.TaskEndOffsets} {
		if len(list) > topology.MaxPartitions {
			return fmt.Sprintf("The request has %d task offsets, but the limit is %d.", len(list), topology.MaxPartitions)
		}
		slices.SortFunc(list, byTask)
		for i := 1; i < len(list); i++ {
			if o := list[i]; byTask(o, list[i-1]) == 0 {
				return fmt.Sprintf("Task offsets contain a duplicate entry for subtopology %s and partition %d.", o.SubtopologyId, o.Partition)
			}
		}
	}
	return ""
}

// membership returns the fields that identify the member, in the form of a consumer group heartbeat.
func (h *streamsHeartbeat) membership() *consumerHeartbeat {
	return &consumerHeartbeat{
		ConsumerGroupHeartbeatRequest: &wire.ConsumerGroupHeartbeatRequest{
			GroupId: h.GroupId, MemberId: h.MemberId, MemberEpoch: h.MemberEpoch, InstanceId: h.InstanceId,
		},
		reported: h.reported, hasReported: h.hasReported,
	}
}

// merge returns the member's metadata updated with the heartbeat's fields. old is nil for a new member.
func (h *streamsHeartbeat) merge(old *wire.StreamsGroupMemberMetadataValue) *wire.StreamsGroupMemberMetadataValue {
	var updated wire.StreamsGroupMemberMetadataValue
	if old != nil {
		updated = *old
	}

	// A null field, or -1 for the timeout, means that the value has not changed.
	updated.ClientId, updated.ClientHost = h.client.ID, javaHost(h.client.Host)
	updated.InstanceId, updated.RackId = cmp.Or(h.InstanceId, updated.InstanceId), cmp.Or(h.RackId, updated.RackId)
	if h.RebalanceTimeoutMs != -1 {
		updated.RebalanceTimeoutMs = h.RebalanceTimeoutMs
	}
	if h.ProcessId != nil {
		updated.ProcessId = *h.ProcessId
	}
	if h.Topology != nil {
		updated.TopologyEpoch = h.Topology.Epoch
	}
	// A join describes the member completely, so there a null endpoint means that it has none.
	if h.UserEndpoint != nil || h.MemberEpoch == joinEpoch {
		updated.UserEndpoint = (*wire.StreamsGroupMemberMetadataValueEndpoint)(h.UserEndpoint)
	}
	if h.ClientTags != nil {
		updated.ClientTags = nil
		for _, tag := range h.ClientTags {
			updated.ClientTags = append(updated.ClientTags, wire.StreamsGroupMemberMetadataValueKeyValue(tag))
		}
	}
	return &updated
}

// sameAssignorInput reports whether the metadata is the same as far as task assignment is concerned.
func sameAssignorInput(a, b *wire.StreamsGroupMemberMetadataValue) bool {
	return a.TopologyEpoch == b.TopologyEpoch && a.ProcessId == b.ProcessId && !differs(a.RackId, b.RackId) &&
		slices.Equal(a.ClientTags, b.ClientTags)
}

func sameEndpoint(a, b *wire.StreamsGroupMemberMetadataValueEndpoint) bool {
	return a == b || (a != nil && b != nil && *a == *b)
}

func sameStreamsMeta(a, b *wire.StreamsGroupMemberMetadataValue) bool {
	return sameAssignorInput(a, b) && sameEndpoint(a.UserEndpoint, b.UserEndpoint) && !differs(a.InstanceId, b.InstanceId) &&
		a.ClientId == b.ClientId && a.ClientHost == b.ClientHost && a.RebalanceTimeoutMs == b.RebalanceTimeoutMs
}
