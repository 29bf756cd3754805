package logdir

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Errors for partitions that cannot be used.
var (
	// ErrUnknownPartition indicates that no directory contains the partition.
	ErrUnknownPartition = errors.New("unknown partition")
	// ErrOffline indicates that the partition's directory has failed.
	ErrOffline = errors.New("data directory is offline")
	// ErrExists indicates that Create found the partition with a different topic ID.
	ErrExists = errors.New("partition exists with a different topic ID")
	// ErrWrongTopicID indicates that the partition to be deleted has a different topic ID.
	ErrWrongTopicID = errors.New("partition has a different topic ID")
)

// Dirs holds the data directories of a broker and all their logs.
type Dirs struct {
	cfg Config
	fs  vfs.FS
	now func() int64 // returns Unix time in ms
	env commitlog.Env

	openedMs int64 // when Open was called

	idExpirationMs atomic.Int64 // producer.id.expiration.ms

	dirs []*dataDir // in the order of log.dirs

	stop     chan struct{}
	wg       sync.WaitGroup
	commitWg sync.WaitGroup // tracks runCommits; waited for after wg

	mu          sync.RWMutex
	partitions  map[commitlog.TopicPartition]*partition
	duplicates  map[commitlog.TopicPartition][]duplicateDir // directories of the partitions whose error is ErrDuplicate
	missing     map[commitlog.TopicPartition]*partition     // partitions that had records, but had no directory at startup
	closed      bool
	watermarks  func(commitlog.TopicPartition) (int64, bool) // nil until SetHighWatermarks
	onShortened func(commitlog.TopicPartition)               // see SetOnShortened
	replicas    Replicas                                     // nil until SetReplicas
	brokerEpoch int64                                        // for the clean shutdown file

	journalsRunning bool        // guarded by mu
	useJournal      atomic.Bool // see SetJournal

	cleanerMu    sync.Mutex   // held while cleaners start and stop; acquired before mu
	cleaners     *cleaners    // nil while no cleaners are running
	cleanerState cleanerState // state left by the previous cleaners

	steps       *steps       // replaces the goroutines; nil unless Config.Stepped
	retiring    atomic.Int32 // number of running calls to retire
	lateTxns    atomic.Int32 // see LateTransactions
	futures     *futures
	createQueue createQueue
	createMu    sync.Mutex // held while a partition's directory is created; acquired after the log's mutex

	busyMu sync.Mutex
	busy   map[commitlog.TopicPartition]chan struct{} // per-partition locks, closed on release; see lockPartition

	deletesMu  sync.Mutex
	deletesDue map[*commitlog.Log]int64 // logs with deleted segments, and when the first ones can be removed (ms)
}

// partition is a partition stored on this broker.
type partition struct {
	tp  commitlog.TopicPartition
	dir *dataDir

	log   *commitlog.Log // nil when err is set
	err   error          // why the log could not be opened
	start int64          // checkpointed log start offset at startup, or Unknown

	stray atomic.Bool // MarkStray is about to rename the directory

	// Guarded by Dirs.mu.
	topicID   UUID // loaded on demand
	idKnown   bool
	watermark int64 // checkpointed value at startup, or Unknown

	// loggedFuture is the base offset, plus 1, of the last segment logged as blocked by future timestamps. Only EnforceRetention uses it.
	loggedFuture int64
	// loggedLate is the first offset, plus 1, of the last hanging transaction that was logged. Only EnforceRetention uses it.
	loggedLate int64

	// Guarded by Dirs.createMu once the partition is published.
	dirPending bool // the directory does not exist yet

	// Guarded by dataDir.checkpointMu.
	savedRecoveryPoint int64 // recovery point in the checkpoint file
	cleaned            int64 // offset up to which the log was compacted, or Unknown

	lastCompaction int64 // CleanerState.Compactions after its latest one; guarded by cleaners.mu
}

// Get returns the log of a partition. It returns ErrUnknownPartition, ErrOffline, or commitlog.ErrCorrupt if the log's
// flushed data is damaged (see Salvage and MarkStray).
func (d *Dirs) Get(tp commitlog.TopicPartition) (*commitlog.Log, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	p := d.partitions[tp]
	switch {
	case p == nil:
		return nil, fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	case p.dir.offline():
		return nil, fmt.Errorf("%s: %w", tp, ErrOffline)
	}
	return p.log, p.err
}

// lockPartition acquires a per-partition lock that serializes creating, removing and salvaging tp. Call release to unlock.
func (d *Dirs) lockPartition(tp commitlog.TopicPartition) (release func()) {
	token := make(chan struct{})
	for {
		d.busyMu.Lock()
		other := d.busy[tp]
		if other == nil {
			d.busy[tp] = token
		}
		d.busyMu.Unlock()
		if other == nil {
			break
		}
		<-other
	}

	return func() {
		d.busyMu.Lock()
		delete(d.busy, tp)
		d.busyMu.Unlock()
		close(token)
	}
}

