package logdir

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestThrottleHoldsForConcurrentWorkers verifies the rate of a limiter that is shared by several workers, including
// when it changes while they wait.
func TestThrottleHoldsForConcurrentWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const workers, chunk = 3, 5000
		d := &Dirs{cfg: Config{}.withDefaults(), now: func() int64 { return time.Now().UnixMilli() }}
		limiter, cancel := d.newLimiter(0, ioWindow), make(chan struct{})
		var done atomic.Int64
		var running sync.WaitGroup
		for range workers {
			running.Go(func() {
				for d.throttle(limiter, chunk, cancel) {
					done.Add(chunk)
				}
			})
		}
		for _, rate := range []int64{0, 1000, 100_000} {
			limiter.SetRate(float64(rate))
			done.Store(0)
			<-time.After(100 * time.Second)
			if got, want, margin := done.Load(), 100*rate, rate+workers*chunk; got < want-margin || got > want+margin {
				t.Errorf("%d bytes in 100 s at %d per second", got, rate)
			}
		}
		close(cancel)
		running.Wait()
	})
}
