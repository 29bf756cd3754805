package api

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// echoBalancer rejects every call with a message that describes it.
type echoBalancer struct{ Balancer }

func echoCall(call ...any) error { return wire.Errorf(wire.PolicyViolation, "%v", call) }

func (echoBalancer) Status() (*adminapi.BalanceStatus, error) { return nil, echoCall("status") }
func (echoBalancer) Start(id, principal string) error         { return echoCall("start", id, principal) }
func (echoBalancer) Cancel(id string) error                   { return echoCall("cancel", id) }
func (echoBalancer) SetThrottle(id string, rate int64) error  { return echoCall("throttle", id, rate) }
func (echoBalancer) Plan(o adminapi.PlanOptions) (*adminapi.BalancePlan, error) {
	return nil, echoCall("plan", o)
}

// balanceRequests returns a request for each operation, by the response of echoBalancer.
func balanceRequests() map[string]*wire.AdminRequest {
	request := func(operation string, arguments any) *wire.AdminRequest {
		text, _ := json.Marshal(arguments)
		return &wire.AdminRequest{Operation: operation, Arguments: text}
	}
	plan := adminapi.PlanOptions{Kind: adminapi.Maintenance, Targets: []int32{1, 2}, Throttle: 3, Force: true}
	return map[string]*wire.AdminRequest{
		"[status]": request(adminapi.BalanceStatusOperation, nil),
		"[plan {maintenance [1 2] 3 true {0 []}}]": request(adminapi.BalancePlanOperation, plan),
		"[start x User:ANONYMOUS]":                 request(adminapi.BalanceStartOperation, adminapi.PlanID{ID: "x"}),
		"[cancel x]":                               request(adminapi.BalanceCancelOperation, adminapi.PlanID{ID: "x"}),
		"[throttle x 3]":                           request(adminapi.BalanceThrottleOperation, adminapi.JobThrottle{ID: "x", Throttle: 3}),
	}
}

func TestControllerServesBalancing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, b := newForwardingPair(t)
		n.api.Balancer = echoBalancer{}
		c := b.client()
		for want, req := range balanceRequests() {
			var resp wire.DocumentResponse
			c.roundTrip(req, 0, &resp)
			if resp.ErrorCode != wire.PolicyViolation || *resp.ErrorMessage != want {
				t.Errorf("got %v, want %s", resp.Err(), want)
			}
		}
	})
}

func TestBalancingRequiresThePermissionOfTheOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Authorizer, b.api.Balancer = &auth.Authorizer{}, echoBalancer{}
		c := b.client()
		const cluster = 4
		for i, granted := range []auth.Operation{auth.Create, auth.Describe, auth.Alter} {
			b.apply(allow(byte(i+1), cluster, auth.ClusterName, granted))
			for _, req := range balanceRequests() {
				want := wire.ClusterAuthorizationFailed
				if granted == auth.Alter || (granted == auth.Describe && req.Operation == adminapi.BalanceStatusOperation) {
					want = wire.PolicyViolation
				}
				var resp wire.DocumentResponse
				c.roundTrip(req, 0, &resp)
				if resp.ErrorCode != want {
					t.Errorf("%s with %v: got %v, want %s", req.Operation, granted, resp.Err(), want.Name())
				}
			}
		}
	})
}
