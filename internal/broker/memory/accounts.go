package memory

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
)

// unlimited is the capacity without a limit. It is small enough for the arithmetic on capacities not to overflow.
const unlimited = math.MaxInt64 / 64

// Limits configures Accounts. Sizes are in bytes, and the zero value has no limits.
type Limits struct {
	// Total returns the memory for the connections, sessions, requests and responses of all users (client.memory.max.bytes). It is
	// called for every charge, so it must be cheap.
	Total func() int64
	// Requests limits the requests and responses alone (queued.max.request.bytes).
	Requests int64
}

// Owner identifies a user: a principal or, if the client is anonymous, a host.
type Owner struct {
	Principal string
	Host      netip.Addr
	// Forwarded is set for the requests that a broker forwards to the controller. They have an account of their own, so that they
	// never wait for the original request on the same node.
	Forwarded bool
}

// String returns a description such as "User:alice" or "host 10.0.0.7".
func (o Owner) String() string {
	if o.Principal == "" {
		return "host " + o.Host.String()
	}
	return o.Principal
}

// balance is the memory of one user or of all users.
type balance struct {
	requests atomic.Int64 // read buffers, requests and responses
	retained atomic.Int64 // connections and sessions
}

func (b *balance) total() int64 { return b.requests.Load() + b.retained.Load() }

// Accounts holds the accounts of a node. It is safe for concurrent use.
type Accounts struct {
	limits Limits
	balance
	heap       heapLimit
	rejections atomic.Int64
	waiters    atomic.Int32 // lets a release skip mu

	// overdrafts are the meters whose current request may exceed the limits. There are two, so that one user cannot hold them all.
	overdrafts [2]atomic.Pointer[Meter]

	mu      sync.Mutex
	byOwner map[Owner]*Account
	waiting []*Account // the accounts that have waits
	blamed  blame
}

// Account is the memory of one user. A nil Account has no limit.
type Account struct {
	all   *Accounts
	owner Owner
	balance

	// Guarded by Accounts.mu.
	meters map[*Meter]struct{}
	waits  []*wait // oldest first
}

// New returns the accounts of a node.
func New(limits Limits) *Accounts {
	if limits.Total == nil {
		limits.Total = func() int64 { return unlimited }
	}
	if limits.Requests <= 0 {
		limits.Requests = unlimited
	}

	s := &Accounts{limits: limits, byOwner: map[Owner]*Account{}}
	s.heap.capacity.Store(unlimited)
	return s
}

// Used returns the memory that all users hold.
func (s *Accounts) Used() int64 { return s.total() }

// room is what a user holds for requests, and the memory that is left within the limits. An overdraft does not count in it, so that
// it takes nothing from other requests.
type room struct {
	ownRequests              int64
	forRetained, forRequests int64
}

// room returns the user's room. The capacity that the backstop has measured applies if measured is set.
func (a *Account) room(measured bool) room {
	all := a.all
	own, requests := a.requests.Load(), all.requests.Load()
	for i := range all.overdrafts {
		if meter := all.overdrafts[i].Load(); meter != nil {
			overdraft := meter.requests.Load()
			requests -= overdraft
			if meter.account == a {
				own -= overdraft
			}
		}
	}

	capacity := min(all.limits.Total(), unlimited)
	if measured {
		capacity = min(capacity, all.heap.capacity.Load())
	}
	free := capacity - all.retained.Load() - requests
	return room{ownRequests: own, forRetained: free, forRequests: min(free, all.limits.Requests-requests)}
}

// A charge must leave this fraction of the user's memory free. Each constant is a divisor.
const (
	// Sessions and larger buffers are given up first, because a connection can work without them.
	optionalMargin = 1
	// Long polls stop early, because idle consumers would otherwise keep the user's producers waiting.
	pollMargin     = 2
	ordinaryMargin = 4
	// Small charges pass a user's large ones.
	smallMargin = 6
	// Finished responses cannot wait, so they may use part of what a user's waiting requests leave free.
	urgentMargin = 9
	// Requests also leave this fraction of the user's connections and sessions free, so that a busy user can still connect.
	retainedMargin = 12
	// Connections and sessions leave at least this fraction of all that the user holds for the other users. See retain for the
	// exception for small accounts.
	lastMargin = 16
)

// smallChargeBytes is the largest charge to which smallMargin applies.
const smallChargeBytes = 128 << 10

