package commitlog

import (
	"io/fs"
	"os"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/vfs"
)

// FDCache limits the number of file descriptors that its logs keep open. It closes those that
// were not used recently (CLOCK, an approximation of LRU that needs no lock when a descriptor
// is used); they are reopened on demand.
type FDCache struct {
	max int

	mu   sync.Mutex
	open []*handle
	hand int
}

// NewFDCache returns a cache of at most max descriptors, at least 8. Files in use stay open
// beyond that.
func NewFDCache(max int) *FDCache {
	if max < 8 {
		max = 8
	}
	return &FDCache{max: max}
}

// Len returns the number of descriptors that the cache keeps open.
func (c *FDCache) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open)
}

// handle is an open file with a reference count. One reference belongs to the cache; the last
// one closes the file.
type handle struct {
	f    vfs.File
	refs atomic.Int32
	used atomic.Bool // since the clock's hand passed
	slot int         // in FDCache.open, guarded by its mu; -1 when evicted
}

// acquire adds a reference, unless the file is already closed.
func (h *handle) acquire() bool {
	for {
		n := h.refs.Load()
		if n == 0 {
			return false
		}
		if h.refs.CompareAndSwap(n, n+1) {
			if !h.used.Load() {
				h.used.Store(true)
			}
			return true
		}
	}
}

// release drops a reference. The error of close is ignored: everything acknowledged was synced
// before.
func (h *handle) release() {
	if h.refs.Add(-1) == 0 {
		h.f.Close()
	}
}

// add registers f and returns it with one reference for the caller.
func (c *FDCache) add(f vfs.File) *handle {
	h := &handle{f: f}
	h.refs.Store(2)
	h.used.Store(true)
	c.mu.Lock()
	var victim *handle
	if len(c.open) >= c.max {
		victim = c.evictLocked()
	}
	h.slot = len(c.open)
	c.open = append(c.open, h)
	c.mu.Unlock()
	if victim != nil {
		victim.release()
	}
	return h
}

// evictLocked picks a file that was not used for a full turn of the hand.
func (c *FDCache) evictLocked() *handle {
	for range 2*len(c.open) + 1 {
		c.hand = (c.hand + 1) % len(c.open)
		if h := c.open[c.hand]; !h.used.Swap(false) {
			c.dropLocked(h)
			return h
		}
	}
	h := c.open[c.hand]
	c.dropLocked(h)
	return h
}

func (c *FDCache) dropLocked(h *handle) {
	last := len(c.open) - 1
	c.open[h.slot] = c.open[last]
	c.open[h.slot].slot = h.slot
	c.open[last] = nil
	c.open = c.open[:last]
	h.slot = -1
}

// remove drops the cache's reference, if it still has one.
func (c *FDCache) remove(h *handle) {
	c.mu.Lock()
	had := h.slot >= 0
	if had {
		c.dropLocked(h)
	}
	c.mu.Unlock()
	if had {
		h.release()
	}
}

// cachedFile holds the descriptor of a file between uses.
type cachedFile struct{ p atomic.Pointer[handle] }

// acquire returns the open file <offset><suffix> of l with a reference for the caller, and
// opens it if needed; flag is added to O_RDWR.
func (c *cachedFile) acquire(l *Log, offset int64, suffix string, flag int) (*handle, error) {
	h := c.p.Load()
	switch {
	case h == retiredHandle:
		return nil, fs.ErrNotExist
	case h != nil && h.acquire():
		return h, nil
	}
	f, err := l.env.FS.Open(l.path(offset, suffix), os.O_RDWR|flag, 0o644)
	if err != nil {
		return nil, err
	}
	h = l.env.FDs.add(f)
	// If two callers open the file at once, one descriptor stays; the other is closed after use.
	for {
		old := c.p.Load()
		if old == retiredHandle {
			// The opened file may already be the one that has replaced this one.
			l.env.FDs.remove(h)
			h.release()
			return nil, fs.ErrNotExist
		}
		if c.p.CompareAndSwap(old, h) {
			if old != nil {
				l.env.FDs.remove(old)
			}
			return h, nil
		}
	}
}

// retiredHandle is in the cachedFile of a file that was replaced by another one of the same name, so
// that the new file is never opened in its place.
var retiredHandle = &handle{slot: -1}

// retire closes the descriptor for good.
func (c *cachedFile) retire(l *Log) {
	if h := c.p.Swap(retiredHandle); h != nil && h != retiredHandle {
		l.env.FDs.remove(h)
	}
}

func (c *cachedFile) retired() bool { return c.p.Load() == retiredHandle }

// close drops the descriptor; current users can finish.
func (c *cachedFile) close(l *Log) {
	for {
		h := c.p.Load()
		if h == nil || h == retiredHandle {
			return
		}
		if c.p.CompareAndSwap(h, nil) {
			l.env.FDs.remove(h)
			return
		}
	}
}
