package shardtest

import "sync"

// ConfirmLog is a Log that, like the quorum, requires leadership to be confirmed before a read completes.
type ConfirmLog struct {
	*Log
	mu    sync.Mutex
	calls int
	hold  bool
	held  []func(err error)
}

// NewConfirmLog returns a ConfirmLog that confirms immediately.
func NewConfirmLog() *ConfirmLog { return &ConfirmLog{Log: NewLog()} }

// Confirm implements shard.Confirmer.
func (l *ConfirmLog) Confirm(_ int32, done func(err error)) {
	l.mu.Lock()
	l.calls++
	if l.hold {
		l.held = append(l.held, done)
		l.mu.Unlock()
		return
	}
	l.mu.Unlock()
	done(nil)
}

// HoldConfirms keeps confirmations pending until EndConfirms is called.
func (l *ConfirmLog) HoldConfirms() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hold = true
}

// EndConfirms completes every pending confirmation with err.
func (l *ConfirmLog) EndConfirms(err error) {
	l.mu.Lock()
	held := l.held
	l.held = nil
	l.mu.Unlock()
	for _, done := range held {
		done(err)
	}
}

// Confirms returns the number of calls to Confirm.
func (l *ConfirmLog) Confirms() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.calls
}
