package commitlog

import (
	"io"
	"os"

	"github.com/brolga-io/brolga/internal/vfs"
)

// Slice is a range of whole batches in one segment. It keeps the file open until Release is called, even if the segment
// is deleted. If any of its batches is truncated, reads fail with ErrTruncated.
type Slice struct {
	h   *handle
	seg *segment
	pos int64
	n   int

	// FirstOffset is the base offset of the first batch, or the requested offset if no records lie between the two.
	// NextOffset is the offset after the last batch. In an empty slice, both equal the requested offset.
	FirstOffset int64
	NextOffset  int64
}

// Len returns the number of bytes.
func (s *Slice) Len() int { return s.n }

// truncated reports whether the file may no longer hold the slice's batches. Check it after reading.
func (s *Slice) truncated() bool {
	for seg := s.seg; seg != nil; {
		cut := seg.cut.Load()
		if cut == nil {
			return false
		}
		if cut.pos < s.pos+int64(s.n) {
			return true
		}
		seg = cut.next
	}
	return false
}

// ReadAt implements io.ReaderAt. off is relative to the start of the slice.
func (s *Slice) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 || off >= int64(s.n) {
		return 0, io.EOF
	}
	short := int64(len(p)) > int64(s.n)-off
	if short {
		p = p[:int64(s.n)-off]
	}
	n, err := s.h.f.ReadAt(p, s.pos+off)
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
	if s.n == 0 {
		return nil
	}
	err := vfs.ReadFull(s.h.f, dst[:s.n], s.pos)
	if s.truncated() {
		return ErrTruncated
	}
	return err
}

// Bytes returns a copy of the slice's contents.
func (s *Slice) Bytes() ([]byte, error) {
	b := make([]byte, s.n)
	return b, s.CopyTo(b)
}

// File returns the file and byte range to pass to sendfile. f is nil if the slice is not backed by an OS file or was
// truncated.
func (s *Slice) File() (f *os.File, off int64, n int) {
	if s.h == nil || s.truncated() {
		return nil, 0, 0
	}
	return s.h.f.OSFile(), s.pos, s.n
}

// Release drops the slice's reference to the file. It must be called for every non-empty slice, and is a no-op for
// empty ones.
func (s *Slice) Release() {
	if s.h != nil {
		s.h.release()
		s.h = nil
	}
}
