package commitlog

import (
	"errors"
	"fmt"
	"io"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// Batches iterates over the batch headers of a slice. It must be closed after use.
type Batches struct {
	scanner *headerScanner
	begin   int64
}

// Batches returns an iterator over the slice's batch headers. The slice must not be released until the iterator is
// closed.
func (s *Slice) Batches() Batches {
	if s.size == 0 {
		return Batches{}
	}
	return Batches{scanner: newHeaderScanner(s.source(), s.pos, s.pos+int64(s.size)), begin: s.pos}
}

// Next returns the next header and the position in the slice at which its batch ends. It returns io.EOF after the last
// batch.
func (b *Batches) Next() (header batch.Header, end int, err error) {
	if b.scanner == nil {
		return header, 0, io.EOF
	}
	header, err = b.scanner.next()
	if errors.Is(err, errBadHeader) {
		err = fmt.Errorf("%w: invalid batch header at position %d", ErrCorrupt, b.scanner.pos)
	}
	return header, int(b.scanner.pos - b.begin), err
}

// Close releases the iterator's buffer.
func (b *Batches) Close() {
	if b.scanner != nil {
		b.scanner.free()
		b.scanner = nil
	}
}

// Cut narrows the slice to the bytes [from, to). Both positions must be batch boundaries. FirstOffset and NextOffset
// are not updated.
func (s *Slice) Cut(from, to int) { s.pos, s.size = s.pos+int64(from), to-from }
