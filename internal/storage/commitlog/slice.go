package commitlog

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// Slice is a range of whole batches in one segment. It keeps the file open until Release or Park is called, even if the segment
// is deleted. If any of its batches is truncated, reads fail with ErrTruncated. See also MemorySlice.
type Slice struct {
	handle   *handle // nil if Park has given up the descriptor
	parkedIn *Log    // set by Park
	reader   Reader  // set by Park
	mem      *memory // replaces handle and seg in a MemorySlice
	seg      *segment
	tail     *tailCache // may have the batches; nil unless the reader follows the end of the log
	pos      int64      // position of the first batch in the file
	size     int        // size in bytes, including omitted batches
	kept     []extent   // the contents, if OmitEmptyBatches has left holes in the range
	omitted  int        // the size of those holes

	// FirstOffset is the base offset of the first batch, or the requested offset if no records lie between the two.
	// NextOffset is the offset after the last batch. In an empty slice, both equal the requested offset.
	FirstOffset int64
	NextOffset  int64
}

// memory holds the batches of a MemorySlice.
type memory struct {
	bytes.Reader
	release func()
}

// MemorySlice returns a Slice of the whole batches in b, which were read from a remote log. The first Release calls
// release, after which b is no longer accessed.
func MemorySlice(b []byte, firstOffset, nextOffset int64, release func()) Slice {
	mem := &memory{Reader: *bytes.NewReader(b), release: release}
	return Slice{mem: mem, size: len(b), FirstOffset: firstOffset, NextOffset: nextOffset}
}

// InMemory reports whether s is an unreleased MemorySlice.
func (s *Slice) InMemory() bool { return s.mem != nil }

// Reader is the recipient of a parked slice.
type Reader bool

// The reads of a ClientReader call AwaitDescriptors. Those of a FollowerReader do not.
const (
	ClientReader   Reader = false
	FollowerReader Reader = true
)

// Park must be called once for a slice of l that is kept while other slices are read, or while waiting for the network. If parked
// slices already keep too many files open, s gives up its descriptor and opens the file for each read. It then offers no File, and
// reads fail with ErrSegmentRemoved once the segment has been removed.
// Park reports whether that is a real risk, because compaction may replace the segment at any time.
func (l *Log) Park(s *Slice, reader Reader) (fragile bool) {
	if s.handle == nil {
		return false
	}

	s.parkedIn, s.reader = l, reader
	if s.handle.park() {
		return false
	}

	s.handle.release()
	s.handle = nil
	return l.Config().Compact
}

// reopener reads the segment of a slice that has no descriptor.
type reopener struct {
	l      *Log
	seg    *segment
	reader Reader
}

// ReadAt implements io.ReaderAt.
func (r reopener) ReadAt(p []byte, pos int64) (int, error) {
	if r.reader == ClientReader {
		r.l.AwaitDescriptors()
	}

	handle, err := r.seg.log.acquire(r.l, r.seg.base, logSuffix, 0) // the slice may be the intact part of a damaged segment
	if errors.Is(err, fs.ErrNotExist) {
		return 0, ErrSegmentRemoved
	}
	if err != nil {
		return 0, err
	}
	defer handle.release()

	// Another file can take the name once the segment has left the list, so this is checked after the file has been opened.
	list := r.l.segmentList()
	if i := segmentFor(list, r.seg.base); i < 0 || list[i] != r.seg {
		r.seg.log.close(r.l)
		return 0, ErrSegmentRemoved
	}
	return handle.file.ReadAt(p, pos)
}

// source returns the file or memory that contains the slice.
func (s *Slice) source() io.ReaderAt {
	switch {
	case s.mem != nil:
		return s.mem
	case s.handle == nil:
		return reopener{l: s.parkedIn, seg: s.seg, reader: s.reader}
	}
	return s.handle.file
}

// Len returns the number of bytes.
func (s *Slice) Len() int { return s.size - s.omitted }

// truncated reports whether the file may no longer hold the slice's batches. Check it after reading.
func (s *Slice) truncated() bool {
	// Each truncation replaces the segment value, so later ones are found by following the chain.
	for seg := s.seg; seg != nil; {
		cut := seg.truncation.Load()
		if cut == nil {
			return false
		}
		if cut.pos < s.pos+int64(s.size) {
			return true
		}
		seg = cut.next
	}
	return false
}

// ReadAt implements io.ReaderAt. off is relative to the start of the slice.
func (s *Slice) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 || off >= int64(s.size) {
		return 0, io.EOF
	}
	if s.kept != nil {
		return s.readKept(p, off)
	}

	short := int64(len(p)) > int64(s.size)-off
	if short {
		p = p[:int64(s.size)-off]
	}

	n := len(p)
	var err error
	if !s.tail.read(p, s.pos+off) {
		n, err = s.source().ReadAt(p, s.pos+off)
	}

	if s.truncated() {
		return 0, ErrTruncated
	}
	if err == nil && short {
		err = io.EOF
	}
	return n, err
}

// CopyTo copies the slice into dst, which must hold at least Len bytes.
func (s *Slice) CopyTo(dst []byte) error {
	if s.size == 0 {
		return nil
	}
	if s.kept != nil {
		_, err := s.readKept(dst[:s.Len()], 0)
		return err
	}
	return s.copyAt(dst[:s.size], 0)
}

// copyAt fills dst with the slice's contents from the given position on.
func (s *Slice) copyAt(dst []byte, at int) error {
	var err error
	if !s.tail.read(dst, s.pos+int64(at)) {
		err = vfs.ReadFull(s.source(), dst, s.pos+int64(at))
	}
	if s.truncated() {
		return ErrTruncated
	}
	return err
}

// Bytes returns a copy of the slice's contents.
func (s *Slice) Bytes() ([]byte, error) {
	b := make([]byte, s.Len())
	return b, s.CopyTo(b)
}

// File returns the file and byte range to pass to sendfile. f is nil if the slice has no open OS file, has holes
// or was truncated.
func (s *Slice) File() (f *os.File, off int64, n int) {
	if s.handle == nil || s.kept != nil || s.truncated() {
		return nil, 0, 0
	}
	return s.handle.file.OSFile(), s.pos, s.size
}

// Release drops the slice's reference to the file. It must be called for every non-empty slice, and is a no-op for
// empty ones.
func (s *Slice) Release() {
	if s.handle != nil {
		if s.parkedIn != nil {
			s.handle.unpark()
		}
		s.handle.release()
		s.handle = nil
	}

	if m := s.mem; m != nil {
		release := m.release
		s.mem, *m = nil, memory{} // a copy of the slice must not read or release the bytes again
		if release != nil {
			release()
		}
	}
}
