package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Copier copies backups to another store, under the same names. It never overwrites or deletes an object. It is not safe for
// concurrent use.
type Copier struct {
	walker *walker
	to     objstore.Store
}

// NewCopier returns a Copier. opts.Quick does not apply.
func NewCopier(from, to objstore.Store, opts Options) *Copier {
	return &Copier{newWalker(from, opts), to}
}

// Copy copies the objects of a backup that the destination lacks, verifying each, and then publishes the descriptor there. An
// interrupted copy is thus not listed, and the next one continues it.
//
// The error is a *DamageError if objects of the source are missing or corrupt, and matches ErrNotFound if the backup has expired
// in the meantime. Copy does not add a backup to the store of the cluster that took it, whose garbage collection might be
// deleting the objects; it does replace missing objects of a backup that is published there.
func (c *Copier) Copy(ctx context.Context, entry Entry) (Progress, error) {
	if entry.Err != nil {
		return Progress{}, entry.Err
	}
	descriptor, encoded, err := readObject(ctx, c.walker.store, entry.StorageID, entry.Object)
	if err != nil {
		return Progress{}, err
	}

	published, err := c.has(ctx, entry.Object.Name, encoded)
	if err != nil {
		return Progress{}, err
	}
	if !published {
		// Ownership tokens are not copied, so a store that has one has been used by the cluster itself.
		tokens, err := Objects(ctx, c.to, OwnerPrefix(entry.StorageID))
		if err != nil {
			return Progress{}, err
		}
		if len(tokens) > 0 {
			return Progress{}, errors.New("the destination is the store of the cluster that took the backup; choose another bucket or prefix")
		}
	}

	sizes, err := c.walker.sizes(ctx, c.to, entry.StorageID)
	if err != nil {
		return Progress{}, err
	}

	progress, err := c.walker.walk(ctx, descriptor, func(stored remotelog.StoredSegment) (bool, error) {
		object := stored.Segment().Object
		size, exists := sizes[object]
		if exists && size != stored.Size() {
			return false, conflict(object.Name(entry.StorageID))
		}
		if exists {
			return false, nil
		}

		release := c.walker.reserve(stored.Size())
		defer release()
		data, err := stored.Download(ctx)
		if err != nil {
			return true, err
		}
		return true, c.to.Put(ctx, object.Name(entry.StorageID), data)
	})
	if err != nil {
		return progress, unlessExpired(ctx, c.walker.store, entry, err)
	}

	// With the descriptor's data object, the copy can also replace the cluster's store.
	if _, ok := sizes[DataObject(descriptor.Backup)]; !ok && !descriptor.Export {
		if err := c.to.Put(ctx, DataObject(descriptor.Backup).Name(entry.StorageID), encoded); err != nil {
			return progress, err
		}
	}

	if published {
		return progress, nil
	}
	return progress, c.to.Put(ctx, entry.Object.Name, encoded)
}

// has reports whether the destination has an object. It fails if the object does not start with content.
func (c *Copier) has(ctx context.Context, name string, content []byte) (bool, error) {
	_, err := get(ctx, c.to, name, int64(len(content)), func(b []byte) error {
		if !bytes.Equal(b, content) {
			return ErrDamaged
		}
		return nil
	})

	switch {
	case errors.Is(err, ErrNotFound):
		return false, nil
	case errors.Is(err, ErrDamaged):
		return false, conflict(name)
	}
	return err == nil, err
}

func conflict(name string) error {
	return fmt.Errorf("the destination's object %s differs from the source's; delete it to have it copied again", name)
}

// unlessExpired returns err, unless it reports damage to a backup that no longer exists.
func unlessExpired(ctx context.Context, store objstore.Store, e Entry, err error) error {
	if errors.Is(err, ErrDamaged) {
		if gone := CheckExists(ctx, store, e); errors.Is(gone, ErrNotFound) {
			return gone
		}
	}
	return err
}
