package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"sync"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

// journalRow is in the recovery point checkpoint while the journal is in use, which reveals the loss of all its files.
var journalRow = commitlog.TopicPartition{Topic: "brolga:journal"}

// hasJournal reports whether dir has a journal, or should have one according to its recovery points.
func hasJournal(fsys vfs.FS, dir string, points offsets, clean bool) bool {
	_, listed := points[journalRow]
	return (listed && !clean) || journal.Exists(fsys, dir)
}

// readJournal reads the journal of dir. foreign indicates that Kafka has written the checkpoints.
func readJournal(fsys vfs.FS, dir string, points offsets, foreign bool) (*journal.Contents, error) {
	contents, err := journal.Read(fsys, dir, func(log string) int64 {
		// After another program, all entries are listed, so that they can be compared with the logs.
		if tp, ok := commitlog.ParseTopicPartition(log); ok && !foreign {
			return points[tp]
		}
		return 0
	})
	if err != nil || !foreign {
		return contents, err
	}

	if err := compareLogs(fsys, dir, points, contents); err != nil {
		contents.Close()
		return nil, err
	}
	return contents, nil
}

// recoverLogs opens the logs of a directory. If the previous process has left a journal, it replays and removes it.
func (d *Dirs) recoverLogs(dir *dataDir) error {
	if !hasJournal(d.fs, dir.path, dir.recoveryPoints, dir.clean) {
		return d.openLogs(dir, new(journal.Contents))
	}

	// Synced entries need no replay, but they prove that a missing partition had records.
	synced := maps.Clone(dir.recoveryPoints)
	maps.DeleteFunc(synced, func(tp commitlog.TopicPartition, _ int64) bool { return d.partitions[tp] == nil })
	contents, err := readJournal(d.fs, dir.path, synced, dir.foreign)
	switch {
	case errors.Is(err, journal.ErrDamaged) && dir.sameBoot():
		d.cfg.Logger.Info("Discarding the journal, which is not needed because the machine has not restarted", "dir", dir.path, "reason", err)
		contents = new(journal.Contents)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("if %[1]s is a copy, copy the hidden files too, which * does not match: cp -a ORIGINAL/.brolga_* %[2]s; "+
			"otherwise, it may have lost acknowledged records: %[3]w; to continue without the journal, stop the broker and run: "+
			"brolga log accept-loss %[2]s", dir.path, AbsolutePath(dir.path), err)
	case errors.Is(err, journal.ErrDamaged):
		return fmt.Errorf("%s may have lost acknowledged records: %w; to continue without the journal, stop the broker and run: "+
			"brolga log accept-loss %s", dir.path, err, AbsolutePath(dir.path))
	case err != nil:
		return err
	}
	defer contents.Close()

	// A clean shutdown removes the journal, so any clean shutdown file is from a program that did not replay it.
	dir.clean = false
	for name, entries := range contents.Logs {
		if tp, ok := commitlog.ParseTopicPartition(name); ok && len(entries) > 0 {
			d.checkPresent(dir, tp, entries[len(entries)-1].End)
		}
	}

	if err := d.openLogs(dir, contents); err != nil {
		return err
	}
	if err := d.deferDuplicates(dir, contents); err != nil {
		return err
	}

	// The journal may be removed only once the replayed batches are durable in their logs.
	if err := d.syncRecovered(dir); err != nil {
		return err
	}
	if err := d.writeRecoveryPoints(dir); err != nil {
		return err
	}
	d.cfg.Logger.Info("Replayed the journal", "dir", dir.path, "partitions", len(contents.Logs))
	return journal.Remove(d.fs, dir.path)
}

// openReplayed opens the log in logDir, and appends the journaled batches that it has lost. It returns commitlog.ErrCorrupt if they do
// not continue the log.
func openReplayed(logDir string, opts commitlog.Options, contents *journal.Contents) (*commitlog.Log, error) {
	entries := contents.Logs[filepath.Base(logDir)]
	opts.Journaled = covers(entries)
	log, err := openPending(logDir, opts)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if err := replayEntry(log, entry, contents.Batches); err != nil {
			log.Close(false)
			return nil, err
		}
	}
	return log, nil
}

// covers returns a function for commitlog.Options.Journaled.
func covers(entries []journal.Entry) func(offset int64) bool {
	return func(offset int64) bool {
		i := sort.Search(len(entries), func(i int) bool { return entries[i].End > offset })
		return i < len(entries) && entries[i].From <= offset
	}
}

// replayEntry appends the part of entry that the log lacks. read returns the batches of an entry that end above an offset.
func replayEntry(log *commitlog.Log, entry journal.Entry, read func(journal.Entry, int64) ([]byte, error)) error {
	if err := log.Load(); err != nil {
		return err
	}

	end := log.EndOffset()
	if entry.End <= end {
		return nil
	}
	if entry.From > end {
		return &commitlog.CorruptError{File: log.Dir(), Offset: end, End: entry.From, Reason: "the log ends before its records in the journal"}
	}

	batches, err := read(entry, end)
	if err != nil {
		return err
	}
	_, err = log.AppendAsFollower(batches)
	if err != nil && !errors.Is(err, commitlog.ErrStorage) {
		return &commitlog.CorruptError{
			File: log.Dir(), Offset: end, End: entry.End, Reason: "the journal does not continue the log: " + err.Error(),
		}
	}
	return err
}

