package catalog

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// readAttempts is how often a corrupt descriptor is requested, since the corruption may have happened in transit.
const readAttempts = 3

// BackupsPrefix returns the prefix of the names of a cluster's published descriptors and metadata exports.
func BackupsPrefix(storageID wire.UUID) string { return storageID.String() + "/backups/" }

// HoldsPrefix returns the prefix of the names of the holds on a cluster's backups.
func HoldsPrefix(storageID wire.UUID) string { return storageID.String() + "/holds/" }

// OwnerPrefix returns the prefix of the names of a cluster's ownership tokens.
func OwnerPrefix(storageID wire.UUID) string { return storageID.String() + "/owner/" }

// DataObject returns the data object that has the descriptor of a registered backup.
func DataObject(b metadata.Backup) remotelog.Object {
	return remotelog.Object{ID: b.ID, Generation: b.Generation}
}

// PublishedName returns the name under which a descriptor is published. It has everything that selection by time needs, so
// that a corrupt descriptor keeps its place among the others.
func PublishedName(storageID wire.UUID, b metadata.Backup) string {
	state := "incomplete"
	if b.Complete {
		state = "complete"
	}
	return fmt.Sprintf("%s%010d-%013d-%s-%s", BackupsPrefix(storageID), b.Generation, b.TimeMs, hexID(b.ID), state)
}

// ParsePublishedName is the inverse of PublishedName. It sets ID, Generation, TimeMs and Complete.
func ParsePublishedName(storageID wire.UUID, name string) (b metadata.Backup, ok bool) {
	fields := strings.Split(strings.TrimPrefix(name, BackupsPrefix(storageID)), "-")
	if len(fields) != 4 {
		return b, false
	}

	// Parsing errors can be ignored, because the result is formatted again and compared with the name.
	generation, _ := strconv.ParseInt(fields[0], 10, 32)
	b.TimeMs, _ = strconv.ParseInt(fields[1], 10, 64)
	b.Generation = int32(generation)
	b.ID = parseHexID(fields[2])
	b.Complete = fields[3] == "complete"
	return b, PublishedName(storageID, b) == name
}

// parseHexID is the inverse of hexID. It does not report invalid input, so callers must compare the result with s.
func parseHexID(s string) (id wire.UUID) {
	raw, _ := hex.DecodeString(s)
	copy(id[:], raw)
	return id
}

// ExportName returns the name of a metadata export, which sorts by the end offset of its image.
func ExportName(storageID wire.UUID, offset int64, id wire.UUID) string {
	return fmt.Sprintf("%sexport-%020d-%s", BackupsPrefix(storageID), offset, hexID(id))
}

// ParseExportName is the inverse of ExportName.
func ParseExportName(storageID wire.UUID, name string) (offset int64, id wire.UUID, ok bool) {
	digits, random, _ := strings.Cut(strings.TrimPrefix(name, BackupsPrefix(storageID)+"export-"), "-")
	offset, _ = strconv.ParseInt(digits, 10, 64) // an invalid name fails the comparison below
	id = parseHexID(random)
	return offset, id, ExportName(storageID, offset, id) == name
}

// Export publishes an image, without its password configs, as a metadata export with a random ID.
func Export(ctx context.Context, store objstore.Store, image *metadata.Image, id wire.UUID, nowMs int64) error {
	return store.Put(ctx, ExportName(image.Storage().ID, image.EndOffset(), id), encodeExport(image, nowMs))
}

// put stores a descriptor, unless Decode would reject it, and returns its length.
func put(ctx context.Context, store objstore.Store, name string, d *Descriptor) (int32, error) {
	if err := d.Validate(); err != nil {
		return 0, fmt.Errorf("invalid backup descriptor: %w", err)
	}
	b := Encode(d)
	return int32(len(b)), store.Put(ctx, name, b)
}

// Upload stores a new descriptor as a data object, and sets d.Length. The backup can then be registered.
func Upload(ctx context.Context, store objstore.Store, d *Descriptor) (err error) {
	d.Length, err = put(ctx, store, DataObject(d.Backup).Name(d.StorageID), d)
	return err
}

