package adminapi

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/wire"
)

// Balancer sends Balance requests through a Kafka client that has the ClientOptions. Every request is safe to
// repeat. A rejection is returned as a *wire.Error, with the code wire.UnsupportedVersion if the cluster has no balancer.
type Balancer struct{ Kafka kmsg.Requestor }

// PlanOptions are the parameters of an operation.
type PlanOptions struct {
	Kind    BalanceKind
	Targets []int32
	// Throttle is in bytes per second and broker. If it is 0, balancer.throttle.bytes.per.second applies.
	Throttle int64
	// Force allows maintenance although stopping the broker would take partitions below min.insync.replicas,
	// or the controller quorum below a majority.
	Force bool
}

// Plan returns what an operation would do.
func (c Balancer) Plan(ctx context.Context, o PlanOptions) (*BalancePlan, error) {
	req := wire.BalanceRequest{Action: ActionPlan, Kind: string(o.Kind), BrokerIds: o.Targets, Throttle: o.Throttle, Force: o.Force}
	return call[BalancePlan](ctx, c, req)
}

// Start executes a plan. It fails with the code StalePlan if the plan has to be computed again.
func (c Balancer) Start(ctx context.Context, plan string) (*BalanceStatus, error) {
	return call[BalanceStatus](ctx, c, wire.BalanceRequest{Action: ActionStart, Id: plan})
}

// Status returns the state of the balancer.
func (c Balancer) Status(ctx context.Context) (*BalanceStatus, error) {
	return call[BalanceStatus](ctx, c, wire.BalanceRequest{Action: ActionStatus})
}

// Cancel cancels a job.
func (c Balancer) Cancel(ctx context.Context, job string) (*BalanceStatus, error) {
	return call[BalanceStatus](ctx, c, wire.BalanceRequest{Action: ActionCancel, Id: job})
}

// SetThrottle changes the throttle of a running job, in bytes per second and broker.
func (c Balancer) SetThrottle(ctx context.Context, job string, throttle int64) (*BalanceStatus, error) {
	return call[BalanceStatus](ctx, c, wire.BalanceRequest{Action: ActionThrottle, Id: job, Throttle: throttle})
}

func call[T any](ctx context.Context, c Balancer, req wire.BalanceRequest) (*T, error) {
	timeout := PlanTimeout
	if req.Action == ActionStatus {
		timeout = 0
	}
	return Send[T](ctx, c.Kafka, &req, timeout)
}
