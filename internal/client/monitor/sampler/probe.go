package sampler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Probe is the result of contacting every broker directly. Metadata alone cannot show an outage:
// without a controller quorum, the surviving brokers keep serving the last state. It is immutable.
type Probe struct {
	At time.Time
	// Registered lists the brokers, including fenced ones (KIP-1073). It is nil if the cluster cannot.
	Registered []clusterinfo.Broker
	endpoints  map[string]*endpoint // by address
	// source is the responding endpoint with the most reliable view of the cluster, or nil.
	source *endpoint
	// lastQuorum is the time of the latest probe that found the metadata to be current, or the zero time.
	lastQuorum time.Time
	// newEpoch is set if the previous probe had not seen the current leader epoch of the quorum.
	newEpoch bool
	// ClientErrors is sampled less often than the rest.
	ClientErrors ClientErrors
}

// unknownBroker is the ID of a bootstrap address that no broker advertises.
const unknownBroker = -1

// probeTimeout is the timeout for one request of a probe. A request is retried once before an endpoint
// that was healthy is considered to have failed.
const probeTimeout = connpool.DirectTimeout

// fetchProbe contacts all brokers and bootstrap servers.
func (s *Sampler) fetchProbe(ctx context.Context, prev *Probe) (_ *Probe, err error) {
	if prev == nil {
		// Discover the brokers first, so that the timeouts of all of them overlap.
		prev, err = s.probeAll(ctx, &Probe{}, func(e *endpoint) { e.ping(ctx, s, false) })
		if err != nil {
			return nil, err
		}
	}

	probe, err := s.probeAll(ctx, prev, func(e *endpoint) { e.probe(ctx, s) })
	if err != nil {
		return nil, err
	}

	if probe.hasNewTimeout(prev) {
		// The other responses are as old as the timeout. By now an election would be complete, and the
		// controller knows whether the unresponsive broker is still in contact with it.
		probe.checkEndpoints(s, func(e *endpoint) {
			if e.responds() && e.leaderClock() > 0 {
				e.checkController(ctx, s, false)
			}
		})
	}

	probe.newEpoch = probe.source != nil && (prev.source == nil || prev.source.quorum.LeaderEpoch != probe.source.quorum.LeaderEpoch)
	if probe.source != nil && !probe.source.noController {
		probe.lastQuorum = probe.At
		s.avoidIsolatedBrokers(probe)
	}

	probe.ClientErrors = prev.ClientErrors
	// Client errors are normally sampled at the slow interval, but with each probe while a broker does not respond.
	outage := slices.ContainsFunc(probe.sortedEndpoints(), func(e *endpoint) bool { return e.id != unknownBroker && !e.responds() })
	if outage || probe.At.Sub(probe.ClientErrors.At) >= slowProbeInterval {
		probe.ClientErrors = s.fetchClientErrors(ctx, probe)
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
func (s *Sampler) probeAll(ctx context.Context, prev *Probe, check func(*endpoint)) (*Probe, error) {
	targets := map[string]int32{}
	for _, address := range s.Bootstrap {
		targets[address] = unknownBroker
	}
	for _, b := range prev.brokers(s.Meta.Newest.Load()) {
		// An offline broker does not take an address from another broker.
		id, known := targets[b.Address()]
		if b.Host != "" && (b.Online || !known || id == unknownBroker) {
			targets[b.Address()] = b.ID
		}
	}

	addresses := slices.Sorted(maps.Keys(targets))
	handles, err := s.prober.Connect(s.ClientOptions, addresses)
	if err != nil {
		return nil, err
	}

	probe := &Probe{Registered: prev.Registered, lastQuorum: prev.lastQuorum, endpoints: map[string]*endpoint{}}
	for i, address := range addresses {
		e := &endpoint{}
		if was := prev.endpoints[address]; was != nil {
			*e = *was
		}
		e.id, e.address, e.broker = targets[address], address, handles[i]
		probe.endpoints[address] = e
	}

	probe.checkEndpoints(s, check)
	return probe, ctx.Err()
}

// checkEndpoints calls check for all endpoints concurrently, and then selects the source.
func (p *Probe) checkEndpoints(s *Sampler, check func(*endpoint)) {
	var probes sync.WaitGroup
	for _, e := range p.endpoints {
		probes.Go(func() { check(e) })
	}
	probes.Wait()

	p.At, p.source = s.Now(), nil
	for _, e := range p.sortedEndpoints() {
		if e.responds() && (p.source == nil || e.isBetterSource(p.source)) {
			p.source, p.Registered = e, e.registered
		}
	}
}

// hasUnprobed reports whether a broker has an address that this probe has not contacted.
func (p *Probe) hasUnprobed(m *clusterinfo.Metadata) bool {
	return slices.ContainsFunc(p.brokers(m), func(b clusterinfo.Broker) bool { return b.Host != "" && p.endpoints[b.Address()] == nil })
}

// brokers merges the brokers of the metadata, which may be nil, with those that the probe has discovered.
func (p *Probe) brokers(m *clusterinfo.Metadata) []clusterinfo.Broker {
	byID := map[int32]clusterinfo.Broker{}
	if m != nil {
		for _, b := range m.Brokers {
			byID[b.ID] = b
		}
	}
	if p.source != nil {
		for _, b := range p.source.live {
			byID[b.ID] = b
		}
	}
	for _, b := range p.Registered {
		byID[b.ID] = b
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b clusterinfo.Broker) int { return cmp.Compare(a.ID, b.ID) })
}

// avoidIsolatedBrokers directs RequestAny to a broker that is in contact with the active controller
// while some are not. A broker that is cut off keeps serving outdated metadata.
func (s *Sampler) avoidIsolatedBrokers(p *Probe) {
	for _, e := range p.endpoints {
		if p.source.id != unknownBroker && (e.noController || e.err != nil) {
			s.Prefer(p.source.id)
			return
		}
	}
}

// quorum returns the state of the controller quorum.
func (p *Probe) quorum() health.Sample[health.Quorum] {
	sample := health.Sample[health.Quorum]{Value: health.Quorum{Leader: -1}, MaxAge: maxProbeAge}
	source := p.source
	if source == nil {
		return sample
	}

	sample.At, sample.Denied = p.At, source.describeDenied
	sample.Hidden, sample.Value.LastKnown = source.quorumHidden, source.voters
	if !sample.Hidden && !source.noController && !source.describeDenied {
		sample.Value.Leader = source.controller
	}

	for _, v := range source.quorum.CurrentVoters {
		voter := health.Voter{ID: v.ReplicaID}
		if now := source.leaderClock(); now > 0 && !p.mayYetCatchUp(v) { // older brokers report no timestamps (KIP-836)
			voter = health.NewVoter(v.ReplicaID, v.LastCaughtUpTimestamp, now)
		}
		sample.Value.Voters = append(sample.Value.Voters, voter)
	}
	return sample
}

// mayYetCatchUp reports whether a voter has not caught up with a leader that may only just have been elected.
func (p *Probe) mayYetCatchUp(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
	return p.newEpoch && v.LastCaughtUpTimestamp < 0 && p.source.leaderClock() > 0
}

// lastFetch returns when the active controller last received a metadata fetch from a node, on the
// local clock. It returns the zero time if that is unknown.
func (p *Probe) lastFetch(id int32) time.Time {
	if p.source == nil {
		return time.Time{}
	}

	q, now := p.source.quorum, p.source.leaderClock()
	for _, r := range slices.Concat(q.CurrentVoters, q.Observers) {
		if r.ReplicaID == id && r.LastFetchTimestamp > 0 && now > 0 {
			return p.source.quorumAt.Add(-time.Duration(now-r.LastFetchTimestamp) * time.Millisecond)
		}
	}
	return time.Time{}
}

// observe combines the metadata of a broker with the result of its probe.
func (p *Probe) observe(broker clusterinfo.Broker) health.Broker {
	observed := health.Broker{ID: broker.ID, Fenced: !broker.Online}
	e := p.endpoints[broker.Address()]
	switch {
	case e == nil || e.forbidden() || (!broker.Online && e.id != broker.ID): // the probe shows nothing about this broker
	case e.err != nil:
		observed.Failure = classify(e.address, e.err)
		observed.SeenByController = broker.Online && p.lastFetch(broker.ID).Sub(e.failingSince) > fetchSlack
	default:
		observed.Responds, observed.NoController = true, e.noController
	}
	return observed
}

// fetchSlack is how long after a broker stopped responding it must have fetched metadata to count as running.
const fetchSlack = 500 * time.Millisecond

// conclusive reports whether the state of every broker has settled. Distinguishing a broker that is down from one that
// is only unreachable from the console can take several probes.
func (p *Probe) conclusive(meta *clusterinfo.Metadata) bool {
	for _, b := range p.brokers(meta) {
		observed, fetched := p.observe(b), p.lastFetch(b.ID)
		seemsDown := observed.Failure != nil && b.Online && !observed.SeenByController
		// After a recent fetch, it may still turn out to be running. fetched is zero if there is no source.
		if seemsDown && !fetched.IsZero() && p.source.quorumAt.Sub(fetched) < probeTimeout {
			return false
		}
	}

	if slices.ContainsFunc(p.sortedEndpoints(), func(e *endpoint) bool { return e.store != nil && e.testingStore }) {
		return false
	}
	return !p.hasUnprobed(meta) && (p.source == nil || !slices.ContainsFunc(p.source.quorum.CurrentVoters, p.mayYetCatchUp))
}

// endpoint is the result of probing one address. It is immutable once its probe has returned.
type endpoint struct {
	id      int32
	address string
	broker  *kgo.Broker

	err          error // why the endpoint did not respond
	failingSince time.Time

	live, registered []clusterinfo.Broker // according to this broker; see Probe.Registered
	describeDenied   bool                 // no DESCRIBE permission on the cluster
	configsDenied    bool                 // no DESCRIBE_CONFIGS permission on the cluster
	deniedUntil      time.Time            // when to request the permissions again

	quorumHidden bool // the broker rejects DescribeQuorum
	noController bool
	controller   int32
	quorum       kmsg.DescribeQuorumResponseTopicPartition // zero if unknown
	quorumAt     time.Time                                 // when it was requested
	voters       []string                                  // see health.Quorum.LastKnown

	dirs         []health.LogDir
	dirsHidden   bool // the broker rejects DescribeLogDirs
	dirsAt       time.Time
	reserve      *int64                 // log.dir.reserve.bytes; nil until it has been requested
	store        *health.ObjectStore    // nil if the broker uses neither tiered storage nor backups
	replicas     adminapi.ReplicaStatus // sampled together with dirs
	storeAt      time.Time
	testingStore bool // the broker has yet to find out whether its store works
	plaintext    bool
	notAfter     time.Time // expiry of the certificate; zero if unknown
	tlsAt        time.Time
}

func (e *endpoint) responds() bool { return e.err == nil }

// forbidden reports whether the console declined to connect on behalf of this user.
func (e *endpoint) forbidden() bool {
	var own *failure.Error
	return errors.As(e.err, &own) && failure.Denied(own)
}

// isBetterSource prefers brokers in contact with the latest controller, then advertised addresses.
func (e *endpoint) isBetterSource(other *endpoint) bool {
	switch {
	case e.noController != other.noController:
		return other.noController
	case e.quorum.LeaderEpoch != other.quorum.LeaderEpoch:
		return e.quorum.LeaderEpoch > other.quorum.LeaderEpoch
	case len(e.live) != len(other.live) && (e.describeDenied || e.quorumHidden):
		return len(e.live) < len(other.live) // an isolated broker does not learn that it has been fenced
	}
	return other.id == unknownBroker && e.id != unknownBroker
}

// leaderClock returns the time of the DescribeQuorum response on the leader's clock in Unix
// milliseconds, or a value below 1.
func (e *endpoint) leaderClock() int64 {
	for _, v := range e.quorum.CurrentVoters {
		if v.ReplicaID == e.quorum.LeaderID {
			return v.LastCaughtUpTimestamp
		}
	}
	return 0
}

// attempt calls request with a timeout, and once more if the connection was closed. If retry is set, it repeats a failed attempt once,
// with a new timeout, unless the broker denies, withholds or does not support the request.
func attempt(ctx context.Context, retry bool, request func(context.Context) error) error {
	const margin = 100 * time.Millisecond // lets the client's timeout expire first
	requestCtx, cancel := context.WithTimeout(ctx, probeTimeout+margin)
	defer cancel()

	err := request(requestCtx)
	if kgo.IsRetryableBrokerErr(err) && !isTimeout(err) {
		err = request(requestCtx) // the connection was closed, for example by an earlier timeout
	}
	if err != nil && retry && ctx.Err() == nil && !failure.Hidden(err) {
		return attempt(ctx, false, request)
	}
	return err
}

func isTimeout(err error) bool {
	var network net.Error
	return errors.As(err, &network) && network.Timeout() // includes context.DeadlineExceeded
}