// Publish stores the descriptor of a registered backup under backups/, where List finds it. It may be repeated.
func Publish(ctx context.Context, store objstore.Store, d *Descriptor) error {
	_, err := put(ctx, store, PublishedName(d.StorageID, d.Backup), d)
	return err
}

// Unpublish deletes a published descriptor. It succeeds if there is none.
func Unpublish(ctx context.Context, store objstore.Store, storageID wire.UUID, b metadata.Backup) error {
	return store.Delete(ctx, PublishedName(storageID, b))
}

// get passes the first size bytes of an object to decode, and returns them. It repeats the request if they are corrupt.
func get(ctx context.Context, store objstore.Store, name string, size int64, decode func([]byte) error) (b []byte, err error) {
	if size <= 0 || size > maxDescriptorBytes {
		return nil, fmt.Errorf("%w: %s has %d bytes", ErrDamaged, name, size)
	}
	if err := objstore.CheckMemory(name, 2*size); err != nil {
		return nil, err
	}

	b = make([]byte, size)
	for range readAttempts {
		switch err = store.Get(ctx, name, 0, b); {
		case errors.Is(err, objstore.ErrNotFound):
			return nil, fmt.Errorf("%w: %w", ErrNotFound, err)
		case errors.Is(err, objstore.ErrShort):
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		case err != nil:
			return nil, err
		}

		if err = decode(b); err == nil {
			return b, nil
		}
		if !errors.Is(err, ErrDamaged) {
			break
		}
	}
	return nil, fmt.Errorf("failed to read %s: %w", name, err)
}

// ReadObject reads the descriptor or export in a listed object, such as a hold. Its errors are those of Read.
func ReadObject(ctx context.Context, store objstore.Store, storageID wire.UUID, o objstore.Object) (*Descriptor, error) {
	d, _, err := readObject(ctx, store, storageID, o)
	return d, err
}