// All returns every partition, including those whose log cannot be used.
func (d *Dirs) All() []commitlog.TopicPartition {
	d.mu.RLock()
	defer d.mu.RUnlock()
	tps := make([]commitlog.TopicPartition, 0, len(d.partitions))
	for tp := range d.partitions {
		tps = append(tps, tp)
	}
	return tps
}

// Info is the location of a partition, for DescribeLogDirs and the tools.
type Info struct {
	Dir         string
	DirectoryID UUID
	Offline     bool
	Err         error // why the log cannot be used
}

// Describe returns the location of a partition.
func (d *Dirs) Describe(tp commitlog.TopicPartition) (Info, bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	p := d.partitions[tp]
	if p == nil {
		return Info{}, false
	}
	return Info{Dir: p.dir.path, DirectoryID: p.dir.id, Offline: p.dir.offline(), Err: p.err}, true
}

// TopicID returns the topic ID with which a partition was created, or zero if its partition.metadata is missing or
// malformed.
func (d *Dirs) TopicID(tp commitlog.TopicPartition) (UUID, error) {
	d.mu.RLock()
	part := d.partitions[tp]
	var id UUID
	known := false
	if part != nil {
		id, known = part.topicID, part.idKnown
	}
	d.mu.RUnlock()

	if part == nil {
		return UUID{}, fmt.Errorf("%s: %w", tp, ErrUnknownPartition)
	}
	if known {
		return id, nil
	}

	id, err := part.readTopicID(d.fs)
	if err != nil {
		d.fail(part.dir, err)
		return id, err
	}
	d.mu.Lock()
	part.topicID, part.idKnown = id, true
	d.mu.Unlock()
	return id, nil
}

// HighWatermark returns the checkpointed high watermark of a partition at the time of Open.
func (d *Dirs) HighWatermark(tp commitlog.TopicPartition) (int64, bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	p := d.partitions[tp]
	if p == nil || p.watermark == commitlog.Unknown {
		return 0, false
	}
	return p.watermark, true
}

// SetHighWatermarks sets the source of the current high watermarks, which bound retention and are checkpointed.
// Retention skips partitions whose high watermark is unknown.
func (d *Dirs) SetHighWatermarks(of func(commitlog.TopicPartition) (int64, bool)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.watermarks = of
}

// Replicas is the part of the replication layer that the flusher, the cleaner and the scrubber use. Its methods are called
// without locks held.
type Replicas interface {
	// ReportCorrupt handles a commitlog.ErrCorrupt found in a partition's log.
	ReportCorrupt(tp commitlog.TopicPartition, err error)
	// CatchingUp reports whether a follower is fetching below offset, and so still needs the log's
	// tombstones and transaction markers.
	CatchingUp(tp commitlog.TopicPartition, offset int64) bool
	// OnlyReplica reports whether no other broker has a replica of the partition.
	OnlyReplica(tp commitlog.TopicPartition) bool
}

// SetReplicas connects the replication layer.
func (d *Dirs) SetReplicas(r Replicas) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.replicas = r
}

// replicaLayer returns the value set by SetReplicas, or nil.
func (d *Dirs) replicaLayer() Replicas {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.replicas
}

// reportCorrupt passes each commitlog.ErrCorrupt in err to the replication layer.
func (d *Dirs) reportCorrupt(tp commitlog.TopicPartition, err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok { //nolint:errorlint // errors.As would return only the first
		for _, e := range joined.Unwrap() {
			d.reportCorrupt(tp, e)
		}
	} else if r := d.replicaLayer(); r != nil && errors.Is(err, commitlog.ErrCorrupt) {
		r.ReportCorrupt(tp, err)
	}
}

// SetOnShortened sets a function to call after retention has deleted segments from a log.
func (d *Dirs) SetOnShortened(fn func(commitlog.TopicPartition)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.onShortened = fn
}

// DirInfo describes a data directory.
type DirInfo struct {
	Path string
	// DirectoryID is zero if meta.properties could not be read.
	DirectoryID UUID
	Offline     bool
	Err         error // the error that took the directory offline
	Cordoned    bool  // accepts no new partitions
	// Clean is set if the directory was shut down cleanly. BrokerEpoch is the epoch at that shutdown, or
	// UnknownBrokerEpoch.
	Clean       bool
	BrokerEpoch int64
}

// OnlinePaths returns the paths of the directories that have not failed.
func (d *Dirs) OnlinePaths() (paths []string) {
	for _, dir := range d.dirs {
		if !dir.offline() {
			paths = append(paths, dir.path)
		}
	}
	return paths
}

// Dirs returns the data directories in the order of log.dirs.
func (d *Dirs) Dirs() []DirInfo {
	out := make([]DirInfo, len(d.dirs))
	for i, dir := range d.dirs {
		out[i] = DirInfo{Path: dir.path, DirectoryID: dir.id, Cordoned: dir.cordoned.Load(), Clean: dir.clean, BrokerEpoch: dir.brokerEpoch}
		if err := dir.failure.Load(); err != nil {
			out[i].Offline, out[i].Err = true, *err
		}
	}
	return out
}
