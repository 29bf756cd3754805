package commitlog

import (
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/base/invariant"
)

// Unknown represents an unknown offset, such as one missing from a checkpoint file.
const Unknown int64 = -1

// Options configures Open.
type Options struct {
	*Env
	Config *Config // shared; never modified by the log

	// RecoveryPoint is the checkpointed offset up to which the log was synced, or Unknown.
	RecoveryPoint int64
	// LogStartOffset is the checkpointed log start offset. It is Unknown or 0 if there is none.
	LogStartOffset int64
	// HighWatermark is the checkpointed high watermark, or Unknown. See ReleaseSalvaged.
	HighWatermark int64
	// CleanShutdown indicates that the log was closed cleanly, so it needs no recovery and is loaded on first use.
	CleanShutdown bool
	// CreateOnFirstUse indicates that the directory may not exist yet. Env.MakeDir is called before its first use.
	CreateOnFirstUse bool
	// Salvage opens the intact prefix of a log whose flushed data is damaged or missing, instead of failing with
	// ErrCorrupt. The removed bytes are preserved until ReleaseSalvaged is called.
	Salvage bool
	// Adopt indicates that the files may have been changed without the manifest, as Kafka does. Open discards the manifest, loads
	// the log and accepts its files as they are.
	Adopt bool
	// SyncedAcks indicates that the machine has restarted, and that records were acknowledged only once they were durable. Recovery then
	// keeps no copy of the batches that follow an unwritten sector.
	SyncedAcks bool
	// Rebooted indicates that the machine has restarted since the log was last written, so whatever can be read is on the disk. Otherwise
	// recovery writes the batches above the recovery point again; see vfs.Rewrite.
	Rebooted bool
	// Journaled, if set, reports whether the owner's journal has the batches from offset on. Recovery then takes a gap at that offset
	// for a lost tail, even in a compacted segment. It is not used after Open returns.
	Journaled func(offset int64) bool
}

// Log is the log of a partition. It is safe for concurrent use.
type Log struct {
	directory
	opts openState
	cfg  atomic.Pointer[Config]

	// These fields are read without mu, so that fetches and checkpoints do not wait for an append that is writing to the disk.
	unused        atomic.Bool              // the log is unloaded and has no segments
	listing       atomic.Pointer[Overview] // cached directory listing of an unloaded log
	loaded        atomic.Bool              // the fields below are valid
	start         atomic.Int64             // log start offset
	end           atomic.Int64             // log end offset visible to readers
	recoveryPoint atomic.Int64
	journaled     atomic.Int64 // see DurableEnd; changed under journalMu
	unwritten     atomic.Int64 // see Tail.Unwritten
	isNew         atomic.Bool  // see IsNew
	fence         atomic.Int32 // lowest leader epoch that may append
	segments      atomic.Pointer[[]*segment]
	truncations   atomic.Int32 // number of truncations
	truncatedTo   atomic.Int64 // lowest truncation offset since the last compaction, or noTruncation
	readHints     readHintCache
	txnState      atomic.Int32  // txnsUnknown, txnsNone or txnsSome
	purgeVersion  atomic.Uint32 // twice PurgeState.Version; odd while a purge is replacing segments
	purgedTo      atomic.Int64  // PurgeState.End
	tiered        atomic.Bool   // see Tiered
	damage        damageState

	// tailMu lets readers see the end offset and the size of the active segment change atomically.
	tailMu   sync.Mutex
	tailSeg  *segment // nil until the first segment is created
	tailSize int64    // size of tailSeg at the end offset
	tailEnd  int64    // log end offset

	// journalMu orders the owner's copies for its journal with truncations, moves and Close. One round serves all logs of a data directory,
	// so it must not wait for mu, which slow operations hold. journalMu is acquired after indexMu, and is never held across a sync.
	journalMu sync.Mutex
	noCopies  bool // the log is being truncated, has failed or is closed

	// retentionMu serializes EnforceRetention, so that segments are renamed in order. It is acquired before layoutMu.
	retentionMu sync.Mutex

	// layoutMu is held while sealed segments and their files are replaced or removed. It is acquired before syncing and
	// mu. Appends do not acquire it.
	layoutMu sync.RWMutex

	// indexMu keeps two readers from repairing the same index files, and a reader from rewriting those of a segment that is
	// being retired. It is acquired after mu and before indexes.mu.
	indexMu sync.Mutex // held while the indexes of a sealed segment are loaded

	// mu guards the fields below. It is held across the write of a commit, which keeps the file in offset order, but not
	// across the fsyncs of Sync. The lock order is layoutMu, syncing, mu, indexMu, indexes.mu. No lock is acquired while
	// tailMu is held.
	mu       invariant.Mutex
	failed   error // set once, by the first failed write
	closed   bool
	tierHint tierHint
	pins     *Pin            // linked list
	charge   *producerCharge // the log's part of Env.Stored, or nil; see chargeProducersLocked
	// syncing is non-nil while a sync is in progress and is closed when it completes. If layoutMu is needed, acquire it
	// before waiting on syncing.
	syncing      chan struct{}
	*loadedState // nil until the log is loaded
}

