package node

import (
	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	storedStateKey    = "stored.state.max.bytes"
	storedStateRemedy = "For a topic, reuse producer IDs or lower producer.id.expiration.ms. For a user or host, delete unused groups " +
		"and subjects, or lower transactional.id.expiration.ms. Otherwise, delete unused topics, or raise the node's memory limit or " +
		storedStateKey + "."
)

// newStateBudget returns the budget for stored state, or nil if there is no limit. A negative setting selects the default.
func newStateBudget(cfg *config.Static) *fair.StateBudget {
	if capacity := cfg.Long(storedStateKey); capacity >= 0 {
		return fair.NewStateBudget(capacity)
	}
	return fair.NewStateBudget(fair.DefaultStateCapacity())
}

// StoredState returns the budget that a schema registry in the node's process shares. It is nil if there is no limit.
func (n *Node) StoredState() *fair.StateBudget { return n.stored }

// chargeMetadata is a publisher step that charges changed configs and this node's replicas to the budget for stored state.
func (n *Node) chargeMetadata(_ *metadata.Image, delta *metadata.Delta) {
	controller.ChargeMetadata(n.stored, n.cfg.NodeID(), delta)
}

// failoverState estimates the memory of the groups and transactional IDs that this broker would take over from one that fails. It
// assumes that they are spread evenly.
func (n *Node) failoverState() int64 {
	active := 0
	for b := range n.Image().Brokers() {
		if b.Active() {
			active++
		}
	}
	if n.broker == nil || active < 2 {
		return 0
	}
	return (n.broker.groups.Ledger().Charged() + n.broker.transactions.Ledger().Charged()) / int64(active-1)
}
