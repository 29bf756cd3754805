package controller

import (
	"math"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// producerIDBlock is the number of producer IDs in one allocation.
const producerIDBlock = 1000

// unrecordedProducerIDs is more than a node hands out while its files are being copied.
const unrecordedProducerIDs = 1_000_000

// skipUnrecordedProducerIDs protects a single node that starts from a copy in which the logs are newer than the metadata. It would
// otherwise reuse producer IDs, and acknowledge the first records of a new producer as duplicates. A crash looks the same.
func (d *decision) skipUnrecordedProducerIDs() {
	if !d.Crashed || d.image.Broker(d.NodeID) == nil {
		return
	}
	for b := range d.image.Brokers() {
		if b.ID != d.NodeID {
			return
		}
	}

	d.add(&wire.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: d.image.NextProducerID() + unrecordedProducerIDs})
}

// AllocateProducerIDs assigns a broker the next block of producer IDs (KIP-730).
func (c *Controller) AllocateProducerIDs(_ Caller, req *wire.AllocateProducerIdsRequest) (*wire.AllocateProducerIdsResponse, error) {
	return decide(c, func(d *decision) (*wire.AllocateProducerIdsResponse, error) {
		if _, apiErr := d.brokerAtEpoch(req.BrokerId, req.BrokerEpoch); apiErr != nil {
			return &wire.AllocateProducerIdsResponse{ErrorCode: apiErr.code}, nil
		}

		first := d.image.NextProducerID()
		if first > math.MaxInt64-producerIDBlock {
			return &wire.AllocateProducerIdsResponse{ErrorCode: wire.UnknownServerError}, nil
		}

		d.add(&wire.ProducerIdsRecord{
			BrokerId: req.BrokerId, BrokerEpoch: req.BrokerEpoch, NextProducerId: first + producerIDBlock,
		})
		return &wire.AllocateProducerIdsResponse{ProducerIdStart: first, ProducerIdLen: producerIDBlock}, nil
	})
}
