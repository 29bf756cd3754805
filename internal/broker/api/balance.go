package api

import (
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Balancer serves the balancing operations and ReportDiskUsage on the active controller. Its errors wrap a wire.ErrorCode.
type Balancer interface {
	Status() (*adminapi.BalanceStatus, error)
	Plan(o adminapi.PlanOptions) (*adminapi.BalancePlan, error)
	Start(id, principal string) error
	Cancel(id string) error
	SetThrottle(id string, throttle int64) error
	Report(req *wire.ReportDiskUsageRequest) error
}

func (a *API) balanceStatus(*Call, struct{}) (*adminapi.BalanceStatus, error) {
	return a.Balancer.Status()
}

// balancePlan requires ALTER although it changes nothing, because it makes every broker measure its replicas.
func (a *API) balancePlan(_ *Call, o adminapi.PlanOptions) (*adminapi.BalancePlan, error) {
	return a.Balancer.Plan(o)
}

func (a *API) balanceStart(c *Call, q adminapi.PlanID) (*adminapi.BalanceStatus, error) {
	return a.balanceChanged(a.Balancer.Start(q.ID, c.principal().String()))
}

func (a *API) balanceCancel(_ *Call, q adminapi.PlanID) (*adminapi.BalanceStatus, error) {
	return a.balanceChanged(a.Balancer.Cancel(q.ID))
}

func (a *API) balanceThrottle(_ *Call, q adminapi.JobThrottle) (*adminapi.BalanceStatus, error) {
	return a.balanceChanged(a.Balancer.SetThrottle(q.ID, q.Throttle))
}

// balanceChanged returns the status right after a change, once this node has applied the change.
func (a *API) balanceChanged(err error) (*adminapi.BalanceStatus, error) {
	if err != nil {
		return nil, err
	}
	defer a.AwaitMetadata() // deferred, so that the status is read first
	return a.Balancer.Status()
}

// ReportDiskUsage (key 10021, private), version 0.
func (a *API) reportDiskUsage(_ *Call, req *wire.ReportDiskUsageRequest) *wire.ReportDiskUsageResponse {
	resp := &wire.ReportDiskUsageResponse{ErrorCode: wire.NotController}
	if a.Balancer != nil && a.Balancer.Report(req) == nil {
		resp.ErrorCode = wire.None
	}
	return resp
}
