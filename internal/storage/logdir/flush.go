package logdir

import (
	"cmp"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// flushTick is the interval at which the flusher checks for logs that must be synced before the flush interval ends.
const flushTick = time.Second

// flushBudget is the number of logs per directory that are synced in each flush interval, in addition to those that are due.
// Each sync costs several disk writes, so without a limit, thousands of slow partitions would exhaust a volume's IOPS.
const flushBudget = 256

// flusher is the state of one directory's background flush. Each directory has its own goroutine, so that a slow disk does not
// delay the others. When a dirty log moves to another directory, syncEach passes it on to that directory's flusher.
type flusher struct {
	wake       chan struct{} // capacity 1: signals that a log is dirty
	rolls      chan struct{} // capacity 1: signals a new entry in rolled
	overBudget atomic.Bool   // the last periodic flush found more than flushBudget dirty logs
	syncMu     sync.Mutex    // held by syncEach; acquired before a log's mutex
	lastMs     int64         // when flushDue last used the budget

	mu      sync.Mutex
	dirty   map[*commitlog.Log]int64    // logs with unsynced data, and when they became dirty (ms)
	flushed map[*commitlog.Log]int64    // logs that still hold buffers, and when they were last synced (ms)
	rolled  map[*commitlog.Log]struct{} // compacted logs with a new segment since the last sync
}

func newFlusher() *flusher {
	return &flusher{
		wake:    make(chan struct{}, 1),
		rolls:   make(chan struct{}, 1),
		dirty:   map[*commitlog.Log]int64{},
		flushed: map[*commitlog.Log]int64{},
		rolled:  map[*commitlog.Log]struct{}{},
	}
}

// markDirty records that a log has unsynced data. It is called with the log's mutex held.
func (d *Dirs) markDirty(l *commitlog.Log) {
	f, nowMs := d.dirOf(l).flusher, d.now()
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, ok := f.dirty[l]; ok {
		return
	}
	f.dirty[l] = nowMs
	if len(f.dirty) == 1 {
		sched.Notify(f.wake) // the flusher's ticker may have stopped
	}
}

// forgetDirty cancels the background work for a log.
func (d *Dirs) forgetDirty(l *commitlog.Log) {
	for _, dd := range d.dirs {
		dd.flusher.forget(l)
	}

	d.deletesMu.Lock()
	defer d.deletesMu.Unlock()
	delete(d.deletesDue, l)
}

func (f *flusher) forget(l *commitlog.Log) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.dirty, l)
	delete(f.flushed, l)
	delete(f.rolled, l)
}

// begin removes l from the dirty set before it is synced, so that an append during the sync marks it dirty again.
func (f *flusher) begin(l *commitlog.Log, nowMs int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.dirty, l)
	delete(f.rolled, l)
	f.flushed[l] = nowMs
}

// markRolled schedules an early sync of a log that has rolled, like Kafka's UnifiedLog.roll, because the cleaner skips
// unsynced data. It is called with the log's mutex held.
func (d *Dirs) markRolled(l *commitlog.Log) {
	f := d.dirOf(l).flusher
	f.mu.Lock()
	f.rolled[l] = struct{}{}
	f.mu.Unlock()
	sched.Notify(f.rolls)
}

// drainRolled returns the logs in rolled. They stay there until they are synced or forgotten.
func (f *flusher) drainRolled() []*commitlog.Log {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.AppendSeq(make([]*commitlog.Log, 0, len(f.rolled)), maps.Keys(f.rolled))
}

// drainIdle returns the logs that have not been dirty since sinceMs, and stops tracking them.
func (f *flusher) drainIdle(sinceMs int64) []*commitlog.Log {
	f.mu.Lock()
	defer f.mu.Unlock()
	var idle []*commitlog.Log
	for l, ms := range f.flushed {
		if _, dirty := f.dirty[l]; !dirty && ms <= sinceMs {
			delete(f.flushed, l)
			idle = append(idle, l)
		}
	}
	return idle
}

func (f *flusher) anyDirty() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.dirty) > 0
}

// overFlushBudget reports whether any directory has more dirty logs than one periodic flush syncs.
func (d *Dirs) overFlushBudget() bool {
	return slices.ContainsFunc(d.dirs, func(dd *dataDir) bool { return !dd.offline() && dd.flusher.overBudget.Load() })
}

// dirtyLog is a log that has had unsynced data since sinceMs.
type dirtyLog struct {
	*commitlog.Log
	sinceMs int64
}

