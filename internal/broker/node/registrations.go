package node

import (
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// controllerRegistration returns the request that registers this controller.
func (n *Node) controllerRegistration() (wire.ControllerRegistrationRequest, error) {
	req := wire.ControllerRegistrationRequest{ControllerId: n.cfg.NodeID(), IncarnationId: bootstrap.NewUUID()}
	endpoints, err := advertise(n.cfg.AdvertisedControllerListeners(), n.controllerListeners)
	for _, e := range endpoints {
		req.Listeners = append(req.Listeners, wire.ControllerRegistrationRequestListener{
			Name: e.Name, Host: e.Host, Port: e.Port, SecurityProtocol: e.Protocol,
		})
	}

	for _, f := range metadata.Features() {
		req.Features = append(req.Features, wire.ControllerRegistrationRequestFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max,
		})
	}
	for _, f := range metadata.SharedFeatures(n.cfg) {
		req.Features = append(req.Features, wire.ControllerRegistrationRequestFeature{Name: f.Name})
	}
	return req, err
}

// registration returns the request that registers this broker, without its listeners. It also records the new incarnation ID in the
// data directories.
func (b *brokerPart) registration() wire.BrokerRegistrationRequest {
	req := wire.BrokerRegistrationRequest{
		BrokerId:            b.cfg.NodeID(),
		ClusterId:           b.clusterID,
		PreviousBrokerEpoch: b.dirs.PreviousBrokerEpoch(),
		IncarnationId:       b.incarnation(),
	}
	if rack := b.cfg.String("broker.rack"); rack != "" {
		req.Rack = &rack
	}

	for _, d := range b.dirs.Dirs() {
		if !d.Offline {
			req.LogDirs = append(req.LogDirs, wire.UUID(d.DirectoryID))
		}
	}

	for _, f := range metadata.Features() {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max,
		})
	}

	// These are not real features. They carry parts of this broker's configuration into the cluster's metadata.
	if b.tiering != nil {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: metadata.StorageConfigured, MaxSupportedVersion: 1})
	}
	for _, f := range metadata.SharedFeatures(b.cfg) {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: f.Name})
	}
	return req
}
