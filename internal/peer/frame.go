package peer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/brolga-io/brolga/internal/wire"
)

// frameSizeBytes is the size of the length prefix of each request and response.
const frameSizeBytes = 4

// appendRequest appends a whole frame.
func appendRequest(dst []byte, h wire.RequestHeader, req wire.Request) []byte {
	start := len(dst)
	dst = append(dst, 0, 0, 0, 0)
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
	at, have int // range of the unconsumed bytes
}

const (
	// minBufferBytes is enough for most responses without records.
	minBufferBytes = 4 << 10
	// keptBufferBytes is the largest buffer that is retained between requests.
	keptBufferBytes = 1 << 20
)

// next reads one response. It is valid until the next call.
func (f *frameReader) next(r io.Reader) ([]byte, error) {
	f.have = copy(f.buf, f.buf[f.at:f.have])
	f.at = 0
	if err := f.fill(r, frameSizeBytes); err != nil {
		return nil, err
	}
	n := int(int32(binary.BigEndian.Uint32(f.buf)))
	if n < 4 || n > f.maxBytes {
		return nil, fmt.Errorf("%w: size %d is %w (maximum %d)", errResponse, n, ErrSize, f.maxBytes)
	}
	if f.borrow != nil && frameSizeBytes+n > len(f.buf) {
		return f.readBorrowed(r, n)
	}
	if err := f.fill(r, frameSizeBytes+n); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	f.at = frameSizeBytes + n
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

// fill reads until at least n bytes are buffered.
func (f *frameReader) fill(r io.Reader, n int) error {
	if n > len(f.buf) || len(f.buf) > keptBufferBytes && max(n, f.have) < len(f.buf)/4 && n > frameSizeBytes {
		bigger := make([]byte, max(n, f.have, minBufferBytes))
		f.have = copy(bigger, f.buf[:f.have])
		f.buf = bigger
	}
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
func decodeResponse(frame []byte, h *wire.RequestHeader, resp wire.Message, charge func(int) error) error {
	r := wire.NewReader(frame)
	r.ChargeElements(charge)
	id, err := wire.DecodeResponseHeader(r, h.APIKey, h.APIVersion)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", errResponse, err)
	case id != h.CorrelationID:
		return fmt.Errorf("%w: correlation ID is %d, expected %d", errResponse, id, h.CorrelationID)
	}
	resp.Decode(r, h.APIVersion)
	if err := r.Err(); err != nil {
		return fmt.Errorf("%w: %w", errResponse, err)
	}
	return nil
}
