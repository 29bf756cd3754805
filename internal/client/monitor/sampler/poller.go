package sampler

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// Poller repeats a request and caches the latest result. While no page is open, it polls at the slow rate and backs off
// further if requests are expensive.
type Poller[T any] struct {
	pollLoop
	Newest   atomic.Pointer[T]
	onUpdate func(prev, now *T) // optional
}

// pollLoop is the part of a Poller that does not depend on the type of the result. It is separate because Go compiles the
// methods of a generic type again in every dependent package, for each type argument.
type pollLoop struct {
	update     func(context.Context) error // fetches and publishes one result
	fast, slow time.Duration               // polling intervals; if slow is 0, it polls only on demand
	timeout    time.Duration               // per request
	// minInterval, if set, lengthens the intervals for large clusters. It also overrides a smaller maxAge in Fresh.
	minInterval func() time.Duration
	// manual is set if no goroutine runs the poller; see OpenManual. update may then be nil.
	manual bool

	wake chan struct{}

	mu           sync.Mutex
	waiting      []chan struct{} // closed when the next poll to start has finished
	err          error           // error of the latest request
	at           time.Time       // time of the latest result
	lastDuration time.Duration   // of the latest poll
	polled       time.Time       // when the latest request ended
	soon         time.Time       // for when PollSoon has last scheduled a poll
	changes      int             // calls of PollSoon
	changesSeen  int             // those of them that came before the latest finished poll
}

// A poller waits costFactor times the duration of its last request before sending the next. While a page is open, that
// backoff is capped at maxWatchedInterval, because requests are slowest during a broker failure, when updates matter
// most.
const (
	costFactor         = 20
	maxWatchedInterval = 4 * time.Second
)

func newPoller[T any](fast, slow time.Duration, fetch func(context.Context, *T) (*T, error)) *Poller[T] {
	p := &Poller[T]{pollLoop: pollLoop{fast: fast, slow: slow, timeout: 10 * time.Second, wake: make(chan struct{}, 1)}}
	setFetch(p, fetch)
	return p
}

// setFetch sets the request that p repeats. After most errors, the previous result stays.
func setFetch[T any](p *Poller[T], fetch func(ctx context.Context, prev *T) (*T, error)) {
	p.update = func(ctx context.Context) error {
		requestCtx, cancel := context.WithTimeout(ctx, p.timeout)
		prev := p.Newest.Load()
		response, err := fetch(requestCtx, prev)
		cancel()

		if err == nil {
			p.Newest.Store(response)
			if p.onUpdate != nil {
				p.onUpdate(prev, response)
			}
		} else if errors.Is(err, kerr.ClusterAuthorizationFailed) {
			p.Newest.Store(nil) // the permission has been revoked
		}
		return err
	}
}

// startDelay delays the first poll, so that a broker that has just started serves its clients first.
const startDelay = 200 * time.Millisecond

// run polls until ctx is canceled.
func (p *pollLoop) run(ctx context.Context, now func() time.Time, watched func() bool) {
	timer := time.NewTimer(startDelay)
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

		pause := max(p.slow, min(idleFactor*p.floor(), time.Minute))
		maxBackoff := time.Minute
		if watched() {
			pause = max(p.fast, p.floor())
			maxBackoff = maxWatchedInterval
		}
		cost := now().Sub(begun)
		timer.Reset(max(pause, min(cost*costFactor, maxBackoff)))
	}
}

// idleFactor multiplies minInterval while no page is open.
const idleFactor = 12

// floor returns the result of minInterval, or 0 if that is not set.
func (p *pollLoop) floor() time.Duration {
	if p.minInterval == nil {
		return 0
	}
	return p.minInterval()
}

// poll runs one update and records its outcome.
func (p *pollLoop) poll(ctx context.Context, now func() time.Time) {
	// Callers of refresh that arrive from now on wait for the next poll, which starts after their call.
	p.mu.Lock()
	waiting, changes := p.waiting, p.changes
	p.waiting = nil
	p.mu.Unlock()

	begun := now()
	err := p.update(ctx)

	p.mu.Lock()
	p.err, p.polled, p.changesSeen = err, now(), changes
	p.lastDuration = now().Sub(begun)
	if err == nil {
		p.at = now()
	}
	p.mu.Unlock()

	for _, w := range waiting {
		close(w)
	}
}

