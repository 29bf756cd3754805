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

// healthPollers holds the pollers and the state that mainly serve the health model.
type healthPollers struct {
	Probes  *Poller[Probe]
	Blocked *Poller[BlockedGroups]

	connectors *Poller[connectorStates]
	prober     connpool.Direct
	onsets     onsets

	awaitMu    sync.Mutex
	awaitUntil time.Time // on the real clock
}

func (s *Sampler) openHealth() {
	s.Probes = newPoller(time.Second, 0, s.fetchProbe)
	s.Probes.onUpdate = s.onProbe
	s.onsets.first, s.onsets.announced = map[health.Name]time.Time{}, map[string]time.Time{}
	s.Blocked = newPoller(time.Second, 0, s.fetchBlockedGroups)
	s.connectors = newPoller(2*time.Second, 0, s.fetchConnectors)
}

func (s *Sampler) startHealth() {
	s.StartProbes()
	s.running.Go(func() { s.Blocked.runWhileWatched(s.ctx, s.Now, s.watched) })
	if len(s.Connect) > 0 {
		s.running.Go(func() { s.connectors.runWhileWatched(s.ctx, s.Now, s.watched) })
	}
}

func (s *Sampler) wakeHealth() {
	s.Probes.PollNow()
	s.Blocked.PollNow()
	s.connectors.PollNow()
}

// onProbe refreshes the metadata as soon as the probe sees a change of the brokers.
func (s *Sampler) onProbe(prev, now *Probe) {
	if prev != nil && !slices.Equal(prev.Registered, now.Registered) {
		s.Meta.PollNow()
	}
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
	now, probe := s.Now(), s.Probes.Newest.Load()
	switch {
	case probe == nil || !s.Probes.sampled(now, awaitLimit): // the first probe may have finished since the Load above
		return false
	case probe.source == nil:
		return true
	case !s.Meta.sampled(now, awaitLimit):
		return false
	case slices.ContainsFunc(probe.observeAll(s.Meta.Newest.Load()), func(b health.Broker) bool { return b.Failure != nil && !b.Fenced }):
		return true // other requests are waiting for that broker
	}
	return s.Ends.sampled(now, awaitLimit) && s.Groups.sampled(now, awaitLimit) && s.Blocked.sampled(now, awaitLimit) &&
		(len(s.Connect) == 0 || s.connectors.sampled(now, awaitLimit))
}

// Diagnose observes the cluster with a sampler that has not been started, until the result is conclusive, usually for at most eight
// seconds. That is too short to measure the waits of groups, so it asks the brokers about them.
func (s *Sampler) Diagnose(ctx context.Context) health.Observations {
	const limit = 8 * time.Second

	s.running.Go(func() { s.runTopicConfigs(s.ctx) })
	for _, run := range []func(context.Context, func() time.Time, func() bool){s.Meta.run, s.Ends.run, s.Groups.run, s.Transactions.run} {
		s.running.Go(func() { run(s.ctx, s.Now, s.watched) })
	}
	s.startHealth()
	s.Touch()

	sched.Poll(ctx, limit, func() bool {
		return s.hasRecentSamples() && s.Probes.Newest.Load().conclusive(s.Meta.Newest.Load())
	})
	s.resampleWithoutDeadSeeds(ctx)
	sched.Poll(ctx, blockingAfter+3*time.Second, func() bool { // the age of a hidden transaction has to be observed
		b := s.Blocked.Newest.Load()
		return b == nil || !b.undecided
	})

	if health.Evaluate(s.ObserveBrokers()).Find(health.BrokerIsolated) != nil {
		s.AwaitRefresh(ctx, s.Meta) // the metadata may have come from the isolated broker
	}

	if m := s.Meta.Newest.Load(); m != nil && len(underReplicatedTopics(m)) > 0 {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		s.fetchTopicConfigs(ctx, underReplicatedTopics(m)) // for the min.insync.replicas that partitionStates reports
	}

	if p := s.Probes.Newest.Load(); p != nil && slices.ContainsFunc(p.logDirs().Value, lacksSpace) {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		s.LogDirs.poll(ctx, s.Now) // for addLargestTopics
	}

	observed := s.observations(ctx)
	if b := s.Blocked.Newest.Load(); b != nil && b.undecided && len(observed.Blocked.Value) == 0 {
		observed.Blocked.Hidden = true
	}

	reported := s.ReportedWaits(ctx, s.Groups.Newest.Load())
	observed.GroupsUnwatched, observed.GroupsTruncated = reported.Unwatched, reported.Truncated
	observed.Groups.Value = slices.SortedFunc(maps.Values(reported.Groups), func(a, b health.Group) int { return cmp.Compare(a.Name, b.Name) })
	return observed
}

