package commitlog

import (
	"sync"
	"sync/atomic"
)

// Unknown stands for an offset that is in no checkpoint file.
const Unknown int64 = -1

// Options configures Open.
type Options struct {
	*Env
	Config *Config // shared, and never changed by the log

	// RecoveryPoint is the offset up to which the log was synced, from the checkpoint, or Unknown.
	RecoveryPoint int64
	// LogStartOffset is the value from the checkpoint, or Unknown or 0.
	LogStartOffset int64
	// CleanShutdown means that the log was closed cleanly: nothing needs recovery, and loading can
	// wait until the first use.
	CleanShutdown bool
	// NotMade means that the directory may not exist yet: Env.MakeDir is called before its first
	// use.
	NotMade bool
	// Salvage opens what is left of a log whose flushed data is damaged or missing, instead of
	// failing with ErrCorrupt. The removed bytes are kept until ReleaseSalvaged.
	Salvage bool
}

// Log is the log of a partition.
type Log struct {
	dir  atomic.Pointer[string] // changes when the log moves to another data directory
	env  *Env
	opts openState
	cfg  atomic.Pointer[Config]

	unused        atomic.Bool              // not loaded and without segments
	listing       atomic.Pointer[Overview] // result of listing the directory while not loaded
	loaded        atomic.Bool              // the fields below are filled
	start         atomic.Int64
	end           atomic.Int64 // exclusive end of what readers may see
	recoveryPoint atomic.Int64
	fence         atomic.Int32 // lowest leader epoch that may append
	segments      atomic.Pointer[[]*segment]
	truncations   atomic.Int32 // number of truncations
	truncatedTo   atomic.Int64 // lowest offset of a truncation since the last compaction, or noTruncation
	seen          hints
	txnState      atomic.Int32
	anyCorrupt    atomic.Bool   // MarkCorrupt has marked something
	anyHint       atomic.Bool   // there may be files for RecheckCorrupt
	anyKept       atomic.Bool   // there may be files for ReleaseSalvaged
	purgeVersion  atomic.Uint32 // twice Purges.Version; odd while a purge replaces segments
	purgedTo      atomic.Int64  // Purges.End

	// pub makes end and the size of the active segment change together for readers.
	pub       sync.Mutex
	tailSeg   *segment // nil while there is no file
	tailSize  int64
	published int64

	// layoutMu is held while sealed segments and their files are replaced or removed. Lock it
	// before syncing and mu. Appends do not lock it.
	layoutMu sync.RWMutex

	indexMu sync.Mutex // held while the indexes of a sealed segment are loaded

	mu     sync.Mutex
	failed error // set once, by the first failed write
	closed bool
	// syncing is set while a sync runs, and closed when it has ended. Lock layoutMu, if needed,
	// before waiting for this turn.
	syncing chan struct{}
	*inUse  // nil until the log is loaded
}

// inUse is the part of a log that exists from its first use on. Guarded by Log.mu.
type inUse struct {
	next      int64 // offset of the next batch, after the staged ones
	epochs    epochCache
	producers *producers // nil until needed
	// unreplicated are the transactions whose marker is at or above the last known high watermark.
	// Consumers must not know their outcome yet.
	unreplicated    []completedTxn
	guards          map[int64]guard // by producer id
	staged          staged
	flush           flushState
	snapshots       []int64 // offsets of the producer snapshots on disk, ascending
	deletedSegments []deletedSegment
	damage          Recovery
}

// openState holds the Options that loading still needs.
type openState struct {
	recoveryPoint, logStart int64
	clean, salvage, notMade bool
	signalled               bool // the operator has requested the salvage
}

// Dir returns the directory of the log.
func (l *Log) Dir() string { return *l.dir.Load() }

// Config returns the current settings, which must not be changed.
func (l *Log) Config() *Config { return l.cfg.Load() }

// SetConfig replaces the settings, starting with the next append and the next retention pass.
func (l *Log) SetConfig(c *Config) { l.cfg.Store(c) }

// StartOffset returns the first readable offset. For a log that cannot be loaded, StartOffset
// and EndOffset return Unknown; Load and every operation return the error.
func (l *Log) StartOffset() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.start.Load()
}

// EndOffset returns the offset of the next record: that of the last committed one plus one.
func (l *Log) EndOffset() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.end.Load()
}

// RecoveryPoint returns the offset below which everything was synced.
func (l *Log) RecoveryPoint() int64 {
	if l.Load() != nil {
		return Unknown
	}
	return l.recoveryPoint.Load()
}

// Err returns the error that made the log refuse changes, or nil.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

// Fail makes the log return err for everything from now on, reads included: its directory has
// failed elsewhere and is offline.
func (l *Log) Fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.failLocked("use", err)
	if l.loaded.Load() {
		l.opts.recoveryPoint, l.opts.logStart, _ = l.Checkpoints()
	}
	l.loaded.Store(false) // so that every use goes through loadLocked
}

// Checkpoints returns the values for the checkpoint files: the recovery point (Unknown if
// there never was one), and the start offset with true if the names of the segments do not
// imply it. It does not load the log.
func (l *Log) Checkpoints() (recoveryPoint, start int64, startNeeded bool) {
	if !l.loaded.Load() {
		return l.opts.recoveryPoint, l.opts.logStart, l.opts.logStart > 0
	}
	start = l.start.Load()
	list := l.segmentList()
	return l.recoveryPoint.Load(), start, len(list) > 0 && start > list[0].base || len(list) == 0 && start > 0
}

// Loaded reports whether the log was used since a clean Open.
func (l *Log) Loaded() bool { return l.loaded.Load() }

// FenceEpoch makes Stage refuse leader epochs below epoch, even before a batch of the new
// epoch is appended. The leader role calls it when it ends.
func (l *Log) FenceEpoch(epoch int32) {
	for {
		old := l.fence.Load()
		if epoch <= old || l.fence.CompareAndSwap(old, epoch) {
			return
		}
	}
}

// segmentList returns the segments, oldest first. The slice never changes.
func (l *Log) segmentList() []*segment {
	if p := l.segments.Load(); p != nil {
		return *p
	}
	return nil
}

// tail returns the readable end as an offset, and as the size of the segment that contains it.
func (l *Log) tail() (end int64, seg *segment, size int64) {
	l.pub.Lock()
	defer l.pub.Unlock()
	return l.published, l.tailSeg, l.tailSize
}

// publish makes everything up to end readable, which is at size in seg.
func (l *Log) publish(end int64, seg *segment, size int64) {
	l.pub.Lock()
	if seg != nil {
		seg.size.Store(size)
	}
	l.published, l.tailSeg, l.tailSize = end, seg, size
	l.pub.Unlock()
	l.end.Store(end)
}

// failLocked makes the log refuse changes from now on. It drops what was staged: nobody may be
// told that it is in the log.
func (l *Log) failLocked(op string, err error) error {
	if l.failed == nil {
		l.failed = l.storage(op, err)
		if l.inUse != nil {
			l.staged.reset()
		}
	}
	return l.failed
}

// changeableLocked loads the log and returns an error if it refuses changes.
func (l *Log) changeableLocked() error {
	switch {
	case l.closed:
		return ErrClosed
	case l.failed != nil:
		return l.failed
	}
	return l.loadLocked()
}
