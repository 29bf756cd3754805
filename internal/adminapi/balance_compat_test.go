package adminapi

import (
	"context"
	"errors"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/wire"
)

// balanceRecorder responds to Admin requests with a code, and records the Balance requests.
type balanceRecorder struct {
	admin    wire.ErrorCode
	received []wire.BalanceRequest
}

func (b *balanceRecorder) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	resp := wire.DocumentResponse{ErrorCode: b.admin, Body: []byte("{}")}
	if balance, ok := req.(*request).body.(*wire.BalanceRequest); ok {
		b.received = append(b.received, *balance)
		resp.ErrorCode = wire.None
	}
	return &response{body: resp}, nil
}

func TestBalanceKeyIsUsedOnlyIfTheOperationsAreUnsupported(t *testing.T) {
	for code, want := range map[wire.ErrorCode][]wire.BalanceRequest{
		wire.None:                       nil,
		wire.ClusterAuthorizationFailed: nil,
		wire.UnsupportedVersion: {
			{Action: "status"},
			{Action: "plan", Kind: "maintenance", BrokerIds: []int32{1, 2}, Throttle: 3, Force: true},
			{Action: "start", Id: "x"},
			{Action: "cancel", Id: "x"},
			{Action: "throttle", Id: "x", Throttle: 3},
		},
	} {
		check := func(_ any, err error) {
			t.Helper()
			if denied := code == wire.ClusterAuthorizationFailed; denied && !errors.Is(err, code) || !denied && err != nil {
				t.Errorf("%s: got %v", code.Name(), err)
			}
		}
		broker := &balanceRecorder{admin: code}
		c := Balancer{broker}
		check(c.Status(t.Context()))
		check(c.Plan(t.Context(), PlanOptions{Kind: Maintenance, Targets: []int32{1, 2}, Throttle: 3, Force: true}))
		check(c.Start(t.Context(), "x"))
		check(c.Cancel(t.Context(), "x"))
		check(c.SetThrottle(t.Context(), "x", 3))
		if !reflect.DeepEqual(broker.received, want) {
			t.Errorf("%s: sent %+v, want %+v", code.Name(), broker.received, want)
		}
	}
}

func TestReplicationFactorIsNotSentWithTheBalanceKey(t *testing.T) {
	broker := &balanceRecorder{admin: wire.UnsupportedVersion}
	_, err := Balancer{broker}.Plan(t.Context(), PlanOptions{Kind: ReplicationFactor, FactorChange: FactorChange{Factor: 3}})
	if !IsUnsupported(err) || len(broker.received) > 0 {
		t.Errorf("got %v after sending %+v", err, broker.received)
	}
}