// deferReplay moves the journaled batches of a log that cannot be opened yet to its pendingName file.
func (d *Dirs) deferReplay(part *partition, contents *journal.Contents) error {
	entries := contents.Logs[part.tp.String()]
	if len(entries) == 0 {
		return nil
	}

	// Everything before the last contiguous entries was synced in the log, so a repair must account for it.
	first := len(entries) - 1
	for first > 0 && entries[first-1].End == entries[first].From {
		first--
	}
	part.savedRecoveryPoint = max(part.savedRecoveryPoint, entries[first].From)

	var pending []byte
	for _, e := range entries[first:] {
		batches, err := contents.Batches(e, e.From)
		if err != nil {
			return err
		}
		pending = append(pending, batches...)
	}
	return vfs.WriteFileAtomic(d.fs, filepath.Join(part.dir.path, part.tp.String(), pendingName), pending)
}

// deferDuplicates calls deferReplay for the partitions of dir that also exist in another directory.
func (d *Dirs) deferDuplicates(dir *dataDir, contents *journal.Contents) error {
	for _, copies := range d.duplicates {
		if i := slices.IndexFunc(copies, func(dup duplicateDir) bool { return dup.dir == dir }); i >= 0 {
			if err := d.deferReplay(copies[i].partition, contents); err != nil {
				return err
			}
		}
	}
	return nil
}

// pendingBatches is the content of a pendingName file.
type pendingBatches struct {
	journal.Entry
	batches []byte
}

// readPending reads a pendingName file. It returns a CorruptError if the file is empty or its batches cannot be parsed.
func readPending(fsys vfs.FS, path string) (pending pendingBatches, err error) {
	pending.From = math.MaxInt64
	if pending.batches, err = vfs.ReadFile(fsys, path, math.MaxInt32); err != nil {
		return pending, err
	}

	err = batch.ForEach(pending.batches, func(h batch.Header, _ []byte) error {
		pending.From, pending.End = min(pending.From, h.BaseOffset), h.NextOffset()
		return nil
	})
	if err != nil || len(pending.batches) == 0 {
		return pending, &commitlog.CorruptError{File: path, Reason: "the file is invalid; delete it to give up its records"}
	}
	return pending, nil
}

// read is the counterpart of journal.Contents.Batches for replayEntry.
func (p pendingBatches) read(e journal.Entry, offset int64) ([]byte, error) {
	selected, _, err := journal.Select(p.batches, offset, e.End)
	return selected, err
}

// openPending opens the log in logDir, and completes a replay that was deferred. A log that needs no recovery costs no further I/O.
func openPending(logDir string, opts commitlog.Options) (*commitlog.Log, error) {
	path := filepath.Join(logDir, pendingName)
	// The file is read only if recovery asks about an offset, or if Open has loaded the log.
	readOnce := sync.OnceValues(func() (pendingBatches, error) { return readPending(opts.FS, path) })
	journaled := opts.Journaled
	opts.Journaled = func(offset int64) bool {
		if pending, err := readOnce(); err == nil && pending.From <= offset && offset < pending.End {
			return true
		}
		return journaled != nil && journaled(offset)
	}

	log, err := commitlog.Open(logDir, opts)
	if err != nil || !log.Loaded() {
		return log, err
	}

	pending, err := readOnce()
	if errors.Is(err, fs.ErrNotExist) {
		return log, nil
	}

	if err == nil {
		err = replayEntry(log, pending.Entry, pending.read)
	}
	if err == nil {
		err = log.Sync()
	}
	if err == nil {
		err = errors.Join(opts.FS.Remove(path), opts.FS.SyncDir(logDir))
	}
	if err != nil {
		log.Close(false)
		return nil, err
	}
	return log, nil
}

// abandonPending turns the deferred batches of the log in logDir into a .lost file, before the log is copied from another replica.
func (d *Dirs) abandonPending(logDir string) error {
	if !exists(d.fs, logDir, pendingName) {
		return nil
	}
	return errors.Join(d.fs.Rename(filepath.Join(logDir, pendingName), filepath.Join(logDir, "journal.lost")), d.fs.SyncDir(logDir))
}

// hasPending reports whether a replay in dir is still deferred. The directory must then not be marked as shut down cleanly,
// because the next start would not look for the file.
func (d *Dirs) hasPending(dir *dataDir) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for tp, p := range d.partitions {
		if p.log == nil && exists(d.fs, filepath.Join(dir.path, tp.String()), pendingName) {
			return true
		}
	}
	return false
}
