package messages

import (
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// perfStats keeps the latencies of kafka-producer-perf-test, for the whole run and since the
// last report. The client library calls it from several goroutines.
type perfStats struct {
	env      *process.Env
	interval time.Duration
	steady   bool  // only counts records after the warmup
	sampling int64 // one in this many latencies is kept for the percentiles

	mu          sync.Mutex
	start       time.Time
	quiet       bool // the periodic reports have been stopped
	latenciesMs []int
	total       perfWindow
	window      perfWindow
	windowStart time.Time
}

// perfWindow sums up the records that were acknowledged in a period.
type perfWindow struct {
	count, bytes, latencyMs int64
	maxMs                   int64
}

const maxLatencySamples = 500_000

func newPerfStats(env *process.Env, numRecords int64, interval time.Duration, steady bool) *perfStats {
	now := env.Now()
	sampling := numRecords / min(numRecords, maxLatencySamples)
	return &perfStats{
		env:         env,
		interval:    interval,
		steady:      steady,
		sampling:    sampling,
		start:       now,
		windowStart: now,
		latenciesMs: make([]int, 0, numRecords/sampling+1),
	}
}

func (w *perfWindow) add(latencyMs int64, bytes int) {
	w.count++
	w.bytes += int64(bytes)
	w.latencyMs += latencyMs
	w.maxMs = max(w.maxMs, latencyMs)
}

// record adds a record that has been acknowledged.
func (s *perfStats) record(latencyMs int64, bytes int, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.total.count%s.sampling == 0 {
		s.latenciesMs = append(s.latenciesMs, int(latencyMs))
	}
	s.total.add(latencyMs, bytes)
	s.window.add(latencyMs, bytes)

	if now.Sub(s.windowStart) < s.interval {
		return
	}

	if s.steady && s.total.count == s.window.count { // the first window ends
		s.env.Outln("In steady state.")
	}
	if !s.quiet {
		s.printWindowLocked(now)
	}
	s.window, s.windowStart = perfWindow{}, now
}

// stopReports ends the periodic reports when the steady-state statistics take over.
func (s *perfStats) stopReports() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.quiet = true
}

func (s *perfStats) printWindowLocked(now time.Time) {
	perSecond, mbPerSecond := s.window.rates(now.Sub(s.windowStart))
	s.env.Outf("%d records sent, %s records/sec (%s MB/sec), %s ms avg latency, %s ms max latency.\n", s.window.count,
		java.Fixed(perSecond, 1), java.Fixed(mbPerSecond, 2), java.Fixed(s.window.averageMs(), 1), java.Fixed(float64(s.window.maxMs), 1))
	_ = s.env.Flush()
}

func (w *perfWindow) rates(elapsed time.Duration) (perSecond, mbPerSecond float64) {
	ms := float64(elapsed.Milliseconds())
	return 1000 * float64(w.count) / ms, 1000 * float64(w.bytes) / ms / (1 << 20)
}

func (w *perfWindow) averageMs() float64 { return float64(w.latencyMs) / float64(w.count) }

func (s *perfStats) printTotal() {
	s.mu.Lock()
	defer s.mu.Unlock()

	perSecond, mbPerSecond := s.total.rates(s.env.Now().Sub(s.start))
	steady := ""
	if s.steady {
		steady = " steady state"
	}

	slices.Sort(s.latenciesMs)
	s.env.Outf("%d%s records sent, %s records/sec (%s MB/sec), %s ms avg latency, %s ms max latency, %d ms 50th, "+
		"%d ms 95th, %d ms 99th, %d ms 99.9th.\n",
		s.total.count, steady, java.Fixed(perSecond, 6), java.Fixed(mbPerSecond, 2), java.Fixed(s.total.averageMs(), 2),
		java.Fixed(float64(s.total.maxMs), 2),
		s.percentileLocked(0.5), s.percentileLocked(0.95), s.percentileLocked(0.99), s.percentileLocked(0.999))
}

// percentileLocked returns the latency at a fraction below 1 of the samples, which must be sorted.
func (s *perfStats) percentileLocked(p float64) int {
	if len(s.latenciesMs) == 0 {
		return 0
	}
	return s.latenciesMs[int(p*float64(len(s.latenciesMs)))]
}
