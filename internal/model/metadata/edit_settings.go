package metadata

import (
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// setConfig sets a config, or deletes it if the value is null. It marks the resource as changed even if the value is the same,
// because rewriting a broker's config reloads its keystore.
func (e *Editor) setConfig(record *wire.ConfigRecord) {
	resource := Resource{record.ResourceType, record.ResourceName}
	touch(&e.touched.configs, resource)

	old, _ := treeGet(&e.next.configs, resource)
	if record.Value == nil && (old == nil || len(old.values) == 0) {
		return
	}

	owned := old.own(e.owner)
	if value, ok := owned.values[record.Name]; ok {
		e.next.configBytes -= resource.entryBytes(record.Name, value)
	}
	if record.Value != nil {
		e.next.configBytes += resource.entryBytes(record.Name, *record.Value)
		owned.values[record.Name] = *record.Value
	} else {
		delete(owned.values, record.Name)
	}

	// If the Editor already owned the overrides, they were changed in place and the tree has them.
	switch {
	case len(owned.values) == 0:
		treeRemove(&e.next.configs, e.owner, resource)
	case owned != old:
		treeSet(&e.next.configs, e.owner, resource, owned)
	}
}

// setFeature sets the finalized level of a feature. Level 0 removes the feature.
func (e *Editor) setFeature(record *wire.FeatureLevelRecord) error {
	if record.Name == KRaftVersion {
		return nil // the kraft.version level is stored in the log's control records (KAFKA-18979)
	}
	if record.Name == MetadataVersion && (record.FeatureLevel < MinMetadataVersion || record.FeatureLevel > LastMetadataVersion) {
		return fmt.Errorf("%w: unsupported %s %d (supported: %d to %d)", ErrMismatch,
			MetadataVersion, record.FeatureLevel, MinMetadataVersion, LastMetadataVersion)
	}

	touch(&e.touched.features, record.Name)

	features := maps.Clone(e.next.features) // published images share the map
	if features == nil {
		features = make(map[string]int16)
	}
	if record.FeatureLevel == 0 {
		delete(features, record.Name)
	} else {
		features[record.Name] = record.FeatureLevel
	}

	e.next.features = features
	return nil
}

func (e *Editor) setProducerIDs(r *wire.ProducerIdsRecord) error {
	if r.NextProducerId <= e.next.producerIDs.Next {
		return fmt.Errorf("%w: next producer ID %d is not greater than %d", ErrMismatch,
			r.NextProducerId, e.next.producerIDs.Next)
	}

	e.touched.producerIDs = true
	e.next.producerIDs = ProducerIDs{Next: r.NextProducerId, Broker: r.BrokerId, BrokerEpoch: r.BrokerEpoch}
	return nil
}

// setQuota sets or removes one quota of an entity. An entity without quotas is removed.
func (e *Editor) setQuota(record *wire.ClientQuotaRecord) {
	entity, key := quotaKey(record.Entity)
	e.touched.quotas = true

	old, _ := treeGet(&e.next.quotas, key)
	if record.Remove && old == nil {
		return
	}

	// Published images may share the quotas, so they are changed in place only if the Editor owns them.
	quota := old
	switch {
	case quota == nil:
		quota = &ClientQuota{owner: e.owner, Entity: entity, Values: make(map[string]float64)}
	case quota.owner != e.owner:
		quota = &ClientQuota{owner: e.owner, Entity: old.Entity, Values: maps.Clone(old.Values)}
	}

	if record.Remove {
		delete(quota.Values, record.Key)
	} else {
		quota.Values[record.Key] = record.Value
	}

	switch {
	case len(quota.Values) == 0:
		treeRemove(&e.next.quotas, e.owner, key)
	case quota != old:
		treeSet(&e.next.quotas, e.owner, key, quota)
	}
}
