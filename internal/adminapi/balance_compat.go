package adminapi

// Build 055cb387 has a separate API key for the balancing operations. Operators need them during a rolling upgrade, so nodes
// still accept that key, and clients use it if the broker or the active controller does not know the operations. This file and
// the key can be removed once upgrades from that build are no longer supported.

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/wire"
)

// balancePrefix turns wire.BalanceRequest.Action into the name of an operation.
const balancePrefix = "balance."

// balanceArguments has the arguments of all balancing operations.
type balanceArguments struct {
	PlanOptions
	PlanID
}

// FromBalance returns the Admin request that is equivalent to a Balance request.
func FromBalance(req *wire.BalanceRequest) *wire.AdminRequest {
	o := PlanOptions{Kind: BalanceKind(req.Kind), Targets: req.BrokerIds, Throttle: req.Throttle, Force: req.Force}
	converted, err := newRequest(balancePrefix+req.Action, balanceArguments{o, PlanID{req.Id}})
	if err != nil {
		panic("BUG: " + err.Error()) // numbers and strings always encode successfully
	}
	return converted
}

// sendAsBalance sends the Balance request that is equivalent to an Admin request.
func sendAsBalance[T any](ctx context.Context, to kmsg.Requestor, req *wire.AdminRequest, timeout time.Duration) (*T, error) {
	var a balanceArguments
	if err := json.Unmarshal(req.Arguments, &a); err != nil {
		return nil, err
	}
	if a.Kind == ReplicationFactor { // the request has no fields for its parameters
		return nil, wire.Errorf(wire.UnsupportedVersion,
			"This cluster cannot change replication factors. Upgrade all nodes, or use kafka-reassign-partitions.")
	}
	return send[T](ctx, to, &wire.BalanceRequest{
		Action: strings.TrimPrefix(req.Operation, balancePrefix),
		Kind:   string(a.Kind), Id: a.ID, BrokerIds: a.Targets, Throttle: a.Throttle, Force: a.Force,
	}, timeout)
}
