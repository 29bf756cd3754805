package worker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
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

// Options configure Run. All fields are required, except for the formats.
type Options struct {
	// Kafka has the seed brokers, the client ID and the security settings.
	Kafka        []kgo.Opt
	Group, Topic string
	Workers      int
	Handler      Handler
	// Timeout limits each call of Handler.
	Timeout time.Duration
	// Raw leaves keys and values undecoded. Otherwise, they have one of the Formats or, by default, their schema if there is one.
	Raw                    bool
	KeyFormat, ValueFormat string
	// Registry returns the schema registry, or nil and no error if there is none. Calls do not overlap. Once it has returned one, it is
	// called again only during outages, which new credentials may end.
	Registry func() (*codec.Registry, error)
	Monitor  *Monitor
	// Logf is called concurrently.
	Logf func(format string, args ...any)
}

// After outageStreak postponements in a row, each worker pauses for outagePause between jobs.
const (
	outageStreak = 5
	outagePause  = time.Second
)

// pool is what the workers share.
type pool struct {
	Options
	stopping, aborting context.Context
	fail               context.CancelCauseFunc // ends stopping
	registry           registryFinder
	router             *router
	fetching           sync.RWMutex // read-locked during each fetch
	brokerErrors       rate.Sometimes
	postponements      postponementLog

	success atomic.Pointer[time.Time] // of the latest call; nil if that has failed
	streak  atomic.Int64              // the number of postponements since any other result
}

// Run works on jobs until stop ends or an error occurs that retrying cannot fix. Running jobs then finish, unless abort ends too.
func Run(stop, abort context.Context, opts Options) error {
	p := &pool{Options: opts, aborting: abort, registry: registryFinder{find: opts.Registry}, router: newRouter()}
	p.brokerErrors.Interval = 10 * time.Second
	p.stopping, p.fail = context.WithCancelCause(stop)
	defer p.fail(nil)

	client, err := kgo.NewClient(p.Kafka...)
	if err != nil {
		return err
	}
	defer client.Close()
	routing, stopRouting := context.WithCancel(context.Background()) // the last acknowledgements need the routes too
	defer stopRouting()
	go p.router.run(routing, client, p.Topic, func(err error) { p.report(fetching, err) })

	var workers sync.WaitGroup
	for range p.Workers {
		workers.Go(p.work)
	}
	workers.Wait()

	if err := context.Cause(p.stopping); err != context.Cause(stop) {
		return err
	}
	return nil
}

// work is the loop of one worker.
func (p *pool) work() {
	m, err := newMember(p.Kafka, p.Group, p.Topic, p.router)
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
	heartbeats.Go(func() { m.heartbeat(membership, func(err error) { p.report(joining, err) }) })

	jobs := &jobEncoder{pool: p}
	for p.stopping.Err() == nil {
		if !m.route() {
			sched.SleepUnless(p.stopping.Done(), idleWait/5)
			continue
		}

		acquired, err := p.fetch(m)
		p.report(fetching, err)
		if err != nil && acquired == nil {
			sched.SleepUnless(p.stopping.Done(), idleWait)
		}

		// A job is run even if it arrives during a stop, because it has used an attempt.
		for acquired != nil {
			if acquired = p.process(m, jobs, acquired); acquired == nil {
				p.pause()
			}
		}
	}
}

func (p *pool) fetch(m *member) (*delivery, error) {
	p.fetching.RLock()
	defer p.fetching.RUnlock()
	if p.stopping.Err() != nil {
		return nil, nil
	}
	return m.fetch()
}

// inOutage reports whether the handler seems to take no jobs at all.
func (p *pool) inOutage() bool { return p.streak.Load() >= outageStreak }

// pause keeps the workers from racing through the queue during an outage. It returns early if another worker finds that it has ended.
func (p *pool) pause() {
	const steps = 10
	for step := 0; step < steps && p.inOutage(); step++ {
		sched.SleepUnless(p.stopping.Done(), outagePause/steps)
	}
}

// report logs the error of a request that will be repeated, or stops the workers if that cannot help. err is nil after a success.
func (p *pool) report(what activity, err error) {
	p.Monitor.observe(what, err)
	switch {
	case err == nil, p.stopping.Err() != nil:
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
