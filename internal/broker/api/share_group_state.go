package api

import (
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Brokers access the state of share partitions through the share coordinator (KIP-932): partition leaders read and
// write it, and group coordinators initialize and delete it. The coordinator of a share partition is the leader of its
// partition of __share_group_state.

// onShareState authorizes the requests of other brokers, whose responses have only per-partition error codes.
func onShareState[Q, R any](reject func(*Q, wire.ErrorCode) *R, method func(*share.Coordinator, *Q) *R) func(*API, *Call, *Q) *R {
	return authorized(func(a *API, c *Call, req *Q) (*R, func(*R)) {
		if a.checkClusterAccess(c, auth.ClusterAction) {
			return nil, nil
		}
		return reject(req, wire.ClusterAuthorizationFailed), nil
	}, func(a *API, _ *Call, req *Q) *R { return method(a.ShareStates, req) })
}
