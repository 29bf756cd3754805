// Package ratelimit provides the rate limiter used by all throttles in brolga.
//
// It is the token bucket of golang.org/x/time/rate with an injected clock and one addition: work is charged after it is
// done, and may exceed the burst size. The size of a fetch response or record batch is not known in advance and cannot
// be split, so the limiter goes into debt and the caller pauses until the debt is repaid.
package ratelimit

import (
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// Unlimited is the rate that disables a limiter, as does any higher rate. It is the default of
// Kafka's throttle settings, Long.MAX_VALUE.
const Unlimited = float64(math.MaxInt64)

// maxBurst keeps the burst size within an int.
const maxBurst = math.MaxInt >> 1

// Limiter limits the units (bytes, connections, records) per second. In any period, callers that
// observe its delays use at most rate × (period + window) units, plus one charge per caller.
// It never blocks, and is safe for concurrent use.
type Limiter struct {
	now    func() time.Time
	window time.Duration

	mu        sync.Mutex // orders clock reads and makes Take atomic
	perSecond float64
	bucket    *rate.Limiter // nil if unlimited
}

// New returns a limiter with a full burst. The burst size is what the rate allows within window,
// and at least 1. A rate of 0 allows nothing beyond that. The clock may be set back.
func New(now func() time.Time, perSecond float64, window time.Duration) *Limiter {
	l := &Limiter{now: now, window: window, perSecond: Unlimited}
	l.SetRate(perSecond)
	return l
}

// SetRate changes the rate. A debt remains and is paid at the new rate, unless that is Unlimited.
func (l *Limiter) SetRate(perSecond float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if perSecond == l.perSecond {
		return
	}
	l.perSecond = perSecond

	limit := rate.Limit(max(perSecond, 0))
	burst := int(min(max(perSecond*l.window.Seconds(), 1), maxBurst))
	switch {
	case perSecond >= Unlimited:
		l.bucket = nil
	case l.bucket == nil:
		l.bucket = rate.NewLimiter(limit, burst)
	default:
		now := l.now()
		l.bucket.SetLimitAt(now, limit)
		l.bucket.SetBurstAt(now, burst)
	}
}

// Take charges n units and returns how long the caller must pause before it uses more: 0 within
// the burst, and math.MaxInt64 for a debt at a rate of 0.
func (l *Limiter) Take(n int) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bucket == nil {
		return 0
	}

	now := l.now()
	if burst := l.bucket.Burst(); n > burst {
		// The bucket rejects reservations above its size. No time passes while it is larger, so it
		// gains no tokens.
		l.bucket.SetBurstAt(now, n)
		defer l.bucket.SetBurstAt(now, burst)
	}
	return l.bucket.ReserveN(now, n).DelayFrom(now)
}

// Delay returns the time until the debt is paid, as Take does, without charging anything.
func (l *Limiter) Delay() time.Duration { return l.Take(0) }

// Allow charges one unit and returns true if that is possible without a debt.
func (l *Limiter) Allow() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bucket == nil {
		return true
	}

	now := l.now()
	l.bucket.ReserveN(now, 0) // a rejection alone would not record that the clock was set back
	return l.bucket.AllowN(now, 1)
}

// Available returns how many units can be charged now without a debt; math.MaxInt if unlimited.
func (l *Limiter) Available() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bucket == nil {
		return math.MaxInt
	}
	return int(max(l.bucket.TokensAt(l.now()), 0))
}