// resampleWithoutDeadSeeds repeats the first samples if a bootstrap address belongs to no running broker. The client sends some of its
// lookups there, which leaves gaps that no finding explains.
func (s *Sampler) resampleWithoutDeadSeeds(ctx context.Context) {
	dead := func(e *endpoint) bool { return e.id == unknownBroker && !e.responds() }
	p := s.Probes.Newest.Load()
	if p == nil || p.source == nil || p.source.noController || !slices.ContainsFunc(p.sortedEndpoints(), dead) {
		return
	}

	_ = s.Client.UpdateSeedBrokers(p.source.address) // valid, because it has responded
	s.AwaitRefresh(ctx, s.Ends, s.Groups)
	s.AwaitRefresh(ctx, s.Blocked)
}

// ObserveBrokers returns only the latest samples of the brokers and the quorum. Its cost does not depend
// on the number of partitions.
func (s *Sampler) ObserveBrokers() health.Observations {
	return s.observeBrokers(s.Probes.Newest.Load(), s.Meta.Newest.Load())
}

func (s *Sampler) observeBrokers(p *Probe, m *clusterinfo.Metadata) health.Observations {
	o := health.Observations{Now: s.Now()}
	o.Brokers.MaxAge = maxProbeAge
	if p != nil {
		o.Brokers.At = p.At
		o.Brokers.Value = health.Brokers{Probed: true, List: p.observeAll(m), Unreachable: p.unreachable()}
		o.Quorum = p.quorum()
	}
	return o
}

// observations returns the latest samples.
func (s *Sampler) observations(ctx context.Context) health.Observations {
	meta, probe := s.Meta.Newest.Load(), s.Probes.Newest.Load()
	observed := s.observeBrokers(probe, meta)
	if probe != nil {
		observed.LogDirs = probe.logDirs()
		s.LogDirs.Newest.Load().addLargestTopics(observed.LogDirs.Value)
		observed.ObjectStores = probe.objectStores()
		observed.Certificates = probe.certificates()

		status := probe.replicaStatus() // LogDirs reports if it is outdated
		observed.Replicas = health.Current(status.Problems, observed.Now)
		observed.Facts = health.Current(status.Facts, observed.Now)
		observed.Mirrors = health.Current(status.Mirrors, observed.Now)
		observed.Memory = health.Current(status.Memory, observed.Now)
		observed.Queues = health.Current(status.Queues, observed.Now)
		observed.Tables = health.Current(status.Tables, observed.Now)
		observed.Notifiers = status.Notifiers
		countLeaders(observed.Brokers.Value.List, meta)
	}
	if s.HostBroker == nil { // otherwise the broker has reported it
		observed.Notifiers = append(observed.Notifiers, s.Notifier.Status()...)
	}

	observed.Partitions.MaxAge = maxSampleAge
	if meta != nil {
		observed.Partitions.At, observed.Partitions.Value = s.Meta.SampledAt(), s.partitionStates(ctx, meta)
	}

	s.observeClients(&observed, maxSampleAge)
	return observed
}

// ObserveClients adds the latest samples of groups and connectors to o. It sends no requests, and
// allows for the long intervals of a cluster without viewers.
func (s *Sampler) ObserveClients(o *health.Observations) { s.observeClients(o, 3*maxSampleInterval) }

