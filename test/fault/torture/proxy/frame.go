package proxy

import (
	"encoding/binary"
	"io"
	"time"
)

// maxFrame is the maximum frame size (socket.request.max.bytes defaults to 100 MiB). A stream with a larger size prefix
// is treated as non-Kafka traffic.
const maxFrame = 128 << 20

// maxQueued is the maximum number of queued frames per direction. A full queue blocks the sender.
const maxQueued = 64

// frame is a request or response including its size prefix, or a chunk of a non-Kafka stream.
type frame struct {
	bytes  []byte
	at     time.Time // when the last byte arrived
	number int64     // sequence number within the frontend
	key    int16     // API key, -1 if unknown
	dice   dice
	waited bool // delayed by a fault
}

// reader splits a stream into frames.
type reader struct {
	r   io.Reader
	raw bool // the stream is not the Kafka protocol
}

// next returns the next frame. At the end of the stream it may return an incomplete one.
func (r *reader) next() ([]byte, error) {
	if r.raw {
		return r.piece(nil)
	}
	b := make([]byte, 4)
	if n, err := io.ReadFull(r.r, b); err != nil {
		return b[:n], err
	}
	size := int32(binary.BigEndian.Uint32(b))
	if size < 4 || size > maxFrame {
		r.raw = true
		return r.piece(b)
	}
	// Grow the buffer as data arrives instead of trusting the size prefix.
	for size := int(size); len(b) < 4+size; {
		have := len(b)
		b = append(b, make([]byte, min(4+size-have, 1<<20))...)
		if n, err := io.ReadFull(r.r, b[have:]); err != nil {
			return b[:have+n], err
		}
	}
	return b, nil
}

// piece appends the available data to b.
func (r *reader) piece(b []byte) ([]byte, error) {
	if len(b) > 0 {
		return b, nil
	}
	b = make([]byte, 64<<10)
	n, err := r.r.Read(b)
	return b[:n], err
}

// parseRequestHeader parses the header of a request.
func parseRequestHeader(b []byte) (request, bool) {
	if len(b) < 12 {
		return request{}, false
	}
	return request{key: int16(binary.BigEndian.Uint16(b[4:])), correlation: int32(binary.BigEndian.Uint32(b[8:]))}, true
}

// parseCorrelationID parses the header of a response.
func parseCorrelationID(b []byte) (int32, bool) {
	if len(b) < 8 {
		return 0, false
	}
	return int32(binary.BigEndian.Uint32(b[4:])), true
}
