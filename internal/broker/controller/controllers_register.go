package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ControllerRegistration records a controller's endpoints and supported features (KIP-919).
func (c *Controller) ControllerRegistration(
	_ Caller, req *wire.ControllerRegistrationRequest,
) (*wire.ControllerRegistrationResponse, error) {
	return decide(c, func(d *decision) (*wire.ControllerRegistrationResponse, error) {
		resp := &wire.ControllerRegistrationResponse{}
		if !metadata.ControllersRegister(d.image.Feature(metadata.MetadataVersion)) {
			apiErr := reject(wire.UnsupportedVersion, "The current MetadataVersion is too old to support controller registrations.")
			resp.ErrorCode, resp.ErrorMessage = apiErr.codeAndMessage()
			return resp, nil
		}

		// A controller retries its request until it sees its registration in the log.
		if known := d.image.Controller(req.ControllerId); known != nil && known.IncarnationID == req.IncarnationId {
			return resp, nil
		}

		record := &wire.RegisterControllerRecord{ControllerId: req.ControllerId, IncarnationId: req.IncarnationId}
		for _, l := range req.Listeners {
			record.EndPoints = append(record.EndPoints, wire.RegisterControllerRecordControllerEndpoint(l))
		}
		for _, feature := range req.Features {
			record.Features = append(record.Features, wire.RegisterControllerRecordControllerFeature(feature))
		}
		d.add(record)
		d.Log.Info("Registering controller", "controller", req.ControllerId)
		d.adoptFilesNext()
		return resp, nil
	})
}

// UnregisterController removes the registration of a controller that has left the cluster, so that it no longer prevents
// feature upgrades. A voter is rejected. As in Kafka, a controller that is still running registers again.
func (c *Controller) UnregisterController(_ Caller, req *wire.UnregisterControllerRequest) (*wire.UnregisterControllerResponse, error) {
	return decide(c, func(d *decision) (*wire.UnregisterControllerResponse, error) {
		var apiErr *apiError
		switch {
		case req.ControllerId == d.NodeID:
			apiErr = reject(wire.InvalidRequest, "Controller cannot unregister itself while it is active.")
		case d.Quorum != nil && d.Quorum.IsVoter(req.ControllerId): // feature upgrades would no longer check it (KAFKA-20865)
			apiErr = reject(wire.InvalidRequest, "Controller %d is still a voter. Remove it from the quorum first, with "+
				"kafka-metadata-quorum remove-controller.", req.ControllerId)
		case !metadata.ControllersUnregister(d.image.Feature(metadata.MetadataVersion)):
			apiErr = reject(wire.UnsupportedVersion, "The current MetadataVersion is too old to support controller unregistration.")
		case d.image.Controller(req.ControllerId) == nil:
			apiErr = reject(wire.ControllerIdNotRegistered, "Controller ID %d is not currently registered.", req.ControllerId)
		default:
			d.add(&wire.UnregisterControllerRecord{ControllerId: req.ControllerId})
			d.Log.Info("Unregistering controller", "controller", req.ControllerId)
			d.adoptFilesNext()
		}

		resp := &wire.UnregisterControllerResponse{}
		resp.ErrorCode, resp.ErrorMessage = apiErr.codeAndMessage()
		return resp, nil
	})
}
