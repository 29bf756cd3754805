package sampler

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/health"
)

// AwaitOutage keeps the probes running until there is one of the named outages. It returns nil if ctx ends first.
func (s *Sampler) AwaitOutage(ctx context.Context, names ...health.Name) *health.Finding {
	for {
		s.Touch()
		if f := s.Health().Outage(names...); f != nil || sched.Sleep(ctx, 200*time.Millisecond) != nil {
			return f
		}
	}
}

// AwaitProbe waits briefly for a recent probe, because the probes pause while nobody uses the console.
func (s *Sampler) AwaitProbe(ctx context.Context) {
	const recent = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, 3*healthcheck.Timeout) // allows for a request that times out and its retry
	defer cancel()
	for !s.Probes.sampled(s.Now(), recent) && sched.Sleep(ctx, 50*time.Millisecond) == nil {
		s.Touch()
	}
}

// StartProbes starts only the part of Start that healthcheck.Snapshot.Outage needs.
func (s *Sampler) StartProbes() {
	s.running.Go(func() {
		defer s.prober.Close()
		s.Probes.runWhileWatched(s.ctx, s.Now, s.watched)
	})
}
