package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// ErrDamaged indicates that a part of the journal is missing or corrupt. None of it can be used, because that part may have
// recorded a truncation.
var ErrDamaged = errors.New("the journal is damaged")

// Entry locates the batches with offsets [From, End) of a log.
type Entry struct {
	From, End int64

	position int64
	length   uint32
	file     uint8
}

// Contents is the journal of an earlier process.
type Contents struct {
	// Logs has the entries of each log in offset order, without the truncated batches. Where two entries are not contiguous, the
	// log itself was synced.
	Logs map[string][]Entry

	files [2]vfs.File
}

// Read validates the journal of a directory that must have one, and lists its entries. It omits those that end at or below
// the offset that synced returns for their log. The error is ErrDamaged or an I/O error. The caller must close the result.
func Read(fsys vfs.FS, dir string, synced func(log string) int64) (*Contents, error) {
	r := &reader{Contents: &Contents{Logs: map[string][]Entry{}}, synced: synced}
	err := r.read(fsys, dir)
	if err == nil {
		return r.Contents, nil
	}

	r.Close()
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, vfs.ErrTooLarge) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil, err
}

// Batches returns the batches of an entry that lie within the offsets up to e.End and end above offset. It is safe for
// concurrent use.
func (c *Contents) Batches(e Entry, offset int64) ([]byte, error) {
	b, _, err := c.batches(e, offset)
	return b, err
}

// batches is like Batches, and also returns the offset after the last batch, or offset if there is none.
func (c *Contents) batches(e Entry, offset int64) (selected []byte, end int64, err error) {
	b := make([]byte, e.length)
	if err := vfs.ReadFull(c.files[e.file], b, e.position); err != nil {
		return nil, 0, err
	}
	return Select(b, offset, e.End)
}

// Select returns the batches in b that end above offset and at or below limit, and the offset after the last of them, or offset if
// there is none.
func Select(b []byte, offset, limit int64) (selected []byte, end int64, err error) {
	end = offset
	err = batch.ForEach(b, func(h batch.Header, raw []byte) error {
		if h.NextOffset() > offset && h.NextOffset() <= limit {
			selected = append(selected, raw...)
			end = h.NextOffset()
		}
		return nil
	})
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return selected, end, nil
}

// Close closes the files.
func (c *Contents) Close() { closeFiles(c.files) }

// reader holds the state of Read.
type reader struct {
	*Contents
	synced func(log string) int64
	saved  checkpoint
	sizes  [2]int64
	next   uint64 // sequence number of the next frame
	buf    []byte
}

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// read applies the live frames in the order in which they were written, and checks that none is missing.
func (r *reader) read(fsys vfs.FS, dir string) error {
	b, err := vfs.ReadFile(fsys, filepath.Join(dir, CheckpointName), blockBytes)
	switch {
	case err != nil:
		return err
	case !decode(b, &r.saved) || r.saved.Version != formatVersion || r.saved.File > 1:
		return damaged("%s is invalid", CheckpointName)
	case !r.saved.Active:
		return nil
	}

	r.next = r.saved.First
	var ends [2]int64
	for _, file := range []uint8{r.saved.File, r.saved.File ^ 1} {
		if err := r.open(fsys, dir, file); err != nil {
			return err
		}
		if ends[file], err = r.readFrames(file); err != nil {
			return err
		}
	}

	if r.next < r.saved.Synced {
		return damaged("frame %d is missing or corrupt", r.next)
	}
	return errors.Join(r.checkUnused(0, ends[0]), r.checkUnused(1, ends[1]))
}

// open opens one of the two files, and checks that it is complete and belongs to the checkpoint.
func (r *reader) open(fsys vfs.FS, dir string, file uint8) error {
	f, err := fsys.Open(filePath(dir, file), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	r.files[file] = f

	if r.sizes[file], err = f.Size(); err != nil {
		return err
	}
	if r.sizes[file] < r.saved.FileBytes {
		return damaged("%s is truncated", fileNames[file])
	}

	b, err := r.readAt(file, 0, frameHeaderSize)
	if err != nil {
		return err
	}
	if _, ok := parseFrameHeader(b, r.saved.Salt); !ok {
		return damaged("%s does not match %s", fileNames[file], CheckpointName)
	}
	return nil
}

// readAt returns n bytes, or fewer at the end of the file. They are valid until the next call.
func (r *reader) readAt(file uint8, position, n int64) ([]byte, error) {
	n = min(n, r.sizes[file]-position)
	if n <= 0 {
		return nil, nil
	}
	r.buf = slices.Grow(r.buf[:0], int(n))[:n]
	return r.buf, vfs.ReadFull(r.files[file], r.buf, position)
}

// readFrames applies the frames at the start of a file that continue the sequence, and returns the position after them.
func (r *reader) readFrames(file uint8) (int64, error) {
	for position := int64(blockBytes); ; r.next++ {
		b, err := r.readAt(file, position, frameHeaderSize)
		if err != nil {
			return 0, err
		}
		header, ok := parseFrameHeader(b, r.saved.Salt)
		if !ok || header.Sequence != r.next {
			return position, nil // unused space, or a frame from before the file was reused
		}

		b, err = r.readAt(file, position+frameHeaderSize, int64(header.Length))
		if err != nil || len(b) != int(header.Length) || checksum(b) != header.Checksum {
			return position, err // without err, the frame is torn, unless read finds that it was synced
		}

		if err := r.apply(b, file, position+frameHeaderSize); err != nil {
			return 0, err
		}
		position += aligned(frameHeaderSize + int64(header.Length))
	}
}

// apply processes the entries of one frame, which were read at position.
func (r *reader) apply(b []byte, file uint8, position int64) error {
	for len(b) > 0 {
		name, entry, ok := parseEntry(b)
		if !ok {
			return damaged("frame %d has an invalid entry", r.next)
		}

		log := string(name)
		size := entry.position + int64(entry.length) // position is still relative to b
		entry.file = file
		entry.position += position
		if entry.length == 0 {
			if err := r.truncate(log, entry.From); err != nil {
				return err
			}
		} else if entry.End > r.synced(log) {
			r.Logs[log] = append(r.Logs[log], entry)
		}

		b = b[size:]
		position += size
	}
	return nil
}

// truncate discards the batches of a log that contain or follow offset.
func (r *reader) truncate(log string, offset int64) (err error) {
	entries := r.Logs[log]
	for len(entries) > 0 && entries[len(entries)-1].End > offset {
		last := &entries[len(entries)-1]
		last.End = offset
		if last.From < offset {
			// The offset may be inside a batch or a gap.
			if _, last.End, err = r.batches(*last, last.From); err != nil {
				return err
			}
		}
		if last.End <= last.From {
			entries = entries[:len(entries)-1]
		}
	}
	r.Logs[log] = entries
	return nil
}

// checkUnused verifies that no later frame follows position. Only one frame is in flight at a time, so an invalid frame with a
// successor was not torn by a crash.
func (r *reader) checkUnused(file uint8, position int64) error {
	const chunkBytes = 256 * blockBytes
	for ; position < r.sizes[file]; position += chunkBytes {
		b, err := r.readAt(file, position, chunkBytes)
		if err != nil {
			return err
		}
		for block := range slices.Chunk(b, blockBytes) {
			if h, ok := parseFrameHeader(block, r.saved.Salt); ok && h.Sequence > r.next {
				return damaged("frame %d is missing or corrupt, but %s has frame %d", r.next, fileNames[file], h.Sequence)
			}
		}
	}
	return nil
}
