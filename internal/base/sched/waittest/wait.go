// Package waittest lets tests and benchmarks wait for a condition that nothing signals. It also works in a synctest bubble.
package waittest

import (
	"context"
	"fmt"
	"time"
)

// Timeout is how long a test waits for something that must happen. It only turns a hang into a failure, so it is far
// longer than a slow machine needs.
const Timeout = 2 * time.Minute

// T is the part of testing.TB that this package uses.
type T interface {
	Helper()
	Fatal(args ...any)
}

// Poll calls cond, pausing for interval between calls, until it returns nil. If limit expires or ctx ends first, the
// returned error wraps the last result.
func Poll(ctx context.Context, limit, interval time.Duration, cond func() error) error {
	deadline := time.Now().Add(limit)
	for {
		err := cond()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timed out after %v: %w", limit, err)
		}

		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		case <-time.After(interval):
		}
	}
}

// defaultInterval is the pause between the calls of a condition that is cheap to check.
const defaultInterval = 20 * time.Millisecond

// Eventually calls cond until it returns nil. If that takes longer than Timeout, it fails the test with the last error.
func Eventually(t T, cond func() error) {
	t.Helper()
	Within(t, Timeout, cond)
}

// EventuallyEvery is Eventually with a given pause between calls, for a condition that is expensive to check.
func EventuallyEvery(t T, interval time.Duration, cond func() error) {
	t.Helper()
	WithinEvery(t, Timeout, interval, cond)
}

// Within calls cond until it returns nil, and fails the test if that takes longer than limit. Use it where the time is the
// assertion, for example to show that something happens before a timer would cause it anyway. Its only other use is for work
// that can take longer than Timeout, such as that of a large Java application.
func Within(t T, limit time.Duration, cond func() error) {
	t.Helper()
	WithinEvery(t, limit, defaultInterval, cond)
}

// WithinEvery is Within with a given pause between calls.
func WithinEvery(t T, limit, interval time.Duration, cond func() error) {
	t.Helper()
	// The test's context is not used, because it is already canceled when cleanup functions run.
	if err := Poll(context.Background(), limit, interval, cond); err != nil {
		t.Fatal(err)
	}
}

// Until is Eventually for a boolean condition, which what describes.
func Until(t T, what string, cond func() bool) {
	t.Helper()
	unmet := fmt.Errorf("still waiting until %s", what)
	Eventually(t, func() error {
		if cond() {
			return nil
		}
		return unmet
	})
}