// marginFor returns the margin of a charge that can wait.
func marginFor(n int64) int64 {
	if n <= smallChargeBytes {
		return smallMargin
	}
	return ordinaryMargin
}

// fits reports whether the user's requests may grow by n bytes.
func (a *Account) fits(n, margin int64) bool {
	urgent := margin == urgentMargin
	// One measurement of the heap includes garbage. That is enough to delay a request, but not to close a connection.
	left := a.room(!urgent || a.overloadsHeap())

	keep := (left.ownRequests + n) / margin
	if !urgent && left.forRetained-n < keep+a.retained.Load()/retainedMargin {
		return false
	}
	return left.forRequests-n >= keep
}

// Retain charges n bytes for a session, which may outlive its connection. It returns false instead if the user's connections and
// sessions would hold more than they leave free, or are filling the heap. The caller must hold an open Meter of the account.
func (a *Account) Retain(n int64) bool {
	if a == nil {
		return true
	}
	return !a.retainsFullHeap() && a.retain(n, optionalMargin)
}

// RetainSpare is Retain for memory that the user can do without. It stops at 1/divisor of the memory instead of half, so that the user can
// still open sessions.
func (a *Account) RetainSpare(n, divisor int64) bool {
	if a == nil {
		return true
	}
	left := a.room(a.overloadsHeap())
	return left.forRetained+left.ownRequests-n >= (divisor-1)*(a.retained.Load()+n) && a.Retain(n)
}

// retain charges n bytes for a connection or a session, and reports whether they fit.
func (a *Account) retain(n, margin int64) bool {
	// Checking after the charge keeps concurrent calls from taking the same bytes.
	a.retained.Add(n)
	a.all.retained.Add(n)
	left := a.room(a.overloadsHeap())

	// The user's own requests do not count against its connections, because they can be made to wait.
	retained := a.retained.Load()
	keepsMargin := left.forRetained+left.ownRequests >= retained/margin
	leavesRoomForOthers := left.forRetained >= (retained+left.ownRequests)/lastMargin
	if keepsMargin && leavesRoomForOthers {
		return true
	}

	// The requests of others can exceed the limit for a moment, and unlike a request, a connection cannot wait for that to pass.
	if a.total() <= smallAccountBytes && a.all.retained.Load() <= a.all.limits.Total()/lastMargin {
		return true
	}

	a.Release(n)
	return false
}

// Release returns n retained bytes.
func (a *Account) Release(n int64) {
	if a != nil && n > 0 {
		a.retained.Add(-n)
		a.all.retained.Add(-n)
		a.all.wake()
	}
}

// CountRejection records that a request was rejected or a connection was closed for lack of memory.
func (a *Account) CountRejection() {
	if a == nil {
		return
	}
	if s := a.all; min(s.limits.Total(), s.limits.Requests) < unlimited {
		s.rejections.Add(1)
	} else {
		s.heap.rejections.Add(1) // the backstop is the only limit
	}
	a.blame()
}

// blame remembers the largest user that a limit has recently acted against. By the time of a report, its connections may be gone.
type blame struct {
	owner Owner
	bytes int64
	until time.Time
}

const blameTime = 5 * time.Second

// blame records that a limit has acted against the user, unless it has recently acted against a larger one.
func (a *Account) blame() {
	s, now := a.all, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if bytes := a.total(); bytes >= s.blamed.bytes || now.After(s.blamed.until) {
		s.blamed = blame{owner: a.owner, bytes: bytes, until: now.Add(blameTime)}
	}
}

// Tidy forgets the users who hold nothing, and applies a change of Limits.Total to waiting requests. Call it periodically.
func (s *Accounts) Tidy() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for owner, a := range s.byOwner {
		if len(a.meters) == 0 && a.total() == 0 {
			delete(s.byOwner, owner)
		}
	}
	s.grantLocked()
}

// Usage reports the limit that is closer to being reached. Its capacity is what a single user can hold.
func (s *Accounts) Usage() fair.Usage {
	usage := fair.Usage{Used: s.total(), Capacity: min(s.limits.Total(), unlimited), Rejections: s.rejections.Load()}
	if requests := s.requests.Load(); s.limits.Requests-requests < usage.Capacity-usage.Used {
		usage.Used, usage.Capacity = requests, s.limits.Requests
	}

	if usage.Capacity == unlimited {
		usage.Capacity = 0 // there is no limit to report
	}
	usage.Capacity -= usage.Capacity / (ordinaryMargin + 1) // the part that a single user must leave free

	usage.Largest, usage.LargestUsed = s.largest()
	return usage
}

