package logdir

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

const (
	// journalTick is the interval of a journal's background work while any log is dirty.
	journalTick = 100 * time.Millisecond
	// journalProgressTicks is the number of ticks between calls to SaveProgress.
	journalProgressTicks = 50
	// releaseBy is the fraction of one journal file by which the logs of the other should have been synced.
	releaseBy = 0.8
)

// errJournalCanceled indicates that work on a journal was interrupted by a shutdown.
var errJournalCanceled = errors.New("canceled by a shutdown")

// dirJournal is the journal of a data directory and the state of its background work.
type dirJournal struct {
	atomic.Pointer[journal.Journal]                            // nil while the directory has no journal
	listed                          atomic.Bool                // the recovery point checkpoint gets journalRow
	toFlush                         atomic.Pointer[pacedFlush] // the flusher replaces the list, and only flushPaced modifies it

	ticks    int      // since the last call to SaveProgress
	unsynced []string // logs of the full file that have not been synced yet; nil if no file is full
	warned   bool     // the lack of space has been logged
}

// pacedFlush is a periodic flush that is spread evenly over the flush interval.
type pacedFlush struct {
	logs    []dirtyLog
	flushed int           // how many of the logs
	elapsed time.Duration // counted in ticks, so that a late tick causes no burst
}

// SetJournal sets whether SyncSoon uses a journal in each directory. Journals are created and removed in the background, and
// SyncSoon syncs each log separately while there is none.
func (d *Dirs) SetJournal(enabled bool) {
	if d.useJournal.Swap(enabled) == enabled {
		return
	}
	for _, dir := range d.dirs {
		sched.Notify(dir.flusher.wakeJournal)
	}

	// The goroutines start when the journal is first enabled. From then on, they follow useJournal until Close.
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.journalsRunning || d.closed || d.steps != nil {
		return
	}
	d.journalsRunning = true
	for _, dir := range d.dirs {
		d.wg.Go(func() { d.runJournal(dir) })
	}
}

// runJournal runs the ticks of a directory's journal. While no log is dirty, it runs only those that check the files and save the
// progress.
func (d *Dirs) runJournal(dir *dataDir) {
	d.stepJournal(dir)

	interval := journalTick
	tick, stopTick := d.cfg.NewTicker(interval)
	defer func() { stopTick() }() // stopTick changes with each new ticker
	for {
		next := journalTick
		select {
		case <-d.stop:
			return
		case <-dir.flusher.wakeJournal:
		case <-tick:
			dir.journal.ticks += int(interval/journalTick) - 1 // the skipped ones
			d.stepJournal(dir)
			if !dir.flusher.anyDirty() {
				next = journalProgressTicks * journalTick
			}
		}

		if next != interval {
			stopTick()
			interval = next
			tick, stopTick = d.cfg.NewTicker(interval)
		}
	}
}

// stepJournal runs one tick of a directory's journal: it creates, maintains or removes it. An error takes the directory offline.
func (d *Dirs) stepJournal(dir *dataDir) {
	var err error
	jrnl, enabled := dir.journal.Load(), d.useJournal.Load()
	switch {
	case dir.offline(): // the journal of a failed directory stays as it is
	case jrnl == nil && enabled:
		err = d.createJournal(dir)
	case enabled:
		err = d.maintainJournal(dir, jrnl)
	case jrnl != nil:
		err = d.removeJournal(dir, jrnl)
	}
	if err != nil && !errors.Is(err, errJournalCanceled) {
		d.fail(dir, err)
	}
}

func (d *Dirs) createJournal(dir *dataDir) error {
	limit := d.cfg.JournalBytes(dir.path)
	if limit < journal.MinBytes {
		if !dir.journal.warned {
			d.cfg.Logger.Warn("Not enough disk space for a journal; each partition is synced separately, which is slower", "dir", dir.path)
		}
		dir.journal.warned = true
		return nil
	}

	// From now on, checkpoints in Kafka's format mean that another program has changed the logs without replaying the journal.
	if err := d.writeStartOffsets(dir); err != nil {
		return err
	}
	jrnl, err := journal.Create(d.fs, dir.path, d.cfg.NewID(), d.cfg.Uptime)
	if err != nil {
		return err
	}
	jrnl.SetLimit(limit)

	// The row is written after the files exist and before they hold records, so that it reveals their loss.
	dir.journal.listed.Store(true)
	if err := d.writeRecoveryPoints(dir); err != nil {
		jrnl.Close()
		return err
	}

	dir.journal.unsynced = nil
	dir.journal.Store(jrnl)
	// This runs in the background, and the log of a start must end with the line that says that the node is ready.
	d.cfg.Logger.Debug("Created the journal", "dir", dir.path, "maxBytes", limit)
	return nil
}

