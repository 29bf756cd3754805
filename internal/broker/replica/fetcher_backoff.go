package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// backoff implements exponential backoff. The first retries are quick, because most failures are caused by a role
// change that one of the two brokers has not seen yet.
type backoff struct {
	max      time.Duration
	attempts int
	until    time.Time

	// These fields describe the current series of failures of a partition; see warnIfLasting.
	since  time.Time
	code   wire.ErrorCode // the leader's last error, or wire.None if the failure was local
	warned bool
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

func (b *backoff) reset() { *b = backoff{max: b.max} }

func (b *backoff) expired() bool { return b.attempts == 0 || !time.Now().Before(b.until) }

// left returns the time until the next attempt.
func (b *backoff) left() time.Duration {
	if b.attempts == 0 {
		return 0
	}
	return max(time.Until(b.until), 0)
}
