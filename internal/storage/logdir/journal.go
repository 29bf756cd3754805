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
	// journalTick is the interval of a journal's background work.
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

	ticks    int      // calls to maintainJournal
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
	// The goroutines start when the journal is first enabled. From then on, they follow useJournal until Close.
	if d.useJournal.Swap(enabled) || !enabled {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.journalsRunning || d.closed || d.steps != nil {
		return
	}
	d.journalsRunning = true
	for _, dd := range d.dirs {
		d.wg.Go(func() { d.runJournal(dd) })
	}
}

func (d *Dirs) runJournal(dd *dataDir) {
	tick, stop := d.cfg.NewTicker(journalTick)
	defer stop()
	for {
		d.stepJournal(dd)
		select {
		case <-d.stop:
			return
		case <-tick:
		}
	}
}

// stepJournal runs one tick of a directory's journal: it creates, maintains or removes it. An error takes the directory offline.
func (d *Dirs) stepJournal(dd *dataDir) {
	var err error
	switch j, enabled := dd.journal.Load(), d.useJournal.Load(); {
	case dd.offline(): // the journal of a failed directory stays as it is
	case j == nil && enabled:
		err = d.createJournal(dd)
	case enabled:
		err = d.maintainJournal(dd, j)
	case j != nil:
		err = d.removeJournal(dd, j)
	}
	if err != nil && !errors.Is(err, errJournalCanceled) {
		d.fail(dd, err)
	}
}

func (d *Dirs) createJournal(dd *dataDir) error {
	size := d.cfg.JournalBytes(dd.path)
	if size < journal.MinBytes {
		if !dd.journal.warned {
			d.cfg.Logger.Warn("Not enough disk space for a journal; each partition is synced separately, which is slower", "dir", dd.path)
		}
		dd.journal.warned = true
		return nil
	}

	// From now on, checkpoints in Kafka's format mean that another program has changed the logs without replaying the journal.
	if err := d.writeStartOffsets(dd); err != nil {
		return err
	}
	j, err := journal.Create(d.fs, dd.path, size, d.cfg.NewID())
	if err != nil {
		return err
	}

	// The row is written after the files exist and before they hold records, so that it reveals their loss.
	dd.journal.listed.Store(true)
	if err := d.writeRecoveryPoints(dd); err != nil {
		j.Close()
		return err
	}

	dd.journal.unsynced = nil
	dd.journal.Store(j)
	d.cfg.Logger.Info("Created the journal", "dir", dd.path, "bytes", size)
	return nil
}

// maintainJournal syncs the logs of the full file at the pace at which the other file fills, and then releases it. Syncing them all
// at once would delay the journal's own syncs, and would repeat work that the flusher does in the meantime.
func (d *Dirs) maintainJournal(dd *dataDir, j *journal.Journal) error {
	state := &dd.journal
	if err := j.ConfirmIfIdle(); err != nil {
		return err
	}
	if err := j.Prefill(); err != nil {
		return err
	}
	if err := d.flushPaced(dd); err != nil {
		return err
	}

	state.ticks++
	if state.ticks%journalProgressTicks == 0 {
		if j.Missing() {
			d.cfg.Logger.Error("A file of the journal was deleted or truncated; syncing the logs and creating a new journal", "dir", dd.path)
			return d.removeJournal(dd, j)
		}
		if err := j.SaveProgress(); err != nil {
			return err
		}
	}

	ends, used := j.Full()
	if ends == nil {
		return nil
	}
	if state.unsynced == nil {
		state.unsynced = slices.Sorted(maps.Keys(ends))
	}

	// The number of logs that may wait for a later tick falls from all to none as used approaches releaseBy.
	later := min(len(state.unsynced), int(float64(len(ends))*max(0, 1-used/releaseBy)))
	if err := d.syncJournaled(dd, state.unsynced[later:], ends); err != nil {
		return err
	}
	state.unsynced = state.unsynced[:later]
	if later > 0 {
		return nil
	}

	// syncJournaled skips a log that is being deleted, but a crash would bring it back until its rename is durable.
	if d.retiring.Load() > 0 || dd.offline() {
		return nil
	}
	state.unsynced = nil
	if err := d.writeRecoveryPoints(dd); err != nil {
		return err
	}
	return j.Release()
}

// flushPaced does one tick's share of the periodic flush. A burst of writes, whether from the flusher or from the kernel's own
// writeback, would delay the journal's syncs and so every acknowledgement.
func (d *Dirs) flushPaced(dd *dataDir) error {
	f := dd.journal.toFlush.Load()
	if f == nil {
		return nil
	}

	f.elapsed += journalTick
	due := min(len(f.logs), 1+int(time.Duration(len(f.logs))*f.elapsed/d.cfg.FlushInterval))
	for f.flushed < due {
		l := f.logs[f.flushed].Log
		f.logs[f.flushed] = dirtyLog{} // it may be deleted before the list is replaced
		f.flushed++
		if d.dirOf(l) != dd {
			continue
		}

		if err := d.flushLog(dd, l); err != nil && !isClosed(err) {
			return err
		}
		sched.Notify(dd.flusher.wake) // it writes the recovery points
	}
	return nil
}

// removeJournal stops using the journal, syncs the logs that have entries in it, and deletes it.
func (d *Dirs) removeJournal(dd *dataDir, j *journal.Journal) error {
	ends := j.Seal()
	if err := d.syncJournaled(dd, slices.Sorted(maps.Keys(ends)), ends); err != nil {
		return err
	}

	// The journal's row is dropped before its files. After a crash, a row without files would mean that the journal was lost.
	dd.journal.listed.Store(false)
	if err := d.writeRecoveryPoints(dd); err != nil {
		return err
	}
	if err := j.Remove(); err != nil {
		return err
	}
	dd.journal.Store(nil)
	return nil
}

// syncJournaled ensures that the named logs are synced up to their offsets in ends. It skips those that have been deleted, replaced
// or moved since.
func (d *Dirs) syncJournaled(dd *dataDir, names []string, ends map[string]int64) error {
	return d.syncConcurrently(len(names), func(i int) error {
		if sched.Closed(d.stop) {
			return errJournalCanceled
		}

		p := d.partitionAt(names[i])
		if p == nil || p.log == nil || d.dirOf(p.log) != dd {
			return nil
		}
		if point, _ := p.log.Checkpoints(); point >= ends[names[i]] {
			return nil
		}
		if err := d.flushLog(dd, p.log); !isClosed(err) {
			return err
		}
		return nil
	})
}

// truncateJournal durably discards the journaled batches from offset on of the log in dir. With offset 0, it prepares for another
// log to take that name. It may be called with the log's mutex held.
func (d *Dirs) truncateJournal(dir string, offset int64) error {
	dd := d.parentOf(dir)
	if dd == nil {
		return nil
	}
	if j := dd.journal.Load(); j != nil {
		return j.Truncate(filepath.Base(dir), offset)
	}
	return nil
}

// forgetJournaled durably discards all journaled batches of a partition in dd. An error takes the directory offline.
func (d *Dirs) forgetJournaled(dd *dataDir, tp commitlog.TopicPartition) error {
	err := d.truncateJournal(filepath.Join(dd.path, tp.String()), 0)
	if err != nil {
		d.fail(dd, err)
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
