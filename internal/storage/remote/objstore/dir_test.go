package objstore

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestCloseWaitsForAnAbandonedCallUnlessItHangs(t *testing.T) {
	for call, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			d, began := NewDir(t.TempDir(), 0), time.Now()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			d.do(ctx, "write", "a", 0, func(string) error {
				cancel()
				time.Sleep(call)
				return nil
			})
			must(t, d.Close())
			if got := time.Since(began); got != want {
				t.Errorf("Close took %v, want %v", got, want)
			}
			time.Sleep(call)
		})
	}
}
