package controller

import (
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// raiseBrolgaLevel adds the records that finalize a level of at least metadata.OwnFormatsLevel, and that convert the metadata to it.
func (d *decision) raiseBrolgaLevel(level int16) {
	if !d.image.HasOwnFormats() {
		d.moveSearches()
		d.noteSchemasTopic()
		d.adoptFilesNext() // the defaults can now be stored with their origin
	}
	d.add(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: level})
}
