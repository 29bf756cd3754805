package adminapi

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Balancer runs the balancing operations through a Kafka client that has the ClientOptions. Every request is safe to
// repeat. A rejection is returned as a *wire.Error, with the code wire.UnsupportedVersion if the cluster has no balancer.
type Balancer struct{ Kafka kmsg.Requestor }

// Plan returns what an operation would do.
func (c Balancer) Plan(ctx context.Context, o PlanOptions) (*BalancePlan, error) {
	return callBalancer[BalancePlan](ctx, c, BalancePlanOperation, o)
}

// Start executes a plan. It fails with the code StalePlan if the plan has to be computed again.
func (c Balancer) Start(ctx context.Context, plan string) (*BalanceStatus, error) {
	return callBalancer[BalanceStatus](ctx, c, BalanceStartOperation, PlanID{plan})
}

// Status returns the state of the balancer.
func (c Balancer) Status(ctx context.Context) (*BalanceStatus, error) {
	return callBalancer[BalanceStatus](ctx, c, BalanceStatusOperation, nil)
}

// Cancel cancels a job.
func (c Balancer) Cancel(ctx context.Context, job string) (*BalanceStatus, error) {
	return callBalancer[BalanceStatus](ctx, c, BalanceCancelOperation, PlanID{job})
}

// SetThrottle changes the throttle of a running job, in bytes per second and broker.
func (c Balancer) SetThrottle(ctx context.Context, job string, throttle int64) (*BalanceStatus, error) {
	return callBalancer[BalanceStatus](ctx, c, BalanceThrottleOperation, JobThrottle{ID: job, Throttle: throttle})
}

// callBalancer is like Call, but extends the client's read timeout according to the operation instead of the deadline of ctx.
func callBalancer[T any](ctx context.Context, c Balancer, operation string, arguments any) (*T, error) {
	timeout := PlanTimeout
	if operation == BalanceStatusOperation {
		timeout = 0
	}

	req, err := newRequest(operation, arguments)
	if err != nil {
		return nil, err
	}
	return send[T](ctx, c.Kafka, req, timeout)
}
