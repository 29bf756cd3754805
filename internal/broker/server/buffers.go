package server

import (
	"math/bits"
	"sync"
)

// Read and write buffer sizes are powers of two. Buffers larger than maxPooledBytes are not pooled, because they are
// rare and would pin memory.
const (
	minClassBits   = 9  // 512 B
	maxClassBits   = 22 // 4 MiB
	readBufBytes   = 64 << 10
	maxPooledBytes = 1 << maxClassBits
)

// buffer is a pooled byte slice. The pool holds pointers to it, so that returning one does not
// allocate.
type buffer struct {
	b []byte
}

// bufferPool pools buffers by size. It is safe for concurrent use.
type bufferPool struct {
	classes [maxClassBits + 1]sync.Pool
}

// classFor returns the smallest size class for n bytes.
func classFor(n int) int {
	return max(bits.Len(uint(max(n, 1)-1)), minClassBits)
}

// sizeFor returns the length of a new buffer for get(n).
func sizeFor(n int) int {
	if class := classFor(n); class <= maxClassBits {
		return 1 << class
	}
	return n
}

// get returns a buffer of at least n bytes, whose length equals its capacity.
func (p *bufferPool) get(n int) *buffer {
	class := classFor(n)
	if class > maxClassBits {
		return &buffer{b: make([]byte, n)}
	}
	if v := p.classes[class].Get(); v != nil {
		return v.(*buffer)
	}
	return &buffer{b: make([]byte, 1<<class)}
}

// put returns a buffer to the pool. A slice that has grown is placed in the largest size class that it can serve.
func (p *bufferPool) put(buf *buffer) {
	capacity := cap(buf.b)
	if capacity < 1<<minClassBits || capacity > maxPooledBytes {
		return
	}

	buf.b = buf.b[:capacity]
	p.classes[bits.Len(uint(capacity))-1].Put(buf)
}
