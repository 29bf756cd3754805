package server

import (
	"slices"
	"sync"
	"sync/atomic"
)

// memory enforces queued.max.request.bytes across all connections. It accounts for partially received requests, large
// requests until they are handled, and large responses until they are sent. The rules are:
//
//   - A partial request that fits in a read buffer is counted but never delayed, so small requests
//     always get through.
//   - A request that needs more memory, or whose response may be large, waits until memory is
//     available. Its connection is not read in the meantime. The smallest request goes first.
//   - One connection at a time may exceed the limit until its request completes. This guarantees
//     progress even if partial requests hold all the memory.
//   - While requests are waiting, connections that hold memory without making progress are closed.
//     See Conn.overdue.
//
// Small requests and responses that are transferred in one piece are not counted.
type memory struct {
	max  int64        // 0 means unlimited
	used atomic.Int64 // changed only while mu is held

	mu        sync.Mutex
	peak      int64         // maximum of used, with which tests check the limit
	waits     []*memoryWait // sorted by request size
	overdraft *Conn         // the connection that may exceed the limit
}

// memoryWait is a connection that is waiting for memory.
type memoryWait struct {
	c       *Conn
	bytes   int       // additional bytes needed
	size    int       // size of the whole request
	granted chan bool // receives false if the connection closes first
}

// add charges n bytes that are already allocated, regardless of the limit.
func (m *memory) add(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.addLocked(n)
}

func (m *memory) addLocked(n int) { m.peak = max(m.peak, m.used.Add(int64(n))) }

// release frees n charged bytes and grants them to waiting connections.
func (m *memory) release(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.used.Add(-int64(n))
	m.grantLocked()
}

// freeLocked reports whether n more bytes are available and no connection is waiting.
func (m *memory) freeLocked(n int) bool {
	return len(m.waits) == 0 && (m.max == 0 || m.used.Load()+int64(n) <= m.max)
}

// tryAcquire charges n bytes if they are available without waiting.
func (m *memory) tryAcquire(n int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.freeLocked(n) {
		return false
	}
	m.addLocked(n)
	return true
}

// acquire waits until n bytes are available for a request of the given size, and charges them. It returns false if the
// connection closes first.
func (m *memory) acquire(c *Conn, n, size int) bool {
	m.mu.Lock()
	if m.overdraft == c || m.freeLocked(n) {
		defer m.mu.Unlock()
		m.addLocked(n)
		return true
	}
	w := &memoryWait{c: c, bytes: n, size: size, granted: make(chan bool, 1)}
	at := slices.IndexFunc(m.waits, func(other *memoryWait) bool { return other.size > size })
	if at < 0 {
		at = len(m.waits)
	}
	m.waits = slices.Insert(m.waits, at, w)
	m.grantLocked()
	m.mu.Unlock()

	c.memoryWaitSince.CompareAndSwap(0, c.srv.now().UnixMilli())
	if c.closing.Load() || c.srv.draining.Load() {
		m.cancel(c)
	}
	return <-w.granted
}

// grantLocked grants the available memory to waiting connections, and lets one connection exceed the limit.
func (m *memory) grantLocked() {
	for len(m.waits) > 0 {
		w := m.waits[0]
		if m.used.Load()+int64(w.bytes) > m.max {
			if m.overdraft != nil {
				return
			}
			m.overdraft = w.c
		}
		m.waits = slices.Delete(m.waits, 0, 1)
		m.addLocked(w.bytes)
		w.granted <- true
	}
}

// requestDone is called when a request on c completes. If c was allowed to exceed the limit, that permission passes to
// another connection.
func (m *memory) requestDone(c *Conn) {
	if c.memoryWaitSince.Load() == 0 {
		return
	}
	c.memoryWaitSince.Store(0)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.overdraft == c {
		m.overdraft = nil
		m.grantLocked()
	}
}

// cancel aborts a connection's wait for memory.
func (m *memory) cancel(c *Conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.IndexFunc(m.waits, func(w *memoryWait) bool { return w.c == c }); i >= 0 {
		m.waits[i].granted <- false
		m.waits = slices.Delete(m.waits, i, i+1)
		m.grantLocked()
	}
}

// contended reports whether any connection is waiting for memory.
func (m *memory) contended() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.waits) > 0
}

// underPressure reports whether more than half of the memory is used.
func (m *memory) underPressure() bool { return m.max > 0 && m.used.Load() > m.max/2 }