// readObject is like ReadObject, but also returns the stored form of the descriptor.
func readObject(ctx context.Context, store objstore.Store, storageID wire.UUID, object objstore.Object) (
	descriptor *Descriptor, b []byte, err error) {
	b, err = get(ctx, store, object.Name, object.Size, func(b []byte) (err error) {
		if descriptor, err = Decode(b); err != nil {
			return err
		}

		// An intact descriptor may still be in the wrong object. An export has its ID only in its name.
		if _, id, ok := ParseExportName(storageID, object.Name); ok && descriptor.Export {
			descriptor.ID = id
		} else if strings.HasPrefix(object.Name, BackupsPrefix(storageID)) && object.Name != PublishedName(storageID, descriptor.Backup) {
			return damaged("the object has the descriptor of another backup")
		}
		if descriptor.StorageID != storageID {
			return damaged("the descriptor belongs to storage ID " + descriptor.StorageID.String())
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return descriptor, b, nil
}

// Load reads the descriptor of a registered backup from its data object. The error matches ErrDamaged if that is missing or
// corrupt, matches ErrNewerFormat, or comes from the store.
func Load(ctx context.Context, store objstore.Store, storageID wire.UUID, backup metadata.Backup) (*Descriptor, error) {
	name := DataObject(backup).Name(storageID)
	descriptor, err := ReadObject(ctx, store, storageID, objstore.Object{Name: name, Size: int64(backup.Length)})
	switch {
	case errors.Is(err, ErrNotFound):
		return nil, fmt.Errorf("%w: failed to read its descriptor %s: %w", ErrDamaged, name, objstore.ErrNotFound)
	case err != nil:
		return nil, err
	case !sameBackup(descriptor.Backup, backup):
		return nil, damaged(name + " has the descriptor of another backup")
	}

	descriptor.Backup = backup // the registration also has the fields that are not stored
	return descriptor, nil
}

func sameBackup(a, b metadata.Backup) bool { return a.ID == b.ID && a.Name == b.Name }

// Copies is the state of the two copies of a registered backup's descriptor.
type Copies struct {
	// Descriptor comes from an intact copy.
	*Descriptor
	// Broken names the other copy if that is missing or corrupt.
	Broken  string
	encoded []byte
}

// LoadCopies reads both copies of a registered backup's descriptor. publishedSize is the size of the published one in a listing,
// or 0. The error matches ErrDamaged if neither is intact.
func LoadCopies(ctx context.Context, store objstore.Store, storageID wire.UUID, backup metadata.Backup,
	publishedSize int64) (Copies, error) {
	var copies Copies
	data, published := DataObject(backup).Name(storageID), PublishedName(storageID, backup)
	objects := []objstore.Object{
		{Name: data, Size: int64(backup.Length)},
		{Name: published, Size: cmp.Or(publishedSize, int64(backup.Length))},
	}

	for _, object := range objects {
		switch descriptor, encoded, err := readObject(ctx, store, storageID, object); {
		case err == nil && sameBackup(descriptor.Backup, backup):
			copies.Descriptor, copies.encoded = descriptor, encoded
		case err == nil, errors.Is(err, ErrDamaged), errors.Is(err, ErrNotFound):
			copies.Broken = object.Name
		default:
			return copies, err
		}
	}

	if copies.Descriptor == nil {
		return copies, damaged("both copies of its descriptor, " + data + " and " + published + ", are missing or corrupt")
	}
	return copies, nil
}

// Repair replaces the broken copy with the intact one.
func (c Copies) Repair(ctx context.Context, store objstore.Store) error {
	return store.Put(ctx, c.Broken, c.encoded)
}

// Read reads the descriptor of a listed backup. The error matches ErrDamaged, ErrNewerFormat or ErrNotFound, or comes from the store.
func Read(ctx context.Context, store objstore.Store, e Entry) (*Descriptor, error) {
	if e.Err != nil {
		return nil, e.Err
	}
	d, err := ReadObject(ctx, store, e.StorageID, e.Object)
	return d, e.adviseCopy(err)
}

// adviseCopy adds the remedy to the error of a corrupt published descriptor.
func (e Entry) adviseCopy(err error) error {
	if !errors.Is(err, ErrDamaged) || e.Export {
		return err
	}
	return fmt.Errorf("%w; replace %s with its second copy, %s", err, e.Object.Name, DataObject(e.Backup).Name(e.StorageID))
}

// Hold keeps the cluster that took a backup from deleting its objects until Release is called with the same random ID, even if
// the backup expires. descriptor is the result of Read for entry. The error matches ErrNotFound if the backup has already been deleted.
func Hold(ctx context.Context, store objstore.Store, entry Entry, descriptor *Descriptor, holdID wire.UUID) error {
	_, err := put(ctx, store, HoldsPrefix(entry.StorageID)+hexID(holdID), descriptor)
	if err == nil {
		// Garbage collection lists holds/ after backups/, so every run finds either the backup or the hold.
		err = CheckExists(ctx, store, entry)
	}
	if err != nil {
		_ = Release(context.WithoutCancel(ctx), store, entry.StorageID, holdID) // a leftover hold only delays garbage collection
		return fmt.Errorf("failed to hold backup %s: %w", entry.ListedName(), err)
	}
	return nil
}

// Release removes a hold on a backup of the given cluster. It succeeds if there is none.
func Release(ctx context.Context, store objstore.Store, storageID, holdID wire.UUID) error {
	return store.Delete(ctx, HoldsPrefix(storageID)+hexID(holdID))
}

// CheckExists returns an error that matches ErrNotFound if a backup has been deleted since it was listed.
func CheckExists(ctx context.Context, store objstore.Store, e Entry) error {
	err := store.Get(ctx, e.Object.Name, 0, make([]byte, 1))
	if errors.Is(err, objstore.ErrNotFound) {
		return fmt.Errorf("%w: it has just expired or been deleted", ErrNotFound)
	}
	return err
}
