package sampler

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/health"
)

// awaitLimit is how long AwaitSamples waits for new samples after a period without viewers. It covers a
// first probe of a cluster whose controllers are unresponsive.
const awaitLimit = 3*healthcheck.Timeout + 500*time.Millisecond

// healthPollers holds the pollers and the state that mainly serve the health model.
type healthPollers struct {
	Probes    *Poller[healthcheck.Probe]
	Blocked   *Poller[BlockedGroups]
	Incidents *healthcheck.Incidents // shared with the Collector

	connectors *Poller[[]health.ConnectCluster]
	redrives   *Poller[redrives]
	prober     healthcheck.Prober

	awaitMu    sync.Mutex
	awaitUntil time.Time // on the real clock
}

func (s *Sampler) openHealth() {
	s.prober = healthcheck.Prober{Pool: s.Pool, Bootstrap: s.Bootstrap, Metadata: s.Meta.Newest.Load, Now: s.Now}
	s.Probes = newPoller(time.Second, 0, s.prober.Probe)
	s.Probes.onUpdate = func(prev, now *healthcheck.Probe) {
		if prev != nil && !slices.Equal(prev.Registered, now.Registered) {
			s.Meta.PollNow() // the brokers have changed
		}
		s.redrives.PollNow() // it sends requests only while there are recent dead letters
	}

	s.redrives = newPoller(0, 0, s.fetchRedrives)
	s.Blocked = newPoller(time.Second, 0, s.fetchBlockedGroups)
	s.connectors = newPoller(2*time.Second, 0, func(ctx context.Context, _ *[]health.ConnectCluster) (*[]health.ConnectCluster, error) {
		return new(healthcheck.Connectors(ctx, s.Connect)), nil
	})
	s.Incidents = cmp.Or(s.Collecting().Incidents, healthcheck.NewIncidents(s.Now))
}

// startHealth starts all that the health model needs, apart from the sizes of the logs.
func (s *Sampler) startHealth() {
	s.StartProbes()
	s.running.Go(func() { s.runTopicConfigs(s.ctx) })
	s.startPollers(s.Meta.run, s.Ends.run, s.Groups.run, s.Transactions.run, s.redrives.run, s.Blocked.runWhileWatched)
	if len(s.Connect) > 0 {
		s.startPollers(s.connectors.runWhileWatched)
	}
}

// Health returns the latest probe and the latest metadata. It sends no requests.
func (s *Sampler) Health() healthcheck.Snapshot {
	return healthcheck.Snapshot{Now: s.Now(), Probe: s.Probes.Newest.Load(), Meta: s.Meta.Newest.Load(), MetaAt: s.Meta.SampledAt()}
}

// Observe calls AwaitSamples and returns the input of the health model.
func (s *Sampler) Observe(ctx context.Context) health.Observations {
	s.AwaitSamples(ctx)
	return s.observations(ctx)
}

// AwaitSamples waits up to awaitLimit for new samples on its first call and after a period without viewers.
// Otherwise it returns immediately.
func (s *Sampler) AwaitSamples(ctx context.Context) {
	if s.Meta.manual {
		return
	}

	// Callers share one deadline. A new one is set no sooner than awaitLimit after it, even if the probes are still old.
	s.awaitMu.Lock()
	idle := s.awaitUntil.IsZero() || !s.Probes.sampled(s.Now(), awaitLimit)
	if idle && time.Since(s.awaitUntil) > awaitLimit {
		s.awaitUntil = time.Now().Add(awaitLimit)
	}
	limit := time.Until(s.awaitUntil)
	s.awaitMu.Unlock()

	s.Touch() // after the check, because a fast probe would hide that the other samples are old
	sched.Poll(ctx, limit, s.hasRecentSamples)
}

// hasRecentSamples reports whether waiting any longer would be pointless.
func (s *Sampler) hasRecentSamples() bool {
	observed := s.Health().ObserveBrokers()
	now, brokers := observed.Now, observed.Brokers.Value
	switch {
	case !brokers.Probed || !s.Probes.sampled(now, awaitLimit): // the first probe may have finished since the snapshot
		return false
	case brokers.Unreachable != nil:
		return true
	case !s.Meta.sampled(now, awaitLimit):
		return false
	case slices.ContainsFunc(brokers.List, func(b health.Broker) bool { return b.Failure != nil && !b.Fenced }):
		return true // other requests are waiting for that broker
	}
	return s.Ends.sampled(now, awaitLimit) && s.Groups.sampled(now, awaitLimit) && s.Blocked.sampled(now, awaitLimit) &&
		(len(s.Connect) == 0 || s.connectors.sampled(now, awaitLimit))
}

// observations returns the latest samples.
func (s *Sampler) observations(ctx context.Context) health.Observations {
	latest := s.Health()
	configs := s.TopicConfigs.Get(ctx, latest.Now, latest.UnderReplicatedTopics())
	observed := latest.Observe(func(topic string) int { return configs[topic].MinISR })

	s.LogDirs.Newest.Load().addLargestTopics(observed.LogDirs.Value)
	if s.HostBroker == nil { // otherwise the broker has reported it
		observed.Notifiers = append(observed.Notifiers, s.Notifier.Status()...)
	}
	s.observeClients(&observed, healthcheck.MaxSampleAge)
	return observed
}

// ObserveClients adds the latest samples of groups and connectors to o, and removes redriven dead letters. It sends no requests, and
// allows for the long intervals of a cluster without viewers.
func (s *Sampler) ObserveClients(o *health.Observations) { s.observeClients(o, 3*maxSampleInterval) }

func (s *Sampler) observeClients(observed *health.Observations, maxAge time.Duration) {
	observed.Queues.Value = s.withoutRedriven(observed.Queues.Value)

	observed.Groups.MaxAge, observed.Blocked.MaxAge = maxAge, maxAge
	if g := s.Groups.Newest.Load(); g != nil {
		observed.Groups.At = slices.MinFunc([]time.Time{s.Groups.SampledAt(), s.Ends.SampledAt()}, time.Time.Compare)
		for _, name := range g.Names {
			if report := g.Groups[name].Progress.Report; len(report.Waits) > 0 {
				observed.Groups.Value = append(observed.Groups.Value, report)
			}
		}
	}

	if b := s.Blocked.Newest.Load(); b != nil {
		observed.Blocked.At, observed.Blocked.Value = b.At, b.Groups
		observed.Blocked.Hidden = b.hidden && len(b.Groups) == 0
	}

	if e := s.Health().ClientErrors(maxAge); e.Failing != nil {
		observed.Rejections = health.Current(e.Rejections, observed.Now)
	}

	if len(s.Connect) > 0 {
		observed.Connect = health.Sample[[]health.ConnectCluster]{At: s.connectors.SampledAt(), MaxAge: maxAge}
		if c := s.connectors.Newest.Load(); c != nil {
			observed.Connect.Value = *c
		}
	}
}
