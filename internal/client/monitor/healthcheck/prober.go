package healthcheck

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// Prober contacts every broker on connections of its own. It is not safe for concurrent use.
type Prober struct {
	Pool      *connpool.Pool // has the client options, and is told which broker to prefer
	Bootstrap []string
	// Metadata returns the latest metadata, or nil.
	Metadata func() *clusterinfo.Metadata
	Now      func() time.Time

	direct  connpool.Direct
	denials failure.Denials
}

// Close closes the connections.
func (prober *Prober) Close() { prober.direct.Close() }

// Timeout is the timeout for one request of a probe. A request is retried once before an endpoint
// that was healthy is considered to have failed.
const Timeout = connpool.DirectTimeout

// Probe contacts all brokers and bootstrap servers. prev is the previous result, or nil.
func (prober *Prober) Probe(ctx context.Context, prev *Probe) (_ *Probe, err error) {
	if prev == nil {
		// Discover the brokers first, so that the timeouts of all of them overlap.
		prev, err = prober.probeAll(ctx, &Probe{}, func(e *endpoint) { e.ping(ctx, prober, false) })
		if err != nil {
			return nil, err
		}
	}

	probe, err := prober.probeAll(ctx, prev, func(e *endpoint) { e.probe(ctx, prober) })
	if err != nil {
		return nil, err
	}

	if probe.hasNewTimeout(prev) {
		// The other responses are as old as the timeout. By now an election would be complete, and the
		// controller knows whether the unresponsive broker is still in contact with it.
		probe.checkEndpoints(prober, func(e *endpoint) {
			if e.responds() && e.leaderClock() > 0 {
				e.checkController(ctx, prober, false)
			}
		})
	}

	probe.newEpoch = probe.source != nil && (prev.source == nil || prev.source.quorum.LeaderEpoch != probe.source.quorum.LeaderEpoch)
	if probe.source != nil && !probe.source.noController {
		probe.LastQuorum = probe.At
		prober.avoidIsolatedBrokers(probe)
	}

	probe.ClientErrors = prev.ClientErrors
	// Client errors are normally sampled at the slow interval, but with each probe while a broker does not respond.
	outage := slices.ContainsFunc(probe.sortedEndpoints(), func(e *endpoint) bool { return e.id != unknownBroker && !e.responds() })
	if outage || probe.At.Sub(probe.ClientErrors.At) >= slowProbeInterval {
		probe.ClientErrors = prober.fetchClientErrors(ctx, probe)
	}
	return probe, ctx.Err()
}

// hasNewTimeout reports whether an endpoint has timed out that was responding, or not yet known, in the previous probe.
func (p *Probe) hasNewTimeout(prev *Probe) bool {
	for address, e := range p.endpoints {
		if was := prev.endpoints[address]; isTimeout(e.err) && (was == nil || was.responds()) {
			return true
		}
	}
	return false
}

// probeAll concurrently calls check with a copy of the previous result of each address.
func (prober *Prober) probeAll(ctx context.Context, prev *Probe, check func(*endpoint)) (*Probe, error) {
	targets := map[string]int32{}
	for _, address := range prober.Bootstrap {
		targets[address] = unknownBroker
	}
	for _, b := range prev.brokers(prober.Metadata()) {
		// An offline broker does not take an address from another broker.
		id, known := targets[b.Address()]
		if b.Host != "" && (b.Online || !known || id == unknownBroker) {
			targets[b.Address()] = b.ID
		}
	}

	addresses := slices.Sorted(maps.Keys(targets))
	handles, err := prober.direct.Connect(prober.Pool.ClientOptions, addresses)
	if err != nil {
		return nil, err
	}

	probe := &Probe{Registered: prev.Registered, LastQuorum: prev.LastQuorum, endpoints: map[string]*endpoint{}}
	for i, address := range addresses {
		e := &endpoint{}
		if was := prev.endpoints[address]; was != nil {
			*e = *was
		}
		e.id, e.address, e.broker = targets[address], address, handles[i]
		probe.endpoints[address] = e
	}

	probe.checkEndpoints(prober, check)
	return probe, ctx.Err()
}

// checkEndpoints calls check for all endpoints concurrently, and then selects the source.
func (p *Probe) checkEndpoints(prober *Prober, check func(*endpoint)) {
	var probes sync.WaitGroup
	for _, e := range p.endpoints {
		probes.Go(func() { check(e) })
	}
	probes.Wait()

	p.At, p.source = prober.Now(), nil
	for _, e := range p.sortedEndpoints() {
		if e.responds() && (p.source == nil || e.isBetterSource(p.source)) {
			p.source, p.Registered = e, e.registered
		}
	}
}

// avoidIsolatedBrokers directs RequestAny to a broker that is in contact with the active controller
// while some are not. A broker that is cut off, or whose disk hangs, keeps serving outdated metadata.
func (prober *Prober) avoidIsolatedBrokers(p *Probe) {
	for _, e := range p.endpoints {
		if p.source.id != unknownBroker && (e.noController || e.err != nil || e.hangs()) {
			prober.Pool.Prefer(p.source.id)
			return
		}
	}
}
