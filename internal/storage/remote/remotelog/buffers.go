package remotelog

import "sync"

// bufferStep is the granularity of the sizes of pooled buffers.
const bufferStep = 64 << 10

// bufferPool recycles the buffers of extents. Allocating and zeroing one costs more than filling it from a fast store.
type bufferPool [maxExtentBytes/bufferStep + 1]sync.Pool

func pooled(n int) bool { return n >= bufferStep && n <= maxExtentBytes }

// bufferSize returns the capacity of a buffer for n bytes.
func bufferSize(n int) int {
	if !pooled(n) {
		return n
	}
	return (n + bufferStep - 1) / bufferStep * bufferStep
}

// get returns n bytes with arbitrary content.
func (p *bufferPool) get(n int) []byte {
	if pooled(n) {
		if b, ok := p[bufferSize(n)/bufferStep].Get().(*[]byte); ok {
			return (*b)[:n]
		}
	}
	return make([]byte, n, bufferSize(n))
}

// put recycles a result of get, to which there must be no other reference.
func (p *bufferPool) put(b []byte) {
	if pooled(cap(b)) {
		p[cap(b)/bufferStep].Put(&b)
	}
}
