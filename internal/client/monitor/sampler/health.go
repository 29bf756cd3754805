package sampler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	// maxProbeAge and maxSampleAge are the ages at which a probe and any other sample are disregarded.
	maxProbeAge  = 10 * time.Second
	maxSampleAge = 30 * time.Second
	// awaitLimit is how long AwaitSamples waits for new samples after a period without viewers. It covers a
	// first probe of a cluster whose controllers are unresponsive.
	awaitLimit = 3*probeTimeout + 500*time.Millisecond
	// maxMinISRTopics limits the under-replicated topics whose min.insync.replicas is requested.
	maxMinISRTopics = 200
)

// healthSamplers are the pollers that exist only for the health model.
type healthSamplers struct {
	Probes  *Poller[Probe]
	Blocked *Poller[BlockedGroups]

	connectors *Poller[connectorStates]
	prober     connpool.Direct
	onsets     onsets

	awaitMu    sync.Mutex
	awaitUntil time.Time // on the real clock
}

func (k *Sampler) openHealth() {
	k.Probes = newPoller(time.Second, 0, k.fetchProbe)
	k.Probes.onUpdate = k.onProbe
	k.onsets.first, k.onsets.announced = map[health.Name]time.Time{}, map[string]time.Time{}
	k.Blocked = newPoller(time.Second, 0, k.fetchBlockedGroups)
	k.connectors = newPoller(2*time.Second, 0, k.fetchConnectors)
}

func (k *Sampler) startHealth() {
	k.StartProbes()
	k.running.Go(func() { k.Blocked.runWhileWatched(k.ctx, k.Now, k.watched) })
	if len(k.Connect) > 0 {
		k.running.Go(func() { k.connectors.runWhileWatched(k.ctx, k.Now, k.watched) })
	}
}

func (k *Sampler) wakeHealth() {
	k.Probes.PollNow()
	k.Blocked.PollNow()
	k.connectors.PollNow()
}

// onProbe refreshes the metadata as soon as the probe sees a change of the brokers.
func (k *Sampler) onProbe(prev, now *Probe) {
	if prev != nil && !slices.Equal(prev.Registered, now.Registered) {
		k.Meta.PollNow()
	}
}

// runWhileWatched polls on demand, and continuously while the cluster has viewers. Unlike run, it does
// not back off when requests are slow, because that is when the result matters.
func (p *Poller[T]) runWhileWatched(ctx context.Context, now func() time.Time, watched func() bool) {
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
func (p *Poller[T]) SampledAt() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.at
}

// sampled reports whether the latest result is at most maxAge old.
func (p *Poller[T]) sampled(now time.Time, maxAge time.Duration) bool {
	return now.Sub(p.SampledAt()) <= maxAge
}

// awaitCondition waits until done returns true, the limit has passed or ctx ends.
func awaitCondition(ctx context.Context, limit time.Duration, done func() bool) {
	const step = 20 * time.Millisecond
	for end := time.Now().Add(limit); !done() && time.Now().Before(end); {
		if sched.Sleep(ctx, step) != nil {
			return
		}
	}
}

// Observe calls AwaitSamples and returns the input of the health model.
func (k *Sampler) Observe(ctx context.Context) health.Observations {
	k.AwaitSamples(ctx)
	return k.observations(ctx)
}

// AwaitSamples waits up to awaitLimit for new samples on its first call and after a period without viewers.
// Otherwise it returns immediately.
func (k *Sampler) AwaitSamples(ctx context.Context) {
	if k.Meta.manual {
		return
	}

	// Callers share one deadline. Once it has passed, nobody waits for another awaitLimit, even if the probes are still old.
	k.awaitMu.Lock()
	idle := k.awaitUntil.IsZero() || !k.Probes.sampled(k.Now(), awaitLimit)
	if idle && time.Since(k.awaitUntil) > awaitLimit {
		k.awaitUntil = time.Now().Add(awaitLimit)
	}
	limit := time.Until(k.awaitUntil)
	k.awaitMu.Unlock()

	k.Touch() // after the check, because a fast probe would hide that the other samples are old
	awaitCondition(ctx, limit, k.hasRecentSamples)
}

// hasRecentSamples reports whether waiting any longer would be pointless.
func (k *Sampler) hasRecentSamples() bool {
	now, p := k.Now(), k.Probes.Newest.Load()
	switch {
	case p == nil || !k.Probes.sampled(now, awaitLimit): // the first probe may have finished since p was loaded
		return false
	case p.source == nil:
		return true
	case !k.Meta.sampled(now, awaitLimit):
		return false
	case slices.ContainsFunc(p.observeAll(k.Meta.Newest.Load()), func(b health.Broker) bool { return b.Failure != nil && !b.Fenced }):
		return true // other requests are waiting for that broker
	}
	return k.Ends.sampled(now, awaitLimit) && k.Groups.sampled(now, awaitLimit) && k.Blocked.sampled(now, awaitLimit) &&
		(len(k.Connect) == 0 || k.connectors.sampled(now, awaitLimit))
}

