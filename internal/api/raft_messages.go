package api

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/quorum"
	"github.com/brolga-io/brolga/internal/wire"
)

// raftMessages receives messages of another controller's raft core (key 10000, private,
// version 0). Raft's replies are messages of their own; this response only reports errors of
// the sender.
//
// A request without messages is a quorum.Query for the state of this controller's metadata log. It needs no cluster id.
func (a *API) raftMessages(_ *Call, req *wire.RaftMessagesRequest) *wire.RaftMessagesResponse {
	if a.MetadataLog != nil && len(req.Messages) == 0 && (req.ClusterId == "" || req.ClusterId == a.ClusterID) {
		state, err := a.MetadataLog.HandleQuery(req)
		if err != nil {
			return &wire.RaftMessagesResponse{ErrorCode: wire.InvalidRequest, ErrorMessage: new(err.Error())}
		}
		return &wire.RaftMessagesResponse{State: state}
	}
	code, message := a.receiveRaft(req)
	resp := &wire.RaftMessagesResponse{ErrorCode: code}
	if code != wire.None {
		resp.ErrorMessage = &message
	}
	return resp
}

func (a *API) receiveRaft(req *wire.RaftMessagesRequest) (wire.ErrorCode, string) {
	switch {
	case a.MetadataLog == nil:
		return wire.NotController, fmt.Sprintf("node %d is no controller", a.BrokerID)
	case req.ClusterId != a.ClusterID:
		return wire.InconsistentClusterId, fmt.Sprintf(
			"controller %d belongs to cluster %s, but controller %d, which it speaks to, belongs to cluster %s: "+
				"one of the two has the wrong data directory, or controller.quorum.voters names the wrong address",
			req.NodeId, req.ClusterId, a.BrokerID, a.ClusterID)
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
