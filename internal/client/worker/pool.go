package worker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/time/rate"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// Handler runs a job, and returns nil if it has succeeded. It returns soon after ctx ends. Its errors do not quote the job.
type Handler func(ctx context.Context, job []byte) error

type (
	// rejection is the error for a job that can never succeed.
	rejection struct{ error }
	// outage is an error that says nothing about the job, and so must not use up an attempt.
	outage struct{ error }
)

var errLockLost = errors.New("the lock was lost")

// Options configure Run. All fields are required.
type Options struct {
	// Kafka has the seed brokers, the client ID and the security settings.
	Kafka        []kgo.Opt
	Group, Topic string
	Workers      int
	Handler      Handler
	// Timeout limits each call of Handler.
	Timeout time.Duration
	// Raw leaves keys and values undecoded.
	Raw bool
	// Registry returns the schema registry, or nil and no error if there is none. Calls do not overlap, and end once it has returned one.
	Registry func() (*codec.Registry, error)
	// Logf is called concurrently.
	Logf func(format string, args ...any)
}

// Totals count deliveries by how they have ended.
type Totals struct {
	Accepted int `json:"accepted"`
	Rejected int `json:"rejected"`
	Released int `json:"released"`
	// Unconfirmed are those whose lock was lost, or whose acknowledgement has failed.
	Unconfirmed int `json:"unconfirmed"`
}

// pool is what the workers share.
type pool struct {
	Options
	stopping, aborting context.Context
	fail               context.CancelCauseFunc // ends stopping
	registry           registryFinder
	assignments        sync.Map     // see member
	fetching           sync.RWMutex // read-locked during each fetch
	brokerErrors       rate.Sometimes

	mu     sync.Mutex
	totals Totals
}

// Run works on jobs until stop ends or an error occurs that retrying cannot fix. Running jobs then finish, unless abort ends too.
func Run(stop, abort context.Context, opts Options) (Totals, error) {
	p := &pool{Options: opts, aborting: abort, registry: registryFinder{find: opts.Registry}}
	p.brokerErrors.Interval = 10 * time.Second
	p.stopping, p.fail = context.WithCancelCause(stop)
	defer p.fail(nil)

	var workers sync.WaitGroup
	for range p.Workers {
		workers.Go(p.work)
	}
	workers.Wait()

	if err := context.Cause(p.stopping); err != context.Cause(stop) {
		return p.totals, err
	}
	return p.totals, nil
}

// work is the loop of one worker.
func (p *pool) work() {
	m, err := newMember(p.Kafka, p.Group, p.Topic, &p.assignments)
	if err != nil {
		p.fail(err)
		return
	}
	defer m.client.Close()

	// The member stays in the group until its last job has ended.
	var heartbeats sync.WaitGroup
	defer heartbeats.Wait()
	membership, leave := context.WithCancel(context.Background())
	defer leave()
	heartbeats.Go(func() { m.heartbeat(membership, p.report) })

	jobs := &jobEncoder{pool: p}
	for p.stopping.Err() == nil {
		var acquired *delivery
		err := m.route(p.stopping)
		p.fetching.RLock()
		if err == nil && p.stopping.Err() == nil {
			acquired, err = m.fetch()
		}
		p.fetching.RUnlock()

		if err != nil {
			m.routed.Store(false)
			p.report(err)
		}
		if err != nil && acquired == nil {
			sched.SleepUnless(p.stopping.Done(), idleWait)
		}

		// A job is run even if it arrives during a stop, because it has used an attempt.
		for acquired != nil {
			acquired = p.process(m, jobs, acquired)
		}
	}
}

// report logs the error of a request that will be repeated, or stops the workers if that cannot help.
func (p *pool) report(err error) {
	switch {
	case p.stopping.Err() != nil:
	case errors.Is(err, kerr.GroupAuthorizationFailed):
		p.fail(errors.New(failure.Need("READ", "group "+p.Group)))
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		p.fail(errors.New(failure.Need("READ", "topic "+p.Topic)))
	case errors.Is(err, kerr.UnsupportedVersion), failure.Unsupported(err):
		p.fail(errors.New("the brokers must be brolga, or Kafka 4.2 or later, with share groups enabled"))
	case errors.Is(err, kerr.GroupIDNotFound):
		p.fail(fmt.Errorf("failed to join group %s: %w", p.Group, err))
	case errors.Is(err, kerr.UnknownTopicID), errors.Is(err, kerr.UnknownTopicOrPartition):
		err = fmt.Errorf("topic %s may have been deleted: %w", p.Topic, err)
		fallthrough
	default: // includes a full group, in which the members of a killed process have yet to expire
		p.brokerErrors.Do(func() { p.Logf("Failed to get jobs; trying again: %v", err) })
	}
}