// Diagnose observes the cluster with a sampler that has not been started, until the result is conclusive, usually for at most eight
// seconds. That is too short to measure the waits of groups, so it asks the brokers about them.
func (k *Sampler) Diagnose(ctx context.Context) health.Observations {
	const limit = 8 * time.Second

	k.running.Go(func() { k.runTopicConfigs(k.ctx) })
	for _, run := range []func(context.Context, func() time.Time, func() bool){k.Meta.run, k.Ends.run, k.Groups.run, k.Transactions.run} {
		k.running.Go(func() { run(k.ctx, k.Now, k.watched) })
	}
	k.startHealth()
	k.Touch()

	awaitCondition(ctx, limit, func() bool {
		return k.hasRecentSamples() && k.Probes.Newest.Load().conclusive(k.Meta.Newest.Load())
	})
	k.resampleWithoutDeadSeeds(ctx)
	awaitCondition(ctx, blockingAfter+3*time.Second, func() bool { // the age of a hidden transaction has to be observed
		b := k.Blocked.Newest.Load()
		return b == nil || !b.undecided
	})

	if health.Evaluate(k.ObserveBrokers()).Find(health.BrokerIsolated) != nil {
		k.AwaitRefresh(ctx, k.Meta) // the metadata may have come from the isolated broker
	}

	if m := k.Meta.Newest.Load(); m != nil && len(underReplicatedTopics(m)) > 0 {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		k.fetchTopicConfigs(ctx, underReplicatedTopics(m)) // for the min.insync.replicas that partitionStates reports
	}

	o := k.observations(ctx)
	if b := k.Blocked.Newest.Load(); b != nil && b.undecided && len(o.Blocked.Value) == 0 {
		o.Blocked.Hidden = true
	}

	reported := k.ReportedWaits(ctx, k.Groups.Newest.Load())
	o.GroupsUnwatched, o.GroupsTruncated = reported.Unwatched, reported.Truncated
	o.Groups.Value = slices.SortedFunc(maps.Values(reported.Groups), func(a, b health.Group) int { return cmp.Compare(a.Name, b.Name) })
	return o
}

// resampleWithoutDeadSeeds repeats the first samples if a bootstrap address belongs to no running broker. The client sends some of its
// lookups there, which leaves gaps that no finding explains.
func (k *Sampler) resampleWithoutDeadSeeds(ctx context.Context) {
	dead := func(e *endpoint) bool { return e.id == unknownBroker && !e.responds() }
	p := k.Probes.Newest.Load()
	if p == nil || p.source == nil || p.source.noController || !slices.ContainsFunc(p.sortedEndpoints(), dead) {
		return
	}

	_ = k.Client.UpdateSeedBrokers(p.source.address) // valid, because it has responded
	k.AwaitRefresh(ctx, k.Ends, k.Groups)
	k.AwaitRefresh(ctx, k.Blocked)
}

// ObserveBrokers returns only the latest samples of the brokers and the quorum. Its cost does not depend
// on the number of partitions.
func (k *Sampler) ObserveBrokers() health.Observations {
	return k.observeBrokers(k.Probes.Newest.Load(), k.Meta.Newest.Load())
}

func (k *Sampler) observeBrokers(p *Probe, m *clusterinfo.Metadata) health.Observations {
	o := health.Observations{Now: k.Now()}
	o.Brokers.MaxAge = maxProbeAge
	if p != nil {
		o.Brokers.At, o.Brokers.Value = p.At, health.Brokers{Probed: true, List: p.observeAll(m), Unreachable: p.unreachable()}
		o.Quorum = p.quorum()
	}
	return o
}

// observations returns the latest samples.
func (k *Sampler) observations(ctx context.Context) health.Observations {
	m, p := k.Meta.Newest.Load(), k.Probes.Newest.Load()
	o := k.observeBrokers(p, m)
	if p != nil {
		o.LogDirs, o.ObjectStores, o.Certificates = p.logDirs(), p.objectStores(), p.certificates()
		status := p.replicaStatus() // LogDirs reports if it is outdated
		o.Replicas, o.Mirrors = health.Current(status.Problems, o.Now), health.Current(status.Mirrors, o.Now)
		o.Memory, o.Queues = health.Current(status.Memory, o.Now), health.Current(status.Queues, o.Now)
		o.Tables = health.Current(status.Tables, o.Now)
		countLeaders(o.Brokers.Value.List, m)
	}

	o.Partitions.MaxAge = maxSampleAge
	if m != nil {
		o.Partitions.At, o.Partitions.Value = k.Meta.SampledAt(), k.partitionStates(ctx, m)
	}

	k.observeClients(&o, maxSampleAge)
	return o
}

