package balanceapi

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/wire"
)

// ClientOptions returns the options that a Kafka client needs to send Balance requests.
func ClientOptions() []kgo.Opt {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(wire.APIKeyBalance, 0)
	return []kgo.Opt{kgo.MaxVersions(versions), kgo.SoftwareNameAndVersion(wire.AdminSoftwareName, "1")}
}

// Client sends Balance requests through a Kafka client that has the ClientOptions. Every request is safe to repeat.
// A rejection is returned as an *Error, with the code wire.UnsupportedVersion if the cluster has no balancer.
type Client struct{ Kafka kmsg.Requestor }

// PlanOptions are the parameters of an operation.
type PlanOptions struct {
	Kind    Kind
	Targets []int32
	// Throttle is in bytes per second and broker. If it is 0, balancer.throttle.bytes.per.second applies.
	Throttle int64
	// Force allows maintenance although stopping the broker would take partitions below min.insync.replicas,
	// or the controller quorum below a majority.
	Force bool
}

// Plan returns what an operation would do.
func (c Client) Plan(ctx context.Context, o PlanOptions) (*Plan, error) {
	req := wire.BalanceRequest{Action: ActionPlan, Kind: string(o.Kind), BrokerIds: o.Targets, Throttle: o.Throttle, Force: o.Force}
	return call[Plan](ctx, c, req)
}

// Start executes a plan. It fails with the code StalePlan if the plan has to be computed again.
func (c Client) Start(ctx context.Context, plan string) (*Status, error) {
	return call[Status](ctx, c, wire.BalanceRequest{Action: ActionStart, Id: plan})
}

// Status returns the state of the balancer.
func (c Client) Status(ctx context.Context) (*Status, error) {
	return call[Status](ctx, c, wire.BalanceRequest{Action: ActionStatus})
}

// Cancel cancels a job.
func (c Client) Cancel(ctx context.Context, job string) (*Status, error) {
	return call[Status](ctx, c, wire.BalanceRequest{Action: ActionCancel, Id: job})
}

// SetThrottle changes the throttle of a running job, in bytes per second and broker.
func (c Client) SetThrottle(ctx context.Context, job string, throttle int64) (*Status, error) {
	return call[Status](ctx, c, wire.BalanceRequest{Action: ActionThrottle, Id: job, Throttle: throttle})
}

func call[T any](ctx context.Context, c Client, req wire.BalanceRequest) (*T, error) {
	raw, err := c.Kafka.Request(ctx, &request{body: req})
	if err != nil {
		if strings.Contains(err.Error(), "broker is too old") { // the library does not export this error
			return nil, &Error{wire.UnsupportedVersion, "This cluster has no balancer. It runs Apache Kafka or an earlier release of brolga."}
		}
		return nil, err
	}
	resp := raw.(*response).body
	if resp.ErrorCode != wire.None {
		e := &Error{resp.ErrorCode, resp.ErrorCode.Error()}
		if resp.ErrorMessage != nil {
			e.Message = *resp.ErrorMessage
		}
		return nil, e
	}
	result := new(T)
	if err := json.Unmarshal(resp.Body, result); err != nil {
		return nil, fmt.Errorf("invalid response from the balancer: %w", err)
	}
	return result, nil
}

// header implements the methods that kmsg.Request and kmsg.Response have in common.
type header struct{}

func (header) Key() int16        { return wire.APIKeyBalance }
func (header) MaxVersion() int16 { return 0 }
func (header) SetVersion(int16)  {}
func (header) GetVersion() int16 { return 0 }
func (header) IsFlexible() bool  { return true }

// request adapts wire.BalanceRequest to kmsg.Request.
type request struct {
	header
	body wire.BalanceRequest
}

func (r *request) AppendTo(dst []byte) []byte { return r.body.Append(dst, 0) }
func (r *request) ReadFrom(b []byte) error    { return decode(&r.body, b) }
func (*request) ResponseKind() kmsg.Response  { return new(response) }

// Timeout implements kmsg.TimeoutRequest.
func (r *request) Timeout() int32 {
	if r.body.Action == ActionStatus {
		return 0
	}
	return int32(PlanTimeout / time.Millisecond)
}

// response adapts wire.BalanceResponse to kmsg.Response.
type response struct {
	header
	body wire.BalanceResponse
}

func (r *response) AppendTo(dst []byte) []byte { return r.body.Append(dst, 0) }
func (r *response) ReadFrom(b []byte) error    { return decode(&r.body, b) }
func (*response) RequestKind() kmsg.Request    { return new(request) }

func decode(m wire.Message, b []byte) error {
	r := wire.NewReader(b)
	m.Decode(r, 0)
	return r.Err()
}
