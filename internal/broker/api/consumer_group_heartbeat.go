package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ConsumerGroupHeartbeat (key 68), versions 0–1 (KIP-848).
//
//	v1: regular expressions, and the client chooses its member id (KIP-1082)
//
// It fails with UNSUPPORTED_VERSION while the feature group.version is 0, or if group.coordinator.rebalance.protocols
// lacks the protocol.
func (a *API) consumerGroupHeartbeat(c *Call, req *wire.ConsumerGroupHeartbeatRequest) *wire.ConsumerGroupHeartbeatResponse {
	if c.Image.Feature(metadata.GroupVersion) < 1 || !slices.Contains(a.GroupProtocols, "consumer") {
		return &wire.ConsumerGroupHeartbeatResponse{ErrorCode: wire.UnsupportedVersion}
	}

	client := group.Client{ID: c.ClientID(), Host: c.Conn.RemoteAddr().Addr().Unmap().String()}
	client.ReserveForPattern = c.reserveForPattern
	defer a.Groups.Use(req.GroupId, c.stateOwner())()
	return a.Groups.ConsumerGroupHeartbeat(client, c.Version, req, func(topic string) bool {
		return a.isAllowed(c, auth.Describe, auth.Topic, topic)
	})
}

// authorizeConsumerGroupHeartbeat requires READ on the group and DESCRIBE on all subscribed topics.
func authorizeConsumerGroupHeartbeat(
	a *API, c *Call, req *wire.ConsumerGroupHeartbeatRequest,
) (*wire.ConsumerGroupHeartbeatResponse, func(*wire.ConsumerGroupHeartbeatResponse)) {
	if !a.checkAccess(c, auth.Read, auth.Group, req.GroupId) {
		return &wire.ConsumerGroupHeartbeatResponse{ErrorCode: wire.GroupAuthorizationFailed}, nil
	}
	for _, name := range req.SubscribedTopicNames {
		if !a.checkTopicAccess(c, auth.Describe, name) {
			return &wire.ConsumerGroupHeartbeatResponse{ErrorCode: wire.TopicAuthorizationFailed}, nil
		}
	}
	return nil, nil
}
