package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/wire"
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
func balanceRequests() map[string]*wire.BalanceRequest {
	return map[string]*wire.BalanceRequest{
		"[status]": {Action: "status"},
		"[plan {maintenance [1 2] 3 true {0 []}}]": {Action: "plan", Kind: "maintenance", BrokerIds: []int32{1, 2}, Throttle: 3, Force: true},
		"[start x User:ANONYMOUS]":                 {Action: "start", Id: "x"},
		"[cancel x]":                               {Action: "cancel", Id: "x"},
		"[throttle x 3]":                           {Action: "throttle", Id: "x", Throttle: 3},
	}
}

func TestControllerServesBalancingUnderBothKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, b := newForwardingPair(t)
		n.api.Balancer = echoBalancer{}
		c := b.client()
		for want, old := range balanceRequests() {
			for _, req := range []wire.Request{old, adminapi.FromBalance(old)} {
				var resp wire.DocumentResponse
				c.roundTrip(req, 0, &resp)
				if resp.ErrorCode != wire.PolicyViolation || *resp.ErrorMessage != want {
					t.Errorf("%T: got %v, want %s", req, resp.Err(), want)
				}
			}
		}
	})
}

func TestBalanceKeyRequiresThePermissionOfTheOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Authorizer, b.api.Balancer = &auth.Authorizer{}, echoBalancer{}
		c := b.client()
		const cluster = 4
		for i, granted := range []auth.Operation{auth.Create, auth.Describe, auth.Alter} {
			b.apply(allow(byte(i+1), cluster, auth.ClusterName, granted))
			for _, req := range balanceRequests() {
				want := wire.ClusterAuthorizationFailed
				if granted == auth.Alter || granted == auth.Describe && req.Action == "status" {
					want = wire.PolicyViolation
				}
				var resp wire.DocumentResponse
				c.roundTrip(req, 0, &resp)
				if resp.ErrorCode != want {
					t.Errorf("%s with %v: got %v, want %s", req.Action, granted, resp.Err(), want.Name())
				}
			}
		}
	})
}
