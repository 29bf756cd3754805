package messages

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// throttle limits a loop to a number of iterations per second.
type throttle struct {
	env     *process.Env
	limiter *ratelimit.Limiter
}

const (
	// shortestPause is the minimum sleep time. Shorter pauses are accumulated, because timers are imprecise.
	shortestPause = 2 * time.Millisecond
	// catchUpWindow is long because Kafka's tools limit the average rate since startup, so they send at full speed
	// after a stall.
	catchUpWindow = 24 * time.Hour
)

// newThrottle returns a throttle. A negative rate means no limit.
func newThrottle(env *process.Env, perSecond float64) *throttle {
	if perSecond < 0 {
		perSecond = ratelimit.Unlimited
	}
	limiter := ratelimit.New(env.Now, perSecond, catchUpWindow)
	limiter.Take(limiter.Available() - 1) // no initial burst
	return &throttle{env: env, limiter: limiter}
}

// wait counts an iteration and sleeps if the loop is ahead of the rate, indefinitely if the rate is zero. A signal
// interrupts the wait and stops the tool.
func (t *throttle) wait() error {
	delay := t.limiter.Take(1)
	if delay >= shortestPause && sched.Sleep(t.env.UntilStopped(), delay) != nil {
		return t.env.Stopped()
	}
	return nil
}
