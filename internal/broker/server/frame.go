package server

import (
	"encoding/binary"
	"errors"

	"github.com/brolga-io/brolga/internal/broker/memory"
)

// smallBytes is the size of the read buffer that a connection can always have. It is part of the connection's own charge, so a request
// that fits in it never waits for memory. It is also how much of a larger request must have arrived before memory is spent on it.
const smallBytes = 4 << 10

// progressBytes is how much of a request must arrive to count as progress while other requests are waiting for memory.
const progressBytes = 64 << 10

// minFrameBytes is the combined size of the API key, API version and correlation ID.
const minFrameBytes = 8

var errFrameSize = errors.New("frame length is not between 8 and socket.request.max.bytes")

// frameBuffer collects the bytes of a connection and splits them into frames.
type frameBuffer struct {
	pool     *bufferPool
	mem      *memory.Meter
	maxBytes int // largest accepted frame
	minBytes int // smallest frame accepted

	buf   *buffer // nil while the connection is idle with no partial request
	held  int     // bytes of buf charged to mem
	start int     // start of the first frame that was not returned yet
	end   int     // end of the received bytes

	frames uint // number of frames returned

	// lastFrame is the size of the last frame that was larger than a read buffer. The next read
	// starts with a buffer of that size, because producers send batches of similar sizes.
	lastFrame int

	// stalledSince is when the partial frame last made progress, in ms, or 0 if that was during the current read.
	stalledSince int64
}

// free returns the part of the buffer to read into, and gets a buffer if needed.
func (in *frameBuffer) free() []byte {
	if in.buf == nil {
		size := in.optionalSize(sizeFor(max(in.lastFrame, readBufBytes)))
		in.buf = in.pool.get(size)
		in.start, in.end = 0, 0
	}
	return in.buf.b[in.end:]
}

// optionalSize charges a buffer of size bytes if memory is plentiful, and returns that size. Otherwise it returns smallBytes.
func (in *frameBuffer) optionalSize(size int) int {
	if !in.mem.TryOptional(int64(size)) {
		return smallBytes
	}
	in.held = size
	return size
}

// received records that n bytes were read into the slice returned by free.
func (in *frameBuffer) received(n int) {
	// Only reaching the next multiple of progressBytes counts, so that a client cannot keep its memory by sending a byte now and then.
	if in.pending()/progressBytes != (in.pending()+n)/progressBytes {
		in.stalledSince = 0
	}
	in.end += n
}

// pending returns the number of received bytes that have not been consumed.
func (in *frameBuffer) pending() int { return in.end - in.start }

// next returns the next complete frame without its length, or nil if there is none. The slice
// aliases the buffer.
func (in *frameBuffer) next() ([]byte, error) {
	if in.pending() < lengthBytes {
		return nil, nil
	}

	size := int(int32(binary.BigEndian.Uint32(in.buf.b[in.start:])))
	if size < in.minBytes || size > in.maxBytes {
		return nil, errFrameSize
	}
	total := lengthBytes + size
	if in.pending() < total {
		return nil, nil
	}

	frame := in.buf.b[in.start+lengthBytes : in.start+total : in.start+total]
	in.start += total
	in.frames++

	in.stalledSince = 0
	in.lastFrame = 0
	if total > readBufBytes {
		in.lastFrame = min(total, maxPooledBytes)
	}
	return frame, nil
}

// frameBytes returns the size of the first pending frame including its length, or 0 if that is not known yet.
func (in *frameBuffer) frameBytes() int {
	if in.pending() < lengthBytes {
		return 0
	}
	return lengthBytes + int(min(binary.BigEndian.Uint32(in.buf.b[in.start:]), uint32(in.maxBytes)))
}

// prepareRead prepares for the next read after all complete frames have been consumed, by moving any partial frame to the
// front of a buffer with room for more. If the frame needs a larger buffer, it returns that size instead; the caller must then
// acquire the memory and call move. A frame is charged as a whole, so that partial requests do not wait for each other.
func (in *frameBuffer) prepareRead() (size int) {
	rest, frameSize := in.pending(), in.frameBytes()
	switch {
	case rest == 0:
		in.release()
	case frameSize > len(in.buf.b) && rest >= smallBytes:
		return sizeFor(frameSize)
	case in.start > 0 || len(in.buf.b) < smallBytes: // park may have left a very small buffer
		in.move(smallBytes)
	}
	return 0
}

// move moves the unconsumed bytes to the front of a buffer of at least size bytes.
func (in *frameBuffer) move(size int) {
	rest := in.buf.b[in.start:in.end]
	if size <= len(in.buf.b) {
		copy(in.buf.b, rest)
	} else {
		bigger := in.pool.get(size)
		copy(bigger.b, rest)
		in.pool.put(in.buf)
		in.buf = bigger
	}
	in.start, in.end = 0, len(rest)
}

// hold sets the number of bytes charged for the buffer to n.
func (in *frameBuffer) hold(n int) {
	switch more := int64(n - in.held); {
	case more > 0:
		in.mem.Add(more)
	case more < 0:
		in.mem.Release(-more)
	}
	in.held = n
}

// chargeTo transfers the buffer's charge to another meter.
func (in *frameBuffer) chargeTo(mem *memory.Meter) {
	held := in.held
	in.hold(0)
	in.mem = mem
	in.hold(held)
}

// park is called before a wait. It releases the buffer or, if bytes are pending, shrinks it when it is oversized.
func (in *frameBuffer) park() {
	rest := in.pending()
	if rest == 0 {
		in.release()
		return
	}

	// As in prepareRead, the announced length counts only once smallBytes of the request have arrived.
	need := 2 * rest
	if rest >= smallBytes {
		need = max(rest, in.frameBytes())
	}

	if len(in.buf.b) >= 4*sizeFor(need) {
		smaller := in.pool.get(need)
		copy(smaller.b, in.buf.b[in.start:in.end])
		in.pool.put(in.buf)
		in.buf = smaller
		in.start, in.end = 0, rest
		in.hold(min(in.held, len(smaller.b)))
	}
}

// release returns the buffer to the pool, which invalidates all frames in it.
func (in *frameBuffer) release() {
	if in.buf != nil {
		in.pool.put(in.buf)
		in.buf = nil
		in.hold(0)
	}
	in.start, in.end = 0, 0
}

// detach moves a frame out of the read buffer, because serving it may take minutes. A small frame is copied, so that
// the read buffer can be released; a large one takes over the read buffer. The caller must return requestBuf to the pool and
// release held bytes from mem.
func (in *frameBuffer) detach(frame []byte) (request []byte, requestBuf *buffer, held int) {
	if len(frame) > smallBytes && len(frame) > len(in.buf.b)/4 {
		requestBuf, held = in.buf, in.held
		rest := requestBuf.b[in.start:in.end]
		in.buf, in.held = nil, 0
		in.start, in.end = 0, 0
		// The requests that follow this one move to a new read buffer.
		if len(rest) > 0 {
			in.buf = in.pool.get(len(rest))
			in.end = copy(in.buf.b, rest)
			in.hold(len(in.buf.b))
		}
		return frame, requestBuf, held
	}

	requestBuf = in.pool.get(len(frame))
	request = requestBuf.b[:copy(requestBuf.b, frame)]
	if len(frame) > smallBytes { // the connection's own charge covers a smaller copy
		held = len(requestBuf.b)
		in.mem.Add(int64(held))
	}

	in.park()
	return request, requestBuf, held
}
