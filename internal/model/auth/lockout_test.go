package auth

import (
	"context"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLockoutCountsConcurrentAttempts(t *testing.T) {
	for failed, want := range map[bool]int32{true: MaxUserLoginAttempts, false: 200} {
		synctest.Test(t, func(t *testing.T) {
			l := NewLockout(time.Now)
			var checked atomic.Int32
			var all sync.WaitGroup
			release := make(chan struct{})
			for i := range 200 {
				all.Go(func() {
					if end := l.Begin(context.Background(), "admin", host(i)); end != nil {
						checked.Add(1)
						<-release
						end(!failed, nil)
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
	for i := range MaxUserLoginAttempts {
		try(l, "admin", i, false)
	}
	for i := range 2 * maxLockoutKeys {
		try(l, strconv.Itoa(i), i, false)
	}
	if try(l, "admin", 50_000, true) || len(l.byKey) > maxLockoutKeys+1 {
		t.Errorf("admin is unlocked, or %d names are kept", len(l.byKey))
	}
	now = now.Add(attemptWindow)
	if !try(l, "admin", 0, true) {
		t.Error("the lock does not expire")
	}
}

func host(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}) }

// try reports whether a password from the host with a number is checked.
func try(l *Lockout, user string, from int, correct bool) bool {
	end := l.Begin(context.Background(), user, host(from))
	if end != nil {
		end(correct, nil)
	}
	return end != nil
}

func TestGuessesDoNotLockOutApplications(t *testing.T) {
	l := NewLockout(func() time.Time { return time.Time{} })
	guess := func(user string, from, want int) {
		t.Helper()
		checked := 0
		for checked < 100 && try(l, user, from, false) {
			checked++
		}
		if checked != want {
			t.Errorf("%d guesses for %s from host %d were checked, want %d", checked, user, from, want)
		}
	}
	guess("app", 1, MaxLoginAttempts)
	guess("other", 1, 0)
	if !try(l, "app", 0, true) {
		t.Error("one address has prevented the first login from another")
	}
	guess("app", 2, MaxLoginAttempts)
	guess("app", 3, MaxLoginAttempts)
	guess("app", 4, 0)
	guess("other", 0, MaxLoginAttempts)
	if !try(l, "app", 0, true) {
		t.Error("the application is locked out at its own address")
	}
	guess("app", 0, MaxLoginAttempts)
}