// ObserveClients adds the latest samples of groups and connectors to o. It sends no requests, and
// allows for the long intervals of a cluster without viewers.
func (k *Sampler) ObserveClients(o *health.Observations) { k.observeClients(o, 3*maxSampleInterval) }

func (k *Sampler) observeClients(o *health.Observations, maxAge time.Duration) {
	o.Groups.MaxAge, o.Blocked.MaxAge = maxAge, maxAge
	if g := k.Groups.Newest.Load(); g != nil {
		o.Groups.At = slices.MinFunc([]time.Time{k.Groups.SampledAt(), k.Ends.SampledAt()}, time.Time.Compare)
		for _, name := range g.Names {
			if report := g.Groups[name].Progress.Report; len(report.Waits) > 0 {
				o.Groups.Value = append(o.Groups.Value, report)
			}
		}
	}

	if b := k.Blocked.Newest.Load(); b != nil {
		o.Blocked.At, o.Blocked.Value = b.At, b.Groups
		o.Blocked.Hidden = b.hidden && len(b.Groups) == 0
	}

	if e := k.ClientErrors(maxAge); e.Failing != nil {
		o.Rejections = health.Current(e.rejections, o.Now)
	}

	if len(k.Connect) > 0 {
		o.Connect = health.Sample[[]health.ConnectCluster]{At: k.connectors.SampledAt(), MaxAge: maxAge}
		if c := k.connectors.Newest.Load(); c != nil {
			o.Connect.Value = *c
		}
	}
}

// observeAll returns the state of each broker that the probe or the metadata, which may be nil, lists.
func (p *Probe) observeAll(m *clusterinfo.Metadata) []health.Broker {
	var all []health.Broker
	for _, b := range p.brokers(m) {
		all = append(all, p.observe(b))
	}
	return all
}

// BrokerState returns the state of a broker. Without a current probe, it is based on the metadata alone.
func (k *Sampler) BrokerState(b clusterinfo.Broker) health.BrokerState {
	p := k.Probes.Newest.Load()
	if p == nil || k.Now().Sub(p.At) > maxProbeAge {
		p = &Probe{}
	}
	return p.observe(b).State(p.quorum().Value.Leader >= 0)
}

// RespondingBootstrap returns a bootstrap server that responded to the latest probe, preferably one
// that is in contact with the active controller. It returns "" if there is none.
func (k *Sampler) RespondingBootstrap() string {
	var best *endpoint
	if p := k.Probes.Newest.Load(); p != nil {
		for _, address := range k.Bootstrap {
			if e := p.endpoints[address]; e.responds() && (best == nil || (best.noController && !e.noController)) {
				best = e
			}
		}
	}
	if best == nil {
		return ""
	}
	return best.address
}

// OnlineBrokers returns the number of brokers whose BrokerState is online.
func (k *Sampler) OnlineBrokers(m *clusterinfo.Metadata) int {
	n := 0
	for _, b := range m.Brokers {
		if k.BrokerState(b) == health.StateOnline {
			n++
		}
	}
	return n
}

// ActiveController returns the node ID of the active controller, or -1 if there is none or it is unknown.
func (k *Sampler) ActiveController(m *clusterinfo.Metadata) int32 {
	if p := k.Probes.Newest.Load(); p != nil && k.Now().Sub(p.At) <= maxProbeAge {
		return p.quorum().Value.Leader
	}
	return m.Controller
}

// countLeaders sets the number of leaderships of the unfenced brokers that do not respond.
func countLeaders(brokers []health.Broker, m *clusterinfo.Metadata) {
	for i, b := range brokers {
		if b.Failure == nil || b.Fenced || m == nil {
			continue
		}
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				if p.Leader == b.ID {
					brokers[i].Leaders++
				}
			}
		}
	}
}

// unreachable returns the failure of an endpoint if none responds.
func (p *Probe) unreachable() *health.Failure {
	if p.source != nil {
		return nil
	}
	e := p.endpoints[slices.Min(slices.Collect(maps.Keys(p.endpoints)))]
	return classify(e.address, e.err)
}

// logDirs returns the log directories of the responding brokers, with the time of the oldest response.
func (p *Probe) logDirs() health.Sample[[]health.LogDir] {
	s := health.Sample[[]health.LogDir]{At: p.At, MaxAge: maxProbeAge + slowProbeInterval, Denied: p.source != nil && p.source.describeDenied}
	for _, e := range p.sortedEndpoints() {
		if e.id != unknownBroker && e.responds() && !e.describeDenied {
			s.Value = append(s.Value, e.dirs...)
			s.At = slices.MinFunc([]time.Time{s.At, e.dirsAt}, time.Time.Compare)
			s.Hidden = s.Hidden || e.dirsHidden
		}
	}

	s.Hidden = s.Hidden && len(s.Value) == 0 // one broker must not hide the failed disk of another
	return s
}

