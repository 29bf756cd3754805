package remotelog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/remote/objstore"
	"github.com/brolga-io/brolga/internal/wire"
)

const (
	// linkBytes is the number of bytes at the start of a segment's object ID that repeat the end of its predecessor's.
	linkBytes = 6
	// surveyRequests is the number of concurrent requests for manifests and footers.
	surveyRequests = 32
)

// link identifies the predecessor of a segment even if the segment's object is lost. It is zero for the first segment.
type link [linkBytes]byte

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
// partitions, provided that they do not upload meanwhile. It takes up to 200 bytes per object, and is not safe for concurrent use.
type Inventory struct {
	s         *Storage
	storageID wire.UUID
	list      ListFunc

	sizes   map[Object]int64 // nil until the store has been listed
	objects []Object
	// heads has the manifests of the objects whose generation is at least surveyed.
	heads    map[metadata.RemoteLogKey][]head
	surveyed int32
}

// head is a remote log as it was after one upload, according to the manifest at the end of that object.
type head struct {
	key        metadata.RemoteLogKey
	p          metadata.RemoteLog // without Bytes
	uploadedMs int64
}

// NewInventory returns an inventory of the data objects that list reports. It performs no I/O.
func (s *Storage) NewInventory(storageID wire.UUID, list ListFunc) *Inventory {
	return &Inventory{s: s, storageID: storageID, list: list, heads: map[metadata.RemoteLogKey][]head{}, surveyed: math.MaxInt32}
}

func (v *Inventory) load(ctx context.Context) error {
	if v.sizes != nil {
		return nil
	}
	sizes := map[Object]int64{}
	var objects []Object
	err := v.list(ctx, DataPrefix(v.storageID), func(listed objstore.Object) error {
		if o, ok := ParseObject(v.storageID, listed.Name); ok && listed.Size <= math.MaxInt32 {
			sizes[o] = listed.Size
			objects = append(objects, o)
		}
		return nil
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

// predecessor returns the listed object that o links to, or the zero value.
func (v *Inventory) predecessor(o Object) Object {
	if i := slices.IndexFunc(v.objects, func(p Object) bool { return p != o && linkTo(p) == linkIn(o) }); i >= 0 {
		return v.objects[i]
	}
	return Object{}
}

// readHead returns the head in a listed object, or nil if the object is not a segment or its manifest is corrupt.
func (v *Inventory) readHead(ctx context.Context, o Object) (*head, error) {
	const tailBytes = 4 << 10
	size := v.sizes[o]
	tail := func(n int64) ([]byte, error) {
		b := make([]byte, n)
		return b, v.s.store.Get(ctx, o.Name(v.storageID), size-n, b)
	}
	for attempt := 0; attempt < corruptAttempts && size > sectionOverhead+entrySize; attempt++ {
		b, err := tail(min(size, tailBytes))
		if err == nil {
			if n := int64(manifestLength(b)); n > tailBytes && n <= min(size, maxSectionBytes) {
				b, err = tail(n)
			}
		}
		if errors.Is(err, ErrMissing) {
			break
		} else if err != nil {
			return nil, err
		}
		m, id, err := trailingManifest(b)
		if errors.Is(err, ErrVersion) {
			return nil, err
		} else if err == nil && m.last().Object == o {
			return &head{id.log, m.pointer(m.last().manifest(), m.logStart()), m.last().uploadedMs}, nil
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
	d := decoder{b: b[6:]}
	id := identity{metadata.RemoteLogKey{TopicID: d.uuid(), Partition: d.int32()}, d.uuid()}
	m, err := decodeManifest(b, id)
	return m, id, err
}

// survey returns the heads of a partition from a generation on. They are ordered as Raft orders logs: by their last leader epoch,
// and then by their end offset.
func (v *Inventory) survey(ctx context.Context, key metadata.RemoteLogKey, generation int32) ([]head, error) {
	if err := v.load(ctx); err != nil {
		return nil, err
	}
	if generation < v.surveyed {
		unread := slices.DeleteFunc(slices.Clone(v.objects), func(o Object) bool {
			return o.Generation < generation || o.Generation >= v.surveyed
		})
		found := make([]*head, len(unread))
		err := v.s.o.Sched.Parallel(len(unread), surveyRequests, func(i int) (err error) {
			found[i], err = v.readHead(ctx, unread[i])
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, h := range found {
			if h != nil {
				v.heads[h.key] = append(v.heads[h.key], *h)
			}
		}
		v.surveyed = generation
	}
	heads := slices.DeleteFunc(slices.Clone(v.heads[key]), func(h head) bool { return h.p.Manifest.Generation < generation })
	slices.SortFunc(heads, func(a, b head) int {
		return cmp.Or(cmp.Compare(a.p.LastEpoch, b.p.LastEpoch), cmp.Compare(a.p.EndOffset, b.p.EndOffset),
			cmp.Compare(a.uploadedMs, b.uploadedMs), cmp.Compare(a.p.Manifest.Generation, b.p.Manifest.Generation),
			bytes.Compare(a.p.Manifest.Object[:], b.p.Manifest.Object[:]))
	})
	return heads, nil
}

// UploadedAfter returns the partitions of which a search has found an upload after a time in Unix milliseconds, in no particular order.
func (v *Inventory) UploadedAfter(ms int64) (keys []metadata.RemoteLogKey) {
	for key, heads := range v.heads {
		if slices.ContainsFunc(heads, func(h head) bool { return h.uploadedMs > ms }) {
			keys = append(keys, key)
		}
	}
	return keys
}
