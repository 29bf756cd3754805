package memory

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

// waitTimeout is how long a request waits for memory. By then, a client with default settings has given up on it.
const waitTimeout = 30 * time.Second

var (
	// ErrExhausted means that a user holds all the memory that it may have.
	ErrExhausted = errors.New("the user has exhausted its share of the memory for clients")
	// ErrCanceled is returned by a wait after Meter.Cancel.
	ErrCanceled = errors.New("the wait for memory was canceled")
)

// Meter charges the memory of one connection to its user. Sizes are in bytes. Only the connection's goroutine may call the methods that
// wait and those that concern the reservation; the others are safe for concurrent use. A nil Meter charges nothing and has no limit.
type Meter struct {
	account  *Account
	abort    func()
	requests atomic.Int64
	retained atomic.Int64 // for the connection and the sessions that end with it

	connection int64 // retained for the connection itself
	reserved   int64 // the part of requests that ends with the current request
	polling    bool  // see SetPolling
	canceled   bool  // guarded by Accounts.mu
}

// Open returns a meter for the account of owner. The backstop calls abort, if it is not nil, to close the connection.
func (s *Accounts) Open(owner Owner, abort func()) *Meter {
	s.mu.Lock()
	defer s.mu.Unlock()

	a := s.byOwner[owner]
	if a == nil {
		a = &Account{all: s, owner: owner, meters: map[*Meter]struct{}{}}
		s.byOwner[owner] = a
	}

	m := &Meter{account: a, abort: abort}
	a.meters[m] = struct{}{}
	return m
}

// Close returns the memory of the connection and of its current request. Other charges can still be released afterwards.
func (m *Meter) Close() {
	if m == nil {
		return
	}
	m.Shrink(0)
	m.EndOverdraft()
	m.ReleaseSession(m.connection)
	m.connection = 0

	m.account.all.mu.Lock()
	defer m.account.all.mu.Unlock()
	delete(m.account.meters, m)
}

// Account returns the user's account.
func (m *Meter) Account() *Account {
	if m == nil {
		return nil
	}
	return m.account
}

// Owner returns the user.
func (m *Meter) Owner() Owner {
	if m == nil {
		return Owner{}
	}
	return m.account.owner
}

// Admit charges n bytes for the connection itself. It returns false if they do not fit.
func (m *Meter) Admit(n int64) bool {
	if m == nil {
		return true
	}
	if !m.account.retain(n, ordinaryMargin) {
		return false
	}
	m.connection += n
	m.retained.Add(n)
	return true
}

// RetainSession is like Account.Retain, for a session that ends with the connection.
func (m *Meter) RetainSession(n int64) bool {
	if !m.Account().Retain(n) {
		return false
	}
	if m != nil {
		m.retained.Add(n)
	}
	return true
}

// ReleaseSession returns n bytes from RetainSession.
func (m *Meter) ReleaseSession(n int64) {
	if m != nil {
		m.retained.Add(-n)
		m.account.Release(n)
	}
}

// Held returns the memory of the connection's buffers, requests and responses.
func (m *Meter) Held() int64 {
	if m == nil {
		return 0
	}
	return m.requests.Load()
}

func (m *Meter) add(n int64) {
	m.requests.Add(n)
	m.account.requests.Add(n)
	m.account.all.requests.Add(n)
}

// Add charges n bytes regardless of the limits.
func (m *Meter) Add(n int64) {
	if m != nil {
		m.add(n)
	}
}

// Release returns n bytes from Add, TryOptional, Acquire or Detach.
func (m *Meter) Release(n int64) {
	if m != nil && n > 0 {
		m.add(-n)
		m.account.all.wake()
	}
}

// try charges n bytes if they fit. Checking again after the charge keeps concurrent calls from taking the same bytes.
func (m *Meter) try(n, margin int64) bool {
	if !m.account.fits(n, margin) {
		return false
	}
	m.add(n)
	if m.account.fits(0, margin) {
		return true
	}
	m.Release(n)
	return false
}

// TryOptional charges n bytes for a buffer that only makes the connection faster, if memory is plentiful.
func (m *Meter) TryOptional(n int64) bool {
	return m == nil || (!m.Overdrawn() && m.try(n, optionalMargin))
}

// Scarce reports whether the user's requests hold more memory than they leave free.
func (m *Meter) Scarce() bool {
	return m != nil && (m.Overdrawn() || !m.account.fits(0, optionalMargin))
}

// Overdrawn reports whether the current request may exceed the limits.
func (m *Meter) Overdrawn() bool { return m != nil && m.overdraft() != nil }

// overdraft returns the slot of the meter's overdraft, or nil if it has none.
func (m *Meter) overdraft() *atomic.Pointer[Meter] {
	for i := range m.account.all.overdrafts {
		if slot := &m.account.all.overdrafts[i]; slot.Load() == m {
			return slot
		}
	}
	return nil
}

