package gc

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// listBackups returns the names of the exports, and the published descriptors. It fails if it finds a backup of a later release,
// whose objects this one cannot mark.
func (c *Collector) listBackups(ctx context.Context) (exports []string, published []objstore.Object, err error) {
	objects, err := catalog.Objects(ctx, c.opts.Storage.Store(), catalog.BackupsPrefix(c.storageID))
	if err != nil {
		return nil, nil, err
	}

	var unknown []string
	for _, o := range objects {
		if _, _, ok := catalog.ParseExportName(c.storageID, o.Name); ok {
			exports = append(exports, o.Name)
		} else if _, ok := catalog.ParsePublishedName(c.storageID, o.Name); ok {
			published = append(published, o)
		} else {
			unknown = append(unknown, o.Name)
		}
	}

	if len(unknown) > 0 {
		return nil, nil, fmt.Errorf("nothing can be deleted, because %s may refer to data and has an unknown format; "+
			"upgrade this broker or remove the object", unknown[0])
	}
	return exports, published, nil
}

// export publishes the image, so that the manifest pointers survive the loss of the quorum, unless a recent backup already has them.
// In either case it deletes the older exports, whose objects are not marked.
func (c *Collector) export(ctx context.Context, image *metadata.Image, exports []string, published []objstore.Object) error {
	store := c.opts.Storage.Store()
	id, err := c.opts.Storage.NewID()
	if err != nil {
		return err
	}

	own := catalog.ExportName(c.storageID, image.EndOffset(), id)
	backedUp := c.backedUp(ctx, image, published)
	if !backedUp {
		if err := catalog.Export(ctx, store, image, id, c.opts.Now().UnixMilli()); err != nil {
			return err
		}
	}

	var remains bool
	for _, name := range exports {
		if name < own { // a deposed coordinator must not delete its successor's export
			deleted, err := c.deleteOrSkip(ctx, name)
			if err != nil {
				return err
			}
			remains = remains || !deleted
		}
	}

	if remains && backedUp { // an export whose objects are not marked must not be the newest
		return catalog.Export(ctx, store, image, id, c.opts.Now().UnixMilli())
	}
	return nil
}

// RequestExport makes a later Step replace the export without waiting for a run, because a partition that is missing from it could
// not be restored. It returns false if that has already been requested.
func (c *Collector) RequestExport() bool { return !c.exportDue.Swap(true) }

// refreshExport replaces the export if RequestExport has been called.
func (c *Collector) refreshExport(ctx context.Context) error {
	if !c.exportDue.Swap(false) {
		return nil
	}

	// After an error, the next run is early and exports the metadata.
	if err := c.checkOwner(ctx); err != nil {
		return err
	}

	exports, published, err := c.listBackups(ctx)
	if err != nil {
		return err
	}
	return c.export(ctx, c.opts.Image(), exports, published)
}

// backedUp reports whether a recent backup has the records of the tiered partitions.
func (c *Collector) backedUp(ctx context.Context, image *metadata.Image, published []objstore.Object) bool {
	for _, backup := range slices.Backward(image.Backups()) {
		object, ok := findObject(published, catalog.PublishedName(c.storageID, backup))
		recent := backup.Generation >= image.Storage().Generation-1
		if !ok || !backup.Complete || backup.Damaged || !recent {
			continue
		}
		if image.RemoteLogCount() == 0 {
			return true
		}

		// A newer topic, or one that backup.exclude.topics matches, can be recovered only from an export.
		descriptor, err := catalog.ReadObject(ctx, c.opts.Storage.Store(), c.storageID, object)
		if err != nil {
			return false // an unnecessary export is harmless
		}

		for key, remote := range image.RemoteLogs() {
			p := descriptor.Partition(key)
			newer := p == nil && !image.Restoring(key.TopicID, key.Partition)
			excluded := p != nil && p.Excluded && !remote.Empty()
			if newer || excluded {
				return false
			}
		}
		return true
	}
	return false
}

// ExportDelay returns how long a requested export waits for further partitions. It grows with the size of the export.
func ExportDelay(image *metadata.Image) time.Duration {
	return 2*time.Second + time.Duration(image.PartitionCount())*time.Millisecond
}
