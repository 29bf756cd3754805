package peer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// frameSizeBytes is the size of the length prefix of each request and response.
const frameSizeBytes = 4

// appendRequest appends a whole frame.
func appendRequest(dst []byte, h wire.RequestHeader, req wire.Request) []byte {
	start := len(dst)
	dst = append(dst, 0, 0, 0, 0) // the size, which is known only at the end
	dst = h.Append(dst)
	dst = req.Append(dst, h.APIVersion)
	binary.BigEndian.PutUint32(dst[start:], uint32(len(dst)-start-frameSizeBytes))
	return dst
}

// frameReader reads responses into a reused buffer. Each read consumes all available data, so most responses need a
// single system call.
type frameReader struct {
	maxBytes int
	borrow   func(size int) ([]byte, error) // see Options.Buffer
	buf      []byte
	at, have int       // range of the unconsumed bytes
	needed   time.Time // when buf was last of a suitable size for a response
}

const (
	// minBufferBytes is enough for most responses without records.
	minBufferBytes = 4 << 10
	// keptBufferBytes is the largest buffer for requests that is retained between them.
	keptBufferBytes = 1 << 20
	// shrinkAfter is how long a buffer for responses may be mostly unused. The responses to a busy fetcher vary greatly in size.
	shrinkAfter = 5 * time.Second
)

// next reads one response. It is valid until the next call.
func (f *frameReader) next(r io.Reader) ([]byte, error) {
	// The previous read may have fetched the beginning of this response.
	f.have = copy(f.buf, f.buf[f.at:f.have])
	f.at = 0
	if f.buf == nil {
		f.buf = make([]byte, minBufferBytes)
	}

	if err := f.fill(r, frameSizeBytes); err != nil {
		return nil, err
	}

	size := int(int32(binary.BigEndian.Uint32(f.buf)))
	if size < 4 || size > f.maxBytes { // a response has at least the four bytes of its correlation ID
		return nil, fmt.Errorf("%w: size %d is %w (maximum %d)", errResponse, size, ErrSize, f.maxBytes)
	}
	if f.borrow != nil && frameSizeBytes+size > len(f.buf) {
		return f.readBorrowed(r, size)
	}

	f.resize(frameSizeBytes + size)
	if err := f.fill(r, frameSizeBytes+size); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // the size has arrived, so the response was cut short
		}
		return nil, err
	}

	f.at = frameSizeBytes + size
	return f.buf[frameSizeBytes:f.at], nil
}

// readBorrowed reads the rest of a response of n bytes, which do not fit into the buffer.
func (f *frameReader) readBorrowed(r io.Reader, n int) ([]byte, error) {
	frame, err := f.borrow(n)
	if err != nil {
		return nil, err
	}

	have := copy(frame, f.buf[frameSizeBytes:f.have])
	f.reset()
	_, err = io.ReadFull(r, frame[have:])
	return frame, err
}

// resize makes room for a response of n bytes, and releases a buffer that has been much too large for shrinkAfter.
func (f *frameReader) resize(n int) {
	// The spare quarter limits the number of allocations while the responses grow.
	size := max(n+n/4, f.have, minBufferBytes)
	tooLarge := len(f.buf) >= 4*size
	if tooLarge && time.Since(f.needed) < shrinkAfter {
		return
	}

	if tooLarge || n > len(f.buf) {
		buf := make([]byte, size)
		copy(buf, f.buf[:f.have])
		f.buf = buf
	}
	f.needed = time.Now()
}

// fill reads until at least n bytes are buffered. The buffer must be large enough.
func (f *frameReader) fill(r io.Reader, n int) error {
	if f.have >= n {
		return nil
	}
	got, err := io.ReadAtLeast(r, f.buf[f.have:], n-f.have)
	f.have += got
	return err
}

// rest returns the number of bytes that have arrived after the last response.
func (f *frameReader) rest() int { return f.have - f.at }

// reset discards the buffered data before a new connection is used.
func (f *frameReader) reset() { f.at, f.have = 0, 0 }

// decodeResponse decodes the header and body of a response.
func decodeResponse(frame []byte, header *wire.RequestHeader, resp wire.Message, charge func(int) error) error {
	r := wire.NewReader(frame)
	r.ChargeElements(charge)
	id, err := wire.DecodeResponseHeader(r, header.APIKey, header.APIVersion)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errResponse, err)
	case id != header.CorrelationID:
		return fmt.Errorf("%w: correlation ID is %d, expected %d", errResponse, id, header.CorrelationID)
	}

	resp.Decode(r, header.APIVersion)
	if err := r.Err(); err != nil {
		return fmt.Errorf("%w: %w", errResponse, err)
	}
	return nil
}
