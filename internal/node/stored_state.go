package node

import (
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/controller"
	"github.com/brolga-io/brolga/internal/fair"
	"github.com/brolga-io/brolga/internal/metadata"
)

const (
	storedStateKey    = "stored.state.max.bytes"
	storedStateRemedy = "For a topic, reuse producer IDs or lower producer.id.expiration.ms. For a user or host, delete unused groups " +
		"and subjects, or lower transactional.id.expiration.ms. Otherwise, delete unused topics, or raise the node's memory limit or " +
		storedStateKey + "."
)

func newStateBudget(cfg *config.Static) *fair.StateBudget {
	if capacity := cfg.Long(storedStateKey); capacity >= 0 {
		return fair.NewStateBudget(capacity)
	}
	return fair.NewStateBudget(fair.DefaultStateCapacity())
}

// StoredState returns the budget that a schema registry in the node's process shares. It is nil if there is no limit.
func (n *Node) StoredState() *fair.StateBudget { return n.stored }

// chargeMetadata is a publisher step.
func (n *Node) chargeMetadata(_ *metadata.Image, delta *metadata.Delta) {
	controller.ChargeMetadata(n.stored, n.cfg.NodeID(), delta)
}
