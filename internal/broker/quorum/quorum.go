package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

var (
	// ErrClosed means that the quorum was closed.
	ErrClosed = errors.New("the quorum is closed")
	// ErrLostEntries means that entries, votes or terms that were stored on this disk are missing.
	ErrLostEntries = errors.New("this controller's disk has lost entries of the metadata log")
)

// Quorum is this node's instance of the metadata quorum. Call Open, then Start, then Close.
type Quorum struct {
	opts Options
	log  *slog.Logger
	disk *disk

	running sync.WaitGroup
	work    chan struct{} // capacity 1: the append loop has work
	stop    chan struct{} // closed to end the append loop

	// mu guards the fields from here to stall, except copyDeleted. Ticks and heartbeats need it, so it is not held while a
	// file is written or a message is sent. It is acquired after roleMu.
	mu      sync.Mutex
	rn      *raft.RawNode // nil on an observer
	started bool
	closing bool  // no more appends are accepted
	stopped bool  // raft has stopped
	failed  error // the error that stopped raft
	ticker  sched.Timer
	ticking bool // the ticker is armed

	table        *entryTable
	members      members  // last applied configuration
	mode         Mode     // mode of the last applied configuration
	confHistory  []confAt // oldest first; after Open, it begins at the newest snapshot, which may be later than the table does
	confRecorded bool     // the applied log contains a configuration

	survey          survey
	admission       admission
	rolledBack      bool // see RolledBack
	replicatedSaved replicatedSaved

	hard    hardState    // raft's current view; the disk may lag behind
	pending []appendWork // tasks that the append loop has not taken yet
	effects effects

	lead uint64 // raft ID of the leader, 0 if unknown
	// leaderNode and leaderEpoch identify the last leader reported to an observer.
	leaderNode, leaderEpoch int32
	state                   raft.StateType
	applied                 uint64       // index of the last applied entry
	highWatermark           int64        // committed and applied, exclusive offset
	leaderships             []leadership // oldest first, at most maxLeaderships
	campaignPending         bool         // the sole voter has yet to start its election
	backoff                 backoff

	active          int32                      // epoch in which this node is active; the role may not be notified yet
	confirmations   map[uint64]func(err error) // pending leadership confirmations
	confirmationSeq uint64                     // key of the latest confirmation

	progress  map[uint64]*followerTimes // by raft ID; reset when this node is elected
	electedAt time.Time                 // when this node last became the leader

	initialConfPending bool                // the log's record of the initial configuration may be incomplete
	confWait           *confWait           // the configuration change in progress
	pendingBindings    map[uint64]*binding // bindings that are being written

	listeners       []func() // see OnCommit
	subscriptions   []*subscription
	remoteObservers map[ObserverID]remoteObserver
	copyDeleted     atomic.Bool   // set before an observer deletes its copy of the log
	commits         chan struct{} // closed at the next commit; nil if there are no waiters

	fetching           *snapshotFetch   // the latest download of the leader's snapshot, finished or not
	snapshots          []snapshotHeader // complete snapshots, oldest first
	bytesSinceSnapshot int64            // bytes applied since the newest snapshot
	obsoleteSnapshots  []snapshotHeader // snapshots whose files can be deleted
	pins               int              // number of readers that prevent the deletion of segments and snapshots

	transferDone   chan struct{} // closed when the leadership transfer succeeds or fails
	transferTarget uint64        // raft ID of the leadership transfer's target

	stats   metricsState
	stall   stall
	catchUp catchUp

	roleMu        sync.Mutex // serializes calls to the role
	notifiedEpoch int32      // epoch last passed to Role.Lead; 0 after Resign
}

// confAt is a configuration and the index at which it took effect.
type confAt struct {
	index   uint64
	members members
	mode    Mode
}

// leadership tracks the commit progress of one epoch in which this node was the leader.
type leadership struct {
	epoch     int32
	committed int64 // see shard.Log.Committed
	ended     bool  // an entry from a later leader has been committed
}

// effects collects the side effects to run after mu is released.
type effects struct {
	send      []*raftpb.Message
	calls     []call
	role      bool  // leadership may have changed
	committed bool  // the high watermark has advanced
	failure   error // the error to pass to Options.Failed
}

// call is a pending callback.
type call struct {
	done func(err error)
	err  error
}

// Open loads and validates the metadata directory. It does not contact other nodes; see Start.
func Open(opts Options) (*Quorum, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("metadata quorum: %w", err)
	}

	q := &Quorum{
		opts: opts,
		log:  opts.Logger,
		work: make(chan struct{}, 1),
		stop: make(chan struct{}),

		confirmations:   map[uint64]func(err error){},
		progress:        map[uint64]*followerTimes{},
		pendingBindings: map[uint64]*binding{},
	}
	if err := q.open(); err != nil {
		return nil, fmt.Errorf("metadata quorum: %w", err)
	}
	return q, nil
}

