// Package fair divides a limited resource among its users, so that none of them can hold all of it. The resource can be memory, slots
// or a node's budget for stored state.
package fair

import (
	"context"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
)

// Semaphore is a weighted semaphore of which each owner can hold only a share. It is safe for concurrent use.
type Semaphore[Owner comparable] struct {
	total    *semaphore.Weighted
	perOwner int64
	used     atomic.Int64

	mu     sync.Mutex
	shares map[Owner]*share // only owners that hold something or are waiting
}

// share limits what one owner holds.
type share struct {
	free   *semaphore.Weighted
	wanted int64 // held or waited for; guarded by Semaphore.mu
}

// NewSemaphore returns a semaphore of total units, of which one owner can hold perOwner.
func NewSemaphore[Owner comparable](total, perOwner int64) *Semaphore[Owner] {
	return &Semaphore[Owner]{total: semaphore.NewWeighted(total), perOwner: perOwner, shares: map[Owner]*share{}}
}

// addWanted adds n, which may be negative, to the units that an owner holds or waits for, and returns its share.
func (s *Semaphore[Owner]) addWanted(owner Owner, n int64) *semaphore.Weighted {
	s.mu.Lock()
	defer s.mu.Unlock()

	own := s.shares[owner]
	if own == nil {
		own = &share{free: semaphore.NewWeighted(s.perOwner)}
		s.shares[owner] = own
	}

	own.wanted += n
	if own.wanted == 0 {
		delete(s.shares, owner)
	}
	return own.free
}

// Acquire waits until n units are available to an owner, or returns the context's error.
func (s *Semaphore[Owner]) Acquire(ctx context.Context, owner Owner, n int64) error {
	if !s.acquire(owner, n, func(w *semaphore.Weighted) bool { return w.Acquire(ctx, n) == nil }) {
		return ctx.Err()
	}
	return nil
}

// TryAcquire is like Acquire, but returns false instead of waiting.
func (s *Semaphore[Owner]) TryAcquire(owner Owner, n int64) bool {
	return s.acquire(owner, n, func(w *semaphore.Weighted) bool { return w.TryAcquire(n) })
}

// acquire takes n units from both the owner's share and the total, or from neither.
func (s *Semaphore[Owner]) acquire(owner Owner, n int64, take func(*semaphore.Weighted) bool) bool {
	// The share comes first, so that an owner's backlog is not queued ahead of other owners.
	own := s.addWanted(owner, n)
	if !take(own) {
		s.addWanted(owner, -n)
		return false
	}
	if !take(s.total) {
		own.Release(n)
		s.addWanted(owner, -n)
		return false
	}

	s.used.Add(n)
	return true
}

// Release returns n of the units that an owner holds.
func (s *Semaphore[Owner]) Release(owner Owner, n int64) {
	s.used.Add(-n)
	s.total.Release(n)
	s.addWanted(owner, -n).Release(n)
}

// Used returns the units that all owners hold.
func (s *Semaphore[Owner]) Used() int64 { return s.used.Load() }

// Room returns how much an owner may add to a capacity that is held indefinitely, such as storage, given what all owners and what
// this one use. An owner gets half of what the others have left, so even several owners leave room for the next.
func Room[N int | int64](capacity, used, own N) N { return (capacity - used - own) / 2 }
