package controller

import (
	"maps"
	"strconv"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// alteration is an atomic change to the configs of one resource.
type alteration struct {
	resource metadata.Resource
	// old holds the current configs. It belongs to the image and must not be changed.
	old     map[string]string
	changes []configChange
	// index maps a key to its index in changes.
	index map[string]int
	// replaces is set for a legacy request, which must repeat the configs that it does not mean to change.
	replaces bool
}

// configChange sets a key, or deletes it if value is nil.
type configChange struct {
	key   string
	value *string
}

func newAlteration(resource metadata.Resource, old map[string]string) *alteration {
	return &alteration{resource: resource, old: old, index: make(map[string]int)}
}

// set changes a key; nil deletes it. The last change of a key wins.
func (a *alteration) set(key string, value *string) {
	if i, ok := a.index[key]; ok {
		a.changes[i].value = value
		return
	}
	a.index[key] = len(a.changes)
	a.changes = append(a.changes, configChange{key, value})
}

// touches reports whether the alteration sets or deletes the key, even to its current value.
func (a *alteration) touches(key string) bool {
	_, ok := a.index[key]
	return ok
}

// after returns the configs that result from the alteration.
func (a *alteration) after() map[string]string {
	after := make(map[string]string, len(a.old)+len(a.changes))
	maps.Copy(after, a.old)
	for _, c := range a.changes {
		if c.value == nil {
			delete(after, c.key)
		} else {
			after[c.key] = *c.value
		}
	}
	return after
}

// records returns the ConfigRecords for the changes. For brokers, unchanged values are written too, which makes them
// reload files such as keystores (KAFKA-14136).
func (a *alteration) records() []wire.Record {
	var records []wire.Record
	for _, c := range a.changes {
		if !a.changed(c) {
			continue
		}

		records = append(records, &wire.ConfigRecord{
			ResourceType: a.resource.Type, ResourceName: a.resource.Name, Name: c.key, Value: c.value,
		})
	}
	return records
}

// changed reports whether a change needs a record. That of a broker config always does; see records.
func (a *alteration) changed(c configChange) bool {
	if a.resource.Type == metadata.BrokerResource {
		return true
	}

	old, was := a.old[c.key]
	if c.value == nil {
		return was
	}
	return !was || old != *c.value
}

// clearELR returns the records that clear the eligible leader replicas when
// min.insync.replicas changes: they were chosen under the old value (KIP-966).
func (d *decision) clearELR(a *alteration) []wire.Record {
	i, ok := a.index[minISRKey]
	if !ok || !d.image.ELREnabled() || !a.changed(a.changes[i]) {
		return nil
	}

	if a.resource.Type == metadata.TopicResource {
		return []wire.Record{&wire.ClearElrRecord{TopicName: a.resource.Name}}
	}
	return []wire.Record{&wire.ClearElrRecord{}} // without a topic name, it applies to all topics
}

// configDef returns the definition of a topic or broker config. Kafka's controller has no definitions for other resources,
// so their configs are never treated as lists.
func configDef(resourceType int8, key string) (def config.Def, known bool) {
	switch resourceType {
	case metadata.TopicResource:
		def, known = config.Topic(key)
	case metadata.BrokerResource:
		def, known = config.Broker(key)
	}
	return def, known
}

// brokerName returns the resource name of a broker.
func brokerName(id int32) string { return strconv.Itoa(int(id)) }