// open loads the files and creates the raft state machine.
func (q *Quorum) open() error {
	opts := &q.opts
	disk, stored, err := openDisk(opts)
	if err != nil {
		return err
	}

	q.disk = disk
	q.table = stored.table
	q.hard = stored.hard
	q.snapshots = stored.snapshots

	// Configuration changes after the snapshot take effect when their entries are applied.
	if n := len(stored.snapshots); n > 0 {
		newest := &stored.snapshots[n-1]
		q.setConfLocked(stored.applied, newest.Members, newest.Mode)
	} else {
		q.members = opts.Voters
		q.confHistory = []confAt{{members: opts.Voters}}
	}

	q.applied, q.highWatermark = stored.applied, q.table.endOffset(stored.applied)
	q.stall.durableTerm = q.hard.Term

	if q.isObserver() {
		q.leaderNode = -1
		if err := q.applyStoredBatches(); err != nil {
			disk.close(false)
			return err
		}
		return nil
	}

	q.hard.Lost = q.hard.Lost || opts.Rejoin
	if err := q.newRaft(); err != nil {
		disk.close(false)
		return err
	}
	return nil
}

// newRaft creates the raft state machine and converts raft's panics on invalid input to errors.
func (q *Quorum) newRaft() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("BUG: raft rejected the stored state: %v", r)
		}
	}()
	q.rn, err = raft.NewRawNode(&raft.Config{
		ID:                        q.opts.RaftID,
		ElectionTick:              q.opts.ElectionTicks,
		HeartbeatTick:             q.opts.HeartbeatTicks,
		Storage:                   (*storage)(q),
		Applied:                   q.applied,
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             uint64(q.opts.MaxMessageBytes),
		MaxCommittedSizePerReady:  4 << 20,
		MaxUncommittedEntriesSize: 64 << 20,
		MaxInflightMsgs:           64,
		MaxInflightBytes:          8 << 20,
		CheckQuorum:               true,
		PreVote:                   true,
		ReadOnlyOption:            raft.ReadOnlySafe,
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
		Logger:                    raftLogger{q},
	})
	return err
}

// Start starts raft or, for an observer, the fetch loop. A sole voter starts an election immediately.
func (q *Quorum) Start() {
	if q.isObserver() {
		q.running.Add(1)
		go q.runFetchLoop()
		return
	}

	q.mu.Lock()
	q.started = true
	q.campaignPending = q.aloneLocked()
	q.running.Add(1)
	// The append loop, which owns q.disk.hard, has not started yet. The map can be shared, because both sides copy it before a
	// change.
	q.disk.hard.Bindings = q.hard.Bindings
	if q.opts.Rejoin {
		q.setLostLocked(true)
	}
	q.startSurveyLocked()
	q.mu.Unlock()

	go q.runAppends()

	_ = q.drive(func() error { // nothing to do if the quorum has stopped
		q.campaignLocked()
		return nil
	})

	q.tick(false) // only arms the timer
}

// setConfLocked installs the configuration that the log records at index.
func (q *Quorum) setConfLocked(index uint64, ms members, mode Mode) {
	q.members, q.mode, q.confRecorded = q.opts.effective(ms, mode), mode, true
	q.confHistory = append(q.confHistory, confAt{index: index, members: q.members, mode: mode})
}

// Mode returns the quorum's mode according to the applied log. Dynamic is also set for a dynamic quorum whose log
// does not record it.
func (q *Quorum) Mode() Mode {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.modeLocked()
}

func (q *Quorum) modeLocked() Mode {
	mode := q.mode
	mode.Dynamic = mode.Dynamic || !q.opts.Static || q.members.hasJoined()
	return mode
}

// aloneLocked reports whether this node is the only member, and a voter.
func (q *Quorum) aloneLocked() bool {
	return len(q.members) == 1 && q.members[0].RaftID == q.opts.RaftID && !q.members[0].Learner
}

// campaignLocked makes a sole voter start its election once it has applied all entries known to be committed, which may
// include a configuration change.
func (q *Quorum) campaignLocked() {
	if !q.campaignPending || q.applied < q.hard.Commit {
		return
	}

	q.campaignPending = false
	if q.aloneLocked() && q.mayVoteLocked() {
		if err := q.rn.Campaign(); err != nil {
			q.log.Warn("Failed to start an election", "err", err)
		}
	}
}

// RaftID returns this node's raft ID.
func (q *Quorum) RaftID() uint64 { return q.opts.RaftID }

// DirectoryID returns the ID of the metadata directory, which is sent with every message.
func (q *Quorum) DirectoryID() wire.UUID { return q.opts.DirectoryID }
