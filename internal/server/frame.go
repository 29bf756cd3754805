package server

import (
	"encoding/binary"
	"errors"
)

// growFactor limits the buffer for a partially received request to this multiple of the bytes received. Above
// largeBytes, the buffer only doubles. While memory is scarce, a connection that is waiting for the rest of a request
// uses pressureGrowFactor instead.
const (
	growFactor         = 16
	pressureGrowFactor = 4
	largeBytes         = 1 << 20
)

// minFrameBytes is the combined size of the API key, API version and correlation ID.
const minFrameBytes = 8

var (
	errFrameSize = errors.New("frame length is not between 8 and socket.request.max.bytes")
)

// frameBuffer collects the bytes of a connection and splits them into frames.
type frameBuffer struct {
	pool     *bufferPool
	mem      *memory
	maxBytes int // largest accepted frame
	minBytes int // smallest frame accepted

	buf  *buffer // nil while the connection is idle with no partial request
	held int     // bytes of buf charged to mem; 0 for a regular read buffer in use
	at   int     // start of the first frame that was not returned yet
	have int     // end of the received bytes

	// lastFrame is the size of the last frame that was larger than a read buffer. The next read
	// starts with a buffer of that size, because producers send batches of similar sizes.
	lastFrame int
}

// free returns the part of the buffer to read into, and gets a buffer if needed.
func (in *frameBuffer) free() []byte {
	if in.buf == nil {
		size := readBufBytes
		if in.lastFrame > size && in.mem.tryAcquire(sizeFor(in.lastFrame)) {
			size = sizeFor(in.lastFrame)
			in.held = size
		}
		in.buf = in.pool.get(size)
		in.at, in.have = 0, 0
	}
	return in.buf.b[in.have:]
}

// received records that n bytes were read into the slice returned by free.
func (in *frameBuffer) received(n int) { in.have += n }

// pending returns the number of received bytes that have not been consumed.
func (in *frameBuffer) pending() int { return in.have - in.at }

// next returns the next complete frame without its length, or nil if there is none. The slice
// aliases the buffer.
func (in *frameBuffer) next() ([]byte, error) {
	if in.pending() < 4 {
		return nil, nil
	}
	size := int(int32(binary.BigEndian.Uint32(in.buf.b[in.at:])))
	if size < in.minBytes || size > in.maxBytes {
		return nil, errFrameSize
	}
	if in.pending() < 4+size {
		return nil, nil
	}
	frame := in.buf.b[in.at+4 : in.at+4+size : in.at+4+size]
	in.at += 4 + size
	in.lastFrame = 0
	if 4+size > readBufBytes {
		in.lastFrame = min(4+size, maxPooledBytes)
	}
	return frame, nil
}

// prepareRead prepares for the next read after all complete frames have been consumed, by moving any partial frame to the
// front of a sufficiently large buffer. If that requires a large buffer, it returns the buffer size and the frame's
// total size instead; the caller must then acquire the memory and call move.
func (in *frameBuffer) prepareRead() (size, frame int) {
	rest := in.pending()
	if rest == 0 {
		in.release()
		return 0, 0
	}
	want := readBufBytes
	if rest >= 4 {
		frame = 4 + int(binary.BigEndian.Uint32(in.buf.b[in.at:]))
		want = min(max(frame, want), in.grown(rest))
	}
	switch {
	case want > max(readBufBytes, len(in.buf.b)):
		return sizeFor(want), frame
	case in.at > 0 || want > len(in.buf.b):
		in.move(want)
	}
	return 0, 0
}

// grown returns the maximum buffer size for an incomplete frame of which rest bytes have arrived.
func (in *frameBuffer) grown(rest int) int {
	size := len(in.buf.b)
	switch {
	case size < largeBytes:
		return max(readBufBytes, min(rest*growFactor, largeBytes))
	case rest > size/4*3:
		return 2 * size
	}
	return size
}

// move moves the unconsumed bytes to the front of a buffer of at least size bytes.
func (in *frameBuffer) move(size int) {
	rest := in.buf.b[in.at:in.have]
	if size <= len(in.buf.b) {
		copy(in.buf.b, rest)
	} else {
		bigger := in.pool.get(size)
		copy(bigger.b, rest)
		in.pool.put(in.buf)
		in.buf = bigger
	}
	in.at, in.have = 0, len(rest)
}

// hold sets the number of bytes charged for the buffer to n.
func (in *frameBuffer) hold(n int) {
	switch more := n - in.held; {
	case more > 0:
		in.mem.add(more)
	case more < 0:
		in.mem.release(-more)
	}
	in.held = n
}

// chargeTo transfers the buffer's charge to another memory limit.
func (in *frameBuffer) chargeTo(mem *memory) {
	held := in.held
	in.hold(0)
	in.mem = mem
	in.hold(held)
}

// park is called when the socket has no data. It releases the buffer or, if it holds a partial frame, shrinks it when
// it is oversized.
func (in *frameBuffer) park() {
	if in.buf == nil {
		return
	}
	rest := in.pending()
	if rest == 0 {
		in.release()
		return
	}
	factor := growFactor
	if in.mem.underPressure() {
		factor = pressureGrowFactor
	}
	if len(in.buf.b) > rest*factor {
		smaller := in.pool.get(2 * rest)
		copy(smaller.b, in.buf.b[in.at:in.have])
		in.pool.put(in.buf)
		in.buf, in.at, in.have = smaller, 0, rest
	}
	in.hold(len(in.buf.b))
}

// release returns the buffer to the pool, which invalidates all frames in it.
func (in *frameBuffer) release() {
	if in.buf != nil {
		in.pool.put(in.buf)
		in.buf = nil
		in.hold(0)
	}
	in.at, in.have = 0, 0
}

// detach moves a frame out of the read buffer, because serving it may take minutes. A small frame is copied, so that
// the read buffer can be released; a large one takes over the read buffer. The caller must return own to the pool and
// release held bytes from mem.
func (in *frameBuffer) detach(frame []byte) (request []byte, own *buffer, held int) {
	if len(frame) > readBufBytes && in.pending() == 0 {
		own, held = in.buf, in.held
		in.buf = nil
		in.held = 0
		in.at = 0
		in.have = 0
		return frame, own, held
	}
	own = in.pool.get(len(frame))
	request = own.b[:copy(own.b, frame)]
	if len(frame) > readBufBytes {
		held = len(own.b)
		in.mem.add(held)
	}
	if rest := in.pending(); rest == 0 {
		in.release()
	} else if len(in.buf.b) > rest*growFactor {
		in.park()
	}
	return request, own, held
}
