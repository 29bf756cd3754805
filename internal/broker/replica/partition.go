package replica

import (
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/invariant"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// unknownOffset is the sentinel for an offset that has not been determined.
const unknownOffset int64 = -1

// anyLeaderEpoch takes the place of a client's leader epoch if there is none to validate. Clients send the same value.
const anyLeaderEpoch int32 = -1

// Partition is this broker's replica of a partition.
type Partition struct {
	topic  *Topic
	number int32
	log    *commitlog.Log // nil if the log could not be opened; such a replica never leads
	// unopenable is set if log is nil because it is corrupt and may be the only copy.
	unopenable bool

	// At most one of lead and follow is set. They change only under both Set.applyMu and mu, so holding either keeps the role
	// stable.
	lead   atomic.Pointer[leadership]   // nil unless this broker is the leader
	follow atomic.Pointer[followerRole] // nil while this broker leads
	// watermark is the high watermark, the exclusive offset up to which records are committed. It is unknownOffset
	// until first use.
	watermark atomic.Int64
	throttled atomic.Uint32
	removed   atomic.Bool // deleted, reassigned or rebuilt; callers must look up the partition again
	confirmed atomic.Bool // ConfirmDownload has returned true for the current pointer or a predecessor
	// emptying counts the pending jobs of emptyInBackground.
	emptying atomic.Int32

	unreplayable, rebuilt atomic.Bool // see shardLog.LoadEnded
	loadError             atomic.Pointer[error]
	rebuildBlocked        atomic.Pointer[error] // why a rebuild cannot proceed, or nil
	rejected              rejectedBatches
	fetcher               atomic.Pointer[fetcher]         // nil unless the replica is following a leader
	remote                atomic.Pointer[manifestPointer] // nil unless the partition is tiered or being restored
	recovery              atomic.Pointer[recovery]        // nil unless the log needs state from the remote log
	deletedTo             atomic.Int64                    // see DeletedTo
	// lastConfirmation is the number of calls of Confirm.
	lastConfirmation atomic.Int64
	// The times at which the next on-demand verifications are due, in monotonicMs.
	consumerVerifyMs, followerVerifyMs atomic.Int64

	// mu guards the fields below. Waiting requests register under it, and the role changes and the high watermark advances
	// under it, so no wakeup is lost. It is acquired after Set.applyMu, Set.pauseMu and Sessions.mu, and before the log's
	// mutex, changeQueue.mu, idleParts.mu, isrManager.mu and Checkpoint.mu.
	mu            invariant.Mutex
	remotes       []remoteReplica // leader only: replication state of the followers
	seenEnd       int64           // leader only: log end offset when remotes was last compared with it
	syncing       bool            // the Syncer has been asked for a sync, and has yet to call Synced
	pending       *isrChange      // ISR change proposed to the controller but not yet in the metadata
	fetches       *waitEntry      // waiting consumer fetches
	idleFetches   partList        // this partition in the consumer sessions that skip it until it changes
	changeEntries *changeEntry    // fetch sessions of followers
	confirmations []confirmation

	lossOfferedIn int32        // the leader epoch in which lossOffered was set
	lossOffered   bool         // this replica has proposed to resign because of an accepted loss
	produces      produceWaits // produce requests that wait for the high watermark
	handovers     produceWaits // those that wait in AwaitFollowers
	// startMoved is closed when a replica's log start offset changes. It is nil if there are no waiters.
	startMoved chan struct{}
	onCommit   func() // called without mu when the high watermark has moved
	watchers   []*watcher
	mark       *Mark // nil unless the partition is part of a backup's checkpoint
}

// leadership is the leader role in one epoch. It is immutable; an ISR change creates a new
// one.
type leadership struct {
	epoch          int32
	partitionEpoch int32
	isr, elr       []int32                  // from the metadata
	minISR         int                      // effective min.insync.replicas (KIP-966)
	compression    *compression             // nil for compression.type=producer
	schemas        *config.SchemaValidation // nil unless keys or values are validated
	unreplicated   bool                     // there is no other replica
	protected      bool                     // deletion.protection.enable
	// epochStart is the log end offset at the start of the epoch. It is set only if there are other replicas.
	epochStart int64
	mirror     *mirrorRole // nil unless the partition is or was mirrored
}

// followerRole is the follower role in one epoch. It is immutable.
type followerRole struct {
	epoch  int32
	leader int32 // metadata.NoLeader if there is no leader
}

// id returns the partition's name in the data directories.
func (p *Partition) id() commitlog.TopicPartition {
	return commitlog.TopicPartition{Topic: p.topic.Name, Partition: p.number}
}

// key returns the partition's key in a fetch session.
func (p *Partition) key() partKey { return partKey{id: p.topic.ID, number: p.number} }

// report forwards a log error to the log directory layer, because a disk failure affects other partitions too. It also
// starts a repair if the log is corrupt.
func (p *Partition) report(err error) error {
	if err != nil {
		p.recordCorrupt(err)
		p.topic.set.opts.Logs.Report(p.log, err)
	}
	return err
}

// Topic returns the name of the partition's topic.
func (p *Partition) Topic() string { return p.topic.Name }

// TopicID returns the ID of the partition's topic.
func (p *Partition) TopicID() wire.UUID { return p.topic.ID }

// Number returns the partition's index within its topic.
func (p *Partition) Number() int32 { return p.number }

// Log returns the partition's log.
func (p *Partition) Log() *commitlog.Log { return p.log }

// Leads reports whether this broker leads the partition, and in which epoch. It returns false while a new leader is
// reconciling its log with the remote log.
func (p *Partition) Leads() (epoch int32, ok bool) {
	if leader := p.lead.Load(); leader != nil {
		return leader.epoch, true
	}
	return -1, false
}

// Gone reports whether this replica has been removed or replaced.
func (p *Partition) Gone() bool { return p.removed.Load() }

// leaderFor returns the leader role, after validating the client's leader epoch. anyLeaderEpoch skips the validation.
func (p *Partition) leaderFor(clientEpoch int32) (*leadership, error) {
	leader := p.lead.Load()
	switch {
	case leader == nil && p.removed.Load():
		return nil, ErrUnknownPartition
	case p.unopenable:
		return nil, ErrCorrupt
	case p.log == nil:
		return nil, ErrStorage
	case leader == nil:
		p.ResumeRecovery() // a recovery has no timer, so requests resume it
		return nil, ErrNotLeader
	}
	return leader, checkEpoch(clientEpoch, leader.epoch)
}

// followerFor is like leaderFor, for clients that fetch from a follower.
func (p *Partition) followerFor(clientEpoch int32) (*followerRole, error) {
	role := p.follow.Load()
	switch {
	case role == nil && p.removed.Load():
		return nil, ErrUnknownPartition
	case p.unopenable:
		return nil, ErrCorrupt
	case p.log == nil:
		return nil, ErrStorage
	case role == nil:
		return nil, ErrNotLeader
	}
	return role, checkEpoch(clientEpoch, role.epoch)
}

// checkEpoch compares a client's leader epoch with this broker's (KIP-320).
func checkEpoch(client, current int32) error {
	switch {
	case client == anyLeaderEpoch || client == current:
		return nil
	case client < current:
		return ErrFencedEpoch
	default:
		return ErrUnknownEpoch
	}
}