// largest returns the user who holds the most or has just been stopped for it, or "" if there is none.
func (s *Accounts) largest() (owner string, bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var most blame
	if time.Now().Before(s.blamed.until) {
		most = s.blamed
	}

	for _, a := range s.byOwner {
		if total := a.total(); total > most.bytes {
			most = blame{owner: a.owner, bytes: total}
		}
	}

	if most.bytes == 0 {
		return "", 0
	}
	return most.owner.String(), most.bytes
}

// wait is a request that is waiting for memory.
type wait struct {
	meter  *Meter
	bytes  int64
	margin int64
	result chan error
	since  time.Time
	// received is set if the request already holds its bytes.
	received bool
}

func (s *Accounts) enqueueLocked(w *wait) {
	a := w.meter.account
	if len(a.waits) == 0 {
		s.waiting = append(s.waiting, a)
	}
	a.waits = append(a.waits, w)
	s.waiters.Add(1)
}

// finishLocked ends the i-th wait of an account.
func (s *Accounts) finishLocked(a *Account, i int, err error) {
	a.waits[i].result <- err
	a.waits = slices.Delete(a.waits, i, i+1)
	if len(a.waits) == 0 {
		s.waiting = slices.DeleteFunc(s.waiting, func(other *Account) bool { return other == a })
	}
	s.waiters.Add(-1)
}

// wake passes released memory on to waiting requests.
func (s *Accounts) wake() {
	if s.waiters.Load() > 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.grantLocked()
	}
}

// maxOvertaken is the most waits of one user that grantLocked skips because they do not fit. It bounds the cost of a release.
const maxOvertaken = 32

// grantLocked ends the waits that fit, and then hands out the overdrafts, starting with the user who holds the least.
func (s *Accounts) grantLocked() {
	var next *Account                                    // the account that gets the next overdraft
	for _, account := range slices.Backward(s.waiting) { // finishLocked may remove account from s.waiting
		for i := 0; i < min(len(account.waits), maxOvertaken); {
			if w := account.waits[i]; account.fits(w.bytes, w.margin) {
				w.meter.add(w.bytes)
				s.finishLocked(account, i, nil)
			} else {
				i++
			}
		}

		needsOverdraft := len(account.waits) > 0 && !account.overdrawn()
		if needsOverdraft && (next == nil || account.total() < next.total()) {
			next = account
		}
	}

	if next == nil {
		return
	}

	i := next.mostUrgentLocked()
	if w := next.waits[i]; s.overdrawLocked(w.meter) {
		w.meter.add(w.bytes)
		s.finishLocked(next, i, nil)
		s.grantLocked() // another user may get the second overdraft
	}
}

// mostUrgentLocked returns the index of the wait that gets the next overdraft. Finishing a request that has been received frees
// memory, so it may overtake those that have not waited for long.
func (a *Account) mostUrgentLocked() int {
	if time.Since(a.waits[0].since) > time.Second {
		return 0
	}
	return max(0, slices.IndexFunc(a.waits, func(w *wait) bool { return w.received })) // the oldest, if none has been received
}

// overdrawn reports whether one of the user's requests has an overdraft.
func (a *Account) overdrawn() bool {
	for i := range a.all.overdrafts {
		if m := a.all.overdrafts[i].Load(); m != nil && m.account == a {
			return true
		}
	}
	return false
}

// overdrawLocked gives a meter an overdraft if one is available. While the heap is overloaded, it hands out only the first.
func (s *Accounts) overdrawLocked(m *Meter) bool {
	slots := s.overdrafts[:]
	if s.heap.overloaded.Load() {
		slots = slots[:1]
	}

	for i := range slots {
		if slots[i].CompareAndSwap(nil, m) {
			return true
		}
	}
	return false
}

// Contention returns the least memory that a user with a waiting request holds for requests, or false if no request is waiting. Only
// users who hold at least that much can be in the way of another.
func (s *Accounts) Contention() (least int64, waiting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.waiting) == 0 {
		return 0, false
	}
	byRequests := func(a, b *Account) int { return cmp.Compare(a.requests.Load(), b.requests.Load()) }
	return slices.MinFunc(s.waiting, byRequests).requests.Load(), true
}

// Requests returns the memory of the user's requests and responses.
func (a *Account) Requests() int64 { return a.requests.Load() }
