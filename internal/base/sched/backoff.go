package sched

import "time"

// Backoff computes exponential retry delays: Min, twice that, and so on. No delay exceeds Max. It adds no jitter, and is not
// safe for concurrent use.
type Backoff struct {
	Min, Max time.Duration
	retries  int
}

// Next returns the delay before the next retry, and counts that retry.
func (b *Backoff) Next() time.Duration {
	d := b.Delay(b.retries)
	b.retries++
	return d
}

// Reset makes the next delay Min again. Call it after a success.
func (b *Backoff) Reset() { b.retries = 0 }

// Delay returns the delay that follows the given number of earlier retries, for callers that count them themselves.
func (b Backoff) Delay(retries int) time.Duration {
	retries = max(retries, 0)
	if b.Min > b.Max>>retries { // shifting Min instead could overflow
		return b.Max
	}
	return b.Min << retries
}
