package logdir

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sort"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/logdir/journal"
	"github.com/brolga-io/brolga/internal/vfs"
)

// readJournal reads the journal of dir. foreign indicates that Kafka or an earlier release has written the checkpoints.
func readJournal(fsys vfs.FS, dir string, points offsets, foreign bool) (*journal.Contents, error) {
	c, err := journal.Read(fsys, dir, func(log string) int64 {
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
	if !journal.Exists(d.fs, dd.path) {
		return d.openLogs(dd, new(journal.Contents))
	}
	c, err := readJournal(d.fs, dd.path, dd.recoveryPoints, dd.foreign)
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
	if err := d.openLogs(dd, c); err != nil {
		return err
	}
	if err := d.replayDuplicates(dd, c); err != nil {
		return err
	}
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
	o.Journaled = func(offset int64) bool {
		i := sort.Search(len(entries), func(i int) bool { return entries[i].End > offset })
		return i < len(entries) && entries[i].From <= offset
	}
	log, err := commitlog.Open(dir, o)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if err := replayEntry(log, c, e); err != nil {
			log.Close(false)
			return nil, err
		}
	}
	return log, nil
}

func replayEntry(log *commitlog.Log, c *journal.Contents, e journal.Entry) error {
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
	batches, err := c.Batches(e, end)
	if err != nil {
		return err
	}
	_, err = log.AppendAsFollower(batches)
	if err != nil && !errors.Is(err, commitlog.ErrStorage) {
		return &commitlog.CorruptError{File: log.Dir(), Offset: end, End: e.End, Reason: "the journal does not continue the log: " + err.Error()}
	}
	return err
}

// keepUnreplayed saves the journaled batches of a damaged log in a .lost file. It also raises the recovery point to their end, so
// that a repair of the log accounts for them.
func (d *Dirs) keepUnreplayed(p *partition, c *journal.Contents) error {
	entries := c.Logs[p.tp.String()]
	if len(entries) == 0 {
		return nil
	}
	dir := filepath.Join(p.dir.path, p.tp.String())
	f, err := commitlog.CreateLostFile(d.fs, dir, entries[0].From)
	if err != nil {
		return err
	}
	defer f.Close()
	w := io.NewOffsetWriter(f, 0)
	for _, e := range entries {
		batches, err := c.Batches(e, e.From)
		if err != nil {
			return err
		}
		if _, err := w.Write(batches); err != nil {
			return err
		}
	}
	p.written = max(p.written, entries[len(entries)-1].End)
	return errors.Join(f.Sync(), d.fs.SyncDir(dir))
}

// replayDuplicates replays the journal into the partitions of dd that also exist in another directory, and so stay closed.
func (d *Dirs) replayDuplicates(dd *dataDir, c *journal.Contents) error {
	for tp, copies := range d.duplicates {
		i := slices.IndexFunc(copies, func(t duplicateDir) bool { return t.dir == dd })
		if i < 0 || len(c.Logs[tp.String()]) == 0 {
			continue
		}
		t := &copies[i]
		log, err := openReplayed(filepath.Join(dd.path, tp.String()), commitlog.Options{Env: &d.env, Config: d.cfg.logConfig(tp),
			RecoveryPoint: t.recoveryPoint, LogStartOffset: t.startOffset}, c)
		if errors.Is(err, commitlog.ErrCorrupt) {
			err = d.keepUnreplayed(t.partition, c)
			t.recoveryPoint = t.written
		} else if err == nil {
			err = log.Close(true)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