// maintainJournal syncs the logs of the full file at the pace at which the other file fills, and then releases it. Syncing them all
// at once would delay the journal's own syncs, and would repeat work that the flusher does in the meantime.
func (d *Dirs) maintainJournal(dir *dataDir, jrnl *journal.Journal) error {
	state := &dir.journal
	if err := jrnl.ConfirmIfIdle(); err != nil {
		return err
	}
	jrnl.SetLimit(d.cfg.JournalBytes(dir.path)) // it falls as the disk fills
	if err := d.flushPaced(dir); err != nil {
		return err
	}

	state.ticks++
	if state.ticks >= journalProgressTicks {
		state.ticks = 0
		if jrnl.Missing() {
			d.cfg.Logger.Error("A file of the journal was deleted or truncated; syncing the logs and creating a new journal", "dir", dir.path)
			return d.removeJournal(dir, jrnl)
		}
		if err := jrnl.SaveProgress(); err != nil {
			return err
		}
	}

	ends, used := jrnl.Full()
	if ends == nil {
		return nil
	}
	if state.unsynced == nil {
		state.unsynced = slices.Sorted(maps.Keys(ends))
	}

	// The number of logs that may wait for a later tick falls from all to none as used approaches releaseBy.
	mayWait := int(float64(len(ends)) * max(0, 1-used/releaseBy))
	later := min(len(state.unsynced), mayWait)
	if err := d.syncJournaled(dir, state.unsynced[later:], ends); err != nil {
		return err
	}
	state.unsynced = state.unsynced[:later]
	if later > 0 {
		return nil
	}

	// syncJournaled skips a log that is being deleted, but a crash would bring it back until its rename is durable.
	if d.retiring.Load() > 0 || dir.offline() {
		return nil
	}
	state.unsynced = nil
	if err := d.writeRecoveryPoints(dir); err != nil {
		return err
	}
	return jrnl.Release()
}

// flushPaced does one tick's share of the periodic flush. A burst of writes, whether from the flusher or from the kernel's own
// writeback, would delay the journal's syncs and so every acknowledgement.
func (d *Dirs) flushPaced(dir *dataDir) error {
	paced := dir.journal.toFlush.Load()
	if paced == nil {
		return nil
	}

	paced.elapsed += journalTick
	due := min(len(paced.logs), 1+int(time.Duration(len(paced.logs))*paced.elapsed/d.cfg.FlushInterval))
	for paced.flushed < due {
		log := paced.logs[paced.flushed].Log
		paced.logs[paced.flushed] = dirtyLog{} // it may be deleted before the list is replaced
		paced.flushed++
		if d.dirOf(log) != dir {
			continue
		}

		if err := d.flushLog(dir, log); err != nil && !isClosed(err) {
			return err
		}
		sched.Notify(dir.flusher.wake) // it writes the recovery points
	}
	return nil
}

// removeJournal stops using the journal, syncs the logs that have entries in it, and deletes it.
func (d *Dirs) removeJournal(dir *dataDir, jrnl *journal.Journal) error {
	ends := jrnl.Seal()
	if err := d.syncJournaled(dir, slices.Sorted(maps.Keys(ends)), ends); err != nil {
		return err
	}

	// The journal's row is dropped before its files. After a crash, a row without files would mean that the journal was lost.
	dir.journal.listed.Store(false)
	if err := d.writeRecoveryPoints(dir); err != nil {
		return err
	}
	if err := jrnl.Remove(); err != nil {
		return err
	}
	dir.journal.Store(nil)
	return nil
}

// syncJournaled ensures that the named logs are synced up to their offsets in ends. It skips those that have been deleted, replaced
// or moved since.
func (d *Dirs) syncJournaled(dir *dataDir, names []string, ends map[string]int64) error {
	return d.syncConcurrently(len(names), func(i int) error {
		if sched.Closed(d.stop) {
			return errJournalCanceled
		}

		p := d.partitionAt(names[i])
		if p == nil || p.log == nil || d.dirOf(p.log) != dir {
			return nil
		}
		if point, _ := p.log.Checkpoints(); point >= ends[names[i]] {
			return nil
		}
		if err := d.flushLog(dir, p.log); !isClosed(err) {
			return err
		}
		return nil
	})
}

// truncateJournal durably discards the journaled batches from offset on of the log in logDir. With offset 0, it prepares for another
// log to take that name. It may be called with the log's mutex held.
func (d *Dirs) truncateJournal(logDir string, offset int64) error {
	dir := d.parentOf(logDir)
	if dir == nil {
		return nil
	}
	if j := dir.journal.Load(); j != nil {
		return j.Truncate(filepath.Base(logDir), offset)
	}
	return nil
}

// forgetJournaled durably discards all journaled batches of a partition in dir. An error takes the directory offline.
func (d *Dirs) forgetJournaled(dir *dataDir, tp commitlog.TopicPartition) error {
	err := d.truncateJournal(filepath.Join(dir.path, tp.String()), 0)
	if err != nil {
		d.fail(dir, err)
	}
	return err
}

// syncIfJournaled syncs a log whose records must outlive its journal entries.
func syncIfJournaled(l *commitlog.Log) error {
	if l == nil || !l.Loaded() || l.DurableEnd() == l.RecoveryPoint() {
		return nil
	}
	return l.Sync()
}
