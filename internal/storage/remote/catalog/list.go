package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// maxListed limits the objects that one call of Objects collects.
const maxListed = 100_000

// Entry describes a published backup or a metadata export.
type Entry struct {
	// Backup is as in the Descriptor. Length and Damaged are not set, nor is the Generation of an export.
	metadata.Backup
	StorageID wire.UUID
	ClusterID string
	// Export is set for a metadata export, which is incomplete and has only the records that were tiered.
	Export bool
	// Topics and Partitions count what the backup has, and Bytes is the size of its batches. They are 0 for an export.
	Topics, Partitions int
	Bytes              int64
	// Object is the published descriptor.
	Object objstore.Object
	// Err matches ErrDamaged or ErrNewerFormat if the start of the descriptor is unreadable. The other fields then have only what
	// the object's name shows, which is nothing if ID is zero.
	Err error
}

// ListedName returns the name that selects the entry.
func (e Entry) ListedName() string {
	if e.ID.IsZero() {
		return path.Base(e.Object.Name)
	}
	return ListedName(e.Backup)
}

// List returns the backups and exports of all clusters in a store, sorted by storage ID and then as by ListStorage.
func List(ctx context.Context, store objstore.Store) (entries []Entry, _ error) {
	directories, err := objstore.Directories(ctx, store, "")
	if err != nil {
		return nil, err
	}

	for _, name := range directories {
		if id, err := wire.ParseUUID(name); err == nil && id.String() == name {
			more, err := ListStorage(ctx, store, id)
			if err != nil {
				return nil, err
			}
			entries = append(entries, more...)
		}
	}
	return entries, nil
}

// Objects returns the objects under a prefix, sorted by name. It fails if there are more than maxListed.
func Objects(ctx context.Context, store objstore.Store, prefix string) (objects []objstore.Object, _ error) {
	err := store.List(ctx, prefix, func(o objstore.Object) error {
		if objects = append(objects, o); len(objects) > maxListed {
			return fmt.Errorf("there are more than %d objects in %s", maxListed, prefix)
		}
		return nil
	})
	slices.SortFunc(objects, func(a, b objstore.Object) int { return cmp.Compare(a.Name, b.Name) })
	return objects, err
}

// ListStorage returns the backups of one cluster, oldest first, and then its exports. The order is that of Image.Backups. It reads
// at most 4 KiB of each descriptor, so it does not detect all corruption.
func ListStorage(ctx context.Context, store objstore.Store, storageID wire.UUID) (entries []Entry, _ error) {
	objects, err := Objects(ctx, store, BackupsPrefix(storageID))
	if err != nil {
		return nil, err
	}

	for _, object := range objects {
		entry, err := describe(ctx, store, storageID, object)
		switch {
		case errors.Is(err, ErrNotFound): // it expired after the listing
			continue
		case errors.Is(err, ErrDamaged), errors.Is(err, ErrNewerFormat):
			entry.Err = err
		case err != nil:
			return nil, err
		}

		entry.StorageID, entry.Object = storageID, object
		entry.Err = entry.adviseCopy(entry.Err)
		entries = append(entries, entry)
	}
	return entries, nil
}

// describe returns the entry for an object under BackupsPrefix. If its header is unreadable, it returns the error together with what
// the object's name shows.
func describe(ctx context.Context, store objstore.Store, storageID wire.UUID, object objstore.Object) (entry Entry, err error) {
	if _, id, ok := ParseExportName(storageID, object.Name); ok {
		entry.ID, entry.Export = id, true
		_, err = get(ctx, store, object.Name, min(object.Size, exportHeaderBytes), func(b []byte) error {
			if len(b) < exportHeaderBytes || string(b[:len(exportMagic)]) != exportMagic {
				return damaged("the export's header is corrupt")
			}
			entry.TimeMs = (&decoder{b: b[exportHeaderBytes-8:]}).int64() // the time is the header's last field
			return nil
		})
		return entry, err
	}

	named, ok := ParsePublishedName(storageID, object.Name)
	if !ok {
		return entry, fmt.Errorf("%w, or remove %s if it is not a backup", ErrNewerFormat, object.Name)
	}

	_, err = get(ctx, store, object.Name, min(object.Size, maxHeaderBytes), func(b []byte) (err error) {
		if entry, _, err = decodeHeader(b); err == nil && PublishedName(entry.StorageID, entry.Backup) != object.Name {
			return damaged("the object has the descriptor of another backup")
		}
		return err
	})
	if err != nil {
		return Entry{Backup: named}, err
	}
	return entry, nil
}

