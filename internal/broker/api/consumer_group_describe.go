package api

import (
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ConsumerGroupDescribe (key 69), versions 0–1 (KIP-848).
//
//	v1: the protocol of each member (KIP-1099)
//
// A group of another type gets the same error as a missing one, with a different message:
// clients then use DescribeGroups.
func (a *API) consumerGroupDescribe(c *Call, req *wire.ConsumerGroupDescribeRequest) *wire.ConsumerGroupDescribeResponse {
	resp := a.Groups.ConsumerGroupDescribe(req)
	if req.IncludeAuthorizedOperations {
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.ErrorCode == wire.None {
				g.AuthorizedOperations = a.authorizedOperations(c, groupOperations, auth.Group, g.GroupId)
			}
		}
	}
	return resp
}
