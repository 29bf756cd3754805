package metrics

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"time"
)

// A Histogram has four buckets per power of two, from 1 µs to over an hour, so that a quantile
// exceeds the exact value by at most a quarter.
const (
	subBuckets = 4
	octaves    = 32
	buckets    = octaves * subBuckets
)

// windowLength is the minimum time for which an observation contributes to the quantiles. The maximum is twice that,
// plus the scrape interval.
const windowLength = time.Minute

// Histogram records durations. The zero value is ready to use. It replaces Kafka's decaying histograms: count and sum
// are cumulative, and quantiles cover the last one to two minutes.
type Histogram struct {
	sumMicros atomic.Int64
	count     atomic.Int64
	current   [buckets]atomic.Uint32 // cumulative counts, which may wrap around

	mu            sync.Mutex
	atRotation    [buckets]uint32 // values of current at the last rotation
	atWindowStart [buckets]uint32 // values of current at the rotation before that
	rotated       time.Time       // time of the last rotation
}

// Observe records one duration.
func (h *Histogram) Observe(d time.Duration) { h.ObserveN(d, 1) }

// ObserveN records one duration n times.
func (h *Histogram) ObserveN(d time.Duration, n int64) {
	micros := max(0, d.Microseconds())
	h.sumMicros.Add(n * micros)
	h.count.Add(n)
	h.current[bucketOf(uint64(micros))].Add(uint32(n))
}

// Count returns the number of recorded durations.
func (h *Histogram) Count() int64 { return h.count.Load() }

// Sum returns the sum of all durations, each in whole microseconds.
func (h *Histogram) Sum() time.Duration { return time.Duration(h.sumMicros.Load()) * time.Microsecond }

// bucketOf returns the bucket of a number of microseconds.
func bucketOf(micros uint64) int {
	if micros < subBuckets {
		return int(micros)
	}
	octave := bits.Len64(micros) - 3 // the top three bits pick the bucket
	return min(buckets-1, octave*subBuckets+int(micros>>octave))
}

// upperBound returns the largest number of microseconds in a bucket.
func upperBound(bucket int) float64 {
	if bucket < 2*subBuckets {
		return float64(bucket)
	}
	octave := bucket/subBuckets - 1
	return float64((uint64(bucket%subBuckets+subBuckets+1) << octave) - 1)
}

// snapshot is the state of a histogram for a scrape.
type snapshot struct {
	count     int64
	sumMs     float64
	quantiles map[float64]float64 // in milliseconds
}

// quantiles are those of Kafka's histograms.
var quantiles = [...]float64{0.50, 0.75, 0.95, 0.98, 0.99, 0.999}

// snapshot returns the current values, and rotates the window if it has expired.
func (h *Histogram) snapshot(now time.Time) snapshot {
	h.mu.Lock()
	defer h.mu.Unlock()

	var window [buckets]uint32
	var total uint64
	for i := range window {
		window[i] = h.current[i].Load() - h.atWindowStart[i] // unsigned wrap-around gives the right difference
		total += uint64(window[i])
	}

	result := snapshot{
		count:     h.count.Load(),
		sumMs:     float64(h.sumMicros.Load()) / 1000,
		quantiles: make(map[float64]float64, len(quantiles)),
	}
	for _, q := range quantiles {
		result.quantiles[q] = quantile(&window, total, q) / 1000
	}

	h.rotateLocked(now)
	return result
}

// rotateLocked drops observations older than one window, once per window.
func (h *Histogram) rotateLocked(now time.Time) {
	if now.Sub(h.rotated) < windowLength {
		return
	}

	h.rotated = now
	h.atWindowStart = h.atRotation
	for i := range h.atRotation {
		h.atRotation[i] = h.current[i].Load()
	}
}

// quantile returns the upper bound, in microseconds, of the bucket with the q-quantile of
// total observations; 0 if there are none.
func quantile(window *[buckets]uint32, total uint64, q float64) float64 {
	if total == 0 {
		return 0
	}

	rank := max(1, uint64(q*float64(total)+0.5))
	var below uint64
	for i, n := range window {
		below += uint64(n)
		if below >= rank {
			return upperBound(i)
		}
	}
	return upperBound(buckets - 1)
}
