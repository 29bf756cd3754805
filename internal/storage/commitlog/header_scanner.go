package commitlog

import (
	"errors"
	"io"
	"math"
	"sync"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// headerScanner iterates over the batch headers in a range of a file. It does not read the records between them unless
// they happen to fall into its buffer.
type headerScanner struct {
	r   io.ReaderAt
	pos int64 // position of the next header
	end int64

	buf   [4096]byte
	bufAt int64 // position of buf[0]
	bufN  int   // valid bytes in buf
}

var headerScanners = sync.Pool{New: func() any { return new(headerScanner) }}

// newHeaderScanner returns a pooled scanner for the range [pos, end) of r. Release it with free.
func newHeaderScanner(r io.ReaderAt, pos, end int64) *headerScanner {
	h := headerScanners.Get().(*headerScanner)
	h.r = r
	h.pos = pos
	h.end = end
	h.bufN = 0
	return h
}

func (p *headerScanner) free() {
	p.r = nil
	headerScanners.Put(p)
}

// errBadHeader indicates that the current position does not hold a valid batch that ends within the range.
var errBadHeader = errors.New("invalid batch header")

// next returns the header at pos and advances past its batch. It returns io.EOF at the end of the range, and
// errBadHeader, without advancing, if the header is invalid. Any other error is an I/O error.
func (p *headerScanner) next() (batch.Header, error) {
	if p.pos >= p.end {
		return batch.Header{}, io.EOF
	}

	b, err := p.peek()
	if err != nil {
		return batch.Header{}, err
	}

	header, err := batch.ParseHeader(b)
	if err != nil || int64(header.Size()) > p.end-p.pos {
		return header, errBadHeader
	}
	p.pos += int64(header.Size())
	return header, nil
}

// peek returns at least HeaderSize bytes at pos.
func (p *headerScanner) peek() ([]byte, error) {
	if p.end-p.pos < batch.HeaderSize {
		return nil, errBadHeader
	}
	if off := p.pos - p.bufAt; p.bufN > 0 && off >= 0 && off+batch.HeaderSize <= int64(p.bufN) {
		return p.buf[off:p.bufN], nil
	}

	n := int(min(int64(len(p.buf)), p.end-p.pos))
	p.bufN = 0
	got, err := p.r.ReadAt(p.buf[:n], p.pos)
	if got < batch.HeaderSize {
		if err == nil || errors.Is(err, io.EOF) {
			return nil, errBadHeader // the file is too short
		}
		return nil, err
	}

	p.bufAt, p.bufN = p.pos, got
	return p.buf[:got], nil
}

// relativeOffset returns offset relative to base, as stored in index files, and reports whether it is in range.
func relativeOffset(base, offset int64) (uint32, bool) {
	rel := offset - base
	return uint32(rel), rel >= 0 && rel <= math.MaxInt32
}