func (s *Sampler) observeClients(observed *health.Observations, maxAge time.Duration) {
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

	if e := s.ClientErrors(maxAge); e.Failing != nil {
		observed.Rejections = health.Current(e.rejections, observed.Now)
	}

	if len(s.Connect) > 0 {
		observed.Connect = health.Sample[[]health.ConnectCluster]{At: s.connectors.SampledAt(), MaxAge: maxAge}
		if c := s.connectors.Newest.Load(); c != nil {
			observed.Connect.Value = *c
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
func (s *Sampler) BrokerState(b clusterinfo.Broker) health.BrokerState {
	p := s.Probes.Newest.Load()
	if p == nil || s.Now().Sub(p.At) > maxProbeAge {
		p = &Probe{}
	}
	return p.observe(b).State(p.quorum().Value.Leader >= 0)
}

// RespondingBootstrap returns a bootstrap server that responded to the latest probe, preferably one
// that is in contact with the active controller. It returns "" if there is none.
func (s *Sampler) RespondingBootstrap() string {
	var best *endpoint
	if p := s.Probes.Newest.Load(); p != nil {
		for _, address := range s.Bootstrap {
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
func (s *Sampler) OnlineBrokers(m *clusterinfo.Metadata) int {
	n := 0
	for _, b := range m.Brokers {
		if s.BrokerState(b) == health.StateOnline {
			n++
		}
	}
	return n
}

// ActiveController returns the node ID of the active controller, or -1 if there is none or it is unknown.
func (s *Sampler) ActiveController(m *clusterinfo.Metadata) int32 {
	if p := s.Probes.Newest.Load(); p != nil && s.Now().Sub(p.At) <= maxProbeAge {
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
	sample := health.Sample[[]health.LogDir]{At: p.At, MaxAge: maxProbeAge + slowProbeInterval,
		Denied: p.source != nil && p.source.describeDenied}
	for _, e := range p.sortedEndpoints() {
		if e.id != unknownBroker && e.responds() && !e.describeDenied {
			sample.Value = append(sample.Value, e.dirs...)
			sample.At = slices.MinFunc([]time.Time{sample.At, e.dirsAt}, time.Time.Compare)
			sample.Hidden = sample.Hidden || e.dirsHidden
		}
	}

	sample.Hidden = sample.Hidden && len(sample.Value) == 0 // one broker must not hide the failed disk of another
	return sample
}

// replicaStatus combines the latest reports of the responding brokers.
func (p *Probe) replicaStatus() (all adminapi.ReplicaStatus) {
	for _, e := range p.sortedEndpoints() {
		if e.responds() && !e.describeDenied {
			all.Problems = append(all.Problems, e.replicas.Problems...)
			all.Facts = append(all.Facts, e.replicas.Facts...)
			all.Mirrors = append(all.Mirrors, e.replicas.Mirrors...)
			all.Memory = append(all.Memory, e.replicas.Memory...)
			all.Queues = append(all.Queues, e.replicas.Queues...)
			all.Tables = append(all.Tables, e.replicas.Tables...)
			all.Notifiers = append(all.Notifiers, e.replicas.Notifiers...)
			all.Certificates = append(all.Certificates, e.replicas.Certificates...)
		}
	}
	return all
}

// FollowerDelayMs returns the longest time for which a leader's records have recently waited for a broker as an in-sync follower, or -1 if
// no leader reports one.
func (s *Sampler) FollowerDelayMs(broker int32) int64 {
	longest := int64(-1)
	if p := s.Probes.Newest.Load(); p != nil {
		for _, e := range p.endpoints {
			if delay, ok := e.replicas.FollowerDelaysMs[broker]; ok && s.Now().Sub(e.dirsAt) <= maxSampleAge {
				longest = max(longest, delay)
			}
		}
	}
	return longest
}

// objectStores returns the state of object storage on the responding brokers, with the time of the oldest response.
func (p *Probe) objectStores() (sample health.Sample[[]health.ObjectStore]) {
	for _, e := range p.sortedEndpoints() {
		if e.store != nil && e.responds() && !e.describeDenied {
			sample.Value = append(sample.Value, *e.store)
			if sample.At.IsZero() || e.storeAt.Before(sample.At) {
				sample.At, sample.MaxAge = e.storeAt, maxProbeAge+slowProbeInterval
			}
		}
	}
	return sample
}

func (p *Probe) sortedEndpoints() []*endpoint {
	return slices.SortedFunc(maps.Values(p.endpoints), func(a, b *endpoint) int {
		return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.address, b.address))
	})
}

// certificates returns the certificates that the brokers present. For users who can read the
// configuration, it adds those of the brokers' other listeners and of their authorities.
func (p *Probe) certificates() health.Sample[[]health.Certificate] {
	sample := health.Sample[[]health.Certificate]{At: p.At, MaxAge: maxProbeAge, Value: p.replicaStatus().Certificates}
	for _, e := range p.sortedEndpoints() {
		listed := slices.ContainsFunc(sample.Value, func(c health.Certificate) bool { return c.Broker == e.id && c.NotAfter.Equal(e.notAfter) })
		// A bootstrap address is usually another name for a broker.
		mayBeAlias := e.id == unknownBroker && p.source != nil && p.source != e
		if !e.notAfter.IsZero() && !listed && !mayBeAlias {
			sample.Value = append(sample.Value, health.Certificate{Broker: e.id, Listener: wording.Clip(e.address, 300), NotAfter: e.notAfter})
		}
	}
	return sample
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
func (s *Sampler) partitionStates(ctx context.Context, meta *clusterinfo.Metadata) health.Partitions {
	states := health.Partitions{Total: meta.Partitions - meta.InternalPartitions}
	configs := s.TopicConfigs.Get(ctx, s.Now(), underReplicatedTopics(meta))
	for _, name := range meta.Degraded {
		for number, p := range meta.Topics[name].Partitions {
			if p.Leader < 0 || (len(p.ISR) < len(p.Replicas) && !p.CaughtUp) {
				states.Degraded = append(states.Degraded, health.Partition{
					Topic: name, Number: int32(number), Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR, MinISR: configs[name].MinISR,
					Adding: p.Adding, Internal: meta.Topics[name].IsInternal()})
			}
		}
	}
	return states
}

type connectorStates = []health.ConnectCluster

// fetchConnectors requests the status of all connectors. Kafka Connect has no authorization, so the caller
// of Observe must check whether the user may see the result.
func (s *Sampler) fetchConnectors(ctx context.Context, _ *connectorStates) (*connectorStates, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*probeTimeout)
	defer cancel()
	states := make(connectorStates, len(s.Connect))
	var requests sync.WaitGroup
	for i, cluster := range s.Connect {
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
