package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// UnregisterBroker permanently removes a broker (KIP-631). The broker is removed from the ISRs and leaderships of its
// partitions, but stays in their replica lists. If it registers again, it is assumed to have lost its data.
func (c *Controller) UnregisterBroker(_ Caller, req *wire.UnregisterBrokerRequest) (*wire.UnregisterBrokerResponse, error) {
	// Each iteration commits one batch, and the last one removes the registration.
	for {
		more := false
		resp, err := decide(c, func(d *decision) (*wire.UnregisterBrokerResponse, error) {
			resp := &wire.UnregisterBrokerResponse{}
			b := d.image.Broker(req.BrokerId)
			if b == nil {
				apiErr := reject(wire.BrokerIdNotRegistered, "Broker ID %d is not currently registered", req.BrokerId)
				resp.ErrorCode, resp.ErrorMessage = apiErr.codeAndMessage()
				return resp, nil
			}

			more = d.unregister(b)
			return resp, nil
		})
		if err != nil || !more {
			return resp, err
		}
	}
}

// unregister adds the next batch of records that remove the broker. The unregistration record comes last.
func (d *decision) unregister(b *metadata.Broker) (more bool) {
	if d.removeBroker(b.ID, true, everyPartition) {
		return true
	}

	d.add(&wire.UnregisterBrokerRecord{BrokerId: b.ID, BrokerEpoch: b.Epoch})
	d.Log.Info("Unregistering broker", "broker", b.ID, "epoch", b.Epoch)
	d.adoptFilesNext()
	return false
}