// replicaStatus combines the latest reports of the responding brokers.
func (p *Probe) replicaStatus() (all adminapi.ReplicaStatus) {
	for _, e := range p.sortedEndpoints() {
		if e.responds() && !e.describeDenied {
			all.Problems = append(all.Problems, e.replicas.Problems...)
			all.Mirrors = append(all.Mirrors, e.replicas.Mirrors...)
			all.Memory = append(all.Memory, e.replicas.Memory...)
			all.Queues = append(all.Queues, e.replicas.Queues...)
			all.Tables = append(all.Tables, e.replicas.Tables...)
			all.Certificates = append(all.Certificates, e.replicas.Certificates...)
		}
	}
	return all
}

// objectStores returns the state of object storage on the responding brokers, with the time of the oldest response.
func (p *Probe) objectStores() (s health.Sample[[]health.ObjectStore]) {
	for _, e := range p.sortedEndpoints() {
		if e.store != nil && e.responds() && !e.describeDenied {
			s.Value = append(s.Value, *e.store)
			if s.At.IsZero() || e.storeAt.Before(s.At) {
				s.At, s.MaxAge = e.storeAt, maxProbeAge+slowProbeInterval
			}
		}
	}
	return s
}

func (p *Probe) sortedEndpoints() []*endpoint {
	return slices.SortedFunc(maps.Values(p.endpoints), func(a, b *endpoint) int {
		return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.address, b.address))
	})
}

// certificates returns the certificates that the brokers present. For users who can read the
// configuration, it adds those of the brokers' other listeners and of their authorities.
func (p *Probe) certificates() health.Sample[[]health.Certificate] {
	s := health.Sample[[]health.Certificate]{At: p.At, MaxAge: maxProbeAge, Value: p.replicaStatus().Certificates}
	for _, e := range p.sortedEndpoints() {
		// A bootstrap address is usually another name for a broker.
		listed := slices.ContainsFunc(s.Value, func(c health.Certificate) bool { return c.Broker == e.id && c.NotAfter.Equal(e.notAfter) })
		if !e.notAfter.IsZero() && !listed && (e.id != unknownBroker || p.source == nil || p.source == e) {
			s.Value = append(s.Value, health.Certificate{Broker: e.id, Listener: wording.Clip(e.address, 300), NotAfter: e.notAfter})
		}
	}
	return s
}

// underReplicatedTopics returns up to maxMinISRTopics topics that have an under-replicated partition.
func underReplicatedTopics(m *clusterinfo.Metadata) []string {
	var names []string
	for _, name := range m.Degraded {
		if m.Topics[name].UnderReplicated > 0 && len(names) < maxMinISRTopics {
			names = append(names, name)
		}
	}
	return names
}

// partitionStates returns the offline and under-replicated partitions, and the number of partitions outside of internal topics.
func (k *Sampler) partitionStates(ctx context.Context, m *clusterinfo.Metadata) health.Partitions {
	states := health.Partitions{Total: m.Partitions - m.InternalPartitions}
	configs := k.TopicConfigs.Get(ctx, k.Now(), underReplicatedTopics(m))
	for _, name := range m.Degraded {
		for number, p := range m.Topics[name].Partitions {
			if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
				states.Degraded = append(states.Degraded, health.Partition{
					Topic: name, Number: int32(number), Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR, MinISR: configs[name].MinISR,
					Internal: m.Topics[name].IsInternal()})
			}
		}
	}
	return states
}

type connectorStates = []health.ConnectCluster

// fetchConnectors requests the status of all connectors. Kafka Connect has no authorization, so the caller
// of Observe must check whether the user may see the result.
func (k *Sampler) fetchConnectors(ctx context.Context, _ *connectorStates) (*connectorStates, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*probeTimeout)
	defer cancel()
	states := make(connectorStates, len(k.Connect))
	var requests sync.WaitGroup
	for i, cluster := range k.Connect {
		requests.Go(func() {
			states[i].Name = cluster.Name
			all, err := cluster.List(ctx)
			if err != nil {
				states[i].Error = wording.Clip(connectors.Redact(err.Error(), nil), 200)
			}

			for _, name := range slices.Sorted(maps.Keys(all)) {
				status := all[name].Status
				if slices.ContainsFunc(append(status.Tasks, status.Connector), func(t connectors.Task) bool { return t.State == "FAILED" }) {
					states[i].Failed = append(states[i].Failed, wording.Clip(name, 200))
				}
			}
		})
	}
	requests.Wait()
	return &states, nil
}
