package auth

import (
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Lockout limits failed logins by user name and by address. Attempts in progress count against the limit, so concurrent
// requests cannot test more passwords than sequential ones.
type Lockout struct {
	now func() time.Time

	mu       sync.Mutex
	finished *sync.Cond // signaled when an attempt finishes
	byKey    map[string]*attempts
}

type attempts struct {
	failed  []time.Time
	running int
}

// MaxLoginAttempts is the number of failed logins within a minute that locks out a key.
const MaxLoginAttempts = 10

const (
	attemptWindow  = time.Minute
	maxLockoutKeys = 10_000
)

// NewLockout returns a Lockout that reads the time from now.
func NewLockout(now func() time.Time) *Lockout {
	l := &Lockout{now: now, byKey: map[string]*attempts{}}
	l.finished = sync.NewCond(&l.mu)
	return l
}

// AddressKey returns the lockout key for a client address. IPv6 addresses are grouped by /64 prefix, because one host
// can use the whole prefix.
func AddressKey(addr netip.Addr) string {
	if addr.Is6() {
		addr = netip.PrefixFrom(addr, 64).Masked().Addr()
	}
	return "address " + addr.String()
}

// Begin reserves an attempt for all keys, or returns false if any of them is locked out. It blocks while the attempts
// in progress could reach the limit. If it returns true, the caller must call End.
func (l *Lockout) Begin(keys ...string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		undecided := false
		for _, key := range keys {
			if a := l.byKey[key]; a != nil {
				if l.recent(a) >= MaxLoginAttempts {
					return false
				}
				undecided = undecided || len(a.failed)+a.running >= MaxLoginAttempts
			}
		}
		if !undecided {
			break
		}
		l.finished.Wait()
	}
	l.evict()
	for _, key := range keys {
		if l.byKey[key] == nil {
			l.byKey[key] = &attempts{}
		}
		l.byKey[key].running++
	}
	return true
}

// End records the result of an attempt.
func (l *Lockout) End(failed bool, keys ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, key := range keys {
		a := l.byKey[key]
		a.running--
		if failed {
			a.failed = append(a.failed, l.now())
		}
		if a.running == 0 && len(a.failed) == 0 {
			delete(l.byKey, key)
		}
	}
	l.finished.Broadcast()
}

// recent drops the failures older than attemptWindow and returns the number that remain.
func (l *Lockout) recent(a *attempts) int {
	now := l.now()
	a.failed = slices.DeleteFunc(a.failed, func(at time.Time) bool { return now.Sub(at) >= attemptWindow })
	return len(a.failed)
}

// evict shrinks a full table. Keys with the fewest failures are evicted first, so that a flood of other names cannot
// unlock an account that is under attack.
func (l *Lockout) evict() {
	for failures := 0; len(l.byKey) >= maxLockoutKeys && failures <= MaxLoginAttempts; failures++ {
		for key, a := range l.byKey {
			if a.running == 0 && l.recent(a) <= failures {
				delete(l.byKey, key)
			}
		}
	}
}
