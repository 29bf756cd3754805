package sampler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Diagnose observes the cluster with a sampler that has not been started, until the result is conclusive, usually for at most eight
// seconds. That is too short to measure the waits of groups, so it asks the brokers about them.
func (s *Sampler) Diagnose(ctx context.Context) health.Observations {
	const limit = 8 * time.Second

	s.startHealth()
	s.Touch()

	sched.Poll(ctx, limit, func() bool {
		return s.hasRecentSamples() && s.Probes.Newest.Load().Conclusive(s.Meta.Newest.Load())
	})
	s.resampleWithoutDeadSeeds(ctx)
	sched.Poll(ctx, blockingAfter+3*time.Second, func() bool { // the age of a hidden transaction has to be observed
		b := s.Blocked.Newest.Load()
		return b == nil || !b.undecided
	})

	report := health.Evaluate(s.Health().Observe(func(string) int { return 0 }))
	if report.Find(health.BrokerIsolated) != nil || report.Find(health.DiskUnresponsive) != nil {
		s.AwaitRefresh(ctx, s.Meta) // the metadata may have come from that broker, and be outdated
	}

	if topics := s.Health().UnderReplicatedTopics(); len(topics) > 0 {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		s.fetchTopicConfigs(ctx, topics) // for their min.insync.replicas
	}

	if p := s.Probes.Newest.Load(); p != nil && slices.ContainsFunc(p.LogDirs().Value, lacksSpace) {
		ctx, cancel := context.WithTimeout(ctx, healthcheck.Timeout)
		defer cancel()
		s.LogDirs.poll(ctx, s.Now) // for addLargestTopics
	}

	s.AwaitRefresh(ctx, s.redrives)
	observed := s.observations(ctx)
	if b := s.Blocked.Newest.Load(); b != nil && b.undecided && len(observed.Blocked.Value) == 0 {
		observed.Blocked.Hidden = true
	}

	observed.Queues.Value = s.Groups.Newest.Load().addExpiredJobs(observed.Queues.Value)

	reported := s.ReportedWaits(ctx, s.Groups.Newest.Load())
	observed.GroupsUnwatched, observed.GroupsTruncated = reported.Unwatched, reported.Truncated
	observed.Groups.Value = slices.SortedFunc(maps.Values(reported.Groups), func(a, b health.Group) int { return cmp.Compare(a.Name, b.Name) })
	return observed
}

// resampleWithoutDeadSeeds repeats the first samples if a bootstrap address belongs to no running broker. The client sends some of its
// lookups there, which leaves gaps that no finding explains.
func (s *Sampler) resampleWithoutDeadSeeds(ctx context.Context) {
	seed := s.Probes.Newest.Load().ReplacementSeed()
	if seed == "" {
		return
	}

	_ = s.Client.UpdateSeedBrokers(seed) // valid, because it has responded
	s.AwaitRefresh(ctx, s.Ends, s.Groups)
	s.AwaitRefresh(ctx, s.Blocked)
}
