package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// StreamsGroupDescribe (key 89), versions 0–1 (KIP-1071).
//
//	v1: the assignor's name and the topology description
func (a *API) streamsGroupDescribe(c *Call, req *wire.StreamsGroupDescribeRequest) *wire.StreamsGroupDescribeResponse {
	if !a.servesStreamsGroups(c) {
		resp := &wire.StreamsGroupDescribeResponse{}
		for _, id := range req.GroupIds {
			resp.Groups = append(resp.Groups, *group.NewStreamsDescription(id, wire.UnsupportedVersion))
		}
		return resp
	}

	resp := a.Groups.StreamsGroupDescribe(req)
	if req.IncludeAuthorizedOperations {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.ErrorCode == wire.None {
				g.AuthorizedOperations = a.authorizedOperations(c, groupOperations, auth.Group, g.GroupId)
			}
		}
	}
	return resp
}

// authorizeStreamsGroupDescribe requires DESCRIBE on each group and on all topics of its topology.
func authorizeStreamsGroupDescribe(
	a *API, c *Call, req *wire.StreamsGroupDescribeRequest,
) (*wire.StreamsGroupDescribeResponse, func(*wire.StreamsGroupDescribeResponse)) {
	kept, denied := splitAllowed(req.GroupIds, func(g *string) bool { return a.checkAccess(c, auth.Describe, auth.Group, *g) })
	req.GroupIds = kept

	return nil, func(resp *wire.StreamsGroupDescribeResponse) {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; !a.canDescribeTopology(c, g.Topology) {
				message := "The described group uses topics that the client is not authorized to describe."
				*g = *group.NewStreamsDescription(g.GroupId, wire.TopicAuthorizationFailed)
				g.ErrorMessage = &message
			}
		}

		if len(denied) == 0 {
			return
		}
		rows := make([]wire.StreamsGroupDescribeResponseDescribedGroup, 0, len(denied)+len(resp.Groups))
		for _, id := range denied {
			rows = append(rows, *group.NewStreamsDescription(id, wire.GroupAuthorizationFailed))
		}
		resp.Groups = append(rows, resp.Groups...)
	}
}

// canDescribeTopology reports whether the client may describe all topics of a topology, which may be nil.
func (a *API) canDescribeTopology(c *Call, t *wire.StreamsGroupDescribeResponseTopology) bool {
	hidden := func(name string) bool { return !a.isAllowed(c, auth.Describe, auth.Topic, name) }
	hiddenInfo := func(info wire.StreamsGroupDescribeResponseTopicInfo) bool { return hidden(info.Name) }
	return t == nil || !slices.ContainsFunc(t.Subtopologies, func(s wire.StreamsGroupDescribeResponseSubtopology) bool {
		return slices.ContainsFunc(s.SourceTopics, hidden) || slices.ContainsFunc(s.RepartitionSinkTopics, hidden) ||
			slices.ContainsFunc(s.RepartitionSourceTopics, hiddenInfo) || slices.ContainsFunc(s.StateChangelogTopics, hiddenInfo)
	})
}

// StreamsGroupTopologyDescriptionUpdate (key 93), version 0. A member sends it when a heartbeat response asks for it.
func (a *API) topologyDescriptionUpdate(
	c *Call, req *wire.StreamsGroupTopologyDescriptionUpdateRequest,
) *wire.StreamsGroupTopologyDescriptionUpdateResponse {
	if !a.servesStreamsGroups(c) {
		return &wire.StreamsGroupTopologyDescriptionUpdateResponse{ErrorCode: wire.UnsupportedVersion}
	}
	return a.Groups.StreamsGroupTopologyDescriptionUpdate(req)
}

// authorizeTopologyDescriptionUpdate requires READ on the group.
func authorizeTopologyDescriptionUpdate(
	a *API, c *Call, req *wire.StreamsGroupTopologyDescriptionUpdateRequest,
) (*wire.StreamsGroupTopologyDescriptionUpdateResponse, func(*wire.StreamsGroupTopologyDescriptionUpdateResponse)) {
	if !a.checkAccess(c, auth.Read, auth.Group, req.GroupId) {
		return &wire.StreamsGroupTopologyDescriptionUpdateResponse{ErrorCode: wire.GroupAuthorizationFailed}, nil
	}
	return nil, nil
}
