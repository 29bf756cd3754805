package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// static returns the controller's static configuration, which includes the brokers' config.SharedKeys if it replaces ZooKeeper.
func (d *decision) static() *config.Static {
	if d.sharedStatic == nil {
		d.sharedStatic = d.image.WithSharedConfigs(d.Static)
	}
	return d.sharedStatic
}

func (d *decision) brokersExcept(id int32) []*metadata.Broker {
	return slices.DeleteFunc(slices.Collect(d.image.Brokers()), func(b *metadata.Broker) bool { return b.ID == id })
}

// adoptMinISR makes the min.insync.replicas of these brokers the cluster-wide value, unless an operator has set that. The leaders and
// the controller must use the same value (KIP-966).
func (d *decision) adoptMinISR(brokers []*metadata.Broker) {
	if !d.Static.Bool(config.ReplacesZooKeeperKey) {
		return
	}

	shared, warnings := metadata.SharedConfigs(brokers)
	for _, warning := range warnings {
		d.Log.Warn(warning)
	}

	wanted, origin := shared[minISRKey], d.image.ConfigOrigin(minISRKey)
	stored := d.image.Config(metadata.BrokerResource, "")[minISRKey]
	if wanted == "" || origin == metadata.FromOperator {
		return
	}

	// Earlier releases recorded no origin. A value that differs from the one that the bootstrap wrote must come from an operator.
	if origin == "" && stored != "" && stored != d.Static.String(minISRKey) {
		d.setMinISROrigin(metadata.FromOperator)
		return
	}

	d.setMinISROrigin(metadata.FromBrokers)
	if wanted == stored {
		return
	}

	a := newAlteration(metadata.Resource{Type: metadata.BrokerResource}, nil)
	a.set(minISRKey, &wanted)
	d.records = slices.Concat(d.records, a.records(), d.clearELR(a))
}

// resolveMinISR returns the origin that an alteration gives the cluster-wide min.insync.replicas, or "" if there is none to record.
// It turns a deletion into a return to the brokers' value.
func (d *decision) resolveMinISR(a *alteration) string {
	clusterWide := a.resource == metadata.Resource{Type: metadata.BrokerResource}
	if !clusterWide || !a.touches(minISRKey) || !d.Static.Bool(config.ReplacesZooKeeperKey) {
		return ""
	}

	if _, set := a.after()[minISRKey]; set {
		return metadata.FromOperator
	}
	a.set(minISRKey, new(d.static().String(minISRKey)))
	return metadata.FromBrokers
}

// setMinISROrigin records where the cluster-wide min.insync.replicas comes from, unless origin is empty or already recorded.
func (d *decision) setMinISROrigin(origin string) {
	if origin != "" && origin != d.image.ConfigOrigin(minISRKey) {
		d.add(&wire.ConfigRecord{ResourceType: metadata.ConfigOriginResource, Name: minISRKey, Value: &origin})
	}
}
