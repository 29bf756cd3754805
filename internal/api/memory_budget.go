package api

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/fair"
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
type memoryBudget struct{ *fair.Semaphore[budgetOwner] }

// reservation is memory that a request holds. The zero value holds none.
type reservation struct {
	budget *memoryBudget
	owner  budgetOwner
	bytes  int64
}

func newMemoryBudget() *memoryBudget {
	return &memoryBudget{fair.NewSemaphore[budgetOwner](totalBudget, clientBudget)}
}

// reserve waits until bytes, at most clientBudget, are available to owner. It returns errOverBudget after budgetTimeout.
func (b *memoryBudget) reserve(owner budgetOwner, bytes int64) (reservation, error) {
	if !b.TryAcquire(owner, bytes) {
		ctx, cancel := context.WithTimeout(context.Background(), budgetTimeout)
		defer cancel()
		if b.Acquire(ctx, owner, bytes) != nil {
			return reservation{}, errOverBudget
		}
	}
	return reservation{b, owner, bytes}, nil
}

// shrink reduces the reservation to bytes and returns the excess to the budget.
func (r *reservation) shrink(bytes int64) {
	if excess := r.bytes - bytes; excess > 0 {
		r.budget.Release(r.owner, excess)
		r.bytes = bytes
	}
}

// release returns the reserved memory to the budget. It is idempotent.
func (r *reservation) release() { r.shrink(0) }

// limitWait returns how long a fetch may wait for records. Waiting fetches must not block other large requests for long.
func (r *reservation) limitWait(waitMs int32) int32 {
	if r.bytes > 0 && r.budget.Used() > longPollBudget {
		return min(waitMs, shortPollMs)
	}
	return waitMs
}
