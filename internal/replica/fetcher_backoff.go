package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/sched"
)

// backoff implements exponential backoff. The first retries are quick, because most failures are caused by a role
// change that one of the two brokers has not seen yet.
type backoff struct {
	max      time.Duration
	attempts int
	until    time.Time
}

const firstBackoff = 10 * time.Millisecond

func (b *backoff) fail() {
	wait := sched.Backoff{Min: firstBackoff, Max: max(b.max, firstBackoff)}.Delay(b.attempts)
	b.attempts++
	b.until = time.Now().Add(wait)
}

// pause starts a fixed delay, without increasing the backoff.
func (b *backoff) pause(wait time.Duration) {
	b.attempts, b.until = 1, time.Now().Add(wait)
}

// delay starts a fixed delay and keeps the count of earlier failures.
func (b *backoff) delay(wait time.Duration) {
	b.attempts, b.until = max(b.attempts, 1), time.Now().Add(wait)
}

func (b *backoff) reset() { b.attempts, b.until = 0, time.Time{} }

func (b *backoff) expired() bool { return b.attempts == 0 || !time.Now().Before(b.until) }

// left returns the time until the next attempt.
func (b *backoff) left() time.Duration {
	if b.attempts == 0 {
		return 0
	}
	return max(time.Until(b.until), 0)
}
