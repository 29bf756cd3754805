package sampler

import (
	"context"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Outage returns the first of the named findings that the latest probe supports, or nil. It sends no requests.
func (k *Sampler) Outage(names ...health.Name) *health.Finding {
	p := k.Probes.Newest.Load()
	if p == nil {
		return nil
	}

	o := k.observeBrokers(p, k.Meta.Newest.Load())
	o.ObjectStores = p.objectStores()
	report := health.Evaluate(o)
	for _, name := range names {
		if f := report.Find(name); f != nil {
			return f
		}
	}
	return nil
}

// AwaitOutage keeps the probes running until Outage returns a finding. It returns nil if ctx ends first.
func (k *Sampler) AwaitOutage(ctx context.Context, names ...health.Name) *health.Finding {
	for {
		k.Touch()
		if f := k.Outage(names...); f != nil || sched.Sleep(ctx, 200*time.Millisecond) != nil {
			return f
		}
	}
}

// AwaitProbe waits briefly for a recent probe, because the probes pause while nobody uses the console.
func (k *Sampler) AwaitProbe(ctx context.Context) {
	const recent = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, 3*probeTimeout) // allows for a request that times out and its retry
	defer cancel()
	for !k.Probes.sampled(k.Now(), recent) && sched.Sleep(ctx, 50*time.Millisecond) == nil {
		k.Touch()
	}
}

// StartProbes starts only the part of Start that Outage needs.
func (k *Sampler) StartProbes() {
	k.running.Go(func() {
		defer k.prober.Close()
		k.Probes.runWhileWatched(k.ctx, k.Now, k.watched)
	})
}
