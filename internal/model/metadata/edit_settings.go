package metadata

import (
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// setConfig sets a config, or deletes it if the value is null. It marks the resource as changed even if the value is the same,
// because rewriting a broker's config reloads its keystore.
func (e *Editor) setConfig(r *wire.ConfigRecord) {
	resource := Resource{r.ResourceType, r.ResourceName}
	touch(&e.touched.configs, resource)

	old, _ := e.next.configs.get(resource)
	if r.Value == nil && (old == nil || len(old.values) == 0) {
		return
	}

	c := old.own(e.owner)
	if value, ok := c.values[r.Name]; ok {
		e.next.configBytes -= resource.entryBytes(r.Name, value)
	}
	if r.Value != nil {
		e.next.configBytes += resource.entryBytes(r.Name, *r.Value)
		c.values[r.Name] = *r.Value
	} else {
		delete(c.values, r.Name)
	}

	// If the Editor already owned the overrides, they were changed in place and the tree has them.
	switch {
	case len(c.values) == 0:
		treeRemove(&e.next.configs, e.owner, resource)
	case c != old:
		treeSet(&e.next.configs, e.owner, resource, c)
	}
}

// setFeature sets the finalized level of a feature. Level 0 removes the feature.
func (e *Editor) setFeature(r *wire.FeatureLevelRecord) error {
	if r.Name == KRaftVersion {
		return nil // the kraft.version level is stored in the log's control records (KAFKA-18979)
	}
	if r.Name == MetadataVersion && (r.FeatureLevel < MinMetadataVersion || r.FeatureLevel > LastMetadataVersion) {
		return fmt.Errorf("%w: unsupported %s %d (supported: %d to %d)", ErrMismatch,
			MetadataVersion, r.FeatureLevel, MinMetadataVersion, LastMetadataVersion)
	}

	touch(&e.touched.features, r.Name)

	features := maps.Clone(e.next.features) // published images share the map
	if features == nil {
		features = make(map[string]int16)
	}
	if r.FeatureLevel == 0 {
		delete(features, r.Name)
	} else {
		features[r.Name] = r.FeatureLevel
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
func (e *Editor) setQuota(r *wire.ClientQuotaRecord) {
	entity, key := quotaKey(r.Entity)
	e.touched.quotas = true

	old, _ := e.next.quotas.get(key)
	if r.Remove && old == nil {
		return
	}

	// Published images may share the quotas, so they are changed in place only if the Editor owns them.
	q := old
	switch {
	case q == nil:
		q = &ClientQuota{owner: e.owner, Entity: entity, Values: make(map[string]float64)}
	case q.owner != e.owner:
		q = &ClientQuota{owner: e.owner, Entity: old.Entity, Values: maps.Clone(old.Values)}
	}

	if r.Remove {
		delete(q.Values, r.Key)
	} else {
		q.Values[r.Key] = r.Value
	}

	switch {
	case len(q.Values) == 0:
		treeRemove(&e.next.quotas, e.owner, key)
	case q != old:
		treeSet(&e.next.quotas, e.owner, key, q)
	}
}
