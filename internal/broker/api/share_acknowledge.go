package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareAcknowledge handles ShareAcknowledge (key 79), versions 1–2 (KIP-932).
//
//	v2  lock renewal (KIP-1222)
//
// The response is sent when the acknowledgements are committed.
func (a *API) shareAcknowledge(c *Call, req *wire.ShareAcknowledgeRequest) *wire.ShareAcknowledgeResponse {
	if code := a.checkShare(c, req.GroupId, req.MemberId); code != wire.None {
		return &wire.ShareAcknowledgeResponse{ErrorCode: code}
	}

	results, lockMs, err := a.Shares.Acknowledge(req, func(topic string) bool { return a.checkTopicAccess(c, auth.Read, topic) })
	resp := &wire.ShareAcknowledgeResponse{ErrorCode: errorCode(err)}
	if err != nil {
		return resp
	}

	resp.AcquisitionLockTimeoutMs = lockMs
	var hints []int32
	for _, result := range results {
		result.Err = a.authorizeShareError(c, result.Topic, result.Err)
		row := wire.ShareAcknowledgeResponsePartitionData{
			PartitionIndex: result.Number,
			ErrorCode:      errorCode(result.Err),
			ErrorMessage:   rejectionMessage(result.Err),
			// The zero value would be a valid broker ID.
			CurrentLeader: wire.ShareAcknowledgeResponseLeaderIdAndEpoch{LeaderId: metadata.NoLeader, LeaderEpoch: -1},
		}
		if leader := a.leaderHint(c, result.Topic, result.Number, row.ErrorCode); leader != nil {
			row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch = leader.Leader, leader.LeaderEpoch
			hints = append(hints, leader.Leader)
		}

		n := len(resp.Responses)
		if n == 0 || resp.Responses[n-1].TopicId != result.Topic {
			resp.Responses = append(resp.Responses, wire.ShareAcknowledgeResponseShareAcknowledgeTopicResponse{TopicId: result.Topic})
			n++
		}
		resp.Responses[n-1].Partitions = append(resp.Responses[n-1].Partitions, row)
	}

	for _, e := range nodeEndpoints(c.Image, c.Conn.Listener(), hints) {
		resp.NodeEndpoints = append(resp.NodeEndpoints, wire.ShareAcknowledgeResponseNodeEndpoint{
			NodeId: e.id, Host: e.host, Port: e.port, Rack: e.rack,
		})
	}
	return resp
}

// rejectionMessage returns the error message for rejected acknowledgements, or nil.
func rejectionMessage(err error) *string {
	var rejection *wire.Error
	if !errors.As(err, &rejection) {
		return nil
	}
	return &rejection.Message
}
