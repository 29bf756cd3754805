package node

import (
	"github.com/brolga-io/brolga/internal/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// levelZeroCapabilities are advertised only for nodes that run commit 055cb387. Those disable transactions, groups and other
// features while any node lacks the matching name, which would interrupt clients during a rolling upgrade.
var levelZeroCapabilities = []string{
	"brolga.transactions", "brolga.consumer.groups", "brolga.share.groups", "brolga.log.ends",
	"brolga.quorum.mode", "brolga.balancer", "brolga.streams.groups", "brolga.delegation.tokens",
}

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
	for _, name := range levelZeroCapabilities {
		req.Features = append(req.Features, wire.ControllerRegistrationRequestFeature{Name: name, MaxSupportedVersion: 1})
	}
	return req, err
}

// registration returns the request that registers this broker.
func (n *Node) registration() wire.BrokerRegistrationRequest {
	req := wire.BrokerRegistrationRequest{
		BrokerId: n.cfg.NodeID(), ClusterId: n.clusterID, PreviousBrokerEpoch: n.dirs.PreviousBrokerEpoch(), IncarnationId: n.incarnation(),
	}
	if rack := n.cfg.String("broker.rack"); rack != "" {
		req.Rack = &rack
	}
	for _, d := range n.dirs.Dirs() {
		if !d.Offline {
			req.LogDirs = append(req.LogDirs, wire.UUID(d.DirectoryID))
		}
	}
	for _, f := range metadata.Features() {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max,
		})
	}
	for _, name := range levelZeroCapabilities {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: 1})
	}
	if n.tiering != nil {
		req.Features = append(req.Features, wire.BrokerRegistrationRequestFeature{Name: metadata.StorageConfigured, MaxSupportedVersion: 1})
	}
	return req
}
