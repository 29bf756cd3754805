package api

import (
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/group"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// ShareGroupHeartbeat (key 76), version 1 (KIP-932). It is refused with UNSUPPORTED_VERSION while the
// feature share.version is 0. Nobody joins either while a broker of a release that does not know share
// groups is registered: as their coordinator it would find neither members nor states.
//
// The first member of all creates __share_group_state, without which no group gets partitions.
func (a *API) shareGroupHeartbeat(c *Call, req *wire.ShareGroupHeartbeatRequest) *wire.ShareGroupHeartbeatResponse {
	if !servesShareGroups(c) || req.MemberEpoch == 0 && !allServe(c.Image, metadata.ShareGroupsServed) {
		return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.UnsupportedVersion}
	}
	if isLongMemberID(req.MemberId) {
		message := "Invalid member id in the request."
		return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.InvalidRequest, ErrorMessage: &message}
	}
	if c.Image.TopicByName(metadata.ShareStateTopic) == nil && req.MemberEpoch >= 0 {
		a.createCoordinatorTopic(c, metadata.ShareStateTopic)
	}
	client := group.Client{ID: c.ClientID(), Host: c.Conn.RemoteAddr().Addr().Unmap().String()}
	return a.Groups.ShareGroupHeartbeat(client, req)
}

// isLongMemberID reports whether a member of a share group has an id that is longer than a UUID as text.
func isLongMemberID(id string) bool { return utf8.RuneCountInString(id) > 36 }

// servesShareGroups reports whether the cluster's features allow share groups.
func servesShareGroups(c *Call) bool { return c.Image.Feature(metadata.ShareVersion) >= 1 }

// authorizeShareGroupHeartbeat refuses a member that subscribes to a topic which it may not see.
func authorizeShareGroupHeartbeat(
	a *API, c *Call, req *wire.ShareGroupHeartbeatRequest,
) (*wire.ShareGroupHeartbeatResponse, func(*wire.ShareGroupHeartbeatResponse)) {
	if !a.may(c, auth.Read, auth.Group, req.GroupId) {
		return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.GroupAuthorizationFailed}, nil
	}
	for _, name := range req.SubscribedTopicNames {
		if !a.mayTopic(c, auth.Describe, name) {
			return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.TopicAuthorizationFailed}, nil
		}
	}
	return nil, nil
}
