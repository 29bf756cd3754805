package api

import (
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ShareGroupHeartbeat (key 76), version 1 (KIP-932). It fails with UNSUPPORTED_VERSION while the feature share.version
// is 0.
//
// The first heartbeat in a cluster creates __share_group_state, which is required to assign partitions.
func (a *API) shareGroupHeartbeat(c *Call, req *wire.ShareGroupHeartbeatRequest) *wire.ShareGroupHeartbeatResponse {
	if !servesShareGroups(c) {
		return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.UnsupportedVersion}
	}
	if isLongMemberID(req.MemberId) {
		message := "Invalid member id in the request."
		return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.InvalidRequest, ErrorMessage: &message}
	}

	if c.Image.TopicByName(metadata.ShareStateTopic) == nil && req.MemberEpoch >= 0 { // a negative epoch leaves the group
		a.createCoordinatorTopic(c, metadata.ShareStateTopic) // if this fails, the next heartbeat tries again
	}

	client := group.Client{ID: c.ClientID(), Host: c.Conn.RemoteAddr().Addr().Unmap().String()}
	defer a.Groups.Use(req.GroupId, c.stateOwner())()
	return a.Groups.ShareGroupHeartbeat(client, req)
}

// isLongMemberID reports whether a share group member ID is longer than a UUID string.
func isLongMemberID(id string) bool { return utf8.RuneCountInString(id) > 36 }

// servesShareGroups reports whether the cluster's features allow share groups.
func servesShareGroups(c *Call) bool { return c.Image.Feature(metadata.ShareVersion) >= 1 }

// authorizeShareGroupHeartbeat requires READ on the group and DESCRIBE on all subscribed topics.
func authorizeShareGroupHeartbeat(
	a *API, c *Call, req *wire.ShareGroupHeartbeatRequest,
) (*wire.ShareGroupHeartbeatResponse, func(*wire.ShareGroupHeartbeatResponse)) {
	if !a.checkAccess(c, auth.Read, auth.Group, req.GroupId) {
		return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.GroupAuthorizationFailed}, nil
	}
	for _, name := range req.SubscribedTopicNames {
		if !a.checkTopicAccess(c, auth.Describe, name) {
			return &wire.ShareGroupHeartbeatResponse{ErrorCode: wire.TopicAuthorizationFailed}, nil
		}
	}
	return nil, nil
}
