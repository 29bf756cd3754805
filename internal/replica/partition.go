package replica

import (
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/wire"
)

// unknownOffset stands for an offset that is not known.
const unknownOffset int64 = -1

// Partition is this broker's replica of a partition.
type Partition struct {
	topic  *Topic
	number int32
	log    *commitlog.Log // nil if it could not be opened; then there is no leader role
	// unopenable is set if log is nil because it is corrupt and may be the only copy.
	unopenable bool

	// At most one of lead and follow is set.
	lead   atomic.Pointer[leadership]   // nil while another broker leads
	follow atomic.Pointer[followership] // nil while this broker leads
	// watermark is the high watermark, the exclusive offset up to which records are committed. It
	// is unknownOffset until it is needed.
	watermark atomic.Int64
	throttled atomic.Uint32
	gone      atomic.Bool // deleted, moved away or rebuilt: look it up again
	refused   refused
	fetcher   atomic.Pointer[fetcher] // nil unless it follows a leader
	// The times from which the next spot checks are due, in monotonicMs.
	consumerCheckMs, followerCheckMs atomic.Int64

	mu          sync.Mutex
	remotes     []remoteReplica // leader only: what the other replicas have
	seenEnd     int64           // leader only: end of the log when remotes were last compared with it
	pending     *isrChange      // leader only: requested from the controller, not yet in the metadata
	fetches     *fetchWait      // waiting fetches of consumers
	feedEntries *feedEntry      // fetch sessions of followers
	produces    produceWaits    // waiting produces
	// startMoved is closed when a replica's log start moves; nil if nobody waits.
	startMoved chan struct{}
	onCommit   func() // called without mu when the high watermark has moved
	watchers   []*watcher
	// resignAfterMs is the monotonicMs before which the leader does not try to resign.
	resignAfterMs int64
}

// leadership is the leader role in one epoch. It is immutable; an ISR change creates a new
// one.
type leadership struct {
	epoch          int32
	partitionEpoch int32
	isr            []int32      // from the metadata
	minISR         int          // effective min.insync.replicas (KIP-966)
	compression    *compression // nil for the producer's
	alone          bool         // there is no other replica
	// epochStart is the end of the log when the epoch began. It is only known, and needed, if
	// there are other replicas.
	epochStart int64
}

// followership is the follower role in one epoch. It is immutable.
type followership struct {
	epoch  int32
	leader int32 // metadata.NoLeader without a leader
}

// id returns the partition's name in the data directories.
func (p *Partition) id() commitlog.TopicPartition {
	return commitlog.TopicPartition{Topic: p.topic.Name, Partition: p.number}
}

// report passes a log's error on to the data directories: a failed disk affects more than this
// partition. Corruption starts a repair.
func (p *Partition) report(err error) error {
	if err != nil {
		p.noteCorrupt(err)
		p.topic.set.o.Logs.Report(p.log, err)
	}
	return err
}

// Topic returns the name of the partition's topic.
func (p *Partition) Topic() string { return p.topic.Name }

// TopicID returns the id of the partition's topic.
func (p *Partition) TopicID() wire.UUID { return p.topic.ID }

// Number is the partition's number within its topic.
func (p *Partition) Number() int32 { return p.number }

// Log is the partition's log.
func (p *Partition) Log() *commitlog.Log { return p.log }

// Leads reports whether this broker leads the partition, and in which epoch.
func (p *Partition) Leads() (epoch int32, ok bool) {
	if l := p.lead.Load(); l != nil {
		return l.epoch, true
	}
	return -1, false
}

// Gone reports whether the partition has left this broker.
func (p *Partition) Gone() bool { return p.gone.Load() }

// leaderFor returns the leader role if the client's leader epoch is the current one; clients
// without one send -1.
func (p *Partition) leaderFor(clientEpoch int32) (*leadership, error) {
	l := p.lead.Load()
	switch {
	case l == nil && p.gone.Load():
		return nil, ErrUnknownPartition
	case p.unopenable:
		return nil, ErrCorrupt
	case p.log == nil:
		return nil, ErrStorage
	case l == nil:
		return nil, ErrNotLeader
	}
	return l, checkEpoch(clientEpoch, l.epoch)
}

// followerFor is leaderFor for clients that may read from a follower.
func (p *Partition) followerFor(clientEpoch int32) (*followership, error) {
	f := p.follow.Load()
	switch {
	case f == nil && p.gone.Load():
		return nil, ErrUnknownPartition
	case p.unopenable:
		return nil, ErrCorrupt
	case p.log == nil:
		return nil, ErrStorage
	case f == nil:
		return nil, ErrNotLeader
	}
	return f, checkEpoch(clientEpoch, f.epoch)
}

// checkEpoch compares a client's leader epoch with this broker's (KIP-320).
func checkEpoch(client, mine int32) error {
	switch {
	case client == -1 || client == mine:
		return nil
	case client < mine:
		return ErrFencedEpoch
	default:
		return ErrUnknownEpoch
	}
}
