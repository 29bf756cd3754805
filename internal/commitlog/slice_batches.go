package commitlog

import (
	"errors"
	"fmt"
	"io"

	"github.com/brolga-io/brolga/internal/batch"
)

// Batches reads the headers of a slice's batches, one after the other. Close it when done.
type Batches struct {
	scanner *headerScanner
	begin   int64
}

// Batches returns the headers of the slice, which must not be released before they are closed.
func (s *Slice) Batches() Batches {
	if s.n == 0 {
		return Batches{}
	}
	return Batches{scanner: newHeaderScanner(s.h.f, s.pos, s.pos+int64(s.n)), begin: s.pos}
}

// Next returns the next header, and the position in the slice after its batch. At the end the error
// is io.EOF.
func (b *Batches) Next() (h batch.Header, end int, err error) {
	if b.scanner == nil {
		return h, 0, io.EOF
	}
	h, err = b.scanner.next()
	if errors.Is(err, errBadHeader) {
		err = fmt.Errorf("%w: no batch at position %d", ErrCorrupt, b.scanner.pos)
	}
	return h, int(b.scanner.pos - b.begin), err
}

// Close ends the reading.
func (b *Batches) Close() {
	if b.scanner != nil {
		b.scanner.free()
		b.scanner = nil
	}
}

// Cut leaves the bytes [from, to) of the slice. Both must be positions between batches; the offsets
// stay as they are.
func (s *Slice) Cut(from, to int) { s.pos, s.n = s.pos+int64(from), to-from }
