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

// readJournal reads the journal of dir. foreign indicates that Kafka or an earlier release has written the checkpoints.
func readJournal(fsys vfs.FS, dir string, points offsets, foreign bool) (*journal.Contents, error) {
	c, err := journal.Read(fsys, dir, func(log string) int64 {
		// The recovery points of another program are not trusted, so all entries are listed for the check below.
		if tp, ok := commitlog.ParseTopicPartition(log); ok && !foreign {
			return points[tp]
		}
		return 0
	})
	if err == nil && foreign && len(c.Logs) > 0 {
		c.Close()
		return nil, fmt.Errorf("%w: Apache Kafka or an earlier release has used the directory without replaying it", journal.ErrDamaged)
	}
	return c, err
}

// recoverLogs opens the logs of a directory. If the previous process has left a journal, it replays and removes it.
func (d *Dirs) recoverLogs(dd *dataDir) error {
	if !hasJournal(d.fs, dd.path, dd.recoveryPoints, dd.clean) {
		return d.openLogs(dd, new(journal.Contents))
	}

	// Synced entries need no replay, but they prove that a missing partition had records.
	synced := maps.Clone(dd.recoveryPoints)
	maps.DeleteFunc(synced, func(tp commitlog.TopicPartition, _ int64) bool { return d.partitions[tp] == nil })
	c, err := readJournal(d.fs, dd.path, synced, dd.foreign)
	switch {
	case errors.Is(err, journal.ErrDamaged) && dd.sameBoot():
		d.cfg.Logger.Warn("Discarding the journal, which is not needed because the machine has not restarted", "dir", dd.path, "err", err)
		c = new(journal.Contents)
	case errors.Is(err, journal.ErrDamaged):
		return fmt.Errorf("%s may have lost acknowledged records: %w; to continue without the journal, stop the broker and run: "+
			"brolga log accept-loss %s", dd.path, err, AbsolutePath(dd.path))
	case err != nil:
		return err
	}
	defer c.Close()

	// A clean shutdown removes the journal, so any clean shutdown file is from a program that did not replay it.
	dd.clean = false
	for name, entries := range c.Logs {
		if tp, ok := commitlog.ParseTopicPartition(name); ok && len(entries) > 0 {
			d.checkPresent(dd, tp, entries[len(entries)-1].End)
		}
	}

	if err := d.openLogs(dd, c); err != nil {
		return err
	}
	if err := d.deferDuplicates(dd, c); err != nil {
		return err
	}

	// The journal may be removed only once the replayed batches are durable in their logs.
	if err := d.syncDir(dd); err != nil {
		return err
	}
	if err := d.writeRecoveryPoints(dd); err != nil {
		return err
	}
	d.cfg.Logger.Info("Replayed the journal", "dir", dd.path, "partitions", len(c.Logs))
	return journal.Remove(d.fs, dd.path)
}