// selectDirty returns the dirty logs of dd to sync: those that have reached maxUnflushed or whose flush.ms would expire before the
// next tick, and up to budget others. A directory with a journal leaves those of the periodic flush to flushPaced.
func (d *Dirs) selectDirty(dd *dataDir, budget int) (logs []*commitlog.Log) {
	f, next := dd.flusher, d.now()+flushTick.Milliseconds()
	f.mu.Lock()
	dirty := maps.Clone(f.dirty) // UnflushedBytes locks the log, so it cannot be called under f.mu
	f.mu.Unlock()
	if budget > 0 {
		f.overBudget.Store(len(dirty) > flushBudget)
	}

	var candidates []dirtyLog
	for l, sinceMs := range dirty {
		// A log that has moved goes to syncEach, because flushPaced would skip it.
		if next-sinceMs >= l.Config().FlushMs || l.UnflushedBytes() >= maxUnflushed || (budget > 0 && d.dirOf(l) != dd) {
			logs = append(logs, l)
		} else if budget > 0 {
			if sinceMs > next {
				sinceMs = 0 // the clock was set back, which must not starve the log
			}
			candidates = append(candidates, dirtyLog{l, sinceMs})
		}
	}

	selected := d.mostUrgent(candidates, budget)
	// flushDue passes flushBudget for the periodic flush. Flush passes a larger budget, and must not be paced.
	if budget == flushBudget && dd.journal.Load() != nil {
		dd.journal.toFlush.Store(&pacedFlush{logs: selected})
		return logs
	}

	for _, l := range selected {
		logs = append(logs, l.Log)
	}
	return logs
}

// mostUrgent returns the n logs that have been dirty the longest. Up to half of the places are reserved for unreplicated logs, whose
// records a power failure would lose permanently.
func (d *Dirs) mostUrgent(logs []dirtyLog, n int) []dirtyLog {
	n = min(n, len(logs))
	slices.SortFunc(logs, func(a, b dirtyLog) int {
		return cmp.Or(cmp.Compare(a.sinceMs, b.sinceMs), strings.Compare(a.Dir(), b.Dir()))
	})

	replicas := d.replicaLayer()
	var reserved, others []dirtyLog
	for _, l := range logs {
		tp, _ := commitlog.ParseTopicPartition(filepath.Base(l.Dir()))
		if len(reserved) < n/2 && replicas != nil && replicas.OnlyReplica(tp) {
			reserved = append(reserved, l)
		} else {
			others = append(others, l)
		}
	}
	return append(reserved, others[:n-len(reserved)]...)
}

// runFlusher syncs appended data in the background, which shortens recovery after a crash. Its ticker runs only while a
// log is dirty.
func (d *Dirs) runFlusher(dd *dataDir) {
	f := dd.flusher
	var tick <-chan time.Time
	stop := func() {}
	defer func() { stop() }() // stop changes with each new ticker
	for {
		select {
		case <-d.stop:
			return
		case <-f.rolls:
			d.syncEach(f, f.drainRolled()) // the recovery points are written at the next tick
			continue

		case <-f.wake:
			if tick == nil {
				tick, stop = d.cfg.NewTicker(flushTick)
				f.lastMs = d.now()
			}
			continue
		case <-tick:
		}

		d.flushDue(dd)
		if !f.anyDirty() {
			stop()
			tick = nil
		}
	}
}

// flushDue syncs the logs that are due, and others within the budget once per flush interval.
func (d *Dirs) flushDue(dd *dataDir) {
	f, now := dd.flusher, d.now()
	budget := 0
	if now-f.lastMs >= d.cfg.FlushInterval.Milliseconds() || now < f.lastMs { // also flush if the clock was set back
		budget, f.lastMs = flushBudget, now
	}

	d.flush(dd, d.selectDirty(dd, budget))
}

// Flush syncs every log with unsynced bytes and writes the recovery points.
func (d *Dirs) Flush() {
	for _, dd := range d.dirs {
		d.flush(dd, d.selectDirty(dd, math.MaxInt))
	}
}

// flush syncs logs, and checkpoints dd if its recovery points have advanced.
func (d *Dirs) flush(dd *dataDir, logs []*commitlog.Log) {
	d.syncEach(dd.flusher, logs)

	if dd.offline() || !dd.synced.Swap(false) {
		return
	}
	if err := d.writeRecoveryPoints(dd); err != nil {
		d.fail(dd, err)
	}
}

