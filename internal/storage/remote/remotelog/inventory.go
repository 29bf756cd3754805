package remotelog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

const (
	// linkBytes is the number of bytes at the start of a segment's object ID that repeat the end of its predecessor's.
	linkBytes = 6
	// surveyRequests is the number of concurrent requests for manifests and footers.
	surveyRequests = 32
	// inventoryObjectBytes is the memory that an Inventory takes for each object.
	inventoryObjectBytes = 400
)

// link identifies the predecessor of a segment even if the segment's object is lost. It is zero for the first segment.
type link [linkBytes]byte

// linkIn returns the link from o to its predecessor, and linkTo the link that a successor of o has.
func linkIn(o Object) link { return link(o.ID[:]) }
func linkTo(o Object) link { return link(o.ID[len(o.ID)-linkBytes:]) }

// newObject names the object that follows the last segment of m.
func (s *Storage) newObject(m *manifest, generation int32) (Object, error) {
	var previous link
	if len(m.entries) > 0 {
		previous = linkTo(m.last().Object)
	} else if len(m.pages) > 0 {
		previous = linkTo(m.pages[len(m.pages)-1].at.Object)
	}

	id, err := s.NewID()
	copy(id[:], previous[:])
	return Object{id, generation}, err
}

// ListFunc is objstore.Store.List.
type ListFunc func(ctx context.Context, prefix string, fn func(objstore.Object) error) error

// Inventory finds the objects that no readable manifest refers to. It lists the store on first use, and can then serve many
// partitions, provided that they do not upload meanwhile. It takes up to 400 bytes per object, and is not safe for concurrent use.
type Inventory struct {
	storage   *Storage
	storageID wire.UUID
	list      ListFunc

	sizes   map[Object]int64 // nil until the store has been listed
	objects []Object
	// heads and damaged describe the segments whose generation is at least surveyedFrom.
	heads        map[metadata.PartitionID][]head
	damaged      []damagedObject
	surveyedFrom int32
	knownHeads   map[Object]*head // the intact heads that this or an earlier inventory has surveyed
}

// damagedObject is a segment whose manifest is corrupt.
type damagedObject struct {
	Object
	key metadata.PartitionID // according to its footer; zero if that is lost too
}

// head is a remote log as it was after one upload, according to the manifest at the end of that object.
type head struct {
	key        metadata.PartitionID
	pointer    metadata.RemoteLog // without Bytes
	uploadedMs int64
}

// NewInventory returns an inventory of the data objects that list reports. It performs no I/O.
func (s *Storage) NewInventory(storageID wire.UUID, list ListFunc) *Inventory {
	return &Inventory{
		storage:      s,
		storageID:    storageID,
		list:         list,
		heads:        map[metadata.PartitionID][]head{},
		surveyedFrom: math.MaxInt32,
		knownHeads:   map[Object]*head{},
	}
}

// ReuseHeads saves v from reading the manifests that an earlier inventory has found intact. That one may be nil,
// and must not be used again.
func (v *Inventory) ReuseHeads(earlier *Inventory) {
	if earlier != nil && earlier.storageID == v.storageID {
		v.knownHeads = earlier.knownHeads
	}
}

// load lists the store, unless it has already done so.
func (v *Inventory) load(ctx context.Context) error {
	if v.sizes != nil {
		return nil
	}

	sizes := map[Object]int64{}
	var objects []Object
	err := v.list(ctx, DataPrefix(v.storageID), func(listed objstore.Object) error {
		// Positions in a segment are int32, so a larger object cannot be one.
		if o, ok := ParseObject(v.storageID, listed.Name); ok && listed.Size <= math.MaxInt32 {
			sizes[o] = listed.Size
			objects = append(objects, o)
		}
		return objstore.CheckMemory("the list of objects", inventoryObjectBytes*int64(len(objects)))
	})
	if err == nil {
		v.sizes, v.objects = sizes, objects
	}
	return err
}

// lacks reports whether a listing has shown that a segment's object is missing or too short.
func (v *Inventory) lacks(e *entry) bool {
	return v.sizes != nil && v.sizes[e.Object] < int64(e.manifest().next(0).position)
}

// linked returns the listed objects that a link refers to. There may be several, because a repair's replacement of a segment has
// the same end of its ID.
func (v *Inventory) linked(to link) (all []Object) {
	for _, o := range v.objects {
		if linkTo(o) == to {
			all = append(all, o)
		}
	}
	return all
}

// predecessor returns the object that o links to, and its head. If the object is missing, both are zero. If it is corrupt, h is nil.
func (v *Inventory) predecessor(ctx context.Context, o Object) (previous Object, h *head, err error) {
	for _, previous = range v.linked(linkIn(o)) {
		if h, err = v.readHead(ctx, previous); h != nil || err != nil {
			break
		}
	}
	return previous, h, err
}

// readDamaged describes an object that has no head, or returns nil if it is no segment.
func (v *Inventory) readDamaged(ctx context.Context, object Object) (*damagedObject, error) {
	const tailBytes = 1 << 20
	const descriptorMagic = "BRBD" // backup descriptors are data objects too
	size, name := v.sizes[object], object.Name(v.storageID)
	if size < batch.HeaderSize {
		return nil, nil
	}

	start := make([]byte, len(descriptorMagic))
	err := v.storage.store.Get(ctx, name, 0, start)
	if errors.Is(err, ErrMissing) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if string(start) == descriptorMagic {
		return nil, nil
	}

	tail := make([]byte, min(size, tailBytes))
	if err := v.storage.store.Get(ctx, name, size-int64(len(tail)), tail); err != nil {
		return nil, err
	}

	// An intact footer still names the partition.
	damaged := &damagedObject{Object: object}
	if section := tail[findSection(tail, footerMagic, identity{object: object.ID}):]; len(section) > 0 {
		if f, _ := salvageFooter(section, identityIn(section)); f != nil {
			damaged.key = identityIn(section).log
		}
	}
	return damaged, nil
}

