package logdir

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
)

const (
	// ioWindow is the burst window for throttled background I/O.
	ioWindow = 300 * time.Millisecond
	// maxThrottlePause is the longest pause before a throttle checks whether its rate has changed.
	maxThrottlePause = 500 * time.Millisecond
)

// newLimiter returns a rate limiter that uses d's clock.
func (d *Dirs) newLimiter(perSecond float64, window time.Duration) *ratelimit.Limiter {
	return ratelimit.New(func() time.Time { return time.UnixMilli(d.now()) }, perSecond, window)
}

// throttle charges bytes to limiter and sleeps until they are within its rate. It returns false if d or the optional
// cancel channel is closed.
func (d *Dirs) throttle(limiter *ratelimit.Limiter, bytes int, cancel <-chan struct{}) bool {
	delay := limiter.Take(bytes)
	// The wait is split into short pauses, so that it ends early if the rate is raised.
	for ; delay > maxThrottlePause; delay = min(delay-maxThrottlePause, limiter.Delay()) {
		if !d.pause(maxThrottlePause, cancel) {
			return false
		}
	}
	return d.pause(delay, cancel)
}

// pause sleeps for delay. It returns false if d or cancel is closed.
func (d *Dirs) pause(delay time.Duration, cancel <-chan struct{}) bool {
	if delay > 0 {
		tick, stop := d.cfg.NewTicker(delay)
		defer stop()
		select {
		case <-d.stop:
		case <-cancel:
		case <-tick:
		}
	}
	return !sched.Closed(d.stop) && !sched.Closed(cancel)
}
