package console

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLockoutCountsConcurrentAttempts(t *testing.T) {
	for failed, want := range map[bool]int32{true: maxAttempts, false: 200} {
		synctest.Test(t, func(t *testing.T) {
			l := newLockout(time.Now)
			var checked atomic.Int32
			var all sync.WaitGroup
			release := make(chan struct{})
			for i := range 200 {
				all.Go(func() {
					if address := strconv.Itoa(i); l.begin("admin", address) {
						checked.Add(1)
						<-release
						l.end(failed, "admin", address)
					}
				})
			}
			synctest.Wait()
			close(release)
			all.Wait()
			if got := checked.Load(); got != want {
				t.Errorf("failed=%v: %d passwords were checked, want %d", failed, got, want)
			}
		})
	}
}

func TestLockoutSurvivesAFloodOfNames(t *testing.T) {
	now := time.Now()
	l := newLockout(func() time.Time { return now })
	for l.begin("admin") {
		l.end(true, "admin")
	}
	for i := range 2 * maxLockoutKeys {
		l.begin(strconv.Itoa(i))
		l.end(true, strconv.Itoa(i))
	}
	if l.begin("admin") || len(l.byKey) > maxLockoutKeys {
		t.Errorf("admin is unlocked, or %d names are kept", len(l.byKey))
	}
	if now = now.Add(attemptWindow); !l.begin("admin") {
		t.Error("the lock does not expire")
	}
}
