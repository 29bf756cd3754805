package messages

import (
	"time"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// throttle limits a loop to a number of iterations per second. It combines short pauses into
// longer ones, because timers are not precise.
type throttle struct {
	env       *process.Env
	perSecond float64 // negative means no limit
	start     time.Time
	deficit   time.Duration
}

const shortestPause = 2 * time.Millisecond

func newThrottle(env *process.Env, perSecond float64) *throttle {
	return &throttle{env: env, perSecond: perSecond, start: env.Now()}
}

// ahead reports whether there have been more iterations than allowed so far.
func (t *throttle) ahead(done int64, now time.Time) bool {
	if t.perSecond < 0 {
		return false
	}
	elapsed := now.Sub(t.start).Seconds()
	return elapsed > 0 && float64(done)/elapsed > t.perSecond
}

// wait pauses for the duration of one iteration, or forever if the limit is zero. A signal
// ends the wait and the tool.
func (t *throttle) wait() error {
	stopped := t.env.UntilStopped()
	if t.perSecond == 0 {
		<-stopped.Done()
		return t.env.Stopped()
	}
	t.deficit += time.Duration(float64(time.Second) / t.perSecond)
	if t.deficit < shortestPause {
		return nil
	}
	before := t.env.Now()
	timer := time.NewTimer(t.deficit)
	defer timer.Stop()
	select {
	case <-stopped.Done():
		return t.env.Stopped()
	case <-timer.C:
	}
	t.deficit -= t.env.Now().Sub(before)
	return nil
}
