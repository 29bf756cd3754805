package waittest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

type recorder struct{ failure string }

func (*recorder) Helper()             {}
func (r *recorder) Fatal(args ...any) { r.failure = fmt.Sprint(args...) }

func TestUntilFailsOnlyAfterTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recorder
		begin := time.Now()
		Until(&r, "the last moment", func() bool { return time.Since(begin) >= Timeout })
		if r.failure != "" {
			t.Errorf("failed with %q", r.failure)
		}
		Until(&r, "the topic exists", func() bool { return false })
		if !strings.Contains(r.failure, "the topic exists") {
			t.Errorf("failed with %q, want the description", r.failure)
		}
	})
}

func TestWithinFailsAtItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recorder
		begin := time.Now()
		Within(&r, time.Second, func() error { return io.EOF })
		if took := time.Since(begin); took != time.Second+defaultInterval || !strings.Contains(r.failure, "EOF") {
			t.Errorf("failed with %q after %v, want the last error just after a second", r.failure, took)
		}
	})
}

func TestPollEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := Poll(ctx, time.Hour, time.Hour, func() error { return io.EOF })
	if !errors.Is(err, context.Canceled) || !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the cancellation and the last error", err)
	}
}