// PollNow triggers a poll without waiting for the result.
func (p *pollLoop) PollNow() {
	sched.Notify(p.wake)
}

// soonInterval is the least time between the polls that PollSoon triggers.
const soonInterval = 100 * time.Millisecond

// PollSoon is PollNow for a change that a script may repeat without a pause, which would keep the poller busy. Until that poll,
// Fresh treats the result as expired.
func (p *pollLoop) PollSoon() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.changes++
	now := time.Now()
	if p.soon.After(now) {
		return // that poll will see this change too
	}

	delay := max(0, p.soon.Add(soonInterval).Sub(now))
	p.soon = now.Add(delay)
	time.AfterFunc(delay, p.PollNow)
}

// refresh triggers a poll that starts after the call, and waits until it finishes or ctx is canceled.
func (p *pollLoop) refresh(ctx context.Context) {
	if p.manual {
		if p.update != nil {
			p.poll(ctx, time.Now)
		}
		return
	}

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

// cheapRequest is the request duration up to which a page waits for a refresh.
const cheapRequest = 50 * time.Millisecond

// maxErrorAge is how long the failure of an on-demand request stands for the state of the cluster.
const maxErrorAge = 10 * time.Second

// Fresh returns a result that is at most maxAge old if requests are fast, and the latest result otherwise. It returns
// nil if no request has succeeded yet, or none since one failed with CLUSTER_AUTHORIZATION_FAILED.
func (p *Poller[T]) Fresh(ctx context.Context, now func() time.Time, maxAge time.Duration) *T {
	p.freshen(ctx, now, maxAge, p.Newest.Load() != nil)
	return p.Newest.Load()
}

// freshen starts the poll that Fresh needs, if any, and waits for it if that is worthwhile.
func (p *pollLoop) freshen(ctx context.Context, now func() time.Time, maxAge time.Duration, hasResult bool) {
	if p.manual {
		return
	}

	maxAge = max(maxAge, p.floor())
	p.mu.Lock()
	expired := now().Sub(p.at) > maxAge || p.changes > p.changesSeen
	cost, failing := p.lastDuration, p.err != nil
	outdated := failing && p.slow == 0 && now().Sub(p.polled) > maxErrorAge
	p.mu.Unlock()

	if outdated {
		hasResult, failing = false, false // wait as for the first request
	}
	if failing || (hasResult && (!expired || cost > cheapRequest)) {
		if expired {
			p.PollNow()
		}
		return
	}

	timeout := 5 * cheapRequest
	if !hasResult {
		timeout = 5 * time.Second
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	p.refresh(waiting)
}

// Interval returns how long a result remains current. It is longer for expensive requests.
func (p *pollLoop) Interval() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(p.fast, p.floor(), min(p.lastDuration*costFactor, maxWatchedInterval))
}

// Problem returns the error of the latest request, or nil.
func (p *pollLoop) Problem() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// LiveAge is the target maximum age of the data on a page.
const LiveAge = time.Second

// runWhileWatched polls on demand, and continuously while the cluster has viewers. Unlike run, it does
// not back off when requests are slow, because that is when the result matters.
func (p *pollLoop) runWhileWatched(ctx context.Context, now func() time.Time, watched func() bool) {
	var next <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-next:
		case <-p.wake:
		}

		p.poll(ctx, now)
		next = nil
		if watched() {
			next = time.After(p.fast)
		}
	}
}

// SampledAt returns the time of the latest result, or the zero time.
func (p *pollLoop) SampledAt() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.at
}

// sampled reports whether the latest result is at most maxAge old.
func (p *pollLoop) sampled(now time.Time, maxAge time.Duration) bool {
	return now.Sub(p.SampledAt()) <= maxAge
}
