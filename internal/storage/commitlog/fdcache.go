package commitlog

import (
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// FDCache limits the number of file descriptors that a set of logs keeps open. Evicted files are reopened on demand.
// Eviction uses CLOCK, an approximation of LRU that needs no lock on access.
//
// Files in use cannot be evicted, so their number is limited too: parked slices get half of the descriptors, and clients wait
// while the cache overflows. See DESIGN.md.
type FDCache struct {
	max    int
	files  atomic.Int32  // open descriptors, including those that are being opened or were removed from the cache while in use
	parked atomic.Int32  // descriptors that parked slices keep open
	turn   chan struct{} // capacity 1; filled by the client that is next to proceed after an overflow

	// mu guards open, hand and handle.slot. All logs share it, so files are opened and closed outside it.
	mu   sync.Mutex
	open []*handle
	hand int // the clock hand, an index in open
}

// NewFDCache returns a cache that holds up to size descriptors (at least 8). It exceeds that size only while all of its files are
// in use.
func NewFDCache(size int) *FDCache {
	return &FDCache{max: max(size, 8), turn: make(chan struct{}, 1)}
}

// overflowPoll is the interval at which a waiting client looks for a file that can be closed.
const overflowPoll = time.Millisecond

// AwaitDescriptors must be called before each file operation of a client, with no lock of a log held. It waits while more files are in
// use than the cache may hold. Operations that have begun can then still open their indexes, and replication its files.
//
// It counts files, not operations, because any number of those may be waiting for one partition or disk without harming the others.
func (l *Log) AwaitDescriptors() {
	c := l.env.FDs
	if int(c.files.Load()) <= c.max {
		return
	}

	// Only one client polls at a time. The others queue on the channel.
	c.turn <- struct{}{}
	for !c.trim() {
		time.Sleep(overflowPoll)
	}
	<-c.turn
}

// Len returns the number of descriptors that the cache keeps open.
func (c *FDCache) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open)
}

// handle is a reference-counted open file. The cache holds one reference, and releasing the last reference closes the
// file.
type handle struct {
	file   vfs.File
	cache  *FDCache
	refs   atomic.Int32
	parked atomic.Int32 // the references that belong to parked slices
	used   atomic.Bool  // accessed since the clock hand last passed
	tail   atomic.Pointer[tailCache]
	slot   int // index in FDCache.open, or -1 if evicted; guarded by FDCache.mu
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

// release drops a reference. Errors from Close are ignored, because durability is established by Sync.
func (h *handle) release() {
	if h.refs.Add(-1) == 0 {
		h.file.Close()
		h.cache.files.Add(-1)
	}
}

// park counts a parked slice of the file. It returns false, and counts nothing, if parked slices keep too many files open.
func (h *handle) park() bool {
	if h.parked.Add(1) == 1 {
		h.cache.parked.Add(1)
	}
	if int(h.cache.parked.Load()) > h.cache.max/2 {
		h.unpark()
		return false
	}
	return true
}

func (h *handle) unpark() {
	if h.parked.Add(-1) == 0 {
		h.cache.parked.Add(-1)
	}
}

// openFile opens a file and returns it with one reference for the caller. The file counts from the start, because opening can be slow.
func (c *FDCache) openFile(fsys vfs.FS, path string, flag int) (*handle, error) {
	c.files.Add(1)
	c.trim()
	f, err := fsys.Open(path, flag, 0o644)
	if err != nil {
		c.files.Add(-1)
		return nil, err
	}
	return c.insert(f), nil
}

// add is like openFile, for a file that is already open.
func (c *FDCache) add(f vfs.File) *handle {
	c.files.Add(1)
	c.trim()
	return c.insert(f)
}

// insert adds an open file that is already counted in files, and returns it with one reference for the caller.
func (c *FDCache) insert(f vfs.File) *handle {
	h := &handle{file: f, cache: c}
	// The caller's reference is counted before the handle enters the cache, where another goroutine could evict and close it.
	h.refs.Store(2)
	h.used.Store(true)

	c.mu.Lock()
	defer c.mu.Unlock()
	h.slot = len(c.open)
	c.open = append(c.open, h)
	return h
}

// trim closes idle files until the cache is within its size, and reports whether it is.
func (c *FDCache) trim() bool {
	for int(c.files.Load()) > c.max {
		victim := c.evict()
		if victim == nil {
			return false
		}
		victim.release()
	}
	return true
}

// evict removes and returns a file that has not been used for a full revolution of the clock hand, or nil if all files are in use.
func (c *FDCache) evict() *handle {
	c.mu.Lock()
	defer c.mu.Unlock()
	// The first revolution may only clear the used flags. A single reference is the cache's own.
	for range 2 * len(c.open) {
		c.hand = (c.hand + 1) % len(c.open)
		if h := c.open[c.hand]; !h.used.Swap(false) && h.refs.Load() == 1 {
			c.dropLocked(h)
			return h
		}
	}
	return nil
}

// dropLocked takes h out of open, and moves the last handle into its slot. The caller must release the cache's reference.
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

// acquire returns a reference to the file <offset><suffix> of l, opening it with O_RDWR|flag if necessary.
func (c *cachedFile) acquire(l *Log, offset int64, suffix string, flag int) (*handle, error) {
	file := c.p.Load()
	switch {
	case file == retiredHandle:
		return nil, fs.ErrNotExist
	case file != nil && file.acquire():
		return file, nil
	}

	file, err := l.env.FDs.openFile(l.env.FS, l.path(offset, suffix), os.O_RDWR|flag)
	if err != nil {
		return nil, err
	}

	// If two callers open the file concurrently, one descriptor is cached and the other is closed after use.
	for {
		old := c.p.Load()
		if old == retiredHandle {
			// The segment was retired concurrently, so the file just opened may be its replacement.
			l.env.FDs.remove(file)
			file.release()
			return nil, fs.ErrNotExist
		}
		if c.p.CompareAndSwap(old, file) {
			if old != nil {
				l.env.FDs.remove(old)
			}
			return file, nil
		}
	}
}

// retiredHandle is a sentinel for a cachedFile whose file was replaced by another with the same name. It prevents the
// new file from being opened by mistake.
var retiredHandle = &handle{slot: -1}

// retire closes the descriptor and prevents it from being reopened.
func (c *cachedFile) retire(l *Log) {
	if h := c.p.Swap(retiredHandle); h != nil && h != retiredHandle {
		l.env.FDs.remove(h)
	}
}

func (c *cachedFile) retired() bool { return c.p.Load() == retiredHandle }

// close drops the cached descriptor. Existing references remain valid.
func (c *cachedFile) close(l *Log) {
	for {
		handle := c.p.Load()
		if handle == nil || handle == retiredHandle {
			return
		}
		if c.p.CompareAndSwap(handle, nil) {
			l.env.FDs.remove(handle)
			return
		}
	}
}
