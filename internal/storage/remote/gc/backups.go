package gc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// reference is a backup or a hold, as one run has found it.
type reference struct {
	// key is the name of the hold or the published descriptor, which need not exist if the backup is registered.
	key              string
	backup           metadata.Backup // zero for a hold
	registered, hold bool
	object           objstore.Object // zero if key was not listed

	found   bool  // the store has a descriptor
	damaged bool  // an object is missing or corrupt
	err     error // why the marks are incomplete
}

func (r *reference) String() string {
	if r.hold {
		return "hold " + r.key
	}
	return "backup " + catalog.ListedName(r.backup)
}

func findObject(sorted []objstore.Object, name string) (objstore.Object, bool) {
	i, ok := slices.BinarySearchFunc(sorted, name, func(o objstore.Object, name string) int { return cmp.Compare(o.Name, name) })
	if !ok {
		return objstore.Object{}, false
	}
	return sorted[i], true
}

// markBackups updates c.backups with the registered backups, then the published ones, and then the holds. A restore writes its
// hold before it checks that the backup is still published, so this order cannot miss both.
func (c *Collector) markBackups(ctx context.Context, image *metadata.Image, published []objstore.Object) ([]*reference, error) {
	var all []*reference
	current := map[string]bool{}
	previous := lastReadLogs{}
	mark := func(ref *reference) error {
		all = append(all, ref)
		current[ref.key] = true
		return c.markReference(ctx, ref, previous)
	}

	for _, backup := range image.Backups() {
		ref := &reference{key: catalog.PublishedName(c.storageID, backup), backup: backup, registered: true}
		ref.object, _ = findObject(published, ref.key) // it need not be published yet
		if err := mark(ref); err != nil {
			return nil, err
		}
	}

	// A backup is published but not registered if it is newer than the image, or if the metadata was rolled back.
	for _, object := range published {
		if backup, _ := catalog.ParsePublishedName(c.storageID, object.Name); !current[object.Name] { // listBackups has checked the name
			if err := mark(&reference{key: object.Name, backup: backup, object: object}); err != nil {
				return nil, err
			}
		}
	}

	holds, err := catalog.Objects(ctx, c.opts.Storage.Store(), catalog.HoldsPrefix(c.storageID))
	if err != nil {
		return nil, err
	}
	for _, object := range holds {
		if err := mark(&reference{key: object.Name, hold: true, object: object}); err != nil {
			return nil, err
		}
	}

	c.backups.retain(current)
	return all, nil
}

// markReference adds the objects of ref to c.backups, unless an earlier run has. It records damage in ref, ignores a hold
// or an unregistered backup that has been deleted since the listing, and returns other errors.
func (c *Collector) markReference(ctx context.Context, ref *reference, previous lastReadLogs) error {
	if owner := c.backups.owners[ref.key]; owner != nil {
		if owner.damaged { // the descriptor may have been repaired since
			_, err := c.readDescriptor(ctx, ref)
			if err != nil && !errors.Is(err, catalog.ErrDamaged) && !errors.Is(err, catalog.ErrNotFound) {
				return err
			}
			owner.damaged = ref.damaged || err != nil
		}
		ref.found = ref.object.Name != "" // the store may have been replaced since
		ref.damaged = owner.damaged
		return nil
	}

	descriptor, err := c.readDescriptor(ctx, ref)
	var objects []remotelog.Object
	if err == nil {
		ref.found = true
		objects, err = c.objectsOf(ctx, descriptor, previous)
	}

	_, lost := errors.AsType[*remotelog.DamageError](err)
	switch {
	case errors.Is(err, catalog.ErrNotFound): // it was deleted after the listing
	case lost || errors.Is(err, catalog.ErrDamaged):
		ref.damaged, ref.err = true, err
	case err != nil:
		return fmt.Errorf("nothing can be deleted, because %v is unreadable: %w", ref, err)
	default:
		if !ref.hold {
			objects = append(objects, catalog.DataObject(ref.backup))
		}
		c.backups.add(&owner{key: ref.key, damaged: ref.damaged}, objects)
	}
	return nil
}

