package catalog

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// A corruption marker names a data object that was found to be corrupt although its size is right. It only tells quick verification
// to download the object, so a stale marker is harmless, and its content is never read.

func markersPrefix(storageID wire.UUID) string { return storageID.String() + "/corrupt/" }

func markerName(storageID wire.UUID, o remotelog.Object) string {
	return markersPrefix(storageID) + strings.TrimPrefix(o.Name(storageID), remotelog.DataPrefix(storageID))
}

// MarkCorrupt writes an object's marker, so that no later backup inherits it unverified.
func MarkCorrupt(ctx context.Context, store objstore.Store, storageID wire.UUID, o remotelog.Object) error {
	return store.Put(ctx, markerName(storageID, o), []byte(o.Name(storageID)))
}

// listMarkers returns the objects of a cluster that have a marker. It lists them only once.
func (v *Verifier) listMarkers(ctx context.Context, storageID wire.UUID) (map[remotelog.Object]bool, error) {
	if marked, ok := v.markers[storageID]; ok {
		return marked, nil
	}

	marked := map[remotelog.Object]bool{}
	prefix := markersPrefix(storageID)
	err := v.walker.store.List(ctx, prefix, func(marker objstore.Object) error {
		name := remotelog.DataPrefix(storageID) + strings.TrimPrefix(marker.Name, prefix)
		if o, ok := remotelog.ParseObject(storageID, name); ok {
			marked[o] = true
		}
		return objstore.CheckMemory("the list of markers", listedObjectBytes*int64(len(marked)))
	})
	if err == nil {
		v.markers[storageID] = marked
	}
	return marked, err
}

// download verifies every byte of a segment, unless it is already known to be corrupt.
func (v *Verifier) download(ctx context.Context, storageID wire.UUID, stored remotelog.StoredSegment) error {
	key := objectKey{storageID, stored.Segment().Object}
	v.walker.mu.Lock()
	err := v.verdicts[key]
	v.walker.mu.Unlock()
	if err != nil {
		return err
	}

	err = stored.Verify(ctx, v.walker.reserve)

	v.walker.mu.Lock()
	defer v.walker.mu.Unlock()
	// Quick verification also records that an object is intact, so that UpdateMarkers can remove its marker.
	if errors.Is(err, remotelog.ErrCorrupt) || (err == nil && v.walker.opts.Quick) {
		v.verdicts[key] = err
	}
	return err
}

// Corrupt returns the sorted names of the objects whose download has failed verification.
func (v *Verifier) Corrupt() (names []string) {
	for key, err := range v.verdicts {
		if err != nil {
			names = append(names, key.Name(key.storageID))
		}
	}
	slices.Sort(names)
	return names
}

// Suspect makes quick verification download the named objects, if a backup needs them. Call it before verifying.
func (v *Verifier) Suspect(names []string) {
	for _, name := range names {
		v.suspects[name] = true
	}
}

// UpdateMarkers stores what quick verification has learned about a cluster's objects, so that later backups and restores avoid
// the corrupt ones. It also removes the markers of objects that are intact or gone.
func (v *Verifier) UpdateMarkers(ctx context.Context, storageID wire.UUID) error {
	sizes, listed := v.walker.listed[storageID]
	if !listed {
		return nil // quick verification has not looked at this cluster
	}

	marked := v.markers[storageID]
	for _, name := range v.Corrupt() {
		if object, ok := remotelog.ParseObject(storageID, name); ok && !marked[object] {
			if err := MarkCorrupt(ctx, v.walker.store, storageID, object); err != nil {
				return err
			}
			marked[object] = true
		}
	}

	byID := func(a, b remotelog.Object) int { return bytes.Compare(a.ID[:], b.ID[:]) }
	for _, object := range slices.SortedFunc(maps.Keys(marked), byID) {
		verdict, downloaded := v.verdicts[objectKey{storageID, object}]
		intact := downloaded && verdict == nil
		if _, exists := sizes[object]; !exists || intact {
			if err := v.walker.store.Delete(ctx, markerName(storageID, object)); err != nil {
				return err
			}
			delete(marked, object)
		}
	}
	return nil
}
