package node

import (
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// allocateProducerIDs requests a block of producer IDs from the controller (KIP-730).
func (b *brokerPart) allocateProducerIDs() (txn.Block, error) {
	id := b.cfg.NodeID()
	registered := b.Image().Broker(id)
	if registered == nil {
		return txn.Block{}, wire.BrokerIdNotRegistered
	}

	resp, err := b.channel.AllocateProducerIDs(&wire.AllocateProducerIdsRequest{BrokerId: id, BrokerEpoch: registered.Epoch})
	switch {
	case err != nil:
		return txn.Block{}, err
	case resp.ErrorCode != wire.None:
		return txn.Block{}, resp.ErrorCode
	}
	return txn.Block{First: resp.ProducerIdStart, Count: resp.ProducerIdLen}, nil
}

// discardProducerIDs is a publisher step. It drops the IDs that may collide with those of a new mirror's source.
func (b *brokerPart) discardProducerIDs(image *metadata.Image, _ *metadata.Delta) {
	b.producerIDs.DiscardBelow(image.ProducerIDJump().Floor)
}
