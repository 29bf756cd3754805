package quota

import (
	"math"
	"sync/atomic"
	"time"
)

// Limit is the quota that applies to a client. The zero value means that there is none: its methods then charge nothing and
// never throttle. Throttle times are whole milliseconds and fit in an int32.
type Limit struct {
	pool *pool
	key  bucketKey // selects the bucket, which other clients may share
	rule entity    // the entity whose quota this is
	rate float64   // units per second
}

// Applies reports whether the client has a quota.
func (l *Limit) Applies() bool { return l.pool != nil }

// Charge records usage and returns the throttle time.
func (l *Limit) Charge(units int) time.Duration {
	pool := l.pool
	if pool == nil {
		return 0
	}

	bucket := pool.lockBucket(l)
	defer pool.mu.Unlock()
	bucket.add(&pool.window, float64(units))
	return pool.throttleLocked(bucket, bucket.debt(&pool.window))
}

// Record records usage for which the client is not throttled until its next request.
func (l *Limit) Record(units int) {
	if pool := l.pool; pool != nil {
		pool.lockBucket(l).add(&pool.window, float64(units))
		pool.mu.Unlock()
	}
}

// TryCharge records usage if it is within the quota. Otherwise it records nothing and returns the throttle time.
func (l *Limit) TryCharge(units int) time.Duration {
	pool := l.pool
	if pool == nil {
		return 0
	}

	bucket := pool.lockBucket(l)
	defer pool.mu.Unlock()

	// The debt is computed as if the units had been charged.
	wait := pool.throttleLocked(bucket, bucket.debt(&pool.window)+float64(units)/bucket.rate)
	if wait == 0 {
		bucket.add(&pool.window, float64(units))
	}
	return wait
}

// TryChargeAfterWait is like TryCharge for a connection that has waited out throttle times of this total, and may therefore exceed the
// quota. If many have waited at once, they could run up a debt that expires before it is paid. So they wait again while the debt
// is too large, whatever the size of their batches.
func (l *Limit) TryChargeAfterWait(units int, waited time.Duration) time.Duration {
	pool := l.pool
	if pool == nil {
		return 0
	}

	bucket := pool.lockBucket(l)
	defer pool.mu.Unlock()

	// The allowed debt grows with the wait, to at most half of the window, so the connection that has waited longest returns first.
	// A queue would be fair too, but the places of closed connections would be another debt.
	seniority := waited.Seconds() / (waited + time.Minute).Seconds()
	allowed := seniority * pool.length() / 2
	if wait := bucket.debt(&pool.window) - allowed; wait > pool.sample { // shorter waits would make consumers poll the broker
		return pool.throttleLocked(bucket, wait)
	}
	bucket.add(&pool.window, float64(units))
	return 0
}

// ChargeTime records the time spent on a request and returns the throttle time, which is at most one sample (KIP-124). If
// throttle is false, the time only counts against later requests.
func (l *Limit) ChargeTime(took time.Duration, throttle bool) time.Duration {
	pool := l.pool
	if pool == nil {
		return 0
	}

	bucket := pool.lockBucket(l)
	defer pool.mu.Unlock()
	bucket.add(&pool.window, took.Seconds()*100) // in the unit of Request
	if !throttle {
		return 0
	}
	return pool.throttleLocked(bucket, min(bucket.debt(&pool.window), pool.sample))
}

// Allowance returns the number of bytes that a fetch should be limited to, and whether the client is over its quota. It is
// what is left of the burst, but at least a quarter of a sample's worth, so that a throttled consumer makes steady progress.
func (l *Limit) Allowance() (bytes int32, exceeded bool) {
	pool := l.pool
	if pool == nil {
		return math.MaxInt32, false
	}

	bucket := pool.lockBucket(l)
	defer pool.mu.Unlock()
	debt := bucket.debt(&pool.window)
	allowedSeconds := max(-debt, pool.sample/4)
	allowedBytes := min(max(allowedSeconds*bucket.rate, 1), math.MaxInt32)
	return int32(allowedBytes), throttleDuration(debt) > 0
}

// maxJoined is the number of new connections whose first request is processed although the quota is already exceeded. The
// number recovers by one per window.span.
const maxJoined = 16

// Join admits the first Produce request of a connection. A request is normally processed first and paid for afterwards, so a
// client could evade its quota by using a new connection for each. If many connections have done so, Join charges the
// request in advance and returns how long to delay it. If it returns 0, it has charged nothing.
func (l *Limit) Join(units int) time.Duration {
	pool := l.pool
	if pool == nil {
		return 0
	}

	bucket := pool.lockBucket(l)
	defer pool.mu.Unlock()

	if throttleDuration(bucket.debt(&pool.window)) == 0 {
		return 0
	}
	if bucket.joined+1 <= maxJoined {
		bucket.joined++
		return 0
	}

	// The request waits for the whole backlog. It is charged now, so that the next new connection waits for it too.
	wait := pool.throttleLocked(bucket, bucket.backlog)
	bucket.add(&pool.window, float64(units))
	return wait
}

// Mutations charges the partitions that one request creates or deletes (KIP-599). It is safe for concurrent use.
type Mutations struct {
	limit  Limit
	strict bool
	until  atomic.Int64 // end of the throttle time, as a time.Duration since the pool's epoch
}

// Mutations returns the account for one request, or nil if the client has no quota. A strict account rejects mutations while
// the quota is exceeded. A permissive one, for clients that do not know THROTTLING_QUOTA_EXCEEDED, only throttles.
func (t *Table) Mutations(user, clientID string, strict bool) *Mutations {
	l := t.Limit(Mutation, user, clientID)
	if !l.Applies() {
		return nil
	}
	return &Mutations{limit: l, strict: strict}
}

// Admit charges the partitions of one topic, and reports whether the mutation may proceed. m may be nil.
func (m *Mutations) Admit(partitions int) bool {
	if m == nil {
		return true
	}

	pool := m.limit.pool
	bucket := pool.lockBucket(&m.limit)
	defer pool.mu.Unlock()

	// A permissive account is charged first, so that the throttle time covers this mutation. A strict one is charged only if there is no
	// debt yet, so it admits a mutation of any size, and then rejects others for as long as that leaves a debt.
	if !m.strict {
		bucket.add(&pool.window, float64(partitions))
	}
	wait := pool.throttleLocked(bucket, bucket.debt(&pool.window))
	switch {
	case wait > 0:
		m.until.Store(int64(time.Since(pool.epoch) + wait))
	case m.strict:
		bucket.add(&pool.window, float64(partitions))
	}
	return wait == 0 || !m.strict
}

// Throttle returns the remaining throttle time of the request. m may be nil.
func (m *Mutations) Throttle() time.Duration {
	if m == nil {
		return 0
	}
	return max(time.Duration(m.until.Load())-time.Since(m.limit.pool.epoch), 0).Round(time.Millisecond)
}
