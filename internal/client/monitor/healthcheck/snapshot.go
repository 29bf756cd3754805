package healthcheck

import (
	"cmp"
	"time"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	// maxProbeAge is the age at which a probe is disregarded.
	maxProbeAge = 10 * time.Second
	// MaxSampleAge is the age at which any other sample is disregarded.
	MaxSampleAge = 30 * time.Second
	// maxMinISRTopics limits the under-replicated topics whose min.insync.replicas is requested.
	maxMinISRTopics = 200
)

// Snapshot holds the latest probe and the latest metadata of a cluster. Either may be old, or nil. Its methods send no requests.
type Snapshot struct {
	Now    time.Time
	Probe  *Probe
	Meta   *clusterinfo.Metadata
	MetaAt time.Time // when Meta was sampled
}

// CurrentProbe returns the probe, or nil if it is too old to describe the cluster.
func (s Snapshot) CurrentProbe() *Probe {
	if s.Probe == nil || s.Now.Sub(s.Probe.At) > maxProbeAge {
		return nil
	}
	return s.Probe
}

// ObserveBrokers returns only the observations of the brokers and the quorum. Its cost does not depend on the number of partitions.
func (s Snapshot) ObserveBrokers() health.Observations {
	o := health.Observations{Now: s.Now}
	o.Brokers.MaxAge = maxProbeAge
	if p := s.Probe; p != nil {
		o.Brokers.At = p.At
		o.Brokers.Value = health.Brokers{Probed: true, List: p.observeAll(s.Meta), Unreachable: p.unreachable()}
		o.Quorum = p.Quorum()
	}
	return o
}

// Observe returns all observations that follow from the snapshot. minISR returns the min.insync.replicas of a topic, or 0 if that is
// unknown. It matters only for UnderReplicatedTopics.
func (s Snapshot) Observe(minISR func(topic string) int) health.Observations {
	observed := s.ObserveBrokers()
	if probe := s.Probe; probe != nil {
		observed.LogDirs = probe.LogDirs()
		observed.ObjectStores = probe.objectStores()
		observed.Certificates = probe.certificates()

		status := probe.replicaStatus() // LogDirs reports if it is outdated
		observed.Replicas = health.Current(status.Problems, s.Now)
		observed.Facts = health.Current[[]health.BrokerFact](status.Facts, s.Now)
		observed.Mirrors = health.Current(status.Mirrors, s.Now)
		observed.Memory = health.Current(status.Memory, s.Now)
		observed.Queues = health.Current(status.Queues, s.Now)
		observed.Tables = health.Current(status.Tables, s.Now)
		observed.Notifiers = status.Notifiers
	}

	observed.Partitions.MaxAge = MaxSampleAge
	if s.Meta != nil {
		observed.Partitions.At, observed.Partitions.Value = s.MetaAt, partitionStates(s.Meta, minISR)
		countLeaders(observed.Brokers.Value.List, s.Meta)
	}
	return observed
}

// UnderReplicatedTopics returns up to maxMinISRTopics topics that have an under-replicated partition.
func (s Snapshot) UnderReplicatedTopics() (names []string) {
	if s.Meta == nil {
		return nil
	}

	for _, name := range s.Meta.Degraded {
		if s.Meta.Topics[name].UnderReplicated > 0 && len(names) < maxMinISRTopics {
			names = append(names, name)
		}
	}
	return names
}

// partitionStates returns the offline and under-replicated partitions, and the number of partitions outside of internal topics.
func partitionStates(meta *clusterinfo.Metadata, minISR func(topic string) int) health.Partitions {
	states := health.Partitions{Total: meta.Partitions - meta.InternalPartitions}
	for _, name := range meta.Degraded {
		for number, p := range meta.Topics[name].Partitions {
			if p.Leader < 0 || (len(p.ISR) < len(p.Replicas) && !p.CaughtUp) {
				states.Degraded = append(states.Degraded, health.Partition{
					Topic: name, Number: int32(number), Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR, MinISR: minISR(name),
					Adding: p.Adding, Internal: meta.Topics[name].IsInternal()})
			}
		}
	}
	return states
}

// countLeaders sets the number of leaderships of the unfenced brokers that do not respond.
func countLeaders(brokers []health.Broker, m *clusterinfo.Metadata) {
	for i, b := range brokers {
		if b.Failure == nil || b.Fenced {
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

// Outage returns the first of the named findings that the probe supports, or nil.
func (s Snapshot) Outage(names ...health.Name) *health.Finding {
	if s.Probe == nil {
		return nil
	}

	o := s.ObserveBrokers()
	o.ObjectStores = s.Probe.objectStores()
	report := health.Evaluate(o)
	for _, name := range names {
		if f := report.Find(name); f != nil {
			return f
		}
	}
	return nil
}

// BrokerState returns the state of a broker. Without a current probe, it is based on the metadata alone.
func (s Snapshot) BrokerState(b clusterinfo.Broker) health.BrokerState {
	p := cmp.Or(s.CurrentProbe(), &Probe{})
	return p.observe(b).State(p.Quorum().Value.Leader >= 0)
}

// OnlineBrokers returns the number of brokers of m whose BrokerState is online.
func (s Snapshot) OnlineBrokers(m *clusterinfo.Metadata) int {
	n := 0
	for _, b := range m.Brokers {
		if s.BrokerState(b) == health.StateOnline {
			n++
		}
	}
	return n
}

// ActiveController returns the node ID of the active controller, or -1 if there is none or it is unknown. Without a current probe, it
// is that of m.
func (s Snapshot) ActiveController(m *clusterinfo.Metadata) int32 {
	if p := s.CurrentProbe(); p != nil {
		return p.Quorum().Value.Leader
	}
	return m.Controller
}

// FollowerDelayMs returns the longest time for which a leader's records have recently waited for a broker as an in-sync follower, or -1 if
// no leader reports one.
func (s Snapshot) FollowerDelayMs(broker int32) int64 {
	longest := int64(-1)
	if s.Probe != nil {
		for _, e := range s.Probe.endpoints {
			if delay, ok := e.replicas.FollowerDelaysMs[broker]; ok && s.Now.Sub(e.dirsAt) <= MaxSampleAge {
				longest = max(longest, delay)
			}
		}
	}
	return longest
}

// ClientErrors returns the probe's summary, or the zero value if that is older than maxAge.
func (s Snapshot) ClientErrors(maxAge time.Duration) ClientErrors {
	if s.Probe != nil && s.Now.Sub(s.Probe.ClientErrors.At) <= maxAge {
		return s.Probe.ClientErrors
	}
	return ClientErrors{}
}
