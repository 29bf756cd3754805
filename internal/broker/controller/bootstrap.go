package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// minISRKey is the config for the minimum ISR size at which acks=all writes are accepted.
const minISRKey = "min.insync.replicas"

// DefaultFeatures returns the records that finalize a new cluster's features for the given metadata.version, matching
// `kafka-storage format` in Kafka 4.4.
func DefaultFeatures(metadataVersion int16) []wire.Record {
	records := []wire.Record{&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: metadataVersion}}
	for _, f := range metadata.Features() {
		level := f.DefaultLevel(metadataVersion)
		// The kraft.version level is stored in the log's control records instead.
		if f.Name == metadata.MetadataVersion || f.Name == metadata.KRaftVersion || level == 0 {
			continue
		}
		records = append(records, &wire.FeatureLevelRecord{Name: f.Name, FeatureLevel: level})
	}
	return records
}

// submitBootstrap writes a new cluster's bootstrap records atomically, in one batch unless they come from a backup.
func (m *machine) submitBootstrap() {
	switch {
	case m.restoresBackup():
		m.submitRestore()
		return
	case m.image().InTransaction():
		m.Log.Error("Another controller has begun to restore a backup, and this one cannot continue because brolga restore cluster " +
			"was not run for it. Stop this node until the others have finished")
		return
	}

	m.Log.Info("The metadata log is empty; writing the bootstrap records")
	m.shard.Submit(func(int64) shard.Result {
		// m.decision would fail, because there is no metadata.version yet.
		d := &decision{machine: m, image: m.image()}
		level := d.bootstrap()
		return shard.Result{Records: d.encode(level), Done: m.becameActive}
	}, nil)
}

// bootstrap adds the bootstrap records and returns the metadata.version that they finalize.
func (d *decision) bootstrap() int16 {
	records := d.Bootstrap
	if len(records) == 0 {
		records = DefaultFeatures(metadata.LastMetadataVersion)
	}

	level := metadata.MinMetadataVersion
	for _, r := range records {
		if feature, ok := r.(*wire.FeatureLevelRecord); ok && feature.Name == metadata.MetadataVersion {
			level = feature.FeatureLevel
		}
	}

	// The slice is clipped so that appending cannot write to the array of Options.Bootstrap.
	if !d.restoresBackup() { // the records of a backup are in the formats of its own level
		records = append(slices.Clip(records),
			&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: metadata.LatestBrolgaLevel})
	}
	// Until the other nodes register, only this controller's file is known. With log.durability stored, even the first write follows it.
	for _, key := range config.StoredKeys {
		if value := d.Static.String(key); !hasClusterConfig(records, key) {
			records = append(slices.Clip(records), clusterConfig(key, value), configOrigin(key, metadata.FromFiles+value))
		}
	}

	if !metadata.TransactionsSupported(level) && !d.restoresBackup() {
		d.records = records
		return level
	}

	// The transaction's name carries the cluster ID.
	name := metadata.BootstrapName(d.ClusterID)
	d.add(&wire.BeginTransactionRecord{Name: &name})
	d.records = append(d.records, records...)
	d.add(&wire.EndTransactionRecord{})
	return level
}

func hasClusterConfig(records []wire.Record, key string) bool {
	return slices.ContainsFunc(records, func(r wire.Record) bool {
		c, ok := r.(*wire.ConfigRecord)
		return ok && c.ResourceType == metadata.BrokerResource && c.ResourceName == "" && c.Name == key
	})
}

// clusterConfig returns the record of a cluster-wide config.
func clusterConfig(key, value string) wire.Record {
	return &wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: key, Value: &value}
}
