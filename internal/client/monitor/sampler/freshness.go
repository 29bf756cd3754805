package sampler

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/health"
)

// staleAfter is the age at which a sample is marked as stale. Samples of a watched cluster are
// normally a few seconds old.
const staleAfter = 15 * time.Second

// Staleness describes sampled values. The zero value means that they are current.
type Staleness struct {
	Stale bool
	Since time.Time // time of the oldest sample; zero if a value has never been sampled
}

// With returns the staleness of a value that is derived from both.
func (s Staleness) With(other Staleness) Staleness {
	if !s.Stale || (other.Stale && other.Since.Before(s.Since)) {
		return other
	}
	return s
}

// Freshness determines which samples no longer describe the cluster, because they are old, their
// latest request failed or their broker does not respond. It is a snapshot for one response.
type Freshness struct {
	sampler *Sampler
	now     time.Time
	meta    *clusterinfo.Metadata
	ends    *Ends
	endsAt  time.Time
	silent  map[int32]time.Time // brokers that do not respond, and since when
}

// Freshness returns the current freshness of the cluster's samples.
func (s *Sampler) Freshness() *Freshness {
	f := &Freshness{sampler: s, now: s.Now(), meta: s.Meta.Newest.Load(), ends: s.Ends.Newest.Load(), endsAt: s.Ends.SampledAt()}
	if probe := s.Health().CurrentProbe(); probe != nil {
		f.silent = probe.Silent()
	}
	return f
}

// age returns the staleness of a sample that was taken at the given time.
func (f *Freshness) age(at time.Time) Staleness {
	if f.now.Sub(at) > staleAfter {
		return Staleness{true, at}
	}
	return Staleness{}
}

// broker returns the staleness of what a broker reports, which is stale while it does not respond.
func (f *Freshness) broker(id int32) Staleness {
	since, silent := f.silent[id]
	return Staleness{silent, since}
}

// Interrupted reports whether a broker that the metadata lists as online does not respond. Requests for
// cluster-wide samples then fail or time out.
func (f *Freshness) Interrupted() bool {
	return f.meta != nil && slices.ContainsFunc(f.meta.Brokers, func(b clusterinfo.Broker) bool { return b.Online && f.broker(b.ID).Stale })
}

// Metadata returns the staleness of the leaders, ISRs and broker registrations. Without an active
// controller, brokers keep serving the last state.
func (f *Freshness) Metadata(r health.Report) Staleness {
	s := f.age(f.sampler.Meta.SampledAt())
	if p := f.sampler.Probes.Newest.Load(); p != nil && (r.Find(health.NoQuorum) != nil || r.Find(health.ClusterUnreachable) != nil) {
		s = s.With(Staleness{true, p.LastQuorum})
	}
	return s
}

// Partition returns the staleness of a partition's offsets and rate.
func (f *Freshness) Partition(t *clusterinfo.Topic, number int32) Staleness {
	s := f.age(f.endsAt)
	if ends := f.ends.Get(t.Name, number); ends.Err != nil {
		return s.With(Staleness{true, ends.At})
	}
	if leader := t.Partitions[number].Leader; leader >= 0 {
		return s.With(f.broker(leader))
	}
	return s.With(Staleness{true, f.endsAt})
}

// Topic returns the staleness of the offsets and rates of all partitions of a topic.
func (f *Freshness) Topic(t *clusterinfo.Topic) Staleness {
	if f.uniform() {
		return f.age(f.endsAt)
	}
	var s Staleness
	for number := range t.Partitions {
		s = s.With(f.Partition(t, int32(number)))
	}
	return s
}

// UserTopics returns the staleness of the offsets and rates of all topics except internal ones.
func (f *Freshness) UserTopics() Staleness {
	if f.uniform() {
		return f.age(f.endsAt)
	}
	var s Staleness
	for _, t := range f.meta.Topics {
		if !t.IsInternal() {
			s = s.With(f.Topic(t))
		}
	}
	return s
}

// uniform reports whether all partitions have the same staleness, so that none has to be examined.
func (f *Freshness) uniform() bool {
	return f.meta == nil || (len(f.meta.Degraded) == 0 && len(f.silent) == 0 && (f.ends == nil || !f.ends.failed))
}

// End returns the staleness of a partition's offsets and rate, or the zero value if it does not exist.
func (f *Freshness) End(p clusterinfo.TopicPartition) Staleness {
	if f.meta != nil {
		if t := f.meta.Topics[p.Topic]; t != nil && p.Partition >= 0 && int(p.Partition) < len(t.Partitions) {
			return f.Partition(t, p.Partition)
		}
	}
	return Staleness{}
}

// GroupList returns the staleness of the list of groups. An incomplete list is stale.
func (f *Freshness) GroupList() Staleness {
	if g := f.sampler.Groups.Newest.Load(); g != nil && g.Incomplete {
		return Staleness{true, g.completeAt}
	}
	return f.age(f.sampler.Groups.SampledAt())
}

// Commits returns the staleness of a group's state, members and committed offsets.
func (f *Freshness) Commits(g *Group) Staleness {
	if g.unavailable() || f.broker(g.Coordinator).Stale {
		return Staleness{true, g.At}
	}
	if f.age(f.sampler.Groups.SampledAt()).Stale || (g.skipped && f.age(g.At).Stale) {
		return Staleness{true, g.At}
	}
	return Staleness{}
}

// Lag returns the staleness of a group's lag.
func (f *Freshness) Lag(g *Group) Staleness {
	s := f.Commits(g)
	for p := range g.Commits {
		s = s.With(f.End(p))
	}
	return s
}

// Sizes returns the staleness of the log sizes of a broker.
func (f *Freshness) Sizes(broker int32) Staleness {
	if at := f.sampler.LogDirs.SampledAt(); f.now.Sub(at) > healthcheck.MaxSampleAge+f.sampler.LogDirs.Interval() {
		return Staleness{true, at}
	}
	return f.broker(broker)
}
