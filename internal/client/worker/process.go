package worker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// reminderInterval is how often an outage or a long call is logged again.
const reminderInterval = time.Minute

var errLockLost = errors.New("the lock was lost")

// process runs the job of a delivery, and acknowledges it. It returns the next delivery if that has come with the response.
func (p *pool) process(m *member, jobs *jobEncoder, d *delivery) (next *delivery) {
	record, err := d.record(p.Topic)
	if record == nil && err == nil {
		next, _ = p.settle(m, acknowledgement{delivery: d, kind: gap}) // after a failure, the offset comes again
		return next
	}

	ctx, cancel := context.WithCancelCause(p.aborting)
	defer cancel(nil)
	failed := faultOf(err)
	if record != nil {
		p.Monitor.busy.Inc()
		done := make(chan struct{})
		go func() {
			defer close(done)
			failed = p.outlastOutage(ctx, d, func() *fault { return p.attempt(ctx, jobs, record, d) })
		}()
		keepLock(m, d, done, cancel)
		p.Monitor.busy.Dec()
	}

	ack := acknowledgement{delivery: d, fault: failed}
	var ended result
	if ack.kind, ended = d.outcome(failed); ended != postponed {
		p.streak.Store(0)
	} else if failed.suggestsOutage() {
		p.streak.Add(1)
	}

	if err = context.Cause(ctx); !errors.Is(err, errLockLost) {
		next, err = p.settle(m, ack)
	}
	switch {
	case err != nil:
		ended = unconfirmed
		p.log(d, "may be delivered again", err)
	case ended == postponed && !p.postponements.due(d, time.Now()):
	case failed != nil:
		p.log(d, "is "+resultNames[ended], failed)
	}
	p.Monitor.results[ended].Add(1)
	return next
}

// outcome returns the type of acknowledgement for a job, and how it is counted. failed is nil after a success.
func (d *delivery) outcome(failed *fault) (kind int8, _ result) {
	switch {
	case failed == nil:
		return accept, accepted
	case failed.blame == jobRejected:
		return reject, rejected
	case d.postponable && failed.isPostponement():
		return release, postponed
	}
	return release, released
}

func (p *pool) log(d *delivery, event string, detail any) {
	p.Logf("Offset %d of partition %d (delivery %d) %s: %v", d.offset, d.partition, d.count, event, detail)
}

// postponementLog decides which postponements are logged: a job's first in this process, and otherwise one in each reminderInterval.
type postponementLog struct {
	mu     sync.Mutex
	known  map[[2]int64]bool // by partition and offset
	logged time.Time
}

func (l *postponementLog) due(d *delivery, now time.Time) bool {
	const maxKnown = 100_000 // another process may complete a job, so entries are only dropped all at once
	l.mu.Lock()
	defer l.mu.Unlock()

	job := [2]int64{int64(d.partition), d.offset}
	if l.known[job] && now.Sub(l.logged) < reminderInterval {
		return false
	}
	if len(l.known)%maxKnown == 0 {
		l.known = map[[2]int64]bool{}
	}
	l.known[job], l.logged = true, now
	return true
}

// settle sends the last acknowledgement of a delivery, and fetches the next unless the workers are stopping or pausing.
func (p *pool) settle(m *member, ack acknowledgement) (next *delivery, _ error) {
	if p.stopping.Err() != nil {
		// A fetch that another worker has begun must not get this job again, or its successor.
		p.fetching.Lock()
		p.fetching.Unlock() //nolint:staticcheck // only waits
	}

	p.fetching.RLock()
	defer p.fetching.RUnlock()
	return m.acknowledge(ack, p.stopping.Err() == nil && !p.inOutage())
}

// keepLock renews the lock of a delivery until done is closed, and calls cancel if it is lost.
func keepLock(m *member, d *delivery, done <-chan struct{}, cancel context.CancelCauseFunc) {
	// This timer also fires while a renewal waits for a broker that does not respond.
	expiry := time.AfterFunc(d.lock, func() { cancel(errLockLost) })
	defer expiry.Stop()

	// Only a renewal reveals that the leader has changed, so they are more frequent than the lock requires.
	renewal := &acknowledgement{delivery: d, kind: renew}
	for sched.SleepUnless(done, min(d.lock/3, time.Second)) {
		switch _, err := m.send(d.broker, renewal, false); {
		case err != nil && strings.Contains(err.Error(), "not enabled"):
			// With share.renew.acknowledge.enable=false, the error code is that of a lost lock, but the lock lasts until it expires.
			// Empty requests follow, because closing an idle connection would release the job.
			renewal = nil
		case err != nil:
			cancel(fmt.Errorf("%w: %w", errLockLost, err))
			<-done
		case renewal != nil:
			expiry.Reset(d.lock)
		}
	}
}

// outlastOutage calls attempt. If the broker cannot postpone the job, it repeats that until the result is not an outage or the workers
// stop.
func (p *pool) outlastOutage(ctx context.Context, d *delivery, attempt func() *fault) *fault {
	failed := attempt()
	if d.postponable || !failed.isOutage() {
		return failed
	}

	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.stopping, cancel)()

	backoff := sched.Backoff{Min: 100 * time.Millisecond, Max: 5 * time.Second}
	for ; failed.isOutage() && waiting.Err() == nil; failed = attempt() {
		if p.postponements.due(d, time.Now()) {
			p.log(d, "waits for the end of an outage", failed)
		}
		if sched.Sleep(waiting, max(backoff.Next(), failed.retryAfter)) != nil {
			break
		}
	}
	return failed
}

// attempt decodes a record and calls the handler. It returns nil after a success.
func (p *pool) attempt(ctx context.Context, jobs *jobEncoder, record *kgo.Record, d *delivery) *fault {
	job, err := jobs.encode(record, d.count)
	if failed := faultOf(err); failed.isOutage() {
		p.Monitor.observe(checkingSchemas, errors.New(err.Error())) // its cause is no outage of the brokers
		return failed
	}
	p.Monitor.observe(checkingSchemas, nil)
	if err != nil {
		return faultOf(err)
	}

	began, timeout := time.Now(), fmt.Errorf("timed out after %v", p.Timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, p.Timeout, timeout)
	defer cancel()
	defer time.AfterFunc(reminderInterval, func() {
		for running := true; running; running = sched.Sleep(ctx, reminderInterval) == nil {
			p.log(d, "is still running", "its call began "+time.Since(began).Round(time.Second).String()+" ago")
		}
	}).Stop()

	failed := faultOf(p.Handler(ctx, job))
	p.Monitor.durations.Observe(time.Since(began).Seconds())
	if failed == nil {
		p.success.Store(new(time.Now()))
		return nil
	}

	// A canceled command has had the job, whatever its exit code says.
	if cause := context.Cause(ctx); cause != nil && failed.reason != noConnection {
		failed = &fault{error: fmt.Errorf("the job was canceled: %w", cause), reason: "canceled"}
		if cause == timeout {
			failed.error, failed.reason = fmt.Errorf("the job was canceled: it %w", cause), cause.Error()
		}
	}
	failed.success = p.success.Swap(nil)
	return failed
}
