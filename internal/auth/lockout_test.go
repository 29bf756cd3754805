package auth

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLockoutCountsConcurrentAttempts(t *testing.T) {
	for failed, want := range map[bool]int32{true: MaxLoginAttempts, false: 200} {
		synctest.Test(t, func(t *testing.T) {
			l := NewLockout(time.Now)
			var checked atomic.Int32
			var all sync.WaitGroup
			release := make(chan struct{})
			for i := range 200 {
				all.Go(func() {
					if address := strconv.Itoa(i); l.Begin("admin", address) {
						checked.Add(1)
						<-release
						l.End(failed, "admin", address)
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
	l := NewLockout(func() time.Time { return now })
	for l.Begin("admin") {
		l.End(true, "admin")
	}
	for i := range 2 * maxLockoutKeys {
		l.Begin(strconv.Itoa(i))
		l.End(true, strconv.Itoa(i))
	}
	if l.Begin("admin") || len(l.byKey) > maxLockoutKeys {
		t.Errorf("admin is unlocked, or %d names are kept", len(l.byKey))
	}
	if now = now.Add(attemptWindow); !l.Begin("admin") {
		t.Error("the lock does not expire")
	}
}
