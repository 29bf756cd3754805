package group

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Values of TopologyDescriptionStatus. It is 0 if the description was not requested.
const (
	descriptionNotStored = 1
	descriptionAvailable = 3
)

type describedStreamsGroup = wire.StreamsGroupDescribeResponseDescribedGroup

// StreamsGroupDescribe returns the state, topology, members and tasks of streams groups. It supports versions 0–1; version
// 1 adds the assignor's name and the topology description. A group of another type gets GROUP_ID_NOT_FOUND. The caller
// fills in the authorized operations.
func (c *Coordinator) StreamsGroupDescribe(req *wire.StreamsGroupDescribeRequest) *wire.StreamsGroupDescribeResponse {
	describe := func(m *machine, id string) *describedStreamsGroup {
		return m.describeStreamsGroup(id, req.IncludeTopologyDescription)
	}
	return &wire.StreamsGroupDescribeResponse{Groups: describeEach(c, req.GroupIds, rejectEmptyID, describe, NewStreamsDescription)}
}

// NewStreamsDescription returns a description that has only the group ID and an error code.
func NewStreamsDescription(id string, code wire.ErrorCode) *wire.StreamsGroupDescribeResponseDescribedGroup {
	d := &describedStreamsGroup{}
	d.SetDefaults()
	d.GroupId, d.ErrorCode = id, code
	return d
}

// notStreamsGroup returns the message for a group that is missing or has another type.
func (m *machine) notStreamsGroup(id string) *string {
	message := "Group " + id + " not found."
	if m.groupKind(id) != nil {
		message = "Group " + id + " is not a streams group."
	}
	return &message
}

func (m *machine) describeStreamsGroup(id string, withDescription bool) *describedStreamsGroup {
	described, group := NewStreamsDescription(id, wire.None), m.streamsGroup(id)
	if group == nil {
		described.ErrorCode, described.ErrorMessage = wire.GroupIdNotFound, m.notStreamsGroup(id)
		return described
	}

	topo, assignor := group.streams.topology, stickyAssignorName
	described.GroupState = group.status().state
	described.GroupEpoch = group.epoch
	described.AssignmentEpoch = group.targetEpoch
	described.AssignorName = &assignor
	described.Topology = describedTopology(topo.Topology, topo.configure(m.topics()))

	if withDescription {
		described.TopologyDescription, described.TopologyDescriptionStatus = topo.description, descriptionAvailable
		if topo.description == nil {
			described.TopologyDescriptionStatus = descriptionNotStored
		}
	}

	tasks := func(a assignment) (out wire.StreamsGroupDescribeResponseAssignment) {
		out.ActiveTasks, out.StandbyTasks, out.WarmupTasks = taskLists[wire.StreamsGroupDescribeResponseTaskIds](topo, a)
		return out
	}
	offsets := func(list []taskOffset) (out []wire.StreamsGroupDescribeResponseTaskOffset) {
		for _, o := range list {
			out = append(out, wire.StreamsGroupDescribeResponseTaskOffset(o))
		}
		return out
	}

	for _, mem := range group.sortedMembers() {
		meta, reported := mem.streams, group.taskOffsets(mem.id)
		row := wire.StreamsGroupDescribeResponseMember{
			MemberId:         mem.id,
			MemberEpoch:      mem.current.epoch,
			InstanceId:       meta.InstanceId,
			RackId:           meta.RackId,
			ClientId:         meta.ClientId,
			ClientHost:       meta.ClientHost,
			TopologyEpoch:    meta.TopologyEpoch,
			ProcessId:        meta.ProcessId,
			UserEndpoint:     (*wire.StreamsGroupDescribeResponseEndpoint)(meta.UserEndpoint),
			TaskOffsets:      offsets(reported.offsets),
			TaskEndOffsets:   offsets(reported.endOffsets),
			Assignment:       tasks(mem.current.partitions),
			TargetAssignment: tasks(mem.target),
		}
		for _, tag := range meta.ClientTags {
			row.ClientTags = append(row.ClientTags, wire.StreamsGroupDescribeResponseKeyValue(tag))
		}
		described.Members = append(described.Members, row)
	}
	return described
}

