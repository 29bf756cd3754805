package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ShareGroupDescribe (key 77), version 1 (KIP-932).
func (a *API) shareGroupDescribe(c *Call, req *wire.ShareGroupDescribeRequest) *wire.ShareGroupDescribeResponse {
	if !servesShareGroups(c) {
		resp := &wire.ShareGroupDescribeResponse{}
		for _, id := range req.GroupIds {
			resp.Groups = append(resp.Groups, noShareGroup(id, wire.UnsupportedVersion, nil))
		}
		return resp
	}

	resp := a.Groups.ShareGroupDescribe(req)
	if req.IncludeAuthorizedOperations {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.ErrorCode == wire.None {
				g.AuthorizedOperations = a.authorizedOperations(c, groupOperations, auth.Group, g.GroupId)
			}
		}
	}
	return resp
}

// noShareGroup returns the error entry for a group that cannot be described.
func noShareGroup(id string, code wire.ErrorCode, message *string) (g wire.ShareGroupDescribeResponseDescribedGroup) {
	g.SetDefaults()
	g.GroupId = id
	g.ErrorCode, g.ErrorMessage = code, message
	return g
}

// authorizeShareGroupDescribe requires DESCRIBE on each group and on the topics that are assigned in it.
func authorizeShareGroupDescribe(
	a *API, c *Call, req *wire.ShareGroupDescribeRequest,
) (*wire.ShareGroupDescribeResponse, func(*wire.ShareGroupDescribeResponse)) {
	kept, denied := splitAllowed(req.GroupIds, func(g *string) bool { return a.checkAccess(c, auth.Describe, auth.Group, *g) })
	req.GroupIds = kept

	hidden := func(t wire.ShareGroupDescribeResponseTopicPartitions) bool {
		return !a.isAllowed(c, auth.Describe, auth.Topic, t.TopicName)
	}
	hasHiddenTopic := func(m wire.ShareGroupDescribeResponseMember) bool {
		return slices.ContainsFunc(m.Assignment.TopicPartitions, hidden)
	}

	return nil, func(resp *wire.ShareGroupDescribeResponse) {
		for i := range resp.Groups {
			g := &resp.Groups[i]
			if slices.ContainsFunc(g.Members, hasHiddenTopic) {
				message := "The group has described topic(s) that the client is not authorized to describe."
				*g = noShareGroup(g.GroupId, wire.TopicAuthorizationFailed, &message)
			}
		}
		for _, id := range denied {
			resp.Groups = append(resp.Groups, noShareGroup(id, wire.GroupAuthorizationFailed, nil))
		}
	}
}
