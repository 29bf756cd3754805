package logdir

import (
	"cmp"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/sched"
	"github.com/brolga-io/brolga/internal/vfs"
)

// flushTick is the interval at which the flusher checks for logs that must be synced before the flush interval ends.
const flushTick = time.Second

// flushBudget is the number of logs per directory that are synced in each flush interval, in addition to those that are due.
// Each sync costs several disk writes, so without a limit, thousands of slow partitions would exhaust a volume's IOPS.
const flushBudget = 256

// markDirty records that a log has unsynced data. It is called with the log's mutex held.
func (d *Dirs) markDirty(l *commitlog.Log) {
	nowMs := d.now()
	d.dirtyMu.Lock()
	defer d.dirtyMu.Unlock()
	if _, ok := d.dirty[l]; ok {
		return
	}
	d.dirty[l] = nowMs
	if len(d.dirty) == 1 {
		sched.Notify(d.wakeFlusher)
	}
}

func (d *Dirs) forgetDirty(l *commitlog.Log) {
	d.dirtyMu.Lock()
	delete(d.dirty, l)
	delete(d.flushed, l)
	delete(d.rolled, l)
	delete(d.deletesDue, l)
	d.dirtyMu.Unlock()
}

// beginFlush removes l from the dirty set before it is synced, so that an append during the sync marks it dirty again.
func (d *Dirs) beginFlush(l *commitlog.Log) {
	d.dirtyMu.Lock()
	delete(d.dirty, l)
	delete(d.rolled, l)
	d.flushed[l] = d.now()
	d.dirtyMu.Unlock()
}

// markRolled schedules an early sync of a log that has rolled, like Kafka's UnifiedLog.roll, because the cleaner skips
// unsynced data. It is called with the log's mutex held.
func (d *Dirs) markRolled(l *commitlog.Log) {
	d.dirtyMu.Lock()
	d.rolled[l] = struct{}{}
	d.dirtyMu.Unlock()
	sched.Notify(d.rolls)
}

func (d *Dirs) drainRolled() []*commitlog.Log {
	d.dirtyMu.Lock()
	defer d.dirtyMu.Unlock()
	return slices.AppendSeq(make([]*commitlog.Log, 0, len(d.rolled)), maps.Keys(d.rolled))
}

// drainIdle returns the logs that have not been dirty since sinceMs, and stops tracking them.
func (d *Dirs) drainIdle(sinceMs int64) []*commitlog.Log {
	d.dirtyMu.Lock()
	defer d.dirtyMu.Unlock()
	var idle []*commitlog.Log
	for l, ms := range d.flushed {
		if _, dirty := d.dirty[l]; !dirty && ms <= sinceMs {
			delete(d.flushed, l)
			idle = append(idle, l)
		}
	}
	return idle
}

// dirtyLog is a log that has had unsynced data since sinceMs.
type dirtyLog struct {
	*commitlog.Log
	sinceMs int64
}

// selectDirty returns the dirty logs to sync: those that have reached maxUnflushed or whose flush.ms would expire before the next
// tick, and up to budget others in each directory. A directory with a journal leaves those of the periodic flush to flushPaced.
func (d *Dirs) selectDirty(budget int) (logs []*commitlog.Log) {
	next := d.now() + flushTick.Milliseconds()
	d.dirtyMu.Lock()
	dirty := maps.Clone(d.dirty) // UnflushedBytes locks the log, so it cannot be called under dirtyMu
	d.dirtyMu.Unlock()
	if budget > 0 {
		d.overBudget.Store(len(dirty) > flushBudget)
	}
	waiting := map[*dataDir][]dirtyLog{}
	for l, sinceMs := range dirty {
		if next-sinceMs >= l.Config().FlushMs || l.UnflushedBytes() >= maxUnflushed {
			logs = append(logs, l)
		} else if budget > 0 {
			if sinceMs > next {
				sinceMs = 0 // the clock was set back, which must not starve the log
			}
			dd := d.dirOf(l)
			waiting[dd] = append(waiting[dd], dirtyLog{l, sinceMs})
		}
	}
	for dd, candidates := range waiting {
		selected := d.mostUrgent(candidates, budget)
		if budget == flushBudget && dd != nil && dd.journal.Load() != nil {
			dd.journal.toFlush.Store(&pacedFlush{logs: selected})
			continue
		}
		for _, l := range selected {
			logs = append(logs, l.Log)
		}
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
func (d *Dirs) runFlusher() {
	defer d.wg.Done()
	var tick <-chan time.Time
	stop := func() {}
	defer func() { stop() }()
	var last int64
	for {
		select {
		case <-d.stop:
			return
		case <-d.rolls:
			d.syncEach(d.drainRolled()) // the recovery points are written at the next tick
			continue
		case <-d.wakeFlusher:
			if tick == nil {
				tick, stop = d.cfg.NewTicker(flushTick)
				last = d.now()
			}
			continue
		case <-tick:
		}
		last = d.flushDue(last)
		if !d.anyDirty() {
			stop()
			tick = nil
		}
	}
}

func (d *Dirs) anyDirty() bool {
	d.dirtyMu.Lock()
	defer d.dirtyMu.Unlock()
	return len(d.dirty) > 0
}

// flushDue syncs the logs that are due, and others within the budget once per flush interval. last and the result are the time at
// which the budget was last used, in ms.
func (d *Dirs) flushDue(last int64) int64 {
	now := d.now()
	budget := 0
	if now-last >= d.cfg.FlushInterval.Milliseconds() || now < last { // also flush if the clock was set back
		budget, last = flushBudget, now
	}
	d.flush(d.selectDirty(budget))
	return last
}

// Flush syncs every log with unsynced bytes and writes the recovery points.
func (d *Dirs) Flush() { d.flush(d.selectDirty(math.MaxInt)) }

// flush syncs logs and checkpoints the directories whose recovery points have advanced.
func (d *Dirs) flush(logs []*commitlog.Log) {
	d.syncEach(logs)
	for _, dd := range d.dirs {
		if dd.offline() || !dd.synced.Swap(false) {
			continue
		}
		if err := d.writeRecoveryPoints(dd); err != nil {
			d.fail(dd, err)
		}
	}
}

// syncEach syncs logs sequentially. Calls are serialized, so when it returns, any logs that another goroutine had
// already taken from the dirty set are synced too.
func (d *Dirs) syncEach(logs []*commitlog.Log) {
	slices.SortFunc(logs, func(a, b *commitlog.Log) int { return strings.Compare(a.Dir(), b.Dir()) })
	d.syncMu.Lock()
	defer d.syncMu.Unlock()
	for _, l := range logs {
		select {
		case <-d.stop: // Close syncs the remaining logs
			return
		default:
		}
		dd := d.dirOf(l)
		if dd == nil || dd.offline() {
			d.forgetDirty(l)
			continue
		}
		if err := d.flushLog(dd, l); err != nil && !isClosed(err) {
			d.fail(dd, err)
		}
	}
}

func (d *Dirs) flushLog(dd *dataDir, l *commitlog.Log) error {
	d.beginFlush(l)
	begin := time.Now()
	err := l.Flush()
	d.cfg.FlushTimes.Observe(time.Since(begin))
	if err == nil {
		dd.synced.Store(true)
	}
	return err
}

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
	ordered = []*partition{}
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