// process runs the job of a delivery, and acknowledges it. It returns the next delivery if that has come with the response.
func (p *pool) process(m *member, jobs *jobEncoder, d *delivery) (next *delivery) {
	log := func(event string, reason error) {
		p.Logf("Offset %d of partition %d (delivery %d) %s: %v", d.offset, d.partition, d.count, event, reason)
	}

	record, result := d.record(p.Topic)
	if record == nil && result == nil {
		next, _ = p.settle(m, d, gap) // after a failure, the offset comes again
		return next
	}

	ctx, cancel := context.WithCancelCause(p.aborting)
	defer cancel(nil)
	if record != nil {
		done := make(chan struct{})
		go func() {
			defer close(done)
			result = p.outlastOutage(ctx, log, func() error { return p.attempt(ctx, jobs, record, d.count) })
		}()
		keepLock(m, d, done, cancel)
	}

	kind, total, event := release, &p.totals.Released, "is released"
	if result == nil {
		kind, total = accept, &p.totals.Accepted
	} else if errors.As(result, new(rejection)) {
		kind, total, event = reject, &p.totals.Rejected, "is rejected"
	}

	err := context.Cause(ctx)
	if !errors.Is(err, errLockLost) {
		next, err = p.settle(m, d, kind)
	}
	if err != nil {
		total, event, result = &p.totals.Unconfirmed, "may be delivered again", err
	}
	if result != nil {
		log(event, result)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	*total++
	return next
}

// settle sends the last acknowledgement of a delivery, and fetches the next unless the workers are stopping.
func (p *pool) settle(m *member, d *delivery, kind int8) (next *delivery, _ error) {
	if p.stopping.Err() != nil {
		// A fetch that another worker has begun must not get this job again, or its successor.
		p.fetching.Lock()
		p.fetching.Unlock() //nolint:staticcheck // only waits
	}

	p.fetching.RLock()
	defer p.fetching.RUnlock()
	return m.acknowledge(d, kind, p.stopping.Err() == nil)
}

// keepLock renews the lock of a delivery until done is closed, and calls cancel if it is lost.
func keepLock(m *member, d *delivery, done <-chan struct{}, cancel context.CancelCauseFunc) {
	// This timer also fires while a renewal waits for a broker that does not respond.
	expiry := time.AfterFunc(d.lock, func() { cancel(errLockLost) })
	defer expiry.Stop()

	// Only a renewal reveals that the leader has changed, so they are more frequent than the lock requires.
	for sched.SleepUnless(done, min(d.lock/3, time.Second)) {
		_, err := m.acknowledge(d, renew, false)
		if err == nil {
			expiry.Reset(d.lock)
			continue
		}

		// With share.renew.acknowledge.enable=false, the error code is that of a lost lock, but the lock lasts until it expires.
		if !strings.Contains(err.Error(), "not enabled") {
			cancel(fmt.Errorf("%w: %w", errLockLost, err))
		}
		<-done
	}
}

// outlastOutage repeats an attempt until its result is not an outage, or the workers stop.
func (p *pool) outlastOutage(ctx context.Context, log func(string, error), attempt func() error) error {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.stopping, cancel)()

	backoff := sched.Backoff{Min: 100 * time.Millisecond, Max: 5 * time.Second}
	for logged := false; ; logged = true {
		err := attempt()
		if !errors.As(err, new(outage)) || waiting.Err() != nil {
			return err
		}
		if !logged {
			log("waits for the end of an outage", err)
		}
		if sched.Sleep(waiting, backoff.Next()) != nil {
			return err
		}
	}
}

// attempt decodes a record and calls the handler.
func (p *pool) attempt(ctx context.Context, jobs *jobEncoder, record *kgo.Record, deliveries int16) error {
	job, err := jobs.encode(record, deliveries)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeoutCause(ctx, p.Timeout, fmt.Errorf("it timed out after %v", p.Timeout))
	defer cancel()
	err = p.Handler(ctx, job)
	if err != nil && ctx.Err() != nil && !errors.As(err, new(outage)) {
		return fmt.Errorf("the job was canceled: %w", context.Cause(ctx))
	}
	return err
}
