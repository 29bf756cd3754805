package failure

import (
	"errors"
	"maps"
	"sync"
	"time"
)

// DeniedPause is how long a poll is suspended after an authorization  Brokers log every
// denial, and repeated ones would bury those that operators need to see.
const DeniedPause = 5 * time.Minute

// withheldPause is the same for ErrWithheld. It is short, because a faulty network can also close connections.
const withheldPause = 30 * time.Second

// maxDenials bounds the memory of Denials.
const maxDenials = 20_000

// Denials remembers recent authorization failures, so that polls can skip requests that would be
// denied again. It never allows a request. The zero value is ready to use.
type Denials struct {
	mu     sync.Mutex
	recent map[DenialKey]denial
}

// DenialKey identifies a request and the resource that it was denied on.
type DenialKey struct{ Request, Resource string }

type denial struct {
	err   error
	until time.Time
}

// Recent returns the error with which the request was denied within the last DeniedPause, or nil.
func (d *Denials) Recent(key DenialKey, now time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if found, ok := d.recent[key]; ok && now.Before(found.until) {
		return found.err
	}
	return nil
}

// Record remembers err if it is an authorization failure or ErrWithheld.
func (d *Denials) Record(key DenialKey, now time.Time, err error) {
	pause := DeniedPause
	if errors.Is(err, ErrWithheld) {
		pause = withheldPause
	} else if !Denied(err) {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	// If removing the expired denials makes no room, all are forgotten, which costs only repeated requests.
	if len(d.recent) >= maxDenials {
		maps.DeleteFunc(d.recent, func(_ DenialKey, old denial) bool { return !now.Before(old.until) })
	}
	if d.recent == nil || len(d.recent) >= maxDenials {
		d.recent = map[DenialKey]denial{}
	}
	d.recent[key] = denial{err, now.Add(pause)}
}

// UnlessDenied calls request and records its error, or returns the error of a recent denial.
func (d *Denials) UnlessDenied(key DenialKey, now func() time.Time, request func() error) error {
	err := d.Recent(key, now())
	if err == nil {
		err = request()
		d.Record(key, now(), err)
	}
	return err
}
