package logdir

import (
	"maps"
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

// drainDirty returns the dirty logs to sync. Unless all is set, it returns only those that have reached maxUnflushed or
// whose flush.ms would expire before the next tick.
func (d *Dirs) drainDirty(all bool) []*commitlog.Log {
	next := d.now() + flushTick.Milliseconds()
	d.dirtyMu.Lock()
	logs := make([]*commitlog.Log, 0, len(d.dirty))
	var waiting []*commitlog.Log
	for l, since := range d.dirty {
		if all || next-since >= l.Config().FlushMs {
			logs = append(logs, l)
		} else {
			waiting = append(waiting, l)
		}
	}
	d.dirtyMu.Unlock()
	for _, l := range waiting { // outside dirtyMu, because UnflushedBytes locks the log
		if l.UnflushedBytes() >= maxUnflushed {
			logs = append(logs, l)
		}
	}
	return logs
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

// flushDue syncs the logs that are due, and all dirty logs once per flush interval. It returns the time of the last
// full flush, in ms.
func (d *Dirs) flushDue(last int64) int64 {
	now := d.now()
	all := now-last >= d.cfg.FlushInterval.Milliseconds() || now < last // also flush if the clock was set back
	if all {
		last = now
	}
	d.flush(d.drainDirty(all))
	return last
}

// Flush syncs every log with unsynced bytes and writes the recovery points.
func (d *Dirs) Flush() { d.flush(d.drainDirty(true)) }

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
		case <-d.stop: // Close syncs the remaining logs, time permitting
			return
		default:
		}
		dd := d.dirOf(l)
		if dd == nil || dd.offline() {
			d.forgetDirty(l)
			continue
		}
		d.beginFlush(l)
		begin := time.Now()
		err := l.Flush()
		d.cfg.FlushTimes.Observe(time.Since(begin))
		if err != nil {
			if !isClosed(err) {
				d.fail(dd, err)
			}
			continue
		}
		dd.synced.Store(true)
	}
}

func (d *Dirs) dirOf(l *commitlog.Log) *dataDir {
	parent := filepath.Dir(l.Dir())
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
