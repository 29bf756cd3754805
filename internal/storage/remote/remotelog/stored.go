package remotelog

import (
	"context"
	"iter"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// StoredSegment is a segment's object, as a manifest describes it.
type StoredSegment struct {
	log   Log
	entry entry
}

// StoredSegments returns the segments that are not wholly below the log start offset, oldest first. Their objects also hold the
// manifest and its pages. It bypasses the cache. The iteration may be continued after an unreadable page.
func (l Log) StoredSegments(ctx context.Context) iter.Seq2[StoredSegment, error] {
	return func(yield func(StoredSegment, error) bool) {
		for entry, err := range l.access(ctx, fresh).all(0) {
			stored := StoredSegment{log: l}
			if err == nil && entry.placeholder() {
				err = l.placeholderError(entry)
			} else if err == nil {
				stored.entry = *entry
			}
			if !yield(stored, err) {
				return
			}
		}
	}
}

// Segment returns the segment's offsets and object.
func (s StoredSegment) Segment() Segment { return s.entry.segment() }

// Size returns the size of the object in bytes.
func (s StoredSegment) Size() int64 { return int64(s.entry.manifest().next(0).position) }

// Download returns the whole object after verifying every byte of it and the offsets of its batches. It uses one request and
// does not wait for the memory budget. It returns a *DamageError if the object is missing or corrupt.
func (s StoredSegment) Download(ctx context.Context) ([]byte, error) {
	data, _, err := s.download(ctx)
	return data, err
}

// download is like Download, but also returns the footer.
func (s StoredSegment) download(ctx context.Context) (data []byte, f *footer, err error) {
	if err := objstore.CheckMemory(s.entry.Name(s.log.storageID), int64(s.Size())); err != nil {
		return nil, nil, err
	}

	data = make([]byte, s.Size())
	err = s.log.storage.store.download(ctx, s.entry.Name(s.log.storageID), 0, data, func(b []byte) (err error) {
		f, err = s.verify(b)
		return err
	})
	if err != nil {
		return nil, nil, damage(err, s.entry.base, s.entry.end)
	}
	return data, f, nil
}

// verify checks the sections, the blocks and the offsets of the batches in a segment's object, and returns its footer.
func (s StoredSegment) verify(object []byte) (*footer, error) {
	entry := &s.entry
	id := identity{s.log.key, entry.ID}
	section := func(at location) []byte { return object[at.position:][:at.length] }

	if entry.position != 0 && string(object[:entry.position]) != mergedMagic {
		return nil, corrupt("unexpected bytes before the batches")
	}
	if entry.snapshotLength > 0 {
		if _, err := decodeSnapshot(section(entry.snapshot()), id); err != nil {
			return nil, err
		}
	}
	if _, err := decodeManifest(section(entry.manifest()), id); err != nil {
		return nil, err
	}
	index, err := decodeFooter(section(entry.footer()), id, entry)
	if err != nil {
		return nil, err
	}

	next := index.base
	for _, block := range index.blocks {
		data := object[block.position:][:block.length]
		if checksum(data) != block.crc {
			return nil, corrupt("CRC mismatch in a block")
		}
		for len(data) > 0 {
			header, raw, _, err := batch.Next(data)
			// Only the first batch may start early, after DeleteRecords.
			overlaps := header.BaseOffset < next && next != index.base
			if err != nil || header.NextOffset() <= next || overlaps {
				return nil, corrupt("the batches are out of order")
			}
			next = header.NextOffset()
			data = data[len(raw):]
		}
		if next != block.end {
			return nil, corrupt("a block has other offsets than the footer")
		}
	}
	return index, nil
}