// describedTopology converts a topology to its response form. As in Kafka, the derived partition counts are only included
// once the topology is ready.
func describedTopology(topo *topology.Topology, configured *topology.Configured) *wire.StreamsGroupDescribeResponseTopology {
	infos := func(list []topology.TopicInfo) (out []wire.StreamsGroupDescribeResponseTopicInfo) {
		for _, info := range list {
			row := wire.StreamsGroupDescribeResponseTopicInfo{
				Name: info.Name, Partitions: info.Partitions, ReplicationFactor: info.ReplicationFactor,
			}
			if configured.Problem == nil {
				row.Partitions = configured.Partitions[info.Name]
			}
			for _, c := range info.TopicConfigs {
				row.TopicConfigs = append(row.TopicConfigs, wire.StreamsGroupDescribeResponseKeyValue(c))
			}
			out = append(out, row)
		}
		slices.SortFunc(out, func(a, b wire.StreamsGroupDescribeResponseTopicInfo) int { return cmp.Compare(a.Name, b.Name) })
		return out
	}

	out := &wire.StreamsGroupDescribeResponseTopology{
		Epoch:         topo.Record.Epoch,
		Subtopologies: []wire.StreamsGroupDescribeResponseSubtopology{},
	}
	for i := range topo.Subtopologies {
		s := &topo.Subtopologies[i]
		out.Subtopologies = append(out.Subtopologies, wire.StreamsGroupDescribeResponseSubtopology{
			SubtopologyId:           s.SubtopologyId,
			SourceTopics:            sortedNames(s.SourceTopics),
			RepartitionSinkTopics:   sortedNames(s.RepartitionSinkTopics),
			StateChangelogTopics:    infos(s.StateChangelogTopics),
			RepartitionSourceTopics: infos(s.RepartitionSourceTopics),
		})
	}
	return out
}

// StreamsGroupTopologyDescriptionUpdate stores the processor graph of a group's topology (version 0), for
// StreamsGroupDescribe to return. The description is soft state: a new coordinator asks the members for it again.
//
// Like Kafka without a plugin, it fails with UNSUPPORTED_VERSION unless descriptions are enabled.
func (c *Coordinator) StreamsGroupTopologyDescriptionUpdate(
	req *wire.StreamsGroupTopologyDescriptionUpdateRequest,
) *wire.StreamsGroupTopologyDescriptionUpdateResponse {
	type response = wire.StreamsGroupTopologyDescriptionUpdateResponse
	reject := func(code wire.ErrorCode, format string, args ...any) *response {
		return &response{ErrorCode: code, ErrorMessage: rejectStreams(code, format, args...).ErrorMessage}
	}

	switch {
	case !c.opts.StreamsGroup(req.GroupId).KeepDescription:
		return reject(wire.UnsupportedVersion, "The broker has no streams group topology description plugin configured.")
	case strings.TrimSpace(req.MemberId) == "":
		return reject(wire.InvalidRequest, "MemberId can't be empty.")
	case strings.TrimSpace(req.GroupId) == "":
		return reject(wire.InvalidRequest, "GroupId can't be empty.")
	}

	// The encoding and the conversion are done outside the loop, although their results are checked after the group and the member.
	size := len(req.Append(nil, 0))
	description, validNodes := convertDescription(&req.TopologyDescription)
	resp, code := shard.Execute(c.partitions, req.GroupId, func(m *machine, _ *shard.Operation) *response {
		group := m.streamsGroup(req.GroupId)
		switch {
		case group == nil:
			return reject(wire.GroupIdNotFound, "%s", *m.notStreamsGroup(req.GroupId))
		case group.members[req.MemberId] == nil:
			return reject(wire.UnknownMemberId, "Member %s is not a member of group %s.", req.MemberId, group.id)
		case req.TopologyEpoch != group.streams.topology.Record.Epoch:
			return reject(wire.InvalidRequest, "Topology epoch %d does not match the group's current topology epoch %d.",
				req.TopologyEpoch, group.streams.topology.Record.Epoch)
		case !validNodes:
			return reject(wire.InvalidRequest, "The topology description has a node of an unknown or unexpected type.")
		case size > topology.MaxBytes:
			group.streams.topology.descriptionFailed = true // stops heartbeats from requesting it again
			return reject(wire.StreamsTopologyDescriptionUpdateFailed,
				"The topology description has %d bytes, but the limit is %d.", size, topology.MaxBytes)
		}

		group.streams.topology.description = description
		return &response{}
	})
	if code != wire.None {
		return reject(code, "")
	}
	return resp
}

// Types of the nodes in a topology description.
const (
	sourceNode    = 1
	processorNode = 2
	sinkNode      = 3
)

// convertDescription converts a description to its response form and reports whether its node types are valid.
func convertDescription(
	description *wire.StreamsGroupTopologyDescriptionUpdateRequestTopologyDescription,
) (out *wire.StreamsGroupDescribeResponseTopologyDescription, valid bool) {
	type node = wire.StreamsGroupDescribeResponseTopologyDescriptionNode
	out, valid = new(wire.StreamsGroupDescribeResponseTopologyDescription), true
	for _, s := range description.Subtopologies {
		row := wire.StreamsGroupDescribeResponseTopologyDescriptionSubtopology{SubtopologyId: s.SubtopologyId}
		for _, n := range s.Nodes {
			row.Nodes = append(row.Nodes, node(n))
			valid = valid && n.NodeType >= sourceNode && n.NodeType <= sinkNode
		}
		out.Subtopologies = append(out.Subtopologies, row)
	}

	for i := range description.GlobalStores {
		s := &description.GlobalStores[i]
		valid = valid && s.Source.NodeType == sourceNode && s.Processor.NodeType == processorNode
		out.GlobalStores = append(out.GlobalStores,
			wire.StreamsGroupDescribeResponseTopologyDescriptionGlobalStore{Source: node(s.Source), Processor: node(s.Processor)})
	}
	return out, valid
}
