package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

var (
	// ErrClosed means that the quorum was closed.
	ErrClosed = errors.New("the quorum is closed")
	// ErrLostEntries means that entries, votes or terms that this disk had are gone.
	ErrLostEntries = errors.New("this controller's disk has lost entries of the metadata log")
)

// Quorum is this node's part in the quorum. Call Open, then Start, then Close.
type Quorum struct {
	opts Options
	log  *slog.Logger
	disk *disk

	running sync.WaitGroup
	work    chan struct{} // capacity 1: the append loop has work
	stop    chan struct{} // closed to end the append loop

	mu              sync.Mutex
	rn              *raft.RawNode
	started         bool
	closing         bool  // no more decisions are taken
	stopped         bool  // raft has stopped
	failed          error // why raft was stopped
	ticker          shard.Timer
	ticking         bool // the ticker is set
	table           *entryTable
	members         members // of the last applied configuration
	mode            Mode    // of the same
	history         []confAt
	recorded        bool // the applied log contains a configuration
	survey          survey
	admission       admission
	replicatedSaved replicatedSaved
	hard            hardState // as raft knows it; the disk may be behind
	pending         []appendWork
	effects         effects

	lead uint64 // raft id of the leader, 0 if unknown
	// leaderNode and leaderEpoch are the last leader that an observer was told.
	leaderNode, leaderEpoch int32
	state                   raft.StateType
	applied                 uint64
	high                    int64 // committed and applied, exclusive offset
	led                     []leadership
	campaign                bool // the only voter has not stood for election yet
	backoff                 backoff

	active          int32                      // the epoch in which the role leads or is about to be told to
	reads           map[uint64]func(err error) // running confirmations
	readSeq         uint64
	progress        map[uint64]*followerTimes
	share           bool                // new voter directories may have to be written to the log
	confWait        *confWait           // the running change of the controllers
	binding         map[uint64]*binding // bindings that are being written
	listeners       []func()
	observers       []*observation
	remoteObservers map[ObserverID]remoteObserver
	copyDeleted     atomic.Bool   // set before an observer deletes its copy of the log
	commits         chan struct{} // closed at the next commit; nil if nobody waits
	fetching        *snapshotFetch
	snapshots       []snapshotHeader // complete ones, oldest first
	unsnapped       int64            // bytes applied since the newest snapshot
	garbage         []snapshotHeader // snapshots whose files can be deleted
	pins            int              // readers that need the log
	handed          chan struct{}    // closed when the hand-over of leadership has succeeded or failed
	handingTo       uint64           // the successor
	measure         measure
	stall           stall
	catchUp         catchUp

	roleMu    sync.Mutex // held while calling the role, to keep the order
	toldEpoch int32      // the epoch that the role was told to lead, 0 for none
}

// confAt is the configuration from an index on.
type confAt struct {
	index   uint64
	members members
	mode    Mode
}

// leadership is what this node knows about the log as the leader of one epoch.
type leadership struct {
	epoch     int32
	committed int64 // see shard.Log.Committed
	ended     bool  // another leader's entry has been committed since
}

// effects are what has to be done after mu is unlocked.
type effects struct {
	send      []*raftpb.Message
	calls     []call
	role      bool // leadership may have changed
	committed bool
	failure   error
}

// call is a callback that is due.
type call struct {
	done func(err error)
	err  error
}

// Open reads and checks the files. It does not communicate yet.
func Open(o Options) (*Quorum, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("metadata quorum: %w", err)
	}
	q := &Quorum{
		opts: o,
		log:  o.Logger,
		work: make(chan struct{}, 1),
		stop: make(chan struct{}),

		reads:    map[uint64]func(err error){},
		progress: map[uint64]*followerTimes{},
		binding:  map[uint64]*binding{},
	}
	if err := q.open(); err != nil {
		return nil, fmt.Errorf("metadata quorum: %w", err)
	}
	return q, nil
}

// open loads the files and creates raft's core.
func (q *Quorum) open() error {
	o := &q.opts
	d, st, err := openDisk(o)
	if err != nil {
		return err
	}
	q.disk, q.table, q.hard, q.snapshots = d, st.table, st.hard, st.snapshots
	if n := len(st.snapshots); n > 0 {
		q.setConfLocked(st.applied, st.snapshots[n-1].Members, st.snapshots[n-1].Mode)
	} else {
		q.members, q.history = o.Voters, []confAt{{members: o.Voters}}
	}
	q.applied, q.high = st.applied, q.table.endOffset(st.applied)
	q.stall.stored = q.hard.Term
	if q.isObserver() {
		q.leaderNode = -1
		if err := q.adoptMirrored(); err != nil {
			d.close(false)
			return err
		}
		return nil
	}
	q.hard.Lost = q.hard.Lost || o.Rejoin
	if err := q.newRaft(); err != nil {
		d.close(false)
		return err
	}
	return nil
}

// newRaft creates raft's core, which panics on invalid input.
func (q *Quorum) newRaft() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("BUG: raft refuses the state on disk: %v", r)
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

// Start starts raft or, for an observer, fetching. The only voter stands for election at once.
func (q *Quorum) Start() {
	if q.isObserver() {
		q.running.Add(1)
		go q.runMirror()
		return
	}
	q.mu.Lock()
	q.started = true
	q.campaign = q.aloneLocked()
	q.running.Add(1)
	q.disk.hard.Bindings = q.hard.Bindings
	if q.opts.Rejoin {
		q.setLostLocked(true)
	}
	q.startSurveyLocked()
	q.mu.Unlock()
	go q.runAppends()
	_ = q.drive(func() error {
		q.campaignLocked()
		return nil
	})
	q.tick(false)
}

// setConfLocked makes the configuration that the log records at an index the current one.
func (q *Quorum) setConfLocked(index uint64, ms members, mode Mode) {
	q.members, q.mode, q.recorded = q.opts.effective(ms, mode), mode, true
	q.history = append(q.history, confAt{index: index, members: q.members, mode: mode})
}

// Mode returns the mode of the quorum as far as this node has applied the log. Dynamic is also set for the dynamic
// quorums of earlier releases, which did not record it.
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

// campaignLocked makes the only voter stand for election once it has applied everything that
// it knows to be committed, which may include a configuration change.
func (q *Quorum) campaignLocked() {
	if !q.campaign || q.applied < q.hard.Commit {
		return
	}
	q.campaign = false
	if q.aloneLocked() && q.mayVoteLocked() {
		// Refused only if there is nothing to stand for.
		if err := q.rn.Campaign(); err != nil {
			q.log.Warn("cannot stand for election", "err", err)
		}
	}
}

// RaftID returns this node's raft id.
func (q *Quorum) RaftID() uint64 { return q.opts.RaftID }

// DirectoryID returns the id of the metadata directory, which is sent with every message.
func (q *Quorum) DirectoryID() wire.UUID { return q.opts.DirectoryID }
