package commitlog

import (
	"errors"
	"io/fs"
	"sort"
)

// Open opens or creates the log in dir, which must exist unless Options.CreateOnFirstUse is set. After a clean shutdown, or if
// the log has no segments, loading is deferred until first use. Otherwise Open recovers the log: it verifies the
// unsynced data, truncates a torn write, and returns ErrCorrupt if it finds damage below the recovery point.
func Open(dir string, opts Options) (*Log, error) {
	l := newLog(dir, opts.Env)
	l.opts = openState{
		recoveryPoint: opts.RecoveryPoint,
		logStart:      opts.LogStartOffset,
		watermark:     opts.HighWatermark,
		clean:         opts.CleanShutdown,
		salvage:       opts.Salvage,
		dirPending:    opts.CreateOnFirstUse,
		adopt:         opts.Adopt,
		syncedAcks:    opts.SyncedAcks,
		rebooted:      opts.Rebooted,
		onDisk:        opts.CleanShutdown || opts.Rebooted,
	}
	l.cfg.Store(opts.Config)
	l.fence.Store(-1) // no leader epoch is known yet
	l.truncatedTo.Store(noTruncation)

	empty := opts.RecoveryPoint <= 0 && opts.LogStartOffset <= 0 && !opts.Salvage

	if opts.Adopt {
		if err := l.forgetManifest(); err != nil {
			return nil, err
		}
	}

	if opts.CleanShutdown && !opts.Adopt {
		// Without a checkpointed recovery point, only a listing could show that the log has no records.
		l.unused.Store(empty && opts.RecoveryPoint == 0)
		return l, nil
	}

	entries, err := l.readDir()
	if err != nil {
		return nil, err
	}
	if empty && unusedDirectory(entries) {
		l.opts.clean = true // there is nothing to recover on first use
		l.unused.Store(true)
		return l, nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.opts.journaled = opts.Journaled
	defer func() { l.opts.journaled = nil }()
	if err := l.loadFromLocked(entries); err != nil {
		return nil, err
	}
	return l, nil
}

// Load loads the log if Open deferred that. Operations call it implicitly; an owner can call it to detect errors early.
func (l *Log) Load() error {
	if l.loaded.Load() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.loadLocked()
}

// loadLocked loads the log unless it is loaded already. A log that is closed or has failed is not loaded again, and the error says
// why. A failed write leaves the log loaded, so writers use checkWritableLocked.
func (l *Log) loadLocked() error {
	if l.loaded.Load() {
		return nil
	}
	if l.closed {
		return ErrClosed
	}
	if l.failed != nil {
		return l.failed
	}

	if l.opts.dirPending {
		if err := l.env.MakeDir(l.Dir()); errors.Is(err, ErrClosed) {
			return err
		} else if err != nil {
			return l.storageErr("make", err)
		}
		l.opts.dirPending = false
	}

	entries, err := l.readDir()
	if err != nil {
		return err
	}
	return l.loadFromLocked(entries)
}

// loadFromLocked loads the log. entries are the files in its directory.
func (l *Log) loadFromLocked(entries []fs.DirEntry) error {
	saved, err := l.readManifest(entries)
	if err != nil {
		return err
	}
	files, err := l.classifyFiles(entries, saved)
	if err != nil {
		return err
	}

	l.damage.noteFiles(entries)
	l.loadedState = new(loadedState)
	// The marker must be known before recovery, which otherwise infers the log start offset from the first segment.
	l.findTieredMarkerLocked(entries)

	list := make([]*segment, 0, len(files.logs))
	for _, f := range files.logs {
		list = append(list, newSegment(f.base, f.size))
	}
	l.segments.Store(&list)
	l.isNew.Store(len(list) == 0) // the directory of a log without segments may be new
	l.snapshots = files.snapshots

	l.restoreHistoryLocked(saved)
	err = l.compareFilesLocked(saved)
	if err == nil {
		if l.opts.clean {
			err = l.loadCleanLocked()
		} else {
			err = l.recoverLocked()
		}
	}
	if err == nil {
		l.estimatePurgesLocked(saved)
		err = l.repairTxnIndexesLocked(entries)
	}
	if err == nil {
		err = l.applyTierHintLocked()
	}
	if err == nil {
		err = l.finishManifestLocked()
	}

	if err != nil {
		l.undoLoad()
		return err
	}

	// Readers skip mu once loaded is set, so it is set only after the last step that can fail.
	l.loaded.Store(true)
	l.unused.Store(false)
	return nil
}

// undoLoad discards the in-memory state of a failed load, so that the next attempt starts afresh.
func (l *Log) undoLoad() {
	for _, seg := range l.segmentList() {
		l.closeSegment(seg)
	}
	l.segments.Store(nil)
	l.damage.dropUnreported()
	l.loadedState = nil
}

// dirListing lists the segments and snapshots in a partition directory.
type dirListing struct {
	logs      []logFile // sorted by base offset
	snapshots []int64   // ascending
}

type logFile struct{ base, size int64 }

// classifyFiles classifies the directory entries, completes or rolls back interrupted compactions, and removes leftover
// files. It keeps the indexes of missing segments that the saved manifest lists, because their aborted transactions are still needed.
func (l *Log) classifyFiles(entries []fs.DirEntry, saved *manifest) (dirListing, error) {
	// Swaps are completed first, because they change which segments exist and therefore which indexes are orphans.
	swapped, err := l.finishSwaps(entries)
	if err == nil && swapped {
		entries, err = l.readDir()
	}
	if err != nil {
		return dirListing{}, err
	}

	var listing dirListing
	var orphans []string
	have := map[int64]bool{} // the base offsets whose index files are kept
	if saved != nil {
		for _, s := range saved.sealed {
			have[s.base] = s.end > max(saved.start, l.opts.logStart)
		}
	}

	for _, e := range entries {
		offset, suffix, ok := parseOffsetName(e.Name())
		switch {
		case isLeftover(e.Name()):
			orphans = append(orphans, e.Name())
		case !ok || e.IsDir(): // not a segment or snapshot file
		case suffix == logSuffix:
			info, err := e.Info()
			if err != nil {
				return dirListing{}, l.storageErr("list", err)
			}
			listing.logs = append(listing.logs, logFile{base: offset, size: info.Size()})
			have[offset] = true
		case suffix == snapshotSuffix:
			listing.snapshots = append(listing.snapshots, offset)
		}
	}

	for _, e := range entries {
		offset, suffix, ok := parseOffsetName(e.Name())
		if ok && isSegmentSuffix(suffix) && !have[offset] {
			orphans = append(orphans, e.Name())
		}
	}

	for _, name := range orphans {
		if err := l.removeIfExists(l.join(name)); err != nil {
			return dirListing{}, l.storageErr("remove leftover files in", err)
		}
	}

	sort.Slice(listing.logs, func(i, j int) bool { return listing.logs[i].base < listing.logs[j].base })
	sort.Slice(listing.snapshots, func(i, j int) bool { return listing.snapshots[i] < listing.snapshots[j] })
	return listing, nil
}
