package api

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// raftMessages receives Raft messages from another controller (private key 10000, version 0). Raft replies are sent as
// separate messages; this response reports only errors caused by the sender.
//
// A request without messages is a quorum.Query for the state of this controller's metadata log. It needs no cluster ID.
func (a *API) raftMessages(_ *Call, req *wire.RaftMessagesRequest) *wire.RaftMessagesResponse {
	if a.MetadataLog != nil && len(req.Messages) == 0 && (req.ClusterId == "" || req.ClusterId == a.ClusterID) {
		state, err := a.MetadataLog.HandleQuery(req)
		if err != nil {
			return &wire.RaftMessagesResponse{ErrorCode: wire.InvalidRequest, ErrorMessage: new(err.Error())}
		}
		return state
	}

	code, message := a.receiveRaft(req)
	resp := &wire.RaftMessagesResponse{ErrorCode: code}
	if code != wire.None {
		resp.ErrorMessage = &message
	}
	return resp
}

// receiveRaft passes the messages to the quorum, and returns the error code and message for the sender.
func (a *API) receiveRaft(req *wire.RaftMessagesRequest) (wire.ErrorCode, string) {
	switch {
	case a.MetadataLog == nil:
		return wire.NotController, fmt.Sprintf("node %d is not a controller", a.BrokerID)
	case req.ClusterId != a.ClusterID:
		return wire.InconsistentClusterId, fmt.Sprintf(
			"controller %d belongs to cluster %s, but its peer, controller %d, belongs to cluster %s: one of them has the wrong data "+
				"directory, or controller.quorum.voters has the wrong address",
			req.NodeId, req.ClusterId, a.BrokerID, a.ClusterID)
	}

	if err := quorum.CheckSender(req, a.Image().BrolgaLevel()); err != nil {
		a.log.Warn("Rejected the messages of a controller", "err", err)
		return wire.UnsupportedVersion, err.Error()
	}

	err := a.MetadataLog.Receive(req)
	switch {
	case err == nil:
		return wire.None, ""
	case errors.Is(err, quorum.ErrClosed), errors.Is(err, quorum.ErrStarting), errors.Is(err, quorum.ErrLostEntries):
		return wire.NotController, err.Error()
	case errors.Is(err, quorum.ErrWrongDirectory):
		return wire.InvalidVoterKey, err.Error()
	}
	return wire.InvalidRequest, err.Error()
}