// syncEach syncs logs sequentially. The calls for one flusher are serialized, so when it returns, any logs that another
// goroutine had already taken from the dirty set are synced too.
func (d *Dirs) syncEach(f *flusher, logs []*commitlog.Log) {
	slices.SortFunc(logs, func(a, b *commitlog.Log) int { return strings.Compare(a.Dir(), b.Dir()) })
	f.syncMu.Lock()
	defer f.syncMu.Unlock()

	for _, l := range logs {
		if sched.Closed(d.stop) {
			return // Close syncs the remaining logs
		}
		dd := d.dirOf(l)
		switch {
		case dd.offline():
			d.forgetDirty(l)
		case dd.flusher != f: // the log has moved to another directory
			f.forget(l)
			d.markDirty(l)
		default:
			if err := d.flushLog(dd, l); err != nil && !isClosed(err) {
				d.fail(dd, err)
			}
		}
	}
}

// flushLog syncs a log of dd, and leaves it to flush to checkpoint the new recovery point.
func (d *Dirs) flushLog(dd *dataDir, l *commitlog.Log) error {
	dd.flusher.begin(l, d.now())
	begin := time.Now()
	err := l.Flush()
	d.cfg.FlushTimes.Observe(time.Since(begin))
	if err == nil {
		dd.synced.Store(true)
	}
	return err
}

// dirOf returns the data directory that contains the files of l, or nil. It changes when the log is moved.
func (d *Dirs) dirOf(l *commitlog.Log) *dataDir { return d.parentOf(l.Dir()) }

// parentOf returns the data directory that contains the log directory dir, or nil.
func (d *Dirs) parentOf(dir string) *dataDir {
	parent := filepath.Dir(dir)
	for _, dd := range d.dirs {
		if filepath.Clean(dd.path) == parent {
			return dd
		}
	}
	return nil
}

// inDir returns the partitions of dd in checkpoint order. The caller must not modify the slice.
func (d *Dirs) inDir(dd *dataDir) []*partition {
	d.mu.RLock()
	ordered := dd.ordered
	d.mu.RUnlock()
	if ordered != nil {
		return ordered
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	ordered = []*partition{} // not nil, so that the result for an empty directory is cached too
	for _, p := range d.partitions {
		if p.dir == dd {
			ordered = append(ordered, p)
		}
	}
	slices.SortFunc(ordered, compare)
	dd.ordered = ordered
	return ordered
}

// setLocked stores p, or removes the partition if p is nil.
func (d *Dirs) setLocked(tp commitlog.TopicPartition, p *partition) {
	if old := d.partitions[tp]; old != nil {
		old.dir.ordered = nil
	}
	if p == nil {
		delete(d.partitions, tp)
		return
	}
	d.partitions[tp] = p
	p.dir.ordered = nil
}

// writeRecoveryPoints rewrites the recovery point checkpoint of dd. Logs that have never been flushed have no entry.
func (d *Dirs) writeRecoveryPoints(dd *dataDir) error {
	dd.checkpointMu.Lock()
	defer dd.checkpointMu.Unlock()
	partitions := d.inDir(dd) // under the lock, so that the value of a replaced log never overwrites a newer one

	var c checkpoint
	points := make([]int64, len(partitions))
	for i, p := range partitions {
		point := p.written // a damaged log keeps its checkpointed value
		if p.log != nil {
			point, _ = p.log.Checkpoints()
		}
		points[i] = point
		if point > 0 {
			c.add(p.tp, point)
		}
	}
	if dd.journal.listed.Load() {
		c.add(journalRow, 0)
	}

	if err := vfs.WriteFileAtomic(d.fs, filepath.Join(dd.path, recoveryPointName), c.bytes()); err != nil {
		return err
	}
	for i, p := range partitions {
		p.written = points[i]
	}
	return nil
}

// lowerRecoveryPoint ensures that the checkpointed recovery point of the log in dir, which is about to be truncated, is
// at most offset. It is called with that log's mutex held.
func (d *Dirs) lowerRecoveryPoint(dir string, offset int64) error {
	p := d.partitionAt(dir)
	if p == nil {
		return nil
	}

	p.dir.checkpointMu.Lock()
	fine := p.written <= offset
	p.dir.checkpointMu.Unlock()
	if fine {
		return nil
	}
	return d.writeRecoveryPoints(p.dir)
}

// partitionAt returns the partition whose log is in dir, or nil.
func (d *Dirs) partitionAt(dir string) *partition {
	tp, ok := commitlog.ParseTopicPartition(filepath.Base(dir))
	if !ok {
		return nil
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.partitions[tp]
}