// identityIn returns the identity in the header of a section, without verifying it.
func identityIn(section []byte) identity {
	d := decoder{b: section[identityPosition:]}
	return identity{metadata.PartitionID{TopicID: d.uuid(), Partition: d.int32()}, d.uuid()}
}

// readHead returns the head in a listed object, or nil if the object is not a segment or its manifest is corrupt.
func (v *Inventory) readHead(ctx context.Context, object Object) (*head, error) {
	const tailBytes = 4 << 10
	size := v.sizes[object]
	if size <= sectionOverhead+entrySize {
		return nil, nil
	}
	tail := func(n int64) ([]byte, error) {
		b := make([]byte, n)
		return b, v.storage.store.Get(ctx, object.Name(v.storageID), size-n, b)
	}

	for range corruptAttempts {
		// The end of the object states the length of the manifest. A long one takes a second request.
		b, err := tail(min(size, tailBytes))
		if err == nil {
			if n := int64(manifestLength(b)); n > tailBytes && n <= min(size, maxSectionBytes) {
				b, err = tail(n)
			}
		}
		if errors.Is(err, ErrMissing) {
			break
		}
		if err != nil {
			return nil, err
		}

		manifest, id, err := trailingManifest(b)
		if errors.Is(err, ErrVersion) {
			return nil, err
		}
		// A manifest that is an object of its own, or is in the wrong object, does not end with this object's entry.
		if err == nil && manifest.last().Object == object {
			pointer := manifest.pointer(manifest.last().manifest(), manifest.logStart())
			return &head{key: id.log, pointer: pointer, uploadedMs: manifest.last().uploadedMs}, nil
		}
	}
	return nil, nil
}

// manifestLength returns the length of the manifest at the end of a segment, which its last entry states.
func manifestLength(object []byte) int {
	const fromEnd = 4 + 8 + 4 // the length, the upload time and the CRC
	if len(object) < fromEnd {
		return 0
	}
	return int(int32(binary.BigEndian.Uint32(object[len(object)-fromEnd:])))
}

// trailingManifest decodes the manifest at the end of a segment, whichever partition and object it belongs to.
func trailingManifest(object []byte) (*manifest, identity, error) {
	n := manifestLength(object)
	if n < sectionOverhead || n > len(object) {
		return nil, identity{}, corrupt("there is no manifest")
	}
	b := object[len(object)-n:]
	id := identityIn(b)
	m, err := decodeManifest(b, id)
	return m, id, err
}

// survey returns the heads of a partition from a generation on. They are ordered as Raft orders logs: by their last leader epoch,
// and then by their end offset.
func (v *Inventory) survey(ctx context.Context, key metadata.PartitionID, generation int32) ([]head, error) {
	if err := v.load(ctx); err != nil {
		return nil, err
	}

	// One survey serves all partitions, so only the generations that no earlier call has covered are read.
	if generation < v.surveyedFrom {
		unread := slices.DeleteFunc(slices.Clone(v.objects), func(o Object) bool {
			return o.Generation < generation || o.Generation >= v.surveyedFrom
		})

		found := make([]*head, len(unread))
		damaged := make([]*damagedObject, len(unread))
		err := v.storage.opts.Sched.Parallel(len(unread), surveyRequests, func(i int) (err error) {
			found[i] = v.knownHeads[unread[i]]
			if found[i] != nil {
				return nil
			}
			found[i], err = v.readHead(ctx, unread[i])
			if found[i] != nil || err != nil {
				return err
			}
			damaged[i], err = v.readDamaged(ctx, unread[i])
			return err
		})
		if err != nil {
			return nil, err
		}

		for i, h := range found {
			if h != nil {
				v.knownHeads[unread[i]] = h
				v.heads[h.key] = append(v.heads[h.key], *h)
			} else if damaged[i] != nil {
				v.damaged = append(v.damaged, *damaged[i])
			}
		}
		v.surveyedFrom = generation
	}

	heads := slices.DeleteFunc(slices.Clone(v.heads[key]), func(h head) bool { return h.pointer.Manifest.Generation < generation })
	slices.SortFunc(heads, func(a, b head) int {
		return cmp.Or(
			cmp.Compare(a.pointer.LastEpoch, b.pointer.LastEpoch),
			cmp.Compare(a.pointer.EndOffset, b.pointer.EndOffset),
			cmp.Compare(a.uploadedMs, b.uploadedMs),
			cmp.Compare(a.pointer.Manifest.Generation, b.pointer.Manifest.Generation),
			bytes.Compare(a.pointer.Manifest.Object[:], b.pointer.Manifest.Object[:]),
		)
	})
	return heads, nil
}

// UploadedAfter returns the partitions of which a search has found an upload after a time in Unix milliseconds, in no particular order.
func (v *Inventory) UploadedAfter(ms int64) (keys []metadata.PartitionID) {
	for key, heads := range v.heads {
		if slices.ContainsFunc(heads, func(h head) bool { return h.uploadedMs > ms }) {
			keys = append(keys, key)
		}
	}
	return keys
}
