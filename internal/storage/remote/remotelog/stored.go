package remotelog

import (
	"context"
	"iter"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// StoredSegment is a segment's object, as a manifest describes it.
type StoredSegment struct {
	log Log
	e   entry
}

// StoredSegments returns the segments that are not wholly below the log start offset, oldest first. Their objects also hold the
// manifest and its pages. It bypasses the cache. The iteration may be continued after an unreadable page.
func (l Log) StoredSegments(ctx context.Context) iter.Seq2[StoredSegment, error] {
	return func(yield func(StoredSegment, error) bool) {
		for e, err := range l.access(ctx, fresh).all(0) {
			s := StoredSegment{log: l}
			if err == nil && e.placeholder() {
				err = l.placeholderError(e)
			} else if err == nil {
				s.e = *e
			}
			if !yield(s, err) {
				return
			}
		}
	}
}

// Segment returns the segment's offsets and object.
func (s StoredSegment) Segment() Segment { return s.e.segment() }

// Size returns the size of the object in bytes.
func (s StoredSegment) Size() int64 { return int64(s.e.manifest().next(0).position) }

// Download returns the whole object after verifying every byte of it and the offsets of its batches. It uses one request and
// does not wait for the memory budget. It returns a *DamageError if the object is missing or corrupt.
func (s StoredSegment) Download(ctx context.Context) ([]byte, error) {
	data, _, err := s.download(ctx)
	return data, err
}

// download is like Download, but also returns the footer.
func (s StoredSegment) download(ctx context.Context) (data []byte, f *footer, err error) {
	if err := objstore.CheckMemory(s.e.Name(s.log.storageID), int64(s.Size())); err != nil {
		return nil, nil, err
	}

	data = make([]byte, s.Size())
	err = s.log.s.store.download(ctx, s.e.Name(s.log.storageID), 0, data, func(b []byte) (err error) {
		f, err = s.verify(b)
		return err
	})
	if err != nil {
		return nil, nil, damage(err, s.e.base, s.e.end)
	}
	return data, f, nil
}

// verify checks the sections, the blocks and the offsets of the batches in a segment's object, and returns its footer.
func (s StoredSegment) verify(object []byte) (*footer, error) {
	e, id := &s.e, identity{s.log.key, s.e.ID}
	section := func(at location) []byte { return object[at.position:][:at.length] }

	if e.position != 0 && string(object[:e.position]) != mergedMagic {
		return nil, corrupt("unexpected bytes before the batches")
	}
	if e.snapshotLength > 0 {
		if _, err := decodeSnapshot(section(e.snapshot()), id); err != nil {
			return nil, err
		}
	}
	if _, err := decodeManifest(section(e.manifest()), id); err != nil {
		return nil, err
	}
	f, err := decodeFooter(section(e.footer()), id, e)
	if err != nil {
		return nil, err
	}

	next := f.base
	for _, b := range f.blocks {
		data := object[b.position:][:b.length]
		if checksum(data) != b.crc {
			return nil, corrupt("CRC mismatch in a block")
		}
		for len(data) > 0 {
			h, raw, _, err := batch.Next(data)
			// Only the first batch may start early, after DeleteRecords.
			if err != nil || h.NextOffset() <= next || (h.BaseOffset < next && next != f.base) {
				return nil, corrupt("the batches are out of order")
			}
			next, data = h.NextOffset(), data[len(raw):]
		}
		if next != b.end {
			return nil, corrupt("a block has other offsets than the footer")
		}
	}
	return f, nil
}
