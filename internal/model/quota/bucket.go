package quota

import (
	"math"
	"slices"
)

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

// length is the quota window, after which usage expires.
func (w *window) length() float64 { return w.burst + w.sample }

// bucket is a leaky bucket that holds the usage of the clients that share a quota.
//
// Kafka throttles a client if its average rate over the last samples, and over at least all but one of them, exceeds the
// quota. A burst is therefore an advance on the following seconds and not an extra allowance. A bucket does the same:
// a busy period starts with the first charge to an empty bucket, and the usage in the period may be at most
// rate × max(burst, length of the period). The throttle time is the excess divided by the rate, as in Kafka. The period
// lasts for as long as the client is being throttled, so a sustained load runs at an even rate instead of in bursts.
//
// As in Kafka, usage expires with the quota window, even if it has not been paid for; see expire.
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

	// samples has the usage that has not expired, oldest first.
	samples []sample
	// forgiven is set from the expiry of a debt until the next throttle time or busy period.
	forgiven bool

	lastUsed       float64 // by a client; advance also runs for sweeps and changes of the quota
	throttledUntil float64 // end of the latest throttle time, or 0

	used, throttles, throttleTime slidingSum // units charged, number of throttle times and their total, for Usage
	waited                        slidingSum // time during which any of the clients was throttled, over ThrottlePeriod
}

// sample is the usage in one interval of quota.window.size.seconds.
type sample struct {
	last  float64 // time of the latest charge
	units float64
}

// advance drains the bucket until now.
func (b *bucket) advance(w *window, now float64) {
	// Throttle times are counted as they pass, because those of several connections overlap.
	period := ThrottlePeriod.Seconds()
	if waited := min(now, b.throttledUntil) - max(b.updated, now-period); waited > 0 {
		b.waited.add(period, now, waited)
	}

	elapsed := now - b.updated
	b.backlog -= elapsed
	b.joined = max(b.joined-elapsed/w.span(), 0)
	b.updated = now

	// An empty bucket ends the busy period, but not before busyUntil: until then, a client that has waited too long keeps the credit
	// for that. A token bucket gives no such credit.
	if b.backlog <= 0 && (w.refills || now >= b.busyUntil) {
		b.backlog = 0
		b.started = now
		b.forgiven = false
	}
}

// expire forgives the debt from before the quota window. The connections that ran it up stay muted, but it delays no others.
// A token bucket keeps its debt, as in Kafka.
func (b *bucket) expire(w *window) {
	b.samples = slices.DeleteFunc(b.samples, func(s sample) bool { return b.updated-s.last >= w.length() })

	if unexpired := b.unexpired(); !w.refills && throttleDuration(b.backlog-unexpired) > 0 {
		b.backlog, b.forgiven = unexpired, true
		// The time that those connections still wait must not turn into credit.
		b.busyUntil = min(b.busyUntil, b.updated+w.sample)
	}
}

// unexpired returns the usage in the quota window, as the time that it takes to drain.
func (b *bucket) unexpired() float64 {
	var units float64
	for _, s := range b.samples {
		units += s.units
	}
	return units / b.rate
}

// debt returns the throttle time, or the negated time's worth of quota that is still available.
func (b *bucket) debt(w *window) float64 {
	if w.refills {
		return b.backlog - w.burst
	}

	// A client within its quota does not inherit the busy period of a forgiven debt. One above it continues at an even rate.
	if b.forgiven && b.unexpired() <= w.burst {
		return b.unexpired() - w.burst
	}

	// A burst is an advance on the first seconds of the busy period, so the allowance shrinks as they pass.
	return b.backlog - max(w.burst-(b.updated-b.started), 0)
}

// add records usage.
func (b *bucket) add(w *window, units float64) {
	b.backlog = min(b.backlog+units/b.rate, maxBacklog)
	b.used.add(w.span(), b.updated, units)

	// A charge in the same interval as the previous one is merged into its sample.
	if last := len(b.samples) - 1; last >= 0 && int64(b.samples[last].last/w.sample) == int64(b.updated/w.sample) {
		units += b.samples[last].units
		b.samples = b.samples[:last]
	}
	b.samples = append(b.samples, sample{last: b.updated, units: units})
}

// maxBacklog is the longest throttle time that a response can express.
const maxBacklog = math.MaxInt32 / 1000

// recordThrottle records that a client has to wait.
func (b *bucket) recordThrottle(w *window, wait float64) {
	b.throttledUntil = max(b.throttledUntil, b.updated+wait)
	// The period outlasts the wait by one sample, so that the client's next request continues it instead of getting a new burst.
	b.busyUntil = max(b.busyUntil, b.updated+wait+w.sample)
	b.forgiven = false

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
	b.rate = rate
	b.busyUntil = 0
	b.throttledUntil = min(b.throttledUntil, b.updated+b.backlog)
}

// slidingSum estimates a sum over a sliding window from the sums of two consecutive fixed windows.
type slidingSum struct {
	index             float64 // number of the current fixed window
	current, previous float64
}

// roll advances the fixed windows to now.
func (s *slidingSum) roll(span, now float64) {
	switch index := math.Floor(now / span); index - s.index {
	case 0: // still in the current window
	case 1:
		*s = slidingSum{index: index, previous: s.current}
	default:
		*s = slidingSum{index: index}
	}
}

func (s *slidingSum) add(span, now, value float64) {
	s.roll(span, now)
	s.current += value
}

// sum returns the estimate for the last span.
func (s *slidingSum) sum(span, now float64) float64 {
	s.roll(span, now)
	return s.current + s.previous*(s.index+1-now/span)
}
