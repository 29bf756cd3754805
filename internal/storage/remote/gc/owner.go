package gc

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// maxListed limits the tokens and exports that one listing collects.
const maxListed = 10_000

var errContested = errors.New("the store has an ownership token of another cluster")

func tokenName(storageID, token wire.UUID) string {
	return fmt.Sprintf("%s%x", catalog.OwnerPrefix(storageID), token[:])
}

// list returns the names of the objects under prefix. It fails if there are more than maxListed.
func (c *Collector) list(ctx context.Context, prefix string) (names []string, err error) {
	err = c.opts.Storage.Store().List(ctx, prefix, func(o objstore.Object) error {
		if names = append(names, o.Name); len(names) > maxListed {
			return fmt.Errorf("there are more than %d objects in %s", maxListed, prefix)
		}
		return nil
	})
	return names, err
}

// renew commits a new ownership token, writes it to the store and removes the older ones. A token is committed before it is
// written, so the cluster knows all of its own. If advance is set, renew also starts a new generation.
func (c *Collector) renew(ctx context.Context, advance bool) error {
	next := c.state()
	store := c.opts.Storage.Store()
	stored, err := c.list(ctx, catalog.OwnerPrefix(next.ID))
	if err != nil {
		return err
	}
	isStored := func(token wire.UUID) bool { return slices.Contains(stored, tokenName(next.ID, token)) }

	token, err := c.opts.Storage.NewID()
	if err != nil {
		return err
	}

	// Tokens are remembered for as long as possible, because a failed PUT can still take effect. One that is in the store
	// is never forgotten, or it would look foreign.
	older := slices.Clone(next.Tokens)
	if len(older) >= metadata.MaxStorageTokens {
		// The oldest token that is not in the store makes room. If all of them are, the oldest is deleted first.
		i := max(slices.IndexFunc(older, func(t wire.UUID) bool { return !isStored(t) }), 0)
		if isStored(older[i]) {
			if err := store.Delete(ctx, tokenName(next.ID, older[i])); err != nil {
				return err
			}
		}
		older = slices.Delete(older, i, i+1)
	}

	next.Tokens = append(slices.Clip(older), token)
	if advance {
		next.Generation++
		next.CollectedMs = c.opts.Now().UnixMilli()
	}
	if err := c.commit(ctx, next); err != nil {
		return err
	}

	if err := store.Put(ctx, tokenName(next.ID, token), token[:]); err != nil {
		return err
	}

	c.skipped.Store(nil) // whatever was skipped is tried again before it is reported
	for _, t := range older {
		if isStored(t) {
			if _, err := c.deleteOrSkip(ctx, tokenName(next.ID, t)); err != nil {
				return err
			}
		}
	}
	return nil
}

// foreignTokens returns the names of the tokens in the store that this cluster did not write.
func (c *Collector) foreignTokens(ctx context.Context, storageID wire.UUID) ([]string, error) {
	names, err := c.list(ctx, catalog.OwnerPrefix(storageID))
	if err != nil {
		return nil, err
	}
	own := c.state().Tokens // after the listing, so that it includes the tokens of a concurrent renewal
	return slices.DeleteFunc(names, func(name string) bool {
		return slices.ContainsFunc(own, func(t wire.UUID) bool { return name == tokenName(storageID, t) })
	}), nil
}

// checkOwner updates Status().Contested, and returns errContested if another cluster uses the same objects.
func (c *Collector) checkOwner(ctx context.Context) error {
	foreign, err := c.foreignTokens(ctx, c.state().ID)
	if err != nil {
		return err
	}

	if len(foreign) > 0 && !c.Status().Contested {
		c.opts.Log.Error("Deletion from the object store is suspended, because a copy of this cluster has used it "+
			"or the metadata was rolled back. Stop the copy, then run brolga storage claim", "token", foreign[0])
	}
	c.setStatus(func(s *adminapi.Collection) { s.Contested = len(foreign) > 0 })
	if len(foreign) > 0 {
		return errContested
	}
	return nil
}

// CheckOwner returns an error if the store has an ownership token of another cluster, in which case nothing may be deleted. It
// may be called concurrently with Step.
func (c *Collector) CheckOwner(ctx context.Context) error {
	foreign, err := c.foreignTokens(ctx, c.state().ID)
	if err == nil && len(foreign) > 0 {
		return fmt.Errorf("%w; stop that cluster, then run brolga storage claim", errContested)
	}
	return err
}

// RefreshOwner updates Status().Contested on the storage coordinator. It may be called concurrently with Step.
func (c *Collector) RefreshOwner(ctx context.Context) error {
	if image := c.opts.Image(); c.coordinates(image) && !image.Storage().ID.IsZero() {
		if err := c.checkOwner(ctx); !errors.Is(err, errContested) {
			return err
		}
	}
	return nil
}

// disown starts a generation in which all existing objects are too old to be taken for this cluster's latest uploads.
func (c *Collector) disown(ctx context.Context) error {
	storageID := c.state().ID
	var newest int32
	err := c.opts.Storage.Store().List(ctx, remotelog.DataPrefix(storageID), func(listed objstore.Object) error {
		// An implausibly high generation is ignored, because it would leave the counter little room to grow.
		if o, ok := remotelog.ParseObject(storageID, listed.Name); ok && o.Generation < math.MaxInt32/2 {
			newest = max(newest, o.Generation)
		}
		return nil
	})
	if err != nil {
		return err
	}

	next := c.state()
	// Uploads of the current and the previous generation can still be committed, so the newest object must be two behind.
	next.Generation = max(next.Generation, newest+2)
	return c.commit(ctx, next)
}

// Claim makes this cluster the only owner of its objects, by deleting the tokens and exports of others. Later runs delete
// every object that only another cluster refers to, except those of its published backups. A cluster that is still running contests
// the claim with its next token. Claim returns ErrNotCoordinator, or an error of the store or the controller.
func (c *Collector) Claim(ctx context.Context) error {
	image := c.opts.Image()
	storageID := image.Storage().ID
	if !c.coordinates(image) {
		return ErrNotCoordinator
	}
	if storageID.IsZero() {
		return nil
	}

	// The commit proves that this broker knows all of the cluster's tokens.
	if err := c.renew(ctx, false); err != nil {
		return err
	}

	foreign, err := c.foreignTokens(ctx, storageID)
	if err != nil {
		return err
	}
	if len(foreign) == 0 {
		c.setStatus(func(s *adminapi.Collection) { s.Contested = false })
		return nil
	}

	if err := c.disown(ctx); err != nil {
		return err
	}

	exports, err := c.list(ctx, catalog.BackupsPrefix(storageID))
	if err != nil {
		return err
	}
	// An export from further along another metadata log would otherwise remain the newest.
	end := c.opts.Image().EndOffset()
	exports = slices.DeleteFunc(exports, func(name string) bool {
		offset, _, ok := catalog.ParseExportName(storageID, name)
		return !ok || offset <= end
	})

	for _, name := range slices.Concat(exports, foreign) {
		if err := c.opts.Storage.Store().Delete(ctx, name); err != nil {
			return err
		}
	}

	c.retry.Store(true) // the export has to be replaced
	c.opts.Log.Warn("Claimed the object store; garbage collection resumes", "foreignTokens", len(foreign))
	c.setStatus(func(s *adminapi.Collection) { s.Contested = false })
	return nil
}
