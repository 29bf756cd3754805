package api

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/brolga-io/brolga/internal/auth"
)

const (
	// totalBudget is the memory for the large requests of all clients, in bytes. One client can use clientBudget of it, so a
	// client that stops reading its responses delays only its own requests.
	totalBudget  = 256 << 20
	clientBudget = totalBudget / 2
	// budgetTimeout is how long a request waits for its reservation before its connection is closed.
	budgetTimeout = 30 * time.Second
	// longPollBudget is how much of the budget may be in use for a fetch that holds a reservation to wait longer than
	// shortPollMs for records.
	longPollBudget = totalBudget / 8
	shortPollMs    = 500
)

var errOverBudget = errors.New("timed out waiting for memory: too many large requests are in progress")

// budgetOwner identifies a client by its principal or, if it is anonymous, by its address.
type budgetOwner struct {
	principal auth.Principal
	host      netip.Addr
	forwarded bool // forwarded requests have a separate share, so they never wait for the original request on the same node
}

// memoryBudget limits the memory of large requests, in total and for each client. It is safe for concurrent use.
type memoryBudget struct {
	total *semaphore.Weighted
	used  atomic.Int64 // bytes acquired from total

	mu     sync.Mutex
	shares map[budgetOwner]*clientShare // only clients that hold or are waiting for a reservation
}

// clientShare is one client's part of a memoryBudget.
type clientShare struct {
	budget   *memoryBudget
	owner    budgetOwner
	free     *semaphore.Weighted
	requests int // guarded by budget.mu
}

// reservation is memory that a request holds. The zero value holds none.
type reservation struct {
	share *clientShare
	bytes int64
}

func newMemoryBudget() *memoryBudget {
	return &memoryBudget{total: semaphore.NewWeighted(totalBudget), shares: map[budgetOwner]*clientShare{}}
}

// reserve waits until bytes, at most clientBudget, are available to owner. It returns errOverBudget after budgetTimeout.
func (b *memoryBudget) reserve(owner budgetOwner, bytes int64) (reservation, error) {
	b.mu.Lock()
	share := b.shares[owner]
	if share == nil {
		share = &clientShare{budget: b, owner: owner, free: semaphore.NewWeighted(clientBudget)}
		b.shares[owner] = share
	}
	share.requests++
	b.mu.Unlock()

	// Acquire the client's share first, so that its waiting requests are not queued ahead of those of other clients.
	deadline := time.Now().Add(budgetTimeout)
	if acquireBefore(deadline, share.free, bytes) {
		if acquireBefore(deadline, b.total, bytes) {
			b.used.Add(bytes)
			return reservation{share, bytes}, nil
		}
		share.free.Release(bytes)
	}
	share.endRequest()
	return reservation{}, errOverBudget
}

func acquireBefore(deadline time.Time, s *semaphore.Weighted, n int64) bool {
	if s.TryAcquire(n) {
		return true
	}
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	return s.Acquire(ctx, n) == nil
}

func (s *clientShare) endRequest() {
	s.budget.mu.Lock()
	defer s.budget.mu.Unlock()
	if s.requests--; s.requests == 0 {
		delete(s.budget.shares, s.owner)
	}
}

// shrink reduces the reservation to bytes and returns the excess to the budget.
func (r *reservation) shrink(bytes int64) {
	if excess := r.bytes - bytes; excess > 0 {
		r.share.budget.used.Add(-excess)
		r.share.budget.total.Release(excess)
		r.share.free.Release(excess)
		r.bytes = bytes
	}
}

// release returns the reserved memory to the budget. It is idempotent.
func (r *reservation) release() {
	if r.share != nil {
		r.shrink(0)
		r.share.endRequest()
		r.share = nil
	}
}

// limitWait returns how long a fetch may wait for records. Waiting fetches must not block other large requests for long.
func (r *reservation) limitWait(waitMs int32) int32 {
	if r.share != nil && r.share.budget.used.Load() > longPollBudget {
		return min(waitMs, shortPollMs)
	}
	return waitMs
}
