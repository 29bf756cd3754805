package tiering

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

var (
	errNoStore = errors.New("storage.url is not set on this broker")
	errLazy    = errors.New("this cluster was restored with --lazy and only reads its backup")
)

// overlay is the store of a Manager. While a restored cluster depends on its backup, it reads the backup's objects from the
// source, under the names that they will have once they are copied. In a lazily restored cluster, it allows nothing else.
type overlay struct {
	own  objstore.Store // nil without storage.url
	open func(url string) (objstore.Store, error)
	// image is replaced before any replica sees it.
	image atomic.Pointer[metadata.Image]

	mu     sync.Mutex
	source objstore.Store // opened on first use
}

func (o *overlay) apply(image *metadata.Image) { o.image.Store(image) }

func (o *overlay) restore() metadata.Restore { return o.image.Load().Restore() }

// sourceStore returns the store that has the backup. It performs no I/O.
func (o *overlay) sourceStore() (_ objstore.Store, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.source != nil:
	case o.open == nil:
		err = errors.New("this broker cannot read backups")
	default:
		var source objstore.Store
		if source, err = o.open(o.restore().SourceURL); err == nil {
			o.source = source
		}
	}
	return o.source, err
}

// ownStore returns the cluster's own store, if it may be used.
func (o *overlay) ownStore() (objstore.Store, error) {
	switch {
	case o.restore().Lazy:
		return nil, errLazy
	case o.own == nil:
		return nil, errNoStore
	}
	return o.own, nil
}

// Get implements objstore.Store.
func (o *overlay) Get(ctx context.Context, name string, off int64, buf []byte) error {
	own, err := o.ownStore() // the error does not matter if the source has the object
	if restore := o.restore(); restore.NeedsSource() {
		if object, ok := remotelog.ParseObject(o.image.Load().Storage().ID, name); ok && object.Generation <= restore.SourceGeneration {
			failure := o.getSource(ctx, object.Name(restore.SourceID), off, buf)
			// This broker's metadata may be behind, so the object may have been copied and then deleted in the source. After
			// other errors, the source may still write to buf.
			if errors.Is(failure, objstore.ErrNotFound) && err == nil && own.Get(ctx, name, off, buf) == nil {
				return nil
			}
			return failure
		}
	}

	if err != nil {
		return err
	}
	return own.Get(ctx, name, off, buf)
}

// getSource reads from the backup, and says so in its errors.
func (o *overlay) getSource(ctx context.Context, name string, off int64, buf []byte) error {
	source, err := o.sourceStore()
	if err == nil {
		err = source.Get(ctx, name, off, buf)
	}

	switch url := o.restore().SourceURL; {
	case err == nil:
		return nil
	case errors.Is(err, objstore.ErrNotFound):
		return fmt.Errorf("the backup in %s, from which this cluster was restored, is incomplete or has been deleted: %w", url, err)
	default:
		return fmt.Errorf("failed to read the backup in %s, from which this cluster was restored: %w", url, err)
	}
}

// Put implements objstore.Store.
func (o *overlay) Put(ctx context.Context, name string, data []byte) error {
	own, err := o.ownStore()
	if err != nil {
		return err
	}
	return own.Put(ctx, name, data)
}

// List implements objstore.Store. It omits the objects that have not been copied yet.
func (o *overlay) List(ctx context.Context, prefix string, fn func(objstore.Object) error) error {
	own, err := o.ownStore()
	if err != nil {
		return err
	}
	return own.List(ctx, prefix, fn)
}

// listData lists the data objects, including those that have not been copied from the source yet. It may report some twice.
func (o *overlay) listData(ctx context.Context, prefix string, fn func(objstore.Object) error) error {
	if restore := o.restore(); restore.NeedsSource() {
		source, err := o.sourceStore()
		if err != nil {
			return err
		}

		empty := true
		err = source.List(ctx, remotelog.DataPrefix(restore.SourceID), func(listed objstore.Object) error {
			empty = false
			object, ok := remotelog.ParseObject(restore.SourceID, listed.Name)
			if !ok || object.Generation > restore.SourceGeneration {
				return nil
			}
			listed.Name = object.Name(o.image.Load().Storage().ID)
			return fn(listed)
		})

		// An empty listing must not pass for the loss of every object.
		if err == nil && empty {
			err = fmt.Errorf("%s, from which this cluster was restored, has none of the backup's objects; check that it is mounted",
				restore.SourceURL)
		}
		if err != nil || restore.Lazy {
			return err
		}
	}

	return o.List(ctx, prefix, fn)
}

// Delete implements objstore.Store.
func (o *overlay) Delete(ctx context.Context, name string) error {
	own, err := o.ownStore()
	if err != nil {
		return err
	}
	return own.Delete(ctx, name)
}

// Close closes the idle connections of both stores.
func (o *overlay) Close() (err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, store := range []objstore.Store{o.own, o.source} {
		if c, ok := store.(io.Closer); ok {
			err = errors.Join(err, c.Close())
		}
	}
	return err
}
