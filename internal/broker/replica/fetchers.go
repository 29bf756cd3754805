package replica

import (
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Leader is a follower's connection to a leader broker. Only Close may be called concurrently with other methods.
type Leader interface {
	// Fetch sends a Fetch of the latest version. The records of the response are valid until the
	// next call.
	Fetch(req *wire.FetchRequest, resp *wire.FetchResponse) error
	// OffsetForLeaderEpoch requests the end offsets of leader epochs.
	OffsetForLeaderEpoch(req *wire.OffsetForLeaderEpochRequest, resp *wire.OffsetForLeaderEpochResponse) error
	// Close closes the connection and aborts any call in progress.
	Close() error
}

// ReplicationConfig configures replication. Zero values select Kafka's defaults.
type ReplicationConfig struct {
	Fetchers         int           // num.replica.fetchers, per leader broker
	FetchMaxBytes    int32         // replica.fetch.max.bytes, per partition
	FetchMinBytes    int32         // replica.fetch.min.bytes
	ResponseMaxBytes int32         // replica.fetch.response.max.bytes
	WaitMax          time.Duration // replica.fetch.wait.max.ms
	BackoffMax       time.Duration // replica.fetch.backoff.ms; the first retries come sooner
	LagTimeMax       time.Duration // replica.lag.time.max.ms
	SessionTimeout   time.Duration // broker.session.timeout.ms; 0 means LagTimeMax
	ThrottleWindow   time.Duration // replication.quota.window.num × replication.quota.window.size.seconds; 0 means 1 s
	RackAware        bool          // replica.selector.class is RackAwareReplicaSelector
}

func (c ReplicationConfig) withDefaults() ReplicationConfig {
	orDefault(&c.Fetchers, 1)
	orDefault(&c.FetchMaxBytes, 1<<20)
	orDefault(&c.FetchMinBytes, 1)
	orDefault(&c.ResponseMaxBytes, 10<<20)
	orDefault(&c.WaitMax, 500*time.Millisecond)
	orDefault(&c.BackoffMax, time.Second)
	orDefault(&c.LagTimeMax, 30*time.Second)
	orDefault(&c.SessionTimeout, c.LagTimeMax)
	return c
}

func orDefault[T comparable](v *T, otherwise T) {
	var zero T
	if *v == zero {
		*v = otherwise
	}
}

// fetcherKey identifies one of the fetchers of a leader broker.
type fetcherKey struct {
	leader int32
	index  int
}

// fetchers holds the goroutines that replicate partitions from their leaders. It is guarded by Set.applyMu.
type fetchers struct {
	set         *Set
	byKey       map[fetcherKey]*fetcher
	byPartition map[*Partition]*fetcher
}

// assign assigns a partition to a fetcher for its leader. It removes the partition from its fetcher if this broker is
// the leader or there is no leader.
func (x *fetchers) assign(p *Partition) {
	role := p.follow.Load()
	previous := x.byPartition[p]
	followsLeader := role != nil && role.leader != metadata.NoLeader
	if !followsLeader || p.Gone() || x.set.opts.Connect == nil {
		if previous != nil {
			previous.unfollow(p)
			delete(x.byPartition, p)
			p.fetcher.Store(nil)
		}
		return
	}

	key := fetcherKey{leader: role.leader, index: x.index(p)}
	next := x.byKey[key]
	if next == nil {
		next = newFetcher(x.set, key)
		x.byKey[key] = next
		if x.set.opts.Stepper != nil {
			x.set.opts.Stepper.Follow(Fetcher{next})
		} else {
			x.set.running.Go(next.runFetcher)
		}
	}

	if previous != nil && previous != next {
		previous.unfollow(p)
	}
	p.fetcher.Store(next)
	next.follow(p, role)
	x.byPartition[p] = next
}

// index hashes a partition to one of the fetchers for its leader. It uses FNV-1a, without the low bits, which mix poorly.
func (x *fetchers) index(p *Partition) int {
	const prime = 16777619
	h := uint32(2166136261)
	for _, b := range p.topic.ID {
		h = (h ^ uint32(b)) * prime
	}
	h = (h ^ uint32(p.number)) * prime
	return int(h>>8) % x.set.opts.Replication.Fetchers
}

// SetFetchers changes num.replica.fetchers, the number of connections to each leader broker
// (at least 1), and redistributes the partitions.
func (s *Set) SetFetchers(n int) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if s.closed || n < 1 || n == s.opts.Replication.Fetchers {
		return
	}

	s.opts.Replication.Fetchers = n
	s.All(func(p *Partition) {
		p.mu.Lock()
		if role := p.follow.Load(); role != nil {
			same := *role // a new role pointer makes the previous fetcher ignore further responses
			p.follow.Store(&same)
		}
		p.mu.Unlock()
		s.fetchers.assign(p)
	})
	s.fetchers.prune()
}

// prune stops the fetchers without partitions.
func (x *fetchers) prune() {
	if len(x.byKey) == 0 {
		return
	}

	used := make(map[*fetcher]bool, len(x.byKey))
	for _, f := range x.byPartition {
		used[f] = true
	}

	for key, f := range x.byKey {
		if !used[f] {
			f.close()
			delete(x.byKey, key)
		}
	}
}

// closeAll stops all fetchers without waiting for them.
func (x *fetchers) closeAll() {
	for _, f := range x.byKey {
		f.close()
	}
}
