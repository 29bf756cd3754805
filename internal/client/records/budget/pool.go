package budget

import (
	"runtime"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Pool is a memory budget, in bytes, shared by requests. It is safe for concurrent use.
type Pool struct {
	bytes      *fair.Semaphore[string]
	user       string
	limit      int64       // for one user
	collecting *sync.Mutex // held while a garbage collection is forced and awaited
}

// New returns a pool of total bytes, of which one user can hold four fifths.
func New(total int64) *Pool {
	limit := total / 5 * 4
	return &Pool{bytes: fair.NewSemaphore[string](total, limit), limit: limit, collecting: new(sync.Mutex)}
}

// For returns a view of the pool that charges a user.
func (p *Pool) For(user string) *Pool {
	view := *p
	view.user = user
	return &view
}

// ErrExhausted is returned, with HTTP status 429, when a pool cannot satisfy a reservation.
var ErrExhausted = failure.TooMany("The console does not have enough memory for this request. Try again later, or request fewer " +
	"partitions, records or subscriptions.")

// Acquire reserves n bytes or returns ErrExhausted. It never blocks.
func (p *Pool) Acquire(n int64) error {
	if !p.bytes.TryAcquire(p.user, n) {
		return ErrExhausted
	}
	return nil
}

// Release returns n bytes to the pool.
func (p *Pool) Release(n int64) { p.bytes.Release(p.user, n) }

// Used returns the number of reserved bytes.
func (p *Pool) Used() int64 { return p.bytes.Used() }

// Buffer returns an empty buffer with a capacity of size bytes. The pool is charged size+overhead bytes until the
// garbage collector frees the buffer, so callers may retain slices of it freely. If the pool is full, Buffer forces a
// garbage collection before returning ErrExhausted.
func (p *Pool) Buffer(size, overhead int64) ([]byte, error) {
	const minSize = 64 // the runtime may combine smaller objects and never run their cleanups
	size = max(size, minSize)
	if err := p.acquireCollecting(size + overhead); err != nil {
		return nil, err
	}

	b := make([]byte, size)
	runtime.AddCleanup(&b[0], p.Release, size+overhead)
	return b[:0], nil
}

// acquireCollecting is Acquire, but forces a garbage collection and waits for released buffers before it gives up. It fails at once
// if n exceeds the limit for one user.
func (p *Pool) acquireCollecting(n int64) error {
	if err := p.Acquire(n); err == nil || n > p.limit {
		return err
	}

	p.collecting.Lock()
	defer p.collecting.Unlock()
	if p.Acquire(n) == nil { // the previous holder's collection may have freed enough
		return nil
	}

	runtime.GC()
	// Cleanups run in the background. The wait also limits how often collections are forced.
	const polls, pause = 100, 5 * time.Millisecond
	for range polls {
		if p.Acquire(n) == nil {
			return nil
		}
		<-time.After(pause)
	}
	return ErrExhausted
}
