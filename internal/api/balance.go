package api

import (
	"errors"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/wire"
)

// Balancer serves the private balancing APIs on the active controller. Its errors wrap a wire.ErrorCode.
type Balancer interface {
	// Serve returns the body of the response.
	Serve(principal string, req *wire.BalanceRequest) ([]byte, error)
	Report(req *wire.ReportDiskUsageRequest) error
}

// authorizeBalance requires DESCRIBE on the cluster for the status, and ALTER for everything else. That includes
// planning, which makes every broker measure its replicas.
func authorizeBalance(a *API, c *Call, req *wire.BalanceRequest) (*wire.DocumentResponse, func(*wire.DocumentResponse)) {
	op := auth.Alter
	if req.Action == adminapi.ActionStatus {
		op = auth.Describe
	}
	return a.authorizeDocument(c, op), nil
}

// Balance (key 10020, private), version 0. The logic is in package balancer.
func (a *API) balance(c *Call, req *wire.BalanceRequest) *wire.DocumentResponse {
	resp, err := &wire.DocumentResponse{}, c.controllerErr
	switch {
	case errors.Is(err, wire.InvalidRequest): // the controller does not know the API in the envelope
		err = wire.Errorf(wire.UnsupportedVersion, "The active controller runs an earlier release. Finish the upgrade first.")
	case err != nil:
	case a.Balancer == nil:
		err = wire.NotController
	default:
		resp.Body, err = a.Balancer.Serve(c.principal().String(), req)
	}
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = controllerError(err)
	} else if req.Action != adminapi.ActionStatus {
		a.AwaitMetadata()
	}
	return resp
}

// ReportDiskUsage (key 10021, private), version 0.
func (a *API) reportDiskUsage(_ *Call, req *wire.ReportDiskUsageRequest) *wire.ReportDiskUsageResponse {
	resp := &wire.ReportDiskUsageResponse{ErrorCode: wire.NotController}
	if a.Balancer != nil && a.Balancer.Report(req) == nil {
		resp.ErrorCode = wire.None
	}
	return resp
}
