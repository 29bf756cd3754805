package controller

import (
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// redirectSearches makes the records of saved searches apply to metadata.SearchResource, if the feature level allows it. Consoles
// always submit a search as a cluster-wide broker config, because only the controller can order it against a change of the level.
func (d *decision) redirectSearches(records []wire.Record) []wire.Record {
	if !d.image.HasOwnFormats() {
		return records
	}
	for _, r := range records {
		c, ok := r.(*wire.ConfigRecord)
		if ok && c.ResourceType == metadata.BrokerResource && c.ResourceName == "" && strings.HasPrefix(c.Name, metadata.SearchKeyPrefix) {
			c.ResourceType = metadata.SearchResource
		}
	}
	return records
}

// moveSearches adds the records that move the saved searches out of the broker configs. They must be in the batch that finalizes
// metadata.OwnFormatsLevel, so that no image lacks them.
func (d *decision) moveSearches() {
	configs := d.image.Config(metadata.BrokerResource, "")
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		if strings.HasPrefix(key, metadata.SearchKeyPrefix) {
			d.add(&wire.ConfigRecord{ResourceType: metadata.SearchResource, Name: key, Value: new(configs[key])})
			d.add(&wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: key})
		}
	}
}
