package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ErrMoved means that a partition was deleted or moved to another data directory during its rebuild.
var ErrMoved = errors.New("the partition was deleted or moved to another data directory")

// BeginRebuild creates an empty replacement for the log of a partition, in the same data directory. The caller must
// later call FinishRebuild or CancelRebuild; until then the partition keeps its current log. The new directory is named
// like a deleted partition, so a restart removes it.
func (d *Dirs) BeginRebuild(tp commitlog.TopicPartition) (*commitlog.Log, error) {
	defer d.lockPartition(tp)()
	old, err := d.Get(tp)
	if err != nil {
		return nil, err
	}
	topicID, err := d.TopicID(tp)
	if err != nil {
		return nil, err
	}

	dir := d.dirOf(old)
	path := filepath.Join(dir.path, retiredName(tp, d.cfg.NewID(), deleteSuffix))
	err = d.fs.MkdirAll(path, 0o750)
	if err == nil {
		err = commitlog.WritePartitionMetadata(d.fs, path, FormatID(topicID), true)
	}
	if err != nil {
		d.fail(dir, err)
		return nil, err
	}

	return commitlog.Open(path, commitlog.Options{Env: &d.env, Config: old.Config(), CleanShutdown: true})
}

// CancelRebuild discards a log returned by BeginRebuild.
func (d *Dirs) CancelRebuild(replacement *commitlog.Log) {
	d.closeQuietly(replacement)
	d.dirOf(replacement).removeLater(filepath.Base(replacement.Dir()), d.now())
}

// closeQuietly closes a log without syncing it, and waits for any sync in progress, because a sync accesses files by
// path.
func (d *Dirs) closeQuietly(l *commitlog.Log) {
	l.Close(false)
	_ = l.Sync() // returns ErrClosed
	d.forgetDirty(l)
}

// FinishRebuild replaces the partition's log with one returned by BeginRebuild, and closes both. Afterwards, Get
// returns a new Log. The old files are deleted at once, because the next rebuild may need their space. After a crash, the
// partition has either the complete old log or the complete new one. On error, the replacement is discarded, and either the old
// log is still usable or the data directory is offline.
func (d *Dirs) FinishRebuild(tp commitlog.TopicPartition, replacement *commitlog.Log) error {
	defer d.lockPartition(tp)()
	d.mu.RLock()
	part := d.partitions[tp]
	d.mu.RUnlock()
	if part == nil || part.log == nil || part.dir != d.dirOf(replacement) || part.dir.offline() {
		d.CancelRebuild(replacement)
		return fmt.Errorf("%s: %w", tp, ErrMoved)
	}

	// A move to another directory is copying the old log, so it must start again with the new one.
	move := d.futures.of(tp)
	if move != nil {
		d.cancelMove(move)
	}
	rebuilt, err := d.swapRebuilt(part, replacement)
	if err != nil {
		d.fail(part.dir, err)
		return err
	}

	if move != nil {
		if err := d.beginMove(rebuilt, move.dir); err != nil {
			d.cfg.Logger.Error("Failed to restart the move of a rebuilt partition", "topic", tp.Topic, "partition", tp.Partition, "err", err)
		}
	}
	return nil
}