// Acquire charges n bytes for receiving a request. It waits for them, and returns ErrExhausted after 30 seconds.
func (m *Meter) Acquire(n int64) error { return m.acquire(n, marginFor(n), false) }

// acquire charges n bytes, and waits for them unless the request has an overdraft. received is set if the request already holds
// its bytes, which favors it for the next overdraft.
func (m *Meter) acquire(n, margin int64, received bool) error {
	if m == nil || m.Overdrawn() {
		m.Add(n)
		return nil
	}
	if m.try(n, margin) {
		return nil
	}

	all := m.account.all
	pending := &wait{meter: m, bytes: n, margin: margin, result: make(chan error, 1), since: time.Now(), received: received}
	all.mu.Lock()
	if m.canceled {
		all.mu.Unlock()
		return ErrCanceled
	}
	all.enqueueLocked(pending)
	all.grantLocked() // memory may have been released since try, or an overdraft may be free
	all.mu.Unlock()

	timer := time.NewTimer(waitTimeout)
	defer timer.Stop()
	select {
	case err := <-pending.result:
		return err
	case <-timer.C:
	}

	// The wait may have been granted or canceled just now. failLocked then does nothing, and that result counts.
	all.mu.Lock()
	m.failLocked(ErrExhausted)
	all.mu.Unlock()
	err := <-pending.result
	if err == ErrExhausted {
		m.account.CountRejection()
	}
	return err
}

// Cancel fails the current wait and all later ones.
func (m *Meter) Cancel() {
	if m != nil {
		m.account.all.mu.Lock()
		defer m.account.all.mu.Unlock()
		m.canceled = true
		m.failLocked(ErrCanceled)
	}
}

// failLocked ends the meter's wait, if it has one.
func (m *Meter) failLocked(err error) {
	a := m.account
	if i := slices.IndexFunc(a.waits, func(w *wait) bool { return w.meter == m }); i >= 0 {
		a.all.finishLocked(a, i, err)
	}
}

// Reserved returns the reservation of the current request: the memory of its decoded form, its handler and its response.
func (m *Meter) Reserved() int64 {
	if m == nil {
		return 0
	}
	return m.reserved
}

// SetPolling sets whether the current request may keep its reservation while it waits for records.
func (m *Meter) SetPolling(polling bool) {
	if m != nil {
		m.polling = polling
	}
}

func (m *Meter) reserveMargin(n int64) int64 {
	if m.polling {
		return pollMargin
	}
	return marginFor(n)
}

// Reserve adds n bytes to the reservation. It waits for them, and returns ErrExhausted after 30 seconds.
func (m *Meter) Reserve(n int64) error {
	if m == nil {
		return nil
	}
	err := m.acquire(n, m.reserveMargin(n), true)
	if err == nil {
		m.reserved += n
	}
	return err
}

// TryReserve is like Reserve, but returns false instead of waiting.
func (m *Meter) TryReserve(n int64) bool {
	if m == nil {
		return true
	}
	ok := !m.Overdrawn() && m.try(n, m.reserveMargin(n))
	if ok {
		m.reserved += n
	}
	return ok
}

// Shrink reduces the reservation to at most n bytes.
func (m *Meter) Shrink(n int64) {
	if excess := m.Reserved() - n; excess > 0 {
		m.reserved = n
		m.Release(excess)
	}
}

// smallAccountBytes is how much a user may hold for finished responses and connections even if other users have left nothing.
const smallAccountBytes = 1 << 20

// Settle replaces the reservation with the n bytes of a finished response. Waiting would not free them, so if they exceed both the
// reservation and the user's share, it returns ErrExhausted and the caller must drop the response.
func (m *Meter) Settle(n int64) error {
	if m == nil {
		return nil
	}

	more := n - m.reserved
	if more <= 0 {
		m.Shrink(n)
		return nil
	}

	account := m.account
	fits := account.requests.Load()+more <= smallAccountBytes || account.fits(more, urgentMargin)
	// tryOverdraft must come last, because it takes an overdraft.
	if !fits && !m.Overdrawn() && !m.tryOverdraft() {
		account.CountRejection()
		return ErrExhausted
	}
	m.add(more)
	m.reserved = n
	return nil
}

// tryOverdraft takes an overdraft if one is available and the user has none.
func (m *Meter) tryOverdraft() bool {
	s := m.account.all
	s.mu.Lock()
	defer s.mu.Unlock()
	return !m.account.overdrawn() && s.overdrawLocked(m)
}

// Detach ends n bytes of the reservation without releasing them. The caller must pass them to Release.
func (m *Meter) Detach(n int64) {
	if m != nil {
		m.reserved -= n
	}
}

// EndOverdraft passes the connection's overdraft, if it has one, on to another request. Call it when a request has released its memory.
func (m *Meter) EndOverdraft() {
	if m == nil {
		return
	}
	if slot := m.overdraft(); slot != nil {
		slot.Store(nil)
		m.account.all.wake()
	}
}
