package api

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// promotePause is the interval between checks whether a new controller has caught up.
const promotePause = 20 * time.Millisecond

// AddRaftVoter (key 80), versions 0–1 (KIP-853).
//
//	v1: the response may come before the new voter set is committed
//
// The controller is added as a learner and promoted to voter once it has caught up. If it is already a learner, the
// request also waits. If AckWhenCommitted is false, the response is sent as soon as the promotion is in the leader's
// log.
func (a *API) addRaftVoter(c *Call, req *wire.AddRaftVoterRequest) *wire.AddRaftVoterResponse {
	err := cmp.Or(c.controllerErr, a.checkVoterRequest(req.ClusterId))
	if err == nil {
		err = a.addVoter(c, req)
	}
	resp := &wire.AddRaftVoterResponse{}
	resp.ErrorCode, resp.ErrorMessage = a.voterError(err)
	return resp
}

// RemoveRaftVoter (key 81), version 0 (KIP-853).
func (a *API) removeRaftVoter(c *Call, req *wire.RemoveRaftVoterRequest) *wire.RemoveRaftVoterResponse {
	err := cmp.Or(c.controllerErr, a.checkVoterRequest(req.ClusterId))
	if err == nil {
		err = a.removeVoter(req.VoterId, req.VoterDirectoryId)
	}
	resp := &wire.RemoveRaftVoterResponse{}
	resp.ErrorCode, resp.ErrorMessage = a.voterError(err)
	return resp
}

// checkVoterRequest rejects a request if it is for another cluster or this node is not the active controller.
func (a *API) checkVoterRequest(clusterID *string) error {
	if a.MetadataLog == nil {
		return wire.NotLeaderOrFollower
	}
	if leader, _ := a.MetadataLog.Leader(); leader != a.BrokerID {
		return wire.NotLeaderOrFollower
	}
	if clusterID != nil && *clusterID != a.ClusterID {
		return wire.InconsistentClusterId
	}
	return nil
}

// addVoter adds a controller as a learner, and promotes it once it has caught up. If it does not within the request's timeout, addVoter
// removes it again.
func (a *API) addVoter(c *Call, req *wire.AddRaftVoterRequest) error {
	if !a.MetadataLog.Mode().Dynamic {
		return wire.Errorf(wire.UnsupportedVersion, "Cluster doesn't support adding voter because the kraft.version feature is 0")
	}
	if req.VoterId < 0 || req.VoterDirectoryId.IsZero() || len(req.Listeners) == 0 {
		return wire.Errorf(wire.InvalidRequest, "Add voter request didn't include a voter id, a directory id and a listener")
	}
	if mode := c.Image.BrokerModes().Of(req.VoterId); mode.Leaving() { // with auto-join, the node would undo its removal
		return wire.Errorf(wire.InvalidRequest, "Node %d is %s; see brolga cluster recommission", req.VoterId, mode)
	}

	member := quorum.Member{RaftID: quorum.JoinedRaftID(req.VoterDirectoryId), NodeID: req.VoterId, DirectoryID: req.VoterDirectoryId}
	for _, l := range req.Listeners {
		member.Endpoints = append(member.Endpoints, quorum.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port})
	}

	for _, other := range a.MetadataLog.Members() {
		if other.NodeID == member.NodeID && other.Vacant() { // quorum recovery reserved this slot for a node in controller.quorum.voters
			if err := awaitChange(func(done func(error)) { a.MetadataLog.Remove(other.RaftID, done) }); err != nil {
				return err
			}
			continue
		}
		if other.NodeID == member.NodeID && (other.DirectoryID != member.DirectoryID || !other.Learner) {
			return wire.Errorf(wire.DuplicateVoter, "The voter id for %d is already part of the set of voters", member.NodeID)
		}
	}

	timeout := time.NewTimer(time.Duration(req.TimeoutMs) * time.Millisecond)
	defer timeout.Stop()
	err := awaitChange(func(done func(error)) { a.MetadataLog.AddLearner(member, done) })
	// A learner that already exists is promoted in the same way as a new one.
	for err == nil || errors.Is(err, quorum.ErrMemberExists) || errors.Is(err, quorum.ErrNotCaughtUp) {
		err = a.promote(member.RaftID, req.AckWhenCommitted)
		if !errors.Is(err, quorum.ErrNotCaughtUp) && !errors.Is(err, quorum.ErrChangePending) {
			return err
		}
		err = quorum.ErrNotCaughtUp // a pending change is retried too
		select {
		case <-time.After(promotePause):
		case <-c.Conn.Stopping():
			return wire.RequestTimedOut
		case <-timeout.C:
			removeErr := awaitChange(func(done func(error)) { a.MetadataLog.Remove(member.RaftID, done) })
			if removeErr != nil {
				a.log.Warn("Failed to remove a controller that did not catch up; it remains a learner", "controller", member.NodeID, "err", removeErr)
			}
			return wire.Errorf(wire.RequestTimedOut, "Controller %d did not catch up with the metadata log in time", member.NodeID)
		}
	}
	return err
}

// promote makes a controller that has caught up a voter.
func (a *API) promote(raftID uint64, ackWhenCommitted bool) error {
	end := make(chan error, 1)
	a.MetadataLog.Promote(raftID, func(err error) { end <- err })
	if ackWhenCommitted {
		return <-end
	}
	select {
	case err := <-end: // nothing was appended, or it is already committed
		return err
	default:
		return nil
	}
}

func (a *API) removeVoter(id int32, dir wire.UUID) error {
	status := a.MetadataLog.Status()
	if !status.Mode.Dynamic {
		return wire.Errorf(wire.UnsupportedVersion, "Cluster doesn't support removing voter because the kraft.version feature is 0")
	}

	for _, m := range slices.Concat(status.Voters, status.Learners) {
		if m.NodeID == id && m.DirectoryID == dir {
			return awaitChange(func(done func(error)) { a.MetadataLog.Remove(m.RaftID, done) })
		}
	}
	return wire.Errorf(wire.VoterNotFound, "Cannot remove voter %d with directory id %s: it is not in the set of voters", id, dir)
}

// awaitChange waits for a quorum change to complete.
func awaitChange(change func(done func(error))) error {
	end := make(chan error, 1)
	change(func(err error) { end <- err })
	return <-end
}

// voterError returns the code and message for an error of a quorum change.
func (a *API) voterError(err error) (wire.ErrorCode, *string) {
	var code wire.ErrorCode
	switch {
	case err == nil:
		return wire.None, nil
	case errors.Is(err, wire.NotController):
		code = wire.NotLeaderOrFollower
	case errors.As(err, &code): // the error has its own code
	case errors.Is(err, quorum.ErrStatic):
		code = wire.UnsupportedVersion
	case errors.Is(err, quorum.ErrLastVoter):
		code = wire.InvalidRequest
	case errors.Is(err, quorum.ErrUnknownMember):
		code = wire.VoterNotFound
	case errors.Is(err, quorum.ErrMemberExists):
		code = wire.DuplicateVoter
	case a.checkVoterRequest(nil) != nil:
		code = wire.NotLeaderOrFollower
	default: // another change is in progress, or the outcome of this one is unknown
		code = wire.RequestTimedOut
	}
	return code, new(err.Error())
}
