package replica

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// lockedText is a log destination that a test can read while it is written.
type lockedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *lockedText) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedText) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func TestOnlyLastingFailuresAreLoggedAndInOneMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, false, 1, 2)
		defer l.close()
		var text lockedText
		l.brokers[2].set.log = slog.New(slog.NewTextHandler(&text, nil))
		for round := 1; round <= 2; round++ {
			l.freeze(1) // the leader does not learn about the new topics
			for i := range 50 {
				l.topic(fmt.Sprint("t", round, "-", i), 1, 2)
			}
			warnings := func() int { return strings.Count(text.String(), "Failed to replicate") }
			time.Sleep(quietPeriod - time.Second)
			if warnings() != round-1 {
				t.Fatalf("a short delay was logged: %s", &text)
			}
			time.Sleep(3 * quietPeriod)
			if warnings() != round || strings.Count(text.String(), "count=50") != round {
				t.Fatalf("the log is %s", &text)
			}
			l.thaw(1)
			time.Sleep(quietPeriod)
		}
	})
}
