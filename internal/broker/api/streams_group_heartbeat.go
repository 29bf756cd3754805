package api

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// StreamsGroupHeartbeat (key 88), versions 0–1 (KIP-1071).
//
//	v1: topology descriptions, and a 64-bit acceptable recovery lag
//
// It fails with UNSUPPORTED_VERSION while the feature streams.version is 0, or if group.coordinator.rebalance.protocols
// lacks the protocol.
func (a *API) streamsGroupHeartbeat(c *Call, req *wire.StreamsGroupHeartbeatRequest) *wire.StreamsGroupHeartbeatResponse {
	if !a.servesStreamsGroups(c) {
		return streamsHeartbeatError(wire.UnsupportedVersion, "")
	}
	if problem := checkTopologyTopics(topologyTopics(req.Topology)); problem != "" {
		return streamsHeartbeatError(wire.StreamsInvalidTopology, problem)
	}

	client := group.Client{ID: c.ClientID(), Host: c.Conn.RemoteAddr().Addr().Unmap().String()}
	defer a.Groups.Use(req.GroupId, c.stateOwner())()
	resp, missing := a.Groups.StreamsGroupHeartbeat(client, c.Version, req)
	if len(missing) > 0 {
		a.createInternalTopics(c, req.GroupId, missing, resp)
	}
	return resp
}

// servesStreamsGroups reports whether the cluster's features and this broker's configuration allow streams groups.
func (a *API) servesStreamsGroups(c *Call) bool {
	return c.Image.Feature(metadata.StreamsVersion) >= 1 && slices.Contains(a.GroupProtocols, "streams")
}

func streamsHeartbeatError(code wire.ErrorCode, message string) *wire.StreamsGroupHeartbeatResponse {
	resp := &wire.StreamsGroupHeartbeatResponse{}
	resp.SetDefaults()
	resp.ErrorCode = code
	if message != "" {
		message = message[:min(len(message), wire.MaxStringLength)]
		resp.ErrorMessage = &message
	}
	return resp
}

// topologyTopics returns the distinct topics of a topology, which may be nil, in order of appearance. It stops after more
// topics than a topology may have; the coordinator rejects such a topology.
func topologyTopics(t *wire.StreamsGroupHeartbeatRequestTopology) []string {
	if t == nil {
		return nil
	}

	var names []string
	seen := map[string]bool{}
	add := func(name string) {
		if len(names) <= topology.MaxTopics && !seen[name] {
			names = append(names, name)
			seen[name] = true
		}
	}

	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		for _, list := range [...][]string{s.SourceTopics, s.RepartitionSinkTopics} {
			for _, name := range list {
				add(name)
			}
		}
		for _, list := range [...][]wire.StreamsGroupHeartbeatRequestTopicInfo{s.RepartitionSourceTopics, s.StateChangelogTopics} {
			for _, info := range list {
				add(info.Name)
			}
		}
	}
	return names
}

// checkTopologyTopics returns Kafka's error message if a topology must not use some of the topics, or "".
func checkTopologyTopics(names []string) string {
	var internal, invalid []string
	for _, name := range names {
		if metadata.InternalTopic(name) {
			internal = append(internal, name)
		} else if metadata.InvalidTopicNameReason(name) != "" {
			invalid = append(invalid, name)
		}
	}

	switch {
	case len(internal) > 0:
		return "Use of Kafka internal topics " + strings.Join(internal, ",") + " in a Kafka Streams topology is prohibited."
	case len(invalid) > 0:
		return "Topic names " + strings.Join(invalid, ",") + " are not valid topic names."
	}
	return ""
}

// authorizeStreamsGroupHeartbeat requires READ on the group and DESCRIBE on all topics of the topology. As in Kafka,
// prohibited topic names are reported before topic permissions.
func authorizeStreamsGroupHeartbeat(
	a *API, c *Call, req *wire.StreamsGroupHeartbeatRequest,
) (*wire.StreamsGroupHeartbeatResponse, func(*wire.StreamsGroupHeartbeatResponse)) {
	if !a.checkAccess(c, auth.Read, auth.Group, req.GroupId) {
		return streamsHeartbeatError(wire.GroupAuthorizationFailed, ""), nil
	}

	names := topologyTopics(req.Topology)
	if problem := checkTopologyTopics(names); problem != "" {
		return streamsHeartbeatError(wire.StreamsInvalidTopology, problem), nil
	}
	for _, name := range names {
		if !a.checkTopicAccess(c, auth.Describe, name) {
			return streamsHeartbeatError(wire.TopicAuthorizationFailed, ""), nil
		}
	}
	return nil, nil
}