// ParseTime parses a time as RFC 3339, or as 2006-01-02 with an optional 15:04 or 15:04:05 after a space or a T and an optional
// zone. Without a zone, it is in UTC, like the times in listings. The result is the last millisecond of the day, minute or second,
// so that a listed time selects its own backup.
func ParseTime(text string) (unixMs int64, ok bool) {
	text = strings.Replace(strings.TrimSuffix(strings.TrimSpace(text), " UTC"), " ", "T", 1)
	formats := []struct {
		layout string
		unit   time.Duration
	}{
		{"2006-01-02T15:04:05", time.Second},
		{"20060102T150405", time.Second},
		{"2006-01-02T15:04", time.Minute},
		{time.DateOnly, 24 * time.Hour},
	}

	for _, format := range formats {
		for _, zone := range []string{"", "Z07:00", "Z0700", " Z07:00", " Z0700"} {
			if t, err := time.Parse(format.layout+zone, text); err == nil {
				if !strings.ContainsAny(text, ".,") { // a time with a fraction of a second is already exact
					t = t.Add(format.unit - time.Millisecond)
				}
				return t.UnixMilli(), true
			}
		}
	}
	return 0, false
}

// Select returns the entry whose listed name is at. Otherwise, at must be a time (see ParseTime), which selects the last complete
// backup up to then, or empty, which selects the newest complete backup. entries must be in the order of List.
//
// Select never chooses between clusters, and never skips an unreadable backup in favor of an older one. The error matches
// ErrNotFound, ErrAmbiguous, ErrDamaged or ErrNewerFormat. With the last two, it also returns the unreadable entry.
func Select(entries []Entry, at string) (Entry, error) {
	matches := filter(entries, func(e Entry) bool { return e.Named(at) })
	if len(matches) > 1 {
		var names []string
		for _, e := range matches {
			names = append(names, fmt.Sprintf("%s (storage ID %v)", e.derivedName(), e.StorageID))
		}
		return Entry{}, fmt.Errorf("%w: several backups are named %s; select one of %s", ErrAmbiguous, at, strings.Join(names, ", "))
	}
	if len(matches) == 1 {
		return matches[0], matches[0].Err
	}

	limit, isTime := ParseTime(at)
	if at != "" && !isTime {
		return Entry{}, fmt.Errorf("%w: %q is neither a name that brolga backup list shows nor a time such as 2026-01-31T14:30Z", ErrNotFound, at)
	}

	// An object with an unknown name may be a complete backup of any time.
	complete := filter(entries, func(e Entry) bool { return e.Complete || e.ID.IsZero() })
	if err := checkOneCluster(complete); err != nil {
		return Entry{}, err
	}

	matches = filter(complete, func(e Entry) bool { return !isTime || e.TimeMs <= limit || e.ID.IsZero() })
	if len(matches) == 0 {
		return Entry{}, noMatch(entries, complete, at)
	}

	selected := matches[len(matches)-1]
	if i := slices.IndexFunc(matches, func(e Entry) bool { return e.ID.IsZero() }); i >= 0 {
		selected = matches[i]
	}
	if selected.Err != nil {
		return selected, fmt.Errorf("backup %s is unreadable: %w; to use another backup, select it by name", selected.ListedName(), selected.Err)
	}
	return selected, nil
}

// derivedName returns the name that the entry would have if an operator had not chosen one. It is unique in practice.
func (e Entry) derivedName() string {
	e.Name = ""
	return e.ListedName()
}

func filter(entries []Entry, keep func(Entry) bool) []Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return !keep(e) })
}

func formatTime(unixMs int64) string { return time.UnixMilli(unixMs).UTC().Format(time.RFC3339) }

// checkOneCluster returns ErrAmbiguous if the entries, which are in the order of List, have more than one storage ID.
func checkOneCluster(entries []Entry) error {
	var clusters []string
	for i, e := range entries {
		if i+1 == len(entries) || entries[i+1].StorageID != e.StorageID {
			clusters = append(clusters, fmt.Sprintf("%v (last backup %s)", e.StorageID, formatTime(e.TimeMs)))
		}
	}
	if len(clusters) > 1 {
		return fmt.Errorf("%w: the store has backups of several clusters; select a backup by name, or pass --storage-id with one of %s",
			ErrAmbiguous, strings.Join(clusters, ", "))
	}
	return nil
}

// noMatch explains why Select has found no complete backup.
func noMatch(entries, complete []Entry, at string) error {
	switch {
	case len(entries) == 0:
		return fmt.Errorf("%w: the store has no backups; check the URL, including its prefix", ErrNotFound)
	case len(complete) > 0:
		return fmt.Errorf("%w: no complete backup was taken up to %s; the oldest is from %s", ErrNotFound, at, formatTime(complete[0].TimeMs))
	}
	return fmt.Errorf("%w: there are only incomplete backups, which may lack records and have inconsistent transactions; "+
		"to use one anyway, select it by name, such as %s", ErrNotFound, entries[len(entries)-1].ListedName())
}
