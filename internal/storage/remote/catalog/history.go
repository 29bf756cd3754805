package catalog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// thinningAge is the age from which a cluster deletes backups under the default retention.
const thinningAge = 24 * time.Hour

// Named reports whether at selects the entry by name, as opposed to by time or by default.
func (e Entry) Named(at string) bool {
	return at != "" && (e.ListedName() == at || e.derivedName() == at)
}

// Histories returns the newest complete backup of each history if a cluster's backups are from more than one, or else
// nil. That happens if the metadata was rolled back or the disks were cloned, and the order of the backups then does not say which
// is current. entries must be in the order of List, and selected is the result of Select.
//
// A cluster deletes the descriptor of a backup before it removes the backup from its metadata, so in its own store, the last descriptor
// lists all others of its history. A copy also keeps the backups that have expired.
func Histories(ctx context.Context, store objstore.Store, entries []Entry, selected Entry) ([]Entry, error) {
	complete := filter(entries, func(e Entry) bool { return e.Complete && e.StorageID == selected.StorageID })
	for i := len(complete) - 1; i > 0; i-- {
		last := complete[i]
		descriptor, err := Read(ctx, store, last)
		if errors.Is(err, ErrDamaged) || errors.Is(err, ErrNewerFormat) || errors.Is(err, ErrNotFound) {
			continue // the next older descriptor takes its place
		} else if err != nil {
			return nil, err
		}

		unknown := filter(complete[:i], func(e Entry) bool {
			_, registered := descriptor.Image.Backup(e.ID)
			return !registered
		})
		if len(unknown) == 0 {
			break
		}

		other := slices.MaxFunc(unknown, func(a, b Entry) int { return cmp.Compare(a.TimeMs, b.TimeMs) })
		// A store without ownership tokens is a copy, where an unknown backup may merely have expired.
		tokens, err := Objects(ctx, store, OwnerPrefix(last.StorageID))
		if err != nil || (len(tokens) == 0 && mayHaveExpired(other, descriptor)) {
			return nil, err
		}

		// The unknown backups may themselves be from several histories.
		more, err := Histories(ctx, store, unknown, selected)
		more = filter(more, func(e Entry) bool { return e.ID != other.ID })
		return append([]Entry{last, other}, more...), err
	}
	return nil, nil
}

// mayHaveExpired reports whether the cluster that took d may have deleted e for its age.
func mayHaveExpired(e Entry, d *Descriptor) bool {
	switch {
	case e.TimeMs >= d.TimeMs:
		return false
	case d.TimeMs-e.TimeMs > thinningAge.Milliseconds():
		return true
	}

	// The backup is too young to have been thinned out, so only backup.retention.ms can explain it. That deletes the oldest backups
	// first, and never the newest or a named one.
	known := d.Image.Backups()
	keptNewer := slices.ContainsFunc(known, func(b metadata.Backup) bool { return b.TimeMs > e.TimeMs })
	keptOlder := slices.ContainsFunc(known, func(b metadata.Backup) bool { return b.Name == "" && b.TimeMs < e.TimeMs })
	return keptNewer && !keptOlder
}