// openReplayed opens the log in dir, and appends the journaled batches that it has lost. It returns commitlog.ErrCorrupt if they do
// not continue the log.
func openReplayed(dir string, o commitlog.Options, c *journal.Contents) (*commitlog.Log, error) {
	entries := c.Logs[filepath.Base(dir)]
	o.Journaled = covers(entries)
	log, err := openPending(dir, o)
	if err != nil {
		return nil, err
	}

	for _, e := range entries {
		if err := replayEntry(log, e, c.Batches); err != nil {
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

// replayEntry appends the part of e that the log lacks. read returns the batches of e that end above an offset.
func replayEntry(log *commitlog.Log, e journal.Entry, read func(journal.Entry, int64) ([]byte, error)) error {
	if err := log.Load(); err != nil {
		return err
	}

	end := log.EndOffset()
	if e.End <= end {
		return nil
	}
	if e.From > end {
		return &commitlog.CorruptError{File: log.Dir(), Offset: end, End: e.From, Reason: "the log ends before its records in the journal"}
	}

	batches, err := read(e, end)
	if err != nil {
		return err
	}
	_, err = log.AppendAsFollower(batches)
	if err != nil && !errors.Is(err, commitlog.ErrStorage) {
		return &commitlog.CorruptError{File: log.Dir(), Offset: end, End: e.End, Reason: "the journal does not continue the log: " + err.Error()}
	}
	return err
}

// deferReplay moves the journaled batches of a log that cannot be opened yet to its pendingName file.
func (d *Dirs) deferReplay(p *partition, c *journal.Contents) error {
	entries := c.Logs[p.tp.String()]
	if len(entries) == 0 {
		return nil
	}

	// Everything before the last contiguous entries was synced in the log, so a repair must account for it.
	first := len(entries) - 1
	for first > 0 && entries[first-1].End == entries[first].From {
		first--
	}
	p.written = max(p.written, entries[first].From)

	var pending []byte
	for _, e := range entries[first:] {
		batches, err := c.Batches(e, e.From)
		if err != nil {
			return err
		}
		pending = append(pending, batches...)
	}
	return vfs.WriteFileAtomic(d.fs, filepath.Join(p.dir.path, p.tp.String(), pendingName), pending)
}

// deferDuplicates calls deferReplay for the partitions of dd that also exist in another directory.
func (d *Dirs) deferDuplicates(dd *dataDir, c *journal.Contents) error {
	for _, copies := range d.duplicates {
		if i := slices.IndexFunc(copies, func(t duplicateDir) bool { return t.dir == dd }); i >= 0 {
			if err := d.deferReplay(copies[i].partition, c); err != nil {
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
func readPending(fsys vfs.FS, path string) (p pendingBatches, err error) {
	p.From = math.MaxInt64
	if p.batches, err = vfs.ReadFile(fsys, path, math.MaxInt32); err != nil {
		return p, err
	}

	err = batch.ForEach(p.batches, func(h batch.Header, _ []byte) error {
		p.From, p.End = min(p.From, h.BaseOffset), h.NextOffset()
		return nil
	})
	if err != nil || len(p.batches) == 0 {
		return p, &commitlog.CorruptError{File: path, Reason: "the file is invalid; delete it to give up its records"}
	}
	return p, nil
}

// read is the counterpart of journal.Contents.Batches for replayEntry.
func (p pendingBatches) read(e journal.Entry, offset int64) ([]byte, error) {
	selected, _, err := journal.Select(p.batches, offset, e.End)
	return selected, err
}

// openPending opens the log in dir, and completes a replay that was deferred. A log that needs no recovery costs no further I/O.
func openPending(dir string, o commitlog.Options) (*commitlog.Log, error) {
	path := filepath.Join(dir, pendingName)
	// The file is read only if recovery asks about an offset, or if Open has loaded the log.
	pending := sync.OnceValues(func() (pendingBatches, error) { return readPending(o.FS, path) })
	journaled := o.Journaled
	o.Journaled = func(offset int64) bool {
		p, err := pending()
		return (err == nil && p.From <= offset && offset < p.End) || (journaled != nil && journaled(offset))
	}

	log, err := commitlog.Open(dir, o)
	if err != nil || !log.Loaded() {
		return log, err
	}

	p, err := pending()
	if errors.Is(err, fs.ErrNotExist) {
		return log, nil
	}

	if err == nil {
		err = replayEntry(log, p.Entry, p.read)
	}
	if err == nil {
		err = log.Sync()
	}
	if err == nil {
		err = errors.Join(o.FS.Remove(path), o.FS.SyncDir(dir))
	}
	if err != nil {
		log.Close(false)
		return nil, err
	}
	return log, nil
}

// abandonPending turns the deferred batches of the log in dir into a .lost file, before the log is copied from another replica.
func (d *Dirs) abandonPending(dir string) error {
	if !exists(d.fs, dir, pendingName) {
		return nil
	}
	return errors.Join(d.fs.Rename(filepath.Join(dir, pendingName), filepath.Join(dir, "journal.lost")), d.fs.SyncDir(dir))
}

// hasPending reports whether a replay in dd is still deferred. The directory must then not be marked as shut down cleanly,
// because the next start would not look for the file.
func (d *Dirs) hasPending(dd *dataDir) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for tp, p := range d.partitions {
		if p.log == nil && exists(d.fs, filepath.Join(dd.path, tp.String()), pendingName) {
			return true
		}
	}
	return false
}
