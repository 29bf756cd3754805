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

// journaledFlushIntervals is the number of flush intervals over which a directory with a journal spreads the syncs of many logs. They
// protect no records there, and only have to precede the kernel's own writeback, which comes in a burst after 30 seconds.
const journaledFlushIntervals = 4

// flusher is the state of one directory's background flush. Each directory has its own goroutine, so that a slow disk does not
// delay the others. When a dirty log moves to another directory, syncEach passes it on to that directory's flusher.
type flusher struct {
	wake        chan struct{} // capacity 1: signals that a log is dirty
	wakeJournal chan struct{} // like wake, for runJournal
	rolls       chan struct{} // capacity 1: signals a new entry in rolled
	overBudget  atomic.Bool   // the last periodic flush found more than flushBudget dirty logs
	syncMu      sync.Mutex    // held by syncEach; acquired before a log's mutex
	lastMs      int64         // when flushDue last used the budget

	mu      sync.Mutex
	dirty   map[*commitlog.Log]int64    // logs with unsynced data, and when they became dirty (ms)
	flushed map[*commitlog.Log]int64    // logs that still hold buffers, and when they were last synced (ms)
	rolled  map[*commitlog.Log]struct{} // compacted logs with a new segment since the last sync
}

func newFlusher() *flusher {
	return &flusher{
		wake:        make(chan struct{}, 1),
		wakeJournal: make(chan struct{}, 1),
		rolls:       make(chan struct{}, 1),
		dirty:       map[*commitlog.Log]int64{},
		flushed:     map[*commitlog.Log]int64{},
		rolled:      map[*commitlog.Log]struct{}{},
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
		sched.Notify(f.wakeJournal)
	}
}

