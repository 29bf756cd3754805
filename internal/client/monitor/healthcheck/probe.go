package healthcheck

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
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
	// LastQuorum is the time of the latest probe that found the metadata to be current, or the zero time.
	LastQuorum time.Time
	// newEpoch is set if the previous probe had not seen the current leader epoch of the quorum.
	newEpoch bool
	// ClientErrors is sampled less often than the rest.
	ClientErrors ClientErrors
}

// unknownBroker is the ID of a bootstrap address that no broker advertises.
const unknownBroker = -1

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

// Quorum returns the state of the controller quorum.
func (p *Probe) Quorum() health.Sample[health.Quorum] {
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

// Conclusive reports whether the state of every broker has settled. Distinguishing a broker that is down from one that
// is only unreachable from the console can take several probes.
func (p *Probe) Conclusive(meta *clusterinfo.Metadata) bool {
	for _, b := range p.brokers(meta) {
		observed, fetched := p.observe(b), p.lastFetch(b.ID)
		seemsDown := observed.Failure != nil && b.Online && !observed.SeenByController
		// After a recent fetch, it may still turn out to be running. fetched is zero if there is no source.
		if seemsDown && !fetched.IsZero() && p.source.quorumAt.Sub(fetched) < Timeout {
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
	clock        *health.ClockOffset    // nil if the broker does not report its time, or has never responded quickly enough
	storeAt      time.Time
	testingStore bool // the broker has yet to find out whether its store works
	plaintext    bool
	notAfter     time.Time // expiry of the certificate; zero if unknown
	tlsAt        time.Time
}

func (e *endpoint) responds() bool { return e.err == nil }

// hangs reports whether the broker has an unresponsive disk. It may then be unable to store new metadata, and serve the old.
func (e *endpoint) hangs() bool { return e.replicas.Facts.Has(health.DiskUnresponsive) }

// forbidden reports whether the console declined to connect on behalf of this user.
func (e *endpoint) forbidden() bool {
	var own *failure.Error
	return errors.As(e.err, &own) && failure.Denied(own)
}

// isBetterSource prefers brokers in contact with the latest controller and with working disks, then advertised addresses.
func (e *endpoint) isBetterSource(other *endpoint) bool {
	switch {
	case e.noController != other.noController:
		return other.noController
	case e.hangs() != other.hangs():
		return other.hangs()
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

// observeAll returns the state of each broker that the probe or the metadata, which may be nil, lists.
func (p *Probe) observeAll(m *clusterinfo.Metadata) []health.Broker {
	var all []health.Broker
	for _, b := range p.brokers(m) {
		all = append(all, p.observe(b))
	}
	return all
}

// unreachable returns the failure of an endpoint if none responds.
func (p *Probe) unreachable() *health.Failure {
	if p.source != nil {
		return nil
	}
	e := p.endpoints[slices.Min(slices.Collect(maps.Keys(p.endpoints)))]
	return classify(e.address, e.err)
}

// LogDirs returns the log directories of the responding brokers, with the time of the oldest response.
func (p *Probe) LogDirs() health.Sample[[]health.LogDir] {
	sample := health.Sample[[]health.LogDir]{At: p.At, MaxAge: maxProbeAge + slowProbeInterval,
		Denied: p.source != nil && p.source.describeDenied}
	for _, e := range p.sortedEndpoints() {
		if e.id != unknownBroker && e.responds() && !e.describeDenied {
			// The broker knows better whether a directory is full than its free bytes show.
			sample.Value = append(sample.Value, e.replicas.FullDirs...)
			for _, dir := range e.dirs {
				if dir.Offline || !slices.ContainsFunc(e.replicas.FullDirs, func(full health.LogDir) bool { return full.Path == dir.Path }) {
					sample.Value = append(sample.Value, dir)
				}
			}
			sample.At = slices.MinFunc([]time.Time{sample.At, e.dirsAt}, time.Time.Compare)
			sample.Hidden = sample.Hidden || e.dirsHidden
		}
	}

	sample.Hidden = sample.Hidden && len(sample.Value) == 0 // one broker must not hide the failed disk of another
	return sample
}

// replicaStatus combines the latest reports of the responding brokers, and adds the facts about their clocks.
func (p *Probe) replicaStatus() (all adminapi.ReplicaStatus) {
	var clocks []health.ClockOffset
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
			if e.clock != nil {
				clocks = append(clocks, *e.clock)
			}
		}
	}

	all.Facts = append(all.Facts, health.CompareClocks(clocks)...)
	return all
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

// Silent returns the brokers that do not respond, and since when.
func (p *Probe) Silent() map[int32]time.Time {
	silent := map[int32]time.Time{}
	for _, e := range p.endpoints {
		if e.err != nil && e.id != unknownBroker {
			silent[e.id] = e.failingSince
		}
	}
	return silent
}

// ReplacementSeed returns an address that responds if a bootstrap address belongs to no running broker, and otherwise "".
func (p *Probe) ReplacementSeed() string {
	dead := func(e *endpoint) bool { return e.id == unknownBroker && !e.responds() }
	if p == nil || p.source == nil || p.source.noController || !slices.ContainsFunc(p.sortedEndpoints(), dead) {
		return ""
	}
	return p.source.address
}

// FirstResponding returns one of the addresses that has responded, preferably one that is in contact with the active controller. It
// returns "" if there is none. The addresses must be among the Prober's bootstrap addresses.
func (p *Probe) FirstResponding(addresses []string) string {
	if p == nil {
		return ""
	}

	first := ""
	for _, address := range addresses {
		if e := p.endpoints[address]; e.responds() {
			if !e.noController {
				return address
			}
			first = cmp.Or(first, address)
		}
	}
	return first
}
