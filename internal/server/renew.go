package server

import (
	"errors"
	"os"
	"time"
)

// A goroutine's stack grows while it processes a request and never shrinks below twice its initial size, which is more
// than all the other memory of an idle connection. A connection that becomes idle therefore gets a new goroutine: the
// sweep wakes the parked one, which starts its successor and exits. The response queue is shrunk at the same time. This
// costs about a microsecond per idle period.

// The freed memory is returned to the OS by the next garbage collection, which in an idle process can be minutes away.
// After many renewals, the sweep therefore requests one through Config.Trim.

// serveActive serves an active connection. It grows the stack to the 8 KiB that nearly all requests need, and keeps enough
// of it in use to prevent shrinking. The garbage collector halves a stack that is less than a quarter full, and each
// connection's next request would then have to grow it again.
func (c *Conn) serveActive() {
	growStack()
	var kept [3 << 9]byte
	keepAlive(kept[:])
	for c.serveNext() {
	}
}

// growStack grows the stack in one step, while there is little on it to copy.
//
//go:noinline
func growStack() {
	var pad [4 << 10]byte // forces the next larger stack size
	keepAlive(pad[:])
}

// keepAlive prevents the compiler from optimizing its argument away.
//
//go:noinline
func keepAlive([]byte) {}

// renewAfterMs is how long a connection must be idle before its goroutine is replaced.
const renewAfterMs = 5_000

// oversized reports whether the connection is idle with a grown stack.
func (c *Conn) oversized(nowMs int64) bool {
	v := c.phase.Load()
	return phase(v&(1<<phaseBits-1)) == phaseParked && nowMs-v>>phaseBits > renewAfterMs && c.used.Load()
}

// renew wakes the connection's goroutine so that it starts a replacement and exits.
func (c *Conn) renew() {
	c.renewing.Store(true)
	c.stopReading()
}

// renewed replaces the goroutine if err was caused by renew.
func (c *Conn) renewed(err error) bool {
	if !errors.Is(err, os.ErrDeadlineExceeded) || c.closing.Load() || c.srv.draining.Load() {
		return false
	}
	if !c.renewing.Swap(false) {
		return false
	}
	c.used.Store(false)
	if q := c.queue.Load(); q != nil {
		q.shrinkIfIdle()
	}
	if err := c.nc.SetReadDeadline(time.Time{}); err != nil {
		return false
	}
	go c.runRequests()
	return true
}

// Memory is trimmed after renewalBurstSize renewals, but not more often than every renewalBurstIntervalMs.
const (
	renewalBurstSize       = 1000
	renewalBurstIntervalMs = 60_000
)

// renewals counts the goroutines replaced since memory was last trimmed.
type renewals struct {
	count  int
	lastMs int64
}

// due adds n renewals and reports whether to trim memory. It waits for a sweep without renewals, so that the replaced
// goroutines have exited.
func (r *renewals) due(n int, nowMs int64) bool {
	r.count += n
	if n > 0 || r.count < renewalBurstSize || nowMs-r.lastMs < renewalBurstIntervalMs {
		return false
	}
	r.count, r.lastMs = 0, nowMs
	return true
}
