package remotelog

import (
	"context"
	"iter"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// verifyBytes is the size of the requests of Verify.
const verifyBytes = 1 << 20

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
		f, err = s.verify(partsOf(b))
		return err
	})
	if err != nil {
		return nil, nil, damage(err, s.entry.base, s.entry.end)
	}
	return data, f, nil
}

// Verify is like Download, but keeps nothing. It requests up to verifyBytes at a time, or one larger block, and calls reserve with that
// size first.
func (s StoredSegment) Verify(ctx context.Context, reserve func(bytes int64) (release func())) error {
	storage, name := s.log.storage, s.entry.Name(s.log.storageID)
	request := func(position, length int32, check func([]byte) error) error {
		if err := objstore.CheckMemory(name, int64(length)); err != nil {
			return err
		}
		release := reserve(int64(length))
		defer release()

		buf := storage.cache.buffers.get(max(int(length), verifyBytes)) // buffers of one size can replace each other
		err := storage.store.download(ctx, name, position, buf[:length], check)
		if err == nil { // after an error, the store may still write to the buffer
			storage.cache.buffers.put(buf)
		}
		return err
	}

	var err error
	if s.Size() > verifyBytes {
		_, err = s.verify(request)
	} else {
		err = request(0, int32(s.Size()), func(object []byte) error {
			_, err := s.verify(partsOf(object))
			return err
		})
	}
	return damage(err, s.entry.base, s.entry.end)
}

// partReader passes a range of an object to check, and returns its error. It may repeat check with a new copy.
type partReader func(position, length int32, check func([]byte) error) error

func partsOf(object []byte) partReader {
	return func(position, length int32, check func([]byte) error) error { return check(object[position:][:length]) }
}

// verify checks the sections, the blocks and the offsets of the batches in a segment's object, and returns its footer.
func (s StoredSegment) verify(read partReader) (index *footer, err error) {
	entry := &s.entry
	if entry.position != 0 {
		err = read(0, entry.position, func(b []byte) error {
			if string(b) != mergedMagic {
				return corrupt("unexpected bytes before the batches")
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	start := entry.snapshot().position
	err = read(start, int32(s.Size())-start, func(b []byte) (err error) {
		index, err = s.verifySections(b)
		return err
	})
	if err != nil {
		return nil, err
	}

	for base, blocks := index.base, index.blocks; len(blocks) > 0; {
		count, length := 1, blocks[0].length
		for ; count < len(blocks) && length+blocks[count].length <= verifyBytes; count++ {
			length += blocks[count].length
		}
		if err := read(blocks[0].position, length, func(b []byte) error { return index.verifyBlocks(blocks[:count], base, b) }); err != nil {
			return nil, err
		}
		base, blocks = blocks[count-1].end, blocks[count:]
	}
	return index, nil
}

// verifySections checks the bytes that follow the batches, and returns the footer.
func (s StoredSegment) verifySections(data []byte) (*footer, error) {
	entry := &s.entry
	id := identity{s.log.key, entry.ID}
	if entry.snapshotLength > 0 {
		if _, err := decodeSnapshot(data[:entry.snapshotLength], id); err != nil {
			return nil, err
		}
	}

	data = data[entry.snapshotLength:]
	if _, err := decodeManifest(data[entry.footerLength:], id); err != nil {
		return nil, err
	}
	return decodeFooter(data[:entry.footerLength], id, entry)
}

// verifyBlocks checks the data of consecutive blocks, the first of which follows the offsets below next.
func (f *footer) verifyBlocks(blocks []block, next int64, data []byte) error {
	for _, block := range blocks {
		batches := data[block.position-blocks[0].position:][:block.length]
		if checksum(batches) != block.crc {
			return corrupt("CRC mismatch in a block")
		}
		for len(batches) > 0 {
			header, raw, _, err := batch.Next(batches)
			// Only the first batch may start early, after DeleteRecords.
			overlaps := header.BaseOffset < next && next != f.base
			if err != nil || header.NextOffset() <= next || overlaps {
				return corrupt("the batches are out of order")
			}
			next = header.NextOffset()
			batches = batches[len(raw):]
		}
		if next != block.end {
			return corrupt("a block has other offsets than the footer")
		}
	}
	return nil
}