// forgetDirty cancels the background work for a log.
func (d *Dirs) forgetDirty(l *commitlog.Log) {
	for _, dir := range d.dirs {
		dir.flusher.forget(l)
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

// rolledLogs returns the logs in rolled. They stay there until they are synced or forgotten.
func (f *flusher) rolledLogs() []*commitlog.Log {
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
	return slices.ContainsFunc(d.dirs, func(dir *dataDir) bool { return !dir.offline() && dir.flusher.overBudget.Load() })
}

// dirtyLog is a log that has had unsynced data since sinceMs.
type dirtyLog struct {
	*commitlog.Log
	sinceMs int64
}

// selectDirty returns the dirty logs of dir to sync: those that have reached maxUnflushed or whose flush.ms would expire before the
// next tick, and up to budget others. A directory with a journal leaves those of the periodic flush to flushPaced.
func (d *Dirs) selectDirty(dir *dataDir, budget int) (logs []*commitlog.Log) {
	f := dir.flusher
	nextTickMs := d.now() + flushTick.Milliseconds()
	f.mu.Lock()
	dirty := maps.Clone(f.dirty) // UnflushedBytes locks the log, so it cannot be called under f.mu
	f.mu.Unlock()
	if budget > 0 {
		f.overBudget.Store(len(dirty) > flushBudget)
	}

	var candidates []dirtyLog
	for log, sinceMs := range dirty {
		switch {
		case nextTickMs-sinceMs >= log.Config().FlushMs, log.UnflushedBytes() >= maxUnflushed:
			logs = append(logs, log)
		case budget > 0 && d.dirOf(log) != dir:
			logs = append(logs, log) // it has moved, so it goes to syncEach, because flushPaced would skip it
		case budget > 0:
			if sinceMs > nextTickMs {
				sinceMs = 0 // the clock was set back, which must not starve the log
			}
			candidates = append(candidates, dirtyLog{log, sinceMs})
		}
	}

	// flushDue passes flushBudget for the periodic flush. Flush passes a larger budget, and must not be paced.
	if budget == flushBudget && dir.journal.Load() != nil {
		budget = min(max(len(candidates), flushBudget)/journaledFlushIntervals, flushBudget)
		dir.journal.toFlush.Store(&pacedFlush{logs: d.mostUrgent(candidates, budget)})
		return logs
	}

	for _, log := range d.mostUrgent(candidates, budget) {
		logs = append(logs, log.Log)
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
	for _, log := range logs {
		tp, _ := commitlog.ParseTopicPartition(filepath.Base(log.Dir()))
		if len(reserved) < n/2 && replicas != nil && replicas.OnlyReplica(tp) {
			reserved = append(reserved, log)
		} else {
			others = append(others, log)
		}
	}
	return append(reserved, others[:n-len(reserved)]...)
}

// runFlusher syncs appended data in the background, which shortens recovery after a crash. Its ticker runs only while a
// log is dirty.
func (d *Dirs) runFlusher(dir *dataDir) {
	state := dir.flusher
	var tick <-chan time.Time
	stopTick := func() {}
	defer func() { stopTick() }() // stopTick changes with each new ticker
	for {
		select {
		case <-d.stop:
			return
		case <-state.rolls:
			d.syncEach(state, state.rolledLogs()) // the recovery points are written at the next tick
			continue
		case <-state.wake:
			if tick == nil {
				tick, stopTick = d.cfg.NewTicker(flushTick)
				state.lastMs = d.now()
			}
			continue
		case <-tick:
		}

		d.flushDue(dir)
		if !state.anyDirty() {
			stopTick()
			tick = nil
		}
	}
}

// flushDue syncs the logs that are due, and others within the budget once per flush interval.
func (d *Dirs) flushDue(dir *dataDir) {
	f, now := dir.flusher, d.now()
	budget := 0
	if now-f.lastMs >= d.cfg.FlushInterval.Milliseconds() || now < f.lastMs { // also flush if the clock was set back
		budget = flushBudget
		f.lastMs = now
	}

	d.flush(dir, d.selectDirty(dir, budget))
}

// Flush syncs every log with unsynced bytes and writes the recovery points.
func (d *Dirs) Flush() {
	for _, dir := range d.dirs {
		d.flush(dir, d.selectDirty(dir, math.MaxInt))
	}
}

// flush syncs logs, and checkpoints dir if its recovery points have advanced.
func (d *Dirs) flush(dir *dataDir, logs []*commitlog.Log) {
	d.syncEach(dir.flusher, logs)

	if dir.offline() || !dir.synced.Swap(false) {
		return
	}
	if err := d.writeRecoveryPoints(dir); err != nil {
		d.fail(dir, err)
	}
}

// syncEach syncs logs sequentially. The calls for one flusher are serialized, so when it returns, any logs that another
// goroutine had already taken from the dirty set are synced too.
func (d *Dirs) syncEach(state *flusher, logs []*commitlog.Log) {
	slices.SortFunc(logs, func(a, b *commitlog.Log) int { return strings.Compare(a.Dir(), b.Dir()) })
	state.syncMu.Lock()
	defer state.syncMu.Unlock()

	for _, log := range logs {
		if sched.Closed(d.stop) {
			return // Close syncs the remaining logs
		}
		dir := d.dirOf(log)
		switch {
		case dir.offline():
			d.forgetDirty(log)
		case dir.flusher != state: // the log has moved to another directory
			state.forget(log)
			d.markDirty(log)
		default:
			if err := d.flushLog(dir, log); err != nil && !isClosed(err) {
				d.fail(dir, err)
			}
		}
	}
}

// flushLog syncs a log of dir, and leaves it to flush to checkpoint the new recovery point.
func (d *Dirs) flushLog(dir *dataDir, l *commitlog.Log) error {
	dir.flusher.begin(l, d.now())
	begin := time.Now()
	err := l.Flush()
	d.cfg.FlushTimes.Observe(time.Since(begin))
	if err == nil {
		dir.synced.Store(true)
	}
	return err
}

// dirOf returns the data directory that contains the files of l, or nil. It changes when the log is moved.
func (d *Dirs) dirOf(l *commitlog.Log) *dataDir { return d.parentOf(l.Dir()) }

// parentOf returns the data directory that contains logDir, or nil.
func (d *Dirs) parentOf(logDir string) *dataDir {
	// Every sync request comes here, and filepath.Dir would clean the path again.
	parent, _ := filepath.Split(logDir)
	for _, dir := range d.dirs {
		if dir.prefix == parent {
			return dir
		}
	}
	return nil
}

// partitionsIn returns the partitions of dir in checkpoint order. The caller must not modify the slice.
func (d *Dirs) partitionsIn(dir *dataDir) []*partition {
	d.mu.RLock()
	ordered := dir.ordered
	d.mu.RUnlock()
	if ordered != nil {
		return ordered
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	ordered = []*partition{} // not nil, so that the result for an empty directory is cached too
	for _, p := range d.partitions {
		if p.dir == dir {
			ordered = append(ordered, p)
		}
	}
	slices.SortFunc(ordered, comparePartitions)
	dir.ordered = ordered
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

// writeRecoveryPoints rewrites the recovery point checkpoint of dir. Logs that have never been flushed have no entry.
func (d *Dirs) writeRecoveryPoints(dir *dataDir) error {
	dir.checkpointMu.Lock()
	defer dir.checkpointMu.Unlock()
	partitions := d.partitionsIn(dir) // under the lock, so that the value of a replaced log never overwrites a newer one

	var rows checkpoint
	points := make([]int64, len(partitions))
	for i, part := range partitions {
		point := part.savedRecoveryPoint // a damaged log keeps its checkpointed value
		if part.log != nil {
			point, _ = part.log.Checkpoints()
		}
		points[i] = point
		if point > 0 {
			rows.add(part.tp, point)
		}
	}
	if dir.journal.listed.Load() {
		rows.add(journalRow, 0)
	}

	if err := vfs.WriteFileAtomic(d.fs, filepath.Join(dir.path, recoveryPointName), rows.bytes()); err != nil {
		return err
	}
	for i, part := range partitions {
		part.savedRecoveryPoint = points[i]
	}
	return nil
}

// lowerRecoveryPoint ensures that the checkpointed recovery point of the log in logDir, which is about to be truncated, is
// at most offset. It is called with that log's mutex held.
func (d *Dirs) lowerRecoveryPoint(logDir string, offset int64) error {
	p := d.partitionAt(logDir)
	if p == nil {
		return nil
	}

	p.dir.checkpointMu.Lock()
	lowEnough := p.savedRecoveryPoint <= offset
	p.dir.checkpointMu.Unlock()
	if lowEnough {
		return nil
	}
	return d.writeRecoveryPoints(p.dir)
}

// partitionAt returns the partition that the last element of logDir names, or nil. It may be in another data directory.
func (d *Dirs) partitionAt(logDir string) *partition {
	tp, ok := commitlog.ParseTopicPartition(filepath.Base(logDir))
	if !ok {
		return nil
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.partitions[tp]
}
