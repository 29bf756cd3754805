package quota

import (
	"maps"
	"strings"
	"sync"
	"time"
)

const (
	// maxBuckets limits the buckets of one kind, apart from one overflow bucket per configured entity.
	maxBuckets = 20_000
	// keepIdle is the time in seconds for which an unused bucket is kept, so that its usage remains visible.
	keepIdle = 600
	// Overflow is the name of the users or client IDs that share a bucket because maxBuckets was reached.
	Overflow = "(other)"
)

// bucketKey identifies the clients that share a quota. A component that the quota's entity lacks is empty.
type bucketKey struct{ user, client string }

// pool holds the buckets of one kind of quota.
type pool struct {
	window
	epoch time.Time // the origin of the times of its buckets

	mu        sync.Mutex
	buckets   map[bucketKey]*bucket
	swept     float64 // time of the last sweep
	throttles int64   // number of throttle times since the start
}

func (p *pool) now() float64 { return time.Since(p.epoch).Seconds() }

// lockBucket locks the pool and returns the up-to-date bucket of a limit. The caller must unlock mu.
func (p *pool) lockBucket(limit *Limit) *bucket {
	p.mu.Lock()
	now := p.now()
	b := p.buckets[limit.key]
	if b == nil {
		b = p.createLocked(limit, now)
	}

	b.advance(&p.window, now)
	if b.rule != limit.rule || b.rate != limit.rate { // another entity now applies to these clients, or its quota has changed
		b.rule = limit.rule.clone()
		b.setRate(limit.rate)
	}

	// Sweeps do not expire debts: a scrape of the metrics would end the busy period of a client that is waiting.
	b.expire(&p.window)
	b.lastUsed = now
	return b
}

// clone detaches the names from the request that they came from.
func (e entity) clone() entity {
	e.user, e.client = strings.Clone(e.user), strings.Clone(e.client)
	return e
}

// createLocked adds a bucket. If the pool is full of buckets that are in use, the clients that match the same default
// entity share one, so that inventing client IDs can neither exhaust the memory nor erase a debt.
func (p *pool) createLocked(limit *Limit, now float64) *bucket {
	// A sweep visits every bucket, so even a full pool is swept here at most once a second.
	sinceSweep := now - p.swept
	if sinceSweep >= keepIdle || (sinceSweep >= 1 && len(p.buckets) >= maxBuckets) {
		p.sweepLocked(now)
	}

	key := limit.key
	if len(p.buckets) >= maxBuckets {
		if limit.rule.userMatch == byDefault {
			key.user = Overflow
		}
		if limit.rule.clientMatch == byDefault {
			key.client = Overflow
		}
		if b := p.buckets[key]; b != nil {
			return b
		}
	}

	if p.buckets == nil {
		p.buckets = map[bucketKey]*bucket{}
	}
	b := &bucket{rule: limit.rule.clone(), rate: limit.rate, updated: now, started: now}
	// The names may point into a request, which the pool must not keep in memory.
	p.buckets[bucketKey{user: strings.Clone(key.user), client: strings.Clone(key.client)}] = b
	return b
}

// sweepLocked removes empty buckets: those that have not been used for keepIdle, or all if the pool is full. A new bucket
// behaves like an empty one.
func (p *pool) sweepLocked(now float64) {
	full := len(p.buckets) >= maxBuckets
	p.swept = now
	maps.DeleteFunc(p.buckets, func(_ bucketKey, b *bucket) bool {
		b.advance(&p.window, now)
		empty := b.backlog <= 0 && now >= b.busyUntil
		idle := now-b.lastUsed >= keepIdle
		return empty && (full || idle)
	})
}

// update applies changed quotas to the existing buckets, and removes those whose quota was deleted.
func (p *pool) update(rates map[entity]float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()

	maps.DeleteFunc(p.buckets, func(_ bucketKey, b *bucket) bool {
		rate, ok := rates[b.rule]
		if !ok || isUnlimited(rate) {
			return true
		}
		b.advance(&p.window, now)
		b.setRate(rate)
		return false
	})
	if len(p.buckets) == 0 {
		p.buckets = nil // a map keeps its memory when it is emptied
	}
}

// throttleLocked records a throttle time in seconds and returns it in whole milliseconds. It returns 0 for a negative time.
func (p *pool) throttleLocked(b *bucket, wait float64) time.Duration {
	d := throttleDuration(wait)
	if d > 0 {
		p.throttles++
		b.recordThrottle(&p.window, wait)
	}
	return d
}

// throttleDuration converts a throttle time in seconds to whole milliseconds, between 0 and maxBacklog.
func throttleDuration(seconds float64) time.Duration {
	return time.Duration(min(max(seconds, 0), maxBacklog) * float64(time.Second)).Round(time.Millisecond)
}
