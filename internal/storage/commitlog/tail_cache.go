package commitlog

import "sync"

// tailCacheBytes is the largest read that a tailCache is meant for. For larger ones, the system call is a small part of the cost. The
// cache holds up to twice as much, so that it rarely has to move its bytes.
const tailCacheBytes = 4096

// tailCache holds the last bytes that were appended to a segment. With many partitions, batches are small, and each would otherwise
// be read back with a system call for every follower, every consumer and the journal.
//
// It belongs to the open file, so idle logs have none, and a truncation, which closes the file, discards it.
type tailCache struct {
	mu  sync.Mutex
	pos int64 // position of buf in the file
	buf []byte
}

// add records that bufs, of size bytes in total, were written at pos. It does nothing if c is nil.
func (c *tailCache) add(bufs [][]byte, pos, size int64) {
	if c == nil || size > tailCacheBytes {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	switch held := int64(len(c.buf)); {
	case pos != c.pos+held:
		c.pos, c.buf = pos, c.buf[:0]
	case held+size > 2*tailCacheBytes:
		keep := tailCacheBytes - size
		c.pos, c.buf = pos-keep, append(c.buf[:0], c.buf[held-keep:]...)
	}
	for _, b := range bufs {
		c.buf = append(c.buf, b...)
	}
}

// read fills p with the bytes at pos, and reports whether it has them all.
func (c *tailCache) read(p []byte, pos int64) bool {
	if c == nil {
		return false
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if pos < c.pos || pos+int64(len(p)) > c.pos+int64(len(c.buf)) {
		return false
	}
	copy(p, c.buf[pos-c.pos:])
	return true
}

// cacheTail returns the file's cache. It is created by the first reader that follows the end of the log.
func (h *handle) cacheTail() *tailCache {
	if h.tail.Load() == nil {
		h.tail.CompareAndSwap(nil, new(tailCache))
	}
	return h.tail.Load()
}
