package quota

import "math"

// window describes how usage is measured. All times in this file are in seconds on a monotonic clock.
type window struct {
	// sample is quota.window.size.seconds.
	sample float64
	// burst is how far ahead of its quota an idle client may get.
	burst float64
	// refills selects a plain token bucket, which Kafka uses for controller mutations. See bucket.
	refills bool
}

// span is the period over which the reported rates are averaged.
func (w *window) span() float64 { return max(w.burst, w.sample) }

// bucket is a leaky bucket that holds the usage of the clients that share a quota.
//
// Kafka throttles a client if its average rate over the last samples, and over at least all but one of them, exceeds the
// quota. A burst is therefore an advance on the following seconds and not an extra allowance. A bucket does the same:
// a busy period starts with the first charge to an empty bucket, and the usage in the period may be at most
// rate × max(burst, length of the period). The throttle time is the excess divided by the rate, as in Kafka. The period
// lasts for as long as the client is being throttled, so a sustained load runs at an even rate instead of in bursts.
type bucket struct {
	rule entity  // the entity whose quota applies
	rate float64 // units per second

	// backlog is the time that the bucket needs to drain, as of updated. It is negative if a throttled client has waited
	// longer than necessary.
	backlog, updated float64
	// started is the start of the busy period, which does not end before busyUntil.
	started, busyUntil float64
	// joined is the number of new connections that were recently admitted in debt; see Limit.Join.
	joined float64

	lastUsed       float64
	throttledUntil float64 // end of the latest throttle time, or 0

	used, throttles, throttleTime recent
}

// advance drains the bucket until now.
func (b *bucket) advance(w *window, now float64) {
	elapsed := now - b.updated
	b.backlog -= elapsed
	b.joined = max(b.joined-elapsed/w.span(), 0)
	b.updated = now
	if b.backlog <= 0 && (w.refills || now >= b.busyUntil) {
		b.backlog, b.started = 0, now
	}
}

// debt returns the throttle time, or the negated time's worth of quota that is still available.
func (b *bucket) debt(w *window) float64 {
	if w.refills {
		return b.backlog - w.burst
	}
	return b.backlog - max(w.burst-(b.updated-b.started), 0)
}

// add records usage.
func (b *bucket) add(w *window, units float64) {
	b.backlog = min(b.backlog+units/b.rate, maxBacklog)
	b.used.add(w.span(), b.updated, units)
}

// maxBacklog is the longest throttle time that a response can express.
const maxBacklog = math.MaxInt32 / 1000

// throttled records that a client has to wait.
func (b *bucket) throttled(w *window, wait float64) {
	b.throttledUntil = max(b.throttledUntil, b.updated+wait)
	b.busyUntil = b.throttledUntil + w.sample
	b.throttles.add(w.span(), b.updated, 1)
	b.throttleTime.add(w.span(), b.updated, wait)
}

// setRate changes the quota. A higher quota drains the backlog sooner. A lower one does not extend it, because that usage
// was within the quota at the time.
func (b *bucket) setRate(rate float64) {
	if rate == b.rate {
		return
	}
	b.backlog = max(b.backlog, 0) * min(b.rate/rate, 1)
	b.rate, b.busyUntil, b.throttledUntil = rate, 0, min(b.throttledUntil, b.updated+b.backlog)
}

// recent estimates a sum over a sliding window from the sums of two consecutive fixed windows.
type recent struct {
	index             float64 // number of the current fixed window
	current, previous float64
}

func (r *recent) roll(span, now float64) {
	switch index := math.Floor(now / span); index - r.index {
	case 0:
	case 1:
		*r = recent{index: index, previous: r.current}
	default:
		*r = recent{index: index}
	}
}

func (r *recent) add(span, now, value float64) {
	r.roll(span, now)
	r.current += value
}

// sum returns the estimate for the last span.
func (r *recent) sum(span, now float64) float64 {
	r.roll(span, now)
	return r.current + r.previous*(r.index+1-now/span)
}
