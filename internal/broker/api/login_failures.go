package api

import (
	"net/netip"
	"sync"
	"time"
)

// loginFailures computes the delay of the response to a failed authentication. It starts at
// connection.failed.authentication.delay.ms and doubles with each further failure from the same address, up to maxFailureDelay.
// This slows down password guessing without delaying valid clients. It is safe for concurrent use.
type loginFailures struct {
	mu   sync.Mutex
	last map[netip.Prefix]failure
}

type failure struct {
	delay time.Duration
	atMs  int64
}

const (
	maxFailureDelay = time.Second
	failureExpiry   = time.Minute // the delay is reset after this long without a failure
	maxFailures     = 10_000      // maximum number of tracked addresses
)

// next records a failure and returns its delay.
func (f *loginFailures) next(from netip.Addr, initialDelay time.Duration, nowMs int64) time.Duration {
	if initialDelay <= 0 {
		return 0
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	prefix := clientNetwork(from)
	last, known := f.last[prefix]
	delay := initialDelay
	if known && nowMs-last.atMs < failureExpiry.Milliseconds() {
		delay = max(initialDelay, min(2*last.delay, maxFailureDelay))
	}

	if !known && len(f.last) >= maxFailures {
		f.forget(nowMs)
	}
	if f.last == nil {
		f.last = make(map[netip.Prefix]failure)
	}
	f.last[prefix] = failure{delay, nowMs}
	return delay
}

// forget evicts expired entries and, if the map is still full, arbitrary ones.
func (f *loginFailures) forget(nowMs int64) {
	for prefix, last := range f.last {
		if nowMs-last.atMs >= failureExpiry.Milliseconds() {
			delete(f.last, prefix)
		}
	}
	for prefix := range f.last {
		if len(f.last) < maxFailures {
			return
		}
		delete(f.last, prefix)
	}
}

// clientNetwork returns the prefix that is treated as one client: a single IPv4 address, or an IPv6 /64, which one host
// typically owns.
func clientNetwork(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	bits := a.BitLen()
	if a.Is6() {
		bits = 64
	}
	p, _ := a.WithZone("").Prefix(bits) // an invalid address has the zero prefix
	return p
}
