package api

import (
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const voterDialTimeout = time.Second

// UpdateRaftVoter (key 82), version 0 (KIP-853).
//
// A voter reports its endpoints to the leader after it starts. The response is sent when they are in the leader's log.
func (a *API) updateRaftVoter(c *Call, req *wire.UpdateRaftVoterRequest) *wire.UpdateRaftVoterResponse {
	resp := &wire.UpdateRaftVoterResponse{}
	resp.SetDefaults()

	err := a.updateVoter(c, req)
	var code wire.ErrorCode
	switch {
	case err == nil:
	case errors.As(err, &code):
		resp.ErrorCode = code
	case errors.Is(err, quorum.ErrUnknownMember):
		resp.ErrorCode = wire.VoterNotFound
	default: // another change is in progress, or leadership was lost
		resp.ErrorCode = wire.RequestTimedOut
	}

	resp.CurrentLeader = a.currentLeader(c)
	return resp
}

// updateVoter validates the request in the same order as Kafka (KafkaRaftClient.handleUpdateVoterRequest) and applies
// it.
func (a *API) updateVoter(c *Call, req *wire.UpdateRaftVoterRequest) error {
	if a.MetadataLog == nil {
		return wire.NotLeaderOrFollower
	}
	if req.ClusterId != nil && *req.ClusterId != a.ClusterID {
		return wire.InconsistentClusterId
	}

	leader, epoch := a.MetadataLog.Leader()
	switch {
	case req.CurrentLeaderEpoch < epoch:
		return wire.FencedLeaderEpoch
	case req.CurrentLeaderEpoch > epoch:
		return wire.UnknownLeaderEpoch
	case leader != a.BrokerID:
		return wire.NotLeaderOrFollower
	}

	supported := req.KRaftVersionFeature
	supportsVersionOne := supported.MinSupportedVersion >= 0 && supported.MinSupportedVersion <= 1 && supported.MaxSupportedVersion >= 1
	if req.VoterId < 0 || req.VoterDirectoryId.IsZero() || !supportsVersionOne {
		return wire.InvalidRequest
	}

	var endpoints []quorum.Endpoint
	for _, l := range req.Listeners {
		endpoints = append(endpoints, quorum.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
	}
	own := slices.IndexFunc(endpoints, func(e quorum.Endpoint) bool { return e.Name == c.Conn.Listener() })
	if own < 0 {
		return wire.InvalidRequest // the other voters could not reach it
	}

	isRequester := func(r quorum.ReplicaStatus) bool {
		return r.NodeID == req.VoterId && r.DirectoryID == req.VoterDirectoryId
	}
	status := a.MetadataLog.Status()
	if i := slices.IndexFunc(status.Voters, isRequester); i >= 0 {
		// Wrong addresses of a majority could never be corrected, because that takes a leader (KAFKA-20661).
		conn, err := a.Dial(endpoints[own].Address(), voterDialTimeout)
		if err != nil {
			a.Log.Warn("Rejected the new address of a voter. Check its advertised.listeners", "controller", req.VoterId, "err", err)
			return wire.RequestTimedOut
		}
		_ = conn.Close()
		return awaitChange(func(done func(error)) { a.MetadataLog.Update(status.Voters[i].RaftID, endpoints, done) })
	}

	if slices.ContainsFunc(status.Learners, isRequester) {
		return wire.RequestTimedOut // retriable: a learner becomes a voter once it has caught up
	}
	return wire.VoterNotFound
}

// currentLeader returns the leader of the quorum and its address on the client's listener.
func (a *API) currentLeader(c *Call) wire.UpdateRaftVoterResponseCurrentLeader {
	leader := wire.UpdateRaftVoterResponseCurrentLeader{LeaderId: -1, LeaderEpoch: -1}
	if a.MetadataLog == nil {
		return leader
	}

	leader.LeaderId, leader.LeaderEpoch = a.MetadataLog.Leader()
	for _, m := range a.MetadataLog.Members() {
		for _, e := range m.Endpoints {
			if m.NodeID == leader.LeaderId && e.Name == c.Conn.Listener() {
				leader.Host, leader.Port = e.Host, int32(e.Port)
			}
		}
	}
	return leader
}
