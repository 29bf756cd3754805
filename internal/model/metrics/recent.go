package metrics

import (
	"math"
	"sync"
	"time"
)

// recentSpan is the length of a sample window. As in Kafka, metrics cover one to two windows of 30 s
// (metrics.num.samples, metrics.sample.window.ms).
const recentSpan = 30 * time.Second

// sample summarizes the observations in one window.
type sample struct {
	count, sum, max float64
}

func (s *sample) add(v float64) {
	if s.count == 0 || v > s.max {
		s.max = v
	}
	s.count++
	s.sum += v
}

// samples holds the current and the previous window.
type samples struct {
	mu                sync.Mutex
	began             time.Time // start of the current window
	current, previous sample
	noPrevious        bool // the current window is the first, or follows an idle period
}

// rotateLocked starts the next window when it is due.
func (s *samples) rotateLocked(now time.Time) {
	switch passed := now.Sub(s.began); {
	case s.began.IsZero():
		s.began = now
		s.noPrevious = true
	case passed >= 2*recentSpan:
		s.began = now
		s.current = sample{}
		s.previous = sample{}
		s.noPrevious = true
	case passed >= recentSpan:
		s.began = s.began.Add(recentSpan)
		s.previous = s.current
		s.current = sample{}
		s.noPrevious = false
	}
}

func (s *samples) add(now time.Time, v float64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rotateLocked(now)
	s.current.add(v)
}

// Recent tracks the average and the maximum of the durations in the last 30 to 60 seconds. The zero value is ready to
// use.
type Recent struct{ samples samples }

// Observe records a duration that ended now.
func (r *Recent) Observe(now time.Time, d time.Duration) {
	r.samples.add(now, float64(d)/float64(time.Millisecond))
}

// averageAndMax returns milliseconds; as in Kafka, NaN if nothing was observed.
func (r *Recent) averageAndMax(now time.Time) (average, longest float64) {
	s := &r.samples
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rotateLocked(now)

	count := s.current.count + s.previous.count
	if count == 0 {
		return math.NaN(), math.NaN()
	}

	longest = s.current.max
	if s.current.count == 0 || (s.previous.count > 0 && s.previous.max > longest) {
		longest = s.previous.max
	}
	return (s.current.sum + s.previous.sum) / count, longest
}

// Rate is an amount per second over the last 30 to 60 seconds. The zero value is ready to use.
type Rate struct{ samples samples }

// Add records an amount.
func (r *Rate) Add(now time.Time, n float64) { r.samples.add(now, n) }

// perSecond returns the rate over the time that the windows cover, which counts as at least one second.
func (r *Rate) perSecond(now time.Time) float64 {
	s := &r.samples
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rotateLocked(now)

	passed := now.Sub(s.began)
	if !s.noPrevious {
		passed += recentSpan
	}
	return (s.current.sum + s.previous.sum) / max(1, passed.Seconds())
}
