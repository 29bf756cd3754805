package controller

import (
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

// reservedSchemaIDsLevel is the level of brolga.version from which development builds reserved schema IDs.
const reservedSchemaIDsLevel = 3

// raiseBrolgaLevel adds the records that finalize a level of at least metadata.OwnFormatsLevel, and that convert the metadata to it.
func (d *decision) raiseBrolgaLevel(level int16) {
	d.moveSearches()
	if d.image.BrolgaLevel() < reservedSchemaIDsLevel {
		d.noteSchemasTopic()
	}
	if d.image.Feature(metadata.RetiredStorageVersion) > 0 {
		d.add(&wire.FeatureLevelRecord{Name: metadata.RetiredStorageVersion})
	}
	d.add(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: level})
}

// activate is the decision after which the controller is active. It replaces the levels of a development build, which also keeps
// such builds from opening the data again.
func (m *machine) activate(int64) shard.Result {
	d := &decision{machine: m, image: m.image()}
	if d.image.HasOwnFormats() && d.image.BrolgaLevel() < metadata.OwnFormatsLevel {
		m.Log.Info("Replacing the feature levels of a development build", metadata.BrolgaVersion, metadata.OwnFormatsLevel)
		d.raiseBrolgaLevel(metadata.OwnFormatsLevel)
	}
	d.skipUnrecordedProducerIDs()
	return shard.Result{Records: d.encode(d.image.Feature(metadata.MetadataVersion)), Done: m.becameActive}
}