// loadedState holds the state that is allocated when a log is loaded. It is guarded by Log.mu.
type loadedState struct {
	next   int64 // offset of the next batch, including staged batches
	epochs epochCache
	// knownStart applies only while its offset is the log start offset.
	knownStart LogStart
	producers  *producers // loaded on demand
	// unreplicatedTxns holds the completed transactions whose marker is at or above the last known high watermark. Their
	// outcome must not be visible to consumers yet.
	unreplicatedTxns []completedTxn
	guards           map[int64]verificationGuard // keyed by producer ID
	staged           staged
	flush            flushState
	snapshots        []int64    // offsets of the producer snapshots on disk, ascending
	expired          []*segment // removed from the log by retention, but not renamed yet; ascending
	deletedSegments  []deletedSegment
	recovery         Recovery
	tier             *tierState // nil unless the log is tiered

	// These fields have their own synchronization.
	manifest manifestState
	// txnMu guards the transaction index files and their checksums. It is acquired after mu.
	txnMu sync.Mutex
}

// openState holds the Options that are needed to load the log.
type openState struct {
	recoveryPoint, logStart     int64
	watermark                   int64
	clean, salvage, dirPending  bool // dirPending is CreateOnFirstUse, until the directory has been created
	adopt, syncedAcks, rebooted bool
	onDisk                      bool // no failed sync can have left pages that are only in memory
	journaled                   func(offset int64) bool
}

func newLog(dir string, env *Env) *Log {
	l := new(Log)
	l.env = env
	l.dir.Store(&dir)
	l.damage.directory = &l.directory
	l.mu.Rules = l.checkInvariants
	return l
}

// Config returns the current configuration, which the caller must not modify.
func (l *Log) Config() *Config { return l.cfg.Load() }

// SetConfig replaces the configuration. The change takes effect at the next append or retention check.
func (l *Log) SetConfig(c *Config) { l.cfg.Store(c) }

// StartOffset returns the log start offset, which in a tiered log may be below LocalStartOffset. If the log cannot be
// loaded, StartOffset and EndOffset return Unknown, and Load and all other operations return the error.
func (l *Log) StartOffset() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.start.Load()
}

// EndOffset returns the log end offset, which is one past the last record written by Commit.
func (l *Log) EndOffset() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.end.Load()
}

// RecoveryPoint returns the offset below which all records have been synced.
func (l *Log) RecoveryPoint() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.recoveryPoint.Load()
}

// Err returns the error that failed the log, or nil.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

// Fail makes all further operations, including reads, return err. The owner calls it when the log's data directory goes
// offline.
func (l *Log) Fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.failLocked("use", err) // returns the first failure, which later operations report

	// Checkpoints takes no lock and switches to opts as soon as loaded is false, so opts must be current by then.
	if l.loaded.Load() {
		l.opts.recoveryPoint, l.opts.logStart = l.Checkpoints()
	}
	l.loaded.Store(false) // forces every operation through loadLocked
}

// Checkpoints returns the values to write to the checkpoint files: the recovery point (Unknown if there has never been
// one) and the start offset. It does not load the log.
func (l *Log) Checkpoints() (recoveryPoint, start int64) {
	if !l.loaded.Load() {
		return l.opts.recoveryPoint, l.opts.logStart
	}
	recoveryPoint = l.recoveryPoint.Load()
	if abort := l.manifest.unlistedAbort.Load(); abort > 0 {
		recoveryPoint = min(recoveryPoint, abort)
	}
	return recoveryPoint, l.start.Load()
}

// Loaded reports whether the log is loaded. After a clean shutdown, a log is loaded on first use.
func (l *Log) Loaded() bool { return l.loaded.Load() }

// FenceEpoch makes Stage reject leader epochs below epoch, even before a batch of the new epoch is appended. It is
// called when the replica stops being the leader.
func (l *Log) FenceEpoch(epoch int32) {
	// Without mu, a role change does not wait for the disk. An append that has already passed its epoch check may still
	// complete; BeginLeading and BeginFollowing wait for it.
	for {
		old := l.fence.Load()
		if epoch <= old || l.fence.CompareAndSwap(old, epoch) {
			return
		}
	}
}

// segmentList returns the segments, oldest first. The returned slice is immutable.
func (l *Log) segmentList() []*segment {
	if p := l.segments.Load(); p != nil {
		return *p
	}
	return nil
}

// tail returns a consistent snapshot of the log end offset, the active segment and its size.
func (l *Log) tail() (end int64, seg *segment, size int64) {
	l.tailMu.Lock()
	defer l.tailMu.Unlock()
	return l.tailEnd, l.tailSeg, l.tailSize
}

// publish makes all records below offset end visible to readers. size is the corresponding size of the active segment
// seg.
func (l *Log) publish(end int64, seg *segment, size int64) {
	l.tailMu.Lock()
	if seg != nil {
		seg.size.Store(size)
	}
	l.tailEnd = end
	l.tailSeg, l.tailSize = seg, size
	l.tailMu.Unlock()
	// Reads check their offset against tailEnd. Storing end last ensures that a read at a new EndOffset is in range.
	l.end.Store(end)
}

// failLocked makes the log reject all further changes. It drops the staged batches, which must not be acknowledged.
func (l *Log) failLocked(op string, err error) error {
	if l.failed == nil {
		l.failed = l.storageErr(op, err)
		l.allowCopies(false)
		if l.loadedState != nil {
			l.staged.reset()
		}
	}
	return l.failed
}

// checkWritableLocked loads the log and returns an error if it is closed or has failed.
func (l *Log) checkWritableLocked() error {
	switch {
	case l.closed:
		return ErrClosed
	case l.failed != nil:
		return l.failed
	}
	return l.loadLocked()
}
