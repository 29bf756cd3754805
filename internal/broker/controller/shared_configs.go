package controller

import (
	"cmp"
	"maps"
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

// files returns the files that determine config.StoredKeys. A controller that has left the quorum does not count, because it often
// stays registered. This controller's registration may be missing, or be that of its previous process.
func (d *decision) files() metadata.Files {
	files := d.image.Files()
	maps.DeleteFunc(files, func(owner metadata.FileOwner, _ []metadata.FeatureRange) bool {
		return owner.Role == config.RoleController && d.Quorum != nil && !d.Quorum.IsVoter(owner.ID)
	})
	files[metadata.FileOwner{Role: config.RoleController, ID: d.NodeID}] = metadata.SharedFeatures(d.Static)
	return files
}

// adoptFilesNext calls adoptFiles in a decision of its own, whose image includes the records of the current one.
func (m *machine) adoptFilesNext() {
	m.runBatched(func(d *decision) bool {
		d.adoptFiles(d.files())
		return false
	})
}

// adoptFiles updates those of config.StoredKeys that follow the files. They are stored because all nodes must use one value: the
// controller and the leaders the same min.insync.replicas (KIP-966), and leaders and followers the same log.durability.
func (d *decision) adoptFiles(files metadata.Files) {
	stored := d.image.Config(metadata.BrokerResource, "")
	for _, key := range config.StoredKeys {
		values := files.Values(key)
		value := d.valueFromFiles(key, values)
		if value == "" && key == durabilityKey && d.image.HasOwnFormats() {
			d.Log.Info("The cluster keeps log.durability=os until all nodes are upgraded or unregistered", "nodes", values.Unknown)
		}
		if !d.image.FollowsFiles(key) || value == "" || value == stored[key] {
			continue
		}

		d.Log.Info("Storing a cluster-wide setting from the nodes' configuration", key, value)
		a := newAlteration(metadata.Resource{Type: metadata.BrokerResource}, nil)
		a.set(key, &value)
		d.records = slices.Concat(d.records, a.records(), d.clearELR(a))
		d.recordOrigin(key, metadata.FromFiles+value)
	}
}

// valueFromFiles returns the value that the files give to one of config.StoredKeys, or "" if the key should not be stored.
func (d *decision) valueFromFiles(key string, values metadata.FileValues) string {
	stored := d.image.Config(metadata.BrokerResource, "")[key]
	def, _ := config.Broker(key)
	// A cluster that has never stored the key switches to fsync only once its last node is upgraded.
	awaitsUpgrade := stored == "" && values.Unknown != nil

	switch {
	case key == durabilityKey && d.image.HasOwnFormats() && values.Silent != nil && !awaitsUpgrade:
		return def.Default // a broker that relies on the default must not lose it to another node's file
	case values.Unknown != nil:
		// An unknown file may name a safer value, or opt out of the default. Unless it is stored, log.durability is os, whereas
		// min.insync.replicas is whatever each broker's file says.
		isComparable := stored != "" || key == durabilityKey
		if isComparable && config.CompareSafety(values.Safest, stored) > 0 {
			return values.Safest
		}
		return stored
	case d.image.HasOwnFormats(), key == minISRKey && d.image.ELREnabled():
		return cmp.Or(values.Safest, def.Default)
	case values.Safest == "fsync":
		// Without an origin, the value will no longer follow the files. So it is stored only if it cannot apply otherwise.
		return values.Safest
	}
	return ""
}

// returnToFiles replaces the deletion of a cluster-wide value of config.StoredKeys with the value from the files. It returns the origin
// of each such key that the alteration touches.
func (d *decision) returnToFiles(a *alteration) (origins map[string]string, _ *apiError) {
	if a.resource != (metadata.Resource{Type: metadata.BrokerResource}) {
		return nil, nil
	}

	origins, after := map[string]string{}, a.after()
	for _, key := range config.StoredKeys {
		if !a.touches(key) {
			continue
		}
		if _, set := after[key]; set {
			origins[key] = metadata.FromOperator
			continue
		}

		values := d.files().Values(key)
		if _, stored := a.old[key]; stored && values.Unknown != nil && !d.image.HasOwnFormats() { // no origin can defer the return
			return nil, reject(wire.InvalidConfig, "Cluster-level %s cannot be removed before all registered nodes run this release.", key)
		}
		if value := d.valueFromFiles(key, values); value != "" {
			a.set(key, &value)
			origins[key] = metadata.FromFiles + value
		}
	}
	return origins, nil
}

// recordOrigin records where the cluster-wide value of a key comes from, unless origin is empty. Apache Kafka cannot read origins.
func (d *decision) recordOrigin(key, origin string) {
	if origin != "" && d.image.HasOwnFormats() {
		d.add(configOrigin(key, origin))
	}
}

func configOrigin(key, origin string) wire.Record {
	return &wire.ConfigRecord{ResourceType: metadata.ConfigOriginResource, Name: key, Value: &origin}
}