// readDescriptor reads both copies of a registered backup's descriptor, and returns an intact one. Restoring a cluster needs the
// published copy, and restoring a topic the data object, so either being unreadable makes the backup damaged. A hold or an
// unregistered backup is read only from the object that was listed.
func (c *Collector) readDescriptor(ctx context.Context, ref *reference) (*catalog.Descriptor, error) {
	store := c.opts.Storage.Store()
	var published *catalog.Descriptor
	if ref.object.Name != "" {
		var err error
		published, err = catalog.ReadObject(ctx, store, c.storageID, ref.object)
		ref.found = !errors.Is(err, catalog.ErrNotFound)
		ref.damaged = errors.Is(err, catalog.ErrDamaged)
		// A failure of the store or a newer format is no reason to fall back to the data object.
		otherFailure := err != nil && ref.found && !ref.damaged
		if !ref.registered || otherFailure {
			return published, err
		}
	}

	descriptor, err := catalog.Load(ctx, store, c.storageID, ref.backup)
	if errors.Is(err, catalog.ErrDamaged) && published != nil {
		ref.damaged = true
		return published, nil
	}
	return descriptor, err
}

// lastReadLogs holds the objects of the remote log that was last read for each partition. Consecutive backups of an idle partition
// have the same one.
type lastReadLogs map[metadata.PartitionID]*logObjects

type logObjects struct {
	log     metadata.RemoteLog
	objects []remotelog.Object
}

// objectsOf returns the objects that the partitions of a backup need, with duplicates.
func (c *Collector) objectsOf(ctx context.Context, descriptor *catalog.Descriptor, previous lastReadLogs) (
	objects []remotelog.Object, _ error) {
	changed := slices.DeleteFunc(slices.Clone(descriptor.Partitions), func(p catalog.Partition) bool {
		return p.Log.Empty() || (previous[p.Key] != nil && previous[p.Key].log == p.Log)
	})

	read := make([]*logObjects, len(changed))
	err := c.opts.Sched.Parallel(len(changed), concurrency, func(i int) error {
		p := changed[i]
		log := &logObjects{log: p.Log}
		err := c.opts.Storage.Log(c.storageID, p.Key, p.Log).Objects(ctx, func(o remotelog.Object) {
			log.objects = append(log.objects, o)
		})
		if err != nil {
			return fmt.Errorf("%s-%d: %w", descriptor.Image.TopicByID(p.Key.TopicID).Name, p.Key.Partition, err)
		}
		read[i] = log
		return nil
	})
	// Even after an error, the logs that were read are kept for the next backup.
	for i, log := range read {
		if log != nil {
			previous[changed[i].Key] = log
		}
	}
	if err != nil {
		return nil, err
	}

	for _, p := range descriptor.Partitions {
		if !p.Log.Empty() {
			objects = append(objects, previous[p.Key].objects...)
		}
	}
	return objects, nil
}

// reportBackups flags the registered backups that are damaged. It returns the names of all damaged backups and holds, and an error
// if the marks are incomplete.
func (c *Collector) reportBackups(ctx context.Context, all []*reference, missing map[string]bool) (names []string, incomplete error) {
	// A coordinator with the wrong storage.url finds none of the descriptors. A store with an identity rejects its listings earlier.
	rightStore := !c.state().StoreID.IsZero() || slices.ContainsFunc(all, func(r *reference) bool { return r.found })

	for _, ref := range all {
		if !ref.damaged && !missing[ref.key] {
			continue
		}
		names = append(names, ref.String())
		switch {
		case incomplete != nil || ref.err == nil: // only the first reason is returned, and damage need not leave the marks incomplete
		case !rightStore:
			incomplete = fmt.Errorf("the store has none of this cluster's backups; check that storage.url is the same on all brokers: %w", ref.err)
		default:
			incomplete = fmt.Errorf("nothing can be deleted until %v is repaired or deleted: %w", ref, ref.err)
		}

		if ref.registered && !ref.backup.Damaged && rightStore && c.opts.MarkDamaged != nil {
			// The next run repeats a failed request.
			err := c.opts.MarkDamaged(ctx, ref.backup.ID)
			c.opts.Log.Error("A backup is damaged; brolga backup verify lists its missing and corrupt objects",
				"backup", catalog.ListedName(ref.backup), "flagged", err == nil)
		}
	}
	return names, incomplete
}
