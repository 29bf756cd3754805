package clusterrestore

import (
	"context"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// withLaterUploads returns a metadata export whose tiered partitions include what the source uploaded after it, and warnings about
// the uploads that it cannot include.
func (r Request) withLaterUploads(ctx context.Context, export *catalog.Descriptor) (*catalog.Descriptor, []string, error) {
	storage := remotelog.New(remotelog.Options{Store: r.Store})
	inventory := storage.NewInventory(export.StorageID, r.Store.List)
	extended := *export
	extended.Partitions = slices.Clone(export.Partitions)

	var added, omitted, warnings []string
	for i := range extended.Partitions {
		partition := &extended.Partitions[i]
		later, err := storage.Log(export.StorageID, partition.Key, partition.Log).FindLater(ctx, inventory, export.Generation, r.AllowDamaged)
		if err != nil {
			return nil, nil, fmt.Errorf("failed to search for uploads after the export: %w", err)
		}

		topic := export.Image.TopicByID(partition.Key.TopicID).Name
		name := fmt.Sprintf("%s-%d", topic, partition.Key.Partition)
		// The objects of an untiered topic come from backups, and are consistent only as part of one.
		tiered := config.IsTiered(export.Image.Config(metadata.TopicResource, topic))
		if tiered && later.Log != partition.Log {
			partition.Log = later.Log
			added = append(added, name)
		}
		if later.Omitted || later.Log != partition.Log { // the second case is an untiered topic with later uploads
			omitted = append(omitted, name)
		}
	}

	if len(added) > 0 {
		warnings = append(warnings, "These partitions include records that were uploaded after the export: "+Abbreviate(added)+".")
	}
	if len(omitted) > 0 {
		warnings = append(warnings, "Later uploads of these partitions are not restored, because they are damaged "+
			"(see --allow-damaged), they conflict, or the topic was not tiered at the time of the export: "+Abbreviate(omitted)+".")
	}

	unknown := slices.DeleteFunc(inventory.UploadedAfter(export.TimeMs), func(key metadata.PartitionID) bool {
		return export.Partition(key) != nil
	})
	if len(unknown) > 0 {
		warnings = append(warnings, fmt.Sprintf("Partitions that were created after the export are not restored. The store has "+
			"records of %d.", len(unknown)))
	}
	return &extended, warnings, nil
}
