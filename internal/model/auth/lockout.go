package auth

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Lockout limits failed logins by address and, with a higher limit that one address cannot reach, by user name. A user
// who has logged in from an address has a separate limit there, so failures elsewhere or for other names do not affect
// a running application. Attempts in progress count against the limits, so concurrent requests cannot test more
// passwords than sequential ones.
type Lockout struct {
	now func() time.Time

	mu       sync.Mutex
	finished *sync.Cond // signaled when an attempt finishes or a waiting one is abandoned
	running  int        // attempts in progress, for all keys together
	byKey    map[lockoutKey]*attempts
	known    map[string][]string // by user, the addresses of successful logins, the most recent last
}

// lockoutKey is a user, an address, or a user at an address.
type lockoutKey struct{ user, address string }

func (k lockoutKey) limit() int {
	if k.address == "" {
		return MaxUserLoginAttempts
	}
	return MaxLoginAttempts
}

// attempts holds the recent failures and the attempts in progress of one lockoutKey.
type attempts struct {
	failed  []time.Time
	running int
}

// The numbers of failed logins within a minute that lock out an address, and a user at all new addresses.
const (
	MaxLoginAttempts     = 10
	MaxUserLoginAttempts = 30
)

const (
	attemptWindow  = time.Minute
	maxLockoutKeys = 10_000
	// maxKnownUsers limits the users whose addresses are remembered, and maxKnownAddresses the addresses of each.
	maxKnownUsers     = 2000
	maxKnownAddresses = 256
	maxLockoutName    = 100
	// maxRunningAttempts limits the attempts of all addresses together, because they outlast their connections.
	maxRunningAttempts = 64
)

// NewLockout returns a Lockout that reads the time from now.
func NewLockout(now func() time.Time) *Lockout {
	l := &Lockout{now: now, byKey: map[lockoutKey]*attempts{}, known: map[string][]string{}}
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

// Begin reserves an attempt to log in with a password, or returns nil during a lockout. It blocks while the attempts in
// progress could reach a limit, and returns nil if ctx ends meanwhile. The caller must call end, with an error if the password could
// not be checked.
func (l *Lockout) Begin(ctx context.Context, name string, from netip.Addr) (end func(accepted bool, err error)) {
	l.mu.Lock()
	defer l.mu.Unlock()

	// An attempt always counts for the user and for the address. If the user has logged in from there before, it also counts for the
	// pair, and only the pair's limit applies.
	pair := lockoutKey{user: "user " + name[:min(len(name), maxLockoutName)], address: AddressKey(from)}
	keys := []lockoutKey{{user: pair.user}, {address: pair.address}}
	limiting := keys
	if slices.Contains(l.known[pair.user], pair.address) {
		limiting = []lockoutKey{pair}
		keys = append(keys, pair)
	}
	if !l.reserve(ctx, limiting, keys...) {
		return nil
	}

	return func(accepted bool, err error) {
		l.finish(!accepted && err == nil, keys...)
		if accepted {
			l.remember(pair)
		}
	}
}

// BeginToken is like Begin for a token, whose user is unknown until it is accepted. Tokens have their own limit for each address.
func (l *Lockout) BeginToken(ctx context.Context, from netip.Addr) (end func(accepted bool, err error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := lockoutKey{user: "token", address: AddressKey(from)}
	if !l.reserve(ctx, []lockoutKey{key}, key) {
		return nil
	}
	return func(accepted bool, err error) { l.finish(!accepted && err == nil, key) }
}

// remember records a successful login. A user's addresses displace only that user's own.
func (l *Lockout) remember(pair lockoutKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	others := slices.DeleteFunc(l.known[pair.user], func(address string) bool { return address == pair.address })

	// In a full table, arbitrary other users make room.
	delete(l.known, pair.user)
	for user := range l.known {
		if len(l.known) < maxKnownUsers {
			break
		}
		delete(l.known, user)
	}

	excess := max(0, len(others)+1-maxKnownAddresses)
	l.known[pair.user] = append(others[excess:], pair.address)
}

// reserve starts an attempt for all keys, or returns false if a limiting one is locked out or the wait is abandoned. The caller holds l.mu.
func (l *Lockout) reserve(ctx context.Context, limiting []lockoutKey, keys ...lockoutKey) bool {
	// A sync.Cond cannot wait for a context, so the end of ctx wakes all waiters.
	defer context.AfterFunc(ctx, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.finished.Broadcast()
	})()

	isKnown := len(limiting) < len(keys) // strangers must not delay a user at a known address
	for {
		// A stranger's attempt waits while too many are in progress. Any attempt waits while the failure of those in progress would reach
		// the limit of one of its limiting keys.
		mustWait := l.running >= maxRunningAttempts && !isKnown
		for _, key := range limiting {
			if counts := l.byKey[key]; counts != nil {
				if l.recent(counts) >= key.limit() {
					return false
				}
				mustWait = mustWait || len(counts.failed)+counts.running >= key.limit()
			}
		}
		if !mustWait {
			break
		}
		if ctx.Err() != nil {
			return false
		}
		l.finished.Wait()
	}

	l.running++
	l.evict()
	for _, key := range keys {
		if l.byKey[key] == nil {
			l.byKey[key] = &attempts{}
		}
		l.byKey[key].running++
	}
	return true
}

// finish records the result of an attempt.
func (l *Lockout) finish(failed bool, keys ...lockoutKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running--
	for _, key := range keys {
		counts := l.byKey[key]
		counts.running--
		if failed {
			excess := max(0, len(counts.failed)+1-key.limit()) // these older failures cannot affect the limit
			counts.failed = append(counts.failed[excess:], l.now())
		}
		if counts.running == 0 && len(counts.failed) == 0 {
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
	for failures := 0; len(l.byKey) >= maxLockoutKeys && failures <= MaxUserLoginAttempts; failures++ {
		for key, a := range l.byKey {
			if a.running == 0 && l.recent(a) <= failures {
				delete(l.byKey, key)
			}
		}
	}
}
