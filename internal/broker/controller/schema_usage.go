package controller

import (
	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Any producer can act as a schema registry on its own topic, and nothing that it reserves is ever removed. The limits that such
// topics have in common are therefore divided among the principals.

// maxContextsPerCustomTopic also separates registries that have the same principal.
const maxContextsPerCustomTopic = maxSchemaContexts / 4

// dividesSchemaLimits reports whether the limits for a registry's topic are divided among the principals.
func dividesSchemaLimits(topic string) bool { return topic != metadata.SchemasTopic }

// schemaRoom returns the entries that a request may add.
func (d *decision) schemaRoom(registry adminapi.SchemaTopic) metadata.SchemaUsage {
	used, own := d.image.SchemaUsage(registry.Topic), d.image.SchemaUsageOf(registry.Principal)
	room := func(capacity, used int, own int32) int {
		if dividesSchemaLimits(registry.Topic) {
			return fair.Room(capacity, used, int(own))
		}
		return capacity - used
	}

	return metadata.SchemaUsage{
		Topics:       room(maxSchemaTopics, used.Topics, own.Topics),
		Contexts:     room(maxSchemaContexts, used.Contexts, own.Contexts),
		Fingerprints: room(maxSchemaFingerprints, used.Fingerprints, own.Fingerprints),
	}
}

// chargeSchemaUsage charges the entries that the decision adds to the principal of its request.
func (d *decision) chargeSchemaUsage(registry adminapi.SchemaTopic) {
	before := d.image.SchemaUsageOf(registry.Principal)
	after := before
	for _, r := range d.records {
		switch r := r.(type) {
		case *wire.SchemaTopicRecord:
			if _, known := d.image.SchemaTopic(r.Topic); !known {
				after.Topics++
			}
		case *wire.SchemaIdsRecord:
			after.Fingerprints += int32(len(r.Ids))
			if _, known := d.image.SchemaCounter(metadata.SchemaContext{Topic: r.Topic, Name: r.Context}); !known && r.Topic != "" {
				after.Contexts++
			}
		}
	}

	if after != before && dividesSchemaLimits(registry.Topic) {
		d.add(&after)
	}
}
