package sampler

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Poller repeats a request and keeps the latest result. It is fast while somebody is watching.
// Otherwise it is slow, and spends at most a twentieth of the time on requests.
type Poller[T any] struct {
	fetch      func(ctx context.Context, prev *T) (*T, error)
	onUpdate   func(prev, now *T) // nil: nothing
	fast, slow time.Duration      // if slow is 0, it only polls on demand
	timeout    time.Duration      // for one answer
	// minInterval, if set, lengthens the intervals for large clusters. It also overrides a smaller maxAge in Fresh.
	minInterval func() time.Duration

	Newest atomic.Pointer[T]
	wake   chan struct{}

	mu      sync.Mutex
	waiting []chan struct{} // closed when a request that started after them has been answered
	err     error           // error of the latest request
	at      time.Time       // time of the latest result
	cost    time.Duration
}

// costFactor is the ratio between a poller's pause and the duration of a request. While
// somebody is watching, the pause is at most maxWatchedInterval: requests are especially slow
// when a broker is down, and then people want to see what happens.
const (
	costFactor         = 20
	maxWatchedInterval = 4 * time.Second
)

func newPoller[T any](fast, slow time.Duration, fetch func(context.Context, *T) (*T, error)) *Poller[T] {
	return &Poller[T]{fetch: fetch, fast: fast, slow: slow, timeout: 10 * time.Second, wake: make(chan struct{}, 1)}
}

// startPause is the time before the first request, unless somebody is watching: the clients of a broker
// that has just started come first.
const startPause = 200 * time.Millisecond

// run polls until the context ends.
func (p *Poller[T]) run(ctx context.Context, now func() time.Time, watched func() bool) {
	timer := time.NewTimer(startPause)
	defer timer.Stop()
	if p.slow == 0 {
		timer.Stop()
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-p.wake:
		}
		begun := now()
		p.poll(ctx, now)
		if p.slow == 0 {
			continue
		}
		pause, most := max(p.slow, min(idleFactor*p.floor(), time.Minute)), time.Minute
		if watched() {
			pause, most = max(p.fast, p.floor()), maxWatchedInterval
		}
		cost := now().Sub(begun)
		timer.Reset(max(pause, min(cost*costFactor, most)))
	}
}

// idleFactor multiplies minInterval while no page is open.
const idleFactor = 12

func (p *Poller[T]) floor() time.Duration {
	if p.minInterval == nil {
		return 0
	}
	return p.minInterval()
}

func (p *Poller[T]) poll(ctx context.Context, now func() time.Time) {
	p.mu.Lock()
	waiting := p.waiting
	p.waiting = nil
	p.mu.Unlock()
	begun := now()
	requestCtx, cancel := context.WithTimeout(ctx, p.timeout)
	prev := p.Newest.Load()
	answer, err := p.fetch(requestCtx, prev)
	cancel()
	if err == nil {
		p.Newest.Store(answer)
		if p.onUpdate != nil {
			p.onUpdate(prev, answer)
		}
	} else if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		p.Newest.Store(nil) // the permission has been revoked
	}
	p.mu.Lock()
	p.err = err
	p.cost = now().Sub(begun)
	if err == nil {
		p.at = now()
	}
	p.mu.Unlock()
	for _, w := range waiting {
		close(w)
	}
}

// PollNow makes the poller send a request immediately.
func (p *Poller[T]) PollNow() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// refresh waits for the result of a request that starts after the call.
func (p *Poller[T]) refresh(ctx context.Context) {
	w := make(chan struct{})
	p.mu.Lock()
	p.waiting = append(p.waiting, w)
	p.mu.Unlock()
	p.PollNow()
	select {
	case <-w:
	case <-ctx.Done():
	}
}

// cheapRequest is the maximum duration of a request that a page waits for.
const cheapRequest = 50 * time.Millisecond

// Fresh returns a result that is at most maxAge old if requests are fast, or else the latest
// one. It returns nil if there has never been one.
func (p *Poller[T]) Fresh(ctx context.Context, now func() time.Time, maxAge time.Duration) *T {
	maxAge = max(maxAge, p.floor())
	p.mu.Lock()
	age, cost, failing := now().Sub(p.at), p.cost, p.err != nil
	p.mu.Unlock()
	have := p.Newest.Load()
	if have != nil && (age <= maxAge || cost > cheapRequest || failing) {
		p.pollIfOld(age, maxAge)
		return have
	}
	if have == nil && failing {
		p.pollIfOld(age, maxAge)
		return nil
	}
	timeout := 5 * cheapRequest
	if have == nil {
		timeout = 5 * time.Second
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	p.refresh(waiting)
	return p.Newest.Load()
}

// Interval returns how long a result should be used. Slow requests are repeated less often.
func (p *Poller[T]) Interval() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(p.fast, p.floor(), min(p.cost*costFactor, maxWatchedInterval))
}

func (p *Poller[T]) pollIfOld(age, maxAge time.Duration) {
	if age > maxAge {
		p.PollNow()
	}
}

// Problem returns the error of the latest request.
func (p *Poller[T]) Problem() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// LiveAge is the maximum age of what a page shows.
const LiveAge = time.Second