// swapRebuilt swaps the directory of old with that of the replacement, and returns the new partition. After a crash,
// recoverRebuild finds one of these states:
//
//	no replacedName                    the swap has not started or is complete
//	replacedName, but no partition     replacedName is renamed back
//	replacedName and the partition     replacedName is deleted
func (d *Dirs) swapRebuilt(old *partition, replacement *commitlog.Log) (*partition, error) {
	dir := old.dir
	dir.rebuildMu.Lock()
	defer dir.rebuildMu.Unlock()
	live, replaced := filepath.Join(dir.path, old.tp.String()), filepath.Join(dir.path, replacedName)
	start, end := replacement.StartOffset(), replacement.EndOffset()

	err := replacement.Close(true)
	d.closeQuietly(replacement)
	if err != nil {
		return nil, err
	}

	// The old log's journal entries are discarded below, but a crash before the swap would bring that log back.
	if err := syncIfJournaled(old.log); err != nil {
		return nil, err
	}
	d.closeQuietly(old.log)

	// The new log may have duplicate keys below the old one's cleaner checkpoint.
	dir.checkpointMu.Lock()
	old.cleaned = commitlog.Unknown
	dir.checkpointMu.Unlock()

	for _, step := range []func() error{
		func() error { return d.truncateJournal(live, 0) },
		func() error { return d.writeCleanerCheckpoint(dir) },
		func() error { return d.fs.SyncDir(replacement.Dir()) },
		// The file moves with the old directory, from which recoverRebuild learns the partition's name.
		func() error {
			return vfs.WriteFileAtomic(d.fs, filepath.Join(live, partitionNameFile), []byte(old.tp.String()))
		},
		func() error { return d.renameDurably(dir, live, replaced) },
		func() error { return d.renameDurably(dir, replacement.Dir(), live) },
		func() error { return d.moveLostFiles(replaced, live) },
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}

	log, err := commitlog.Open(live, commitlog.Options{
		Env: &d.env, Config: old.log.Config(), RecoveryPoint: end, LogStartOffset: start, CleanShutdown: true,
	})
	if err == nil {
		err = log.Load()
	}
	if err != nil {
		return nil, err
	}

	rebuilt := &partition{tp: old.tp, dir: dir, log: log, watermark: commitlog.Unknown, cleaned: commitlog.Unknown}
	dir.checkpointMu.Lock()
	rebuilt.savedRecoveryPoint = old.savedRecoveryPoint
	dir.checkpointMu.Unlock()
	d.mu.Lock()
	rebuilt.topicID, rebuilt.idKnown = old.topicID, old.idKnown
	rebuilt.watermark = min(old.watermark, end)
	d.setLocked(old.tp, rebuilt)
	d.mu.Unlock()
	if err := errors.Join(d.writeRecoveryPoints(dir), d.writeStartOffsets(dir), d.writeCleanerCheckpoint(dir)); err != nil {
		return nil, err
	}

	name := retiredName(old.tp, d.cfg.NewID(), deleteSuffix)
	if err := d.renameDurably(dir, replaced, filepath.Join(dir.path, name)); err != nil {
		return nil, err
	}
	dir.removeLater(name, d.now())
	return rebuilt, nil
}

// moveLostFiles keeps the copies of removed records from being deleted along with a replaced log.
func (d *Dirs) moveLostFiles(from, to string) error {
	entries, err := d.fs.ReadDir(from)
	for _, e := range entries {
		if commitlog.IsLostFile(e.Name()) || commitlog.AwaitsRelease(e.Name()) {
			err = errors.Join(err, d.fs.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())), d.fs.SyncDir(to))
		}
	}
	return err
}

func (d *Dirs) renameDurably(dir *dataDir, from, to string) error {
	if err := d.fs.Rename(from, to); err != nil {
		return err
	}
	return d.fs.SyncDir(dir.path)
}

// recoverRebuild completes or rolls back a directory swap that was interrupted by a crash.
func (d *Dirs) recoverRebuild(dir *dataDir) error {
	replaced := filepath.Join(dir.path, replacedName)
	name, err := vfs.ReadFile(d.fs, filepath.Join(replaced, partitionNameFile), maxDirName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	tp, ok := commitlog.ParseTopicPartition(string(name))
	if !ok {
		return fmt.Errorf("%s does not contain a valid partition name; if a partition directory is missing, rename this directory to "+
			"replace it, and otherwise remove this directory", filepath.Join(replaced, partitionNameFile))
	}

	// If the partition has no directory, the old log is renamed back. Otherwise the new log is in place, and the old one is deleted.
	to := filepath.Join(dir.path, tp.String())
	if _, err := d.fs.Stat(to); err == nil {
		if err := d.moveLostFiles(replaced, to); err != nil {
			return err
		}
		to = filepath.Join(dir.path, retiredName(tp, d.cfg.NewID(), deleteSuffix))
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.renameDurably(dir, replaced, to)
}
