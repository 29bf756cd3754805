package mirror

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
)

const (
	// throttleWindow is the period over which the rate is measured. A throttled fetch asks for at most that much data.
	throttleWindow = 250 * time.Millisecond
	// grantLife is how long a share from the coordinator applies.
	grantLife = 5 * time.Second
	// idleShare is the part of a throttle that is divided among all brokers, even those that copy nothing.
	idleShare = 0.03
)

// throttle limits a broker to its share of a mirror's rate. It is safe for concurrent use.
type throttle struct {
	sched   sched.Scheduler
	limiter *ratelimit.Limiter

	mu   sync.Mutex
	rate int64 // of the whole mirror, in bytes per second; 0 means no limit
	// fallback is the broker's share of the partitions, which applies without a recent grant.
	fallback, granted    float64
	grantedAt, limitedAt time.Time
	bytes                int64
}

func newThrottle(s sched.Scheduler) *throttle {
	return &throttle{sched: s, limiter: ratelimit.New(s.Now, ratelimit.Unlimited, throttleWindow)}
}

func (t *throttle) configure(rate int64, fallback float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rate, t.fallback = rate, fallback
}

func (t *throttle) grant(share float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.granted, t.grantedAt = share, t.sched.Now()
}

// admit returns how long to wait before a fetch, and its size. Small fetches spread the load evenly.
func (t *throttle) admit(maxBytes int32) (time.Duration, int32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rate == 0 {
		t.limiter.SetRate(ratelimit.Unlimited)
		return 0, maxBytes
	}

	share := t.fallback
	if t.sched.Since(t.grantedAt) < grantLife {
		share = t.granted
	}
	rate := float64(t.rate) * share
	t.limiter.SetRate(rate)

	delay := t.limiter.Delay()
	if delay > 0 {
		t.limitedAt = t.sched.Now()
	}
	return delay, int32(max(1, min(float64(maxBytes), rate*throttleWindow.Seconds())))
}

func (t *throttle) charge(bytes int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.bytes += int64(bytes)
	t.limiter.Take(bytes)
}

// usage returns the bytes charged so far, and whether the throttle has just delayed a fetch.
func (t *throttle) usage() (bytes int64, limited bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.bytes, t.sched.Since(t.limitedAt) < 2*throttleWindow
}

// divide returns max-min fair shares that add up to 1. Demands are fractions of the rate.
func divide(demands []float64) []float64 {
	n := float64(len(demands))
	order, shares := make([]int, len(demands)), make([]float64, len(demands))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(demands[a], demands[b]) })

	// The smallest demands are served first, so that what they leave of an equal share goes to the larger ones.
	left := 1 - idleShare
	for served, i := range order {
		shares[i] = min(demands[i], left/(n-float64(served)))
		left -= shares[i]
	}

	for i := range shares {
		shares[i] += (left + idleShare) / n
	}
	return shares
}
