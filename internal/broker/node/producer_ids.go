package node

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// allocateProducerIDs requests a block of producer IDs from the controller (KIP-730).
func (n *Node) allocateProducerIDs() (txn.Block, error) {
	id := n.cfg.NodeID()
	b := n.publisher.Image().Broker(id)
	if b == nil {
		return txn.Block{}, wire.BrokerIdNotRegistered
	}

	resp, err := n.channel.AllocateProducerIDs(&wire.AllocateProducerIdsRequest{BrokerId: id, BrokerEpoch: b.Epoch})
	switch {
	case err != nil:
		return txn.Block{}, err
	case resp.ErrorCode != wire.None:
		return txn.Block{}, resp.ErrorCode
	}
	return txn.Block{First: resp.ProducerIdStart, Count: resp.ProducerIdLen}, nil
}

// discardProducerIDs is a publisher step. It drops the IDs that may collide with those of a new mirror's source.
func (n *Node) discardProducerIDs(image *metadata.Image, _ *metadata.Delta) {
	n.producerIDs.DiscardBelow(image.ProducerIDJump().Floor)
}
