package tiering

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// scanner decides which tasks each partition needs. It inspects all partitions every Config.Interval, and single ones
// as soon as their metadata has changed. It is guarded by Manager.mu.
type scanner struct {
	all     []*partition // in the order in which they were added; may contain removed ones
	queue   []*partition
	running bool
	timer   sched.Timer // nil while there are no partitions
}

// enqueueLocked requests an inspection. It is repeated when each task that is now busy has finished.
func (m *Manager) enqueueLocked(p *partition) {
	p.events++
	m.requeueLocked(p)
}

// requeueLocked requests an inspection without counting an event, so that tasks that make no progress cannot keep
// restarting each other.
func (m *Manager) requeueLocked(p *partition) {
	if !p.queued && !p.removed {
		p.queued = true
		m.scanner.queue = append(m.scanner.queue, p)
	}
}

// scheduleScanLocked starts the scanner and its timer if they are needed.
func (m *Manager) scheduleScanLocked() {
	s := &m.scanner
	if len(s.queue) > 0 && !s.running {
		s.running = true
		m.startLocked(m.scan)
	}
	if len(s.all) > 0 && s.timer == nil && m.ctx.Err() == nil {
		s.timer = m.o.Sched.AfterFunc(m.config.Interval, m.enqueueAll)
	}
}

func (m *Manager) enqueueAll() {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &m.scanner
	s.timer = nil
	s.all = slices.DeleteFunc(s.all, func(p *partition) bool { return p.removed })
	for _, p := range s.all {
		m.enqueueLocked(p)
	}
	m.scheduleScanLocked()
}

func (m *Manager) scan() {
	for p := m.nextQueued(); p != nil; p = m.nextQueued() {
		if v, ok := m.view(p); ok {
			m.inspect(&v)
		}
	}
}

// nextQueued takes a partition from the queue. If it returns nil, it has marked the scanner as stopped.
func (m *Manager) nextQueued() *partition {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &m.scanner
	if len(s.queue) == 0 || m.ctx.Err() != nil {
		s.queue, s.running = nil, false
		return nil
	}

	p := s.queue[0]
	s.queue, p.queued, p.scanned = s.queue[1:], false, p.events
	return p
}

// view is a snapshot of a partition's metadata and role. The leader epoch is read before anything is read from the
// log, so if the controller accepts an update in that epoch, the log was the leader's all along.
type view struct {
	p       *partition
	policy  policy
	storage metadata.Storage
	remote  metadata.RemoteLog
	exists  bool // the partition has a pointer
	replica *replica.Partition
	log     *commitlog.Log
	epoch   int32
	leads   bool
	// recovering is set if this broker was elected, but must first rebuild its log from the remote one.
	recovering bool
	// restoring is set if the topic is not tiered, so that the remote log has to be downloaded.
	restoring      bool
	restore        metadata.Restore
	partitionEpoch int32
	replicas       []int32
	manifest       summary
	damage         *remotelog.DamageError
}

// view returns false if the replica is unavailable, or if the image is known to lack an accepted update. It also resumes the
// replica's recovery, which has no timer of its own.
func (m *Manager) view(p *partition) (view, bool) {
	m.mu.Lock()
	image := m.image
	v := view{p: p, policy: p.topic.policy, storage: image.Storage(), manifest: p.manifest, damage: p.damage()}
	v.restoring, v.restore = !p.topic.tiered, image.Restore()
	removed, current := p.removed, p.replaced == noVersion
	m.mu.Unlock()

	if removed {
		return v, false
	}

	v.remote, v.exists = image.RemoteLog(p.key.TopicID, p.key.Partition)
	var err error
	if v.replica, err = m.o.Find(image, p.key.TopicID, p.key.Partition); err != nil || v.replica.Log() == nil {
		return v, false
	}

	v.log = v.replica.Log()
	v.replica.ResumeRecovery()
	v.epoch, v.leads = v.replica.Leads()

	mp := image.TopicByID(p.key.TopicID).Partition(p.key.Partition)
	v.partitionEpoch, v.replicas = mp.PartitionEpoch, mp.Replicas
	if !v.leads && mp.Leader == m.o.BrokerID {
		v.epoch, v.recovering = mp.LeaderEpoch, true
	}

	return v, current
}

func (m *Manager) remoteLog(v *view) remotelog.Log {
	return m.storage.Log(v.storage.ID, v.p.key, v.remote)
}

// layout returns the state of the local log.
func (m *Manager) layout(v *view) (*layout, error) {
	l := &layout{start: v.remote.StartOffset, remoteEnd: v.remote.EndOffset, nowMs: m.o.Sched.WallMs(), dueMs: math.MaxInt64}
	l.highWatermark = v.replica.HighWatermark()
	var err error
	if l.lastStable, err = v.log.LastStableOffset(l.highWatermark); err != nil {
		v.replica.Report(err)
		return nil, err
	}

	if l.segments, err = v.log.Segments(); err != nil {
		v.replica.Report(err)
		return nil, err
	}

	// A segment that contains the remote end has been uploaded in part.
	for _, s := range l.segments {
		if s.Base < l.remoteEnd && l.remoteEnd < s.End {
			rest, err := v.log.BytesAt(max(l.remoteEnd, v.log.StartOffset()), s.End)
			if err != nil {
				v.replica.Report(err)
				return nil, err
			}
			l.uploadedBytes = max(0, s.Bytes-rest)
		}
	}
	return l, nil
}

// inspection is what the scanner remembers about a partition.
type inspection struct {
	// state is the input of the last inspection, if that found nothing to do. Unless it changes, the next inspection is
	// not needed before dueMs.
	state  state
	dueMs  int64
	rollAt time.Time // no roll before this time
}

// state is the input of an inspection, apart from the time.
type state struct {
	policy        policy
	version       int64
	epoch         int32
	highWatermark int64
	log           commitlog.Overview
}

// inspect queues the tasks that a partition needs.
func (m *Manager) inspect(v *view) {
	if !v.exists {
		m.createPointer(v)
		return
	}

	if !v.leads { // only a leader retries these tasks, so their last failures would be reported forever
		m.clearFailure(v.p, uploadTask)
		m.clearFailure(v.p, expireTask)
	}
	if v.recovering && v.remote.Stale() {
		m.planSearch(v)
	} else if !v.leads {
		m.clearFailure(v.p, searchTask)
	}

	if v.restoring {
		m.planDownload(v)
	}

	last := &v.p.inspected
	if v.recovering {
		last.state = state{}
		m.setReport(v.p, report{problem: recoveryProblem(v)})
		return
	}

	if v.log.Unused() {
		m.setReport(v.p, report{}) // there is nothing to do, and layout would load the log
		return
	}

	// Most partitions are idle, and are skipped until their state changes or a segment reaches an age limit.
	now := state{v.policy, v.remote.Version, v.epoch, v.replica.HighWatermark(), v.log.Overview()}
	if now == last.state && m.o.Sched.WallMs() < last.dueMs {
		return
	}

	last.state = state{}
	l, err := m.layout(v)
	if err != nil {
		m.setReport(v.p, report{problem: err})
		return
	}

	r, idle := report{dueFrom: l.remoteEnd}, true
	if !v.policy.readOnly {
		r.backlog, idle = l.backlog(), m.planEviction(v, l)
	}
	if v.leads {
		idle = m.planLeader(v, l, &r) && idle
	}

	m.setReport(v.p, r)
	if idle {
		last.state, last.dueMs = now, l.dueMs
	}
}

// createPointer commits the empty pointer of a partition whose topic has just become tiered.
func (m *Manager) createPointer(v *view) {
	if !v.leads {
		return
	}

	// An unused log knows its start offset without being loaded.
	start := v.log.Overview().Start
	if !v.log.Unused() {
		start = v.log.StartOffset()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if start >= 0 && m.claimLocked(v.p, uploadTask) {
		u := v.replaceWith(metadata.RemoteLog{StartOffset: start, EndOffset: start, LastEpoch: -1}, noObjects)
		m.submitLocked(u, func(err error) { m.finishLocked(v.p, uploadTask, err) })
	}
}

// planLeader queues retention and uploads, and reports whether neither is needed.
func (m *Manager) planLeader(v *view, l *layout, r *report) (idle bool) {
	r.expired = oldestExpired(v, l)
	idle = !r.expired && !mayExpire(v, l)
	if idle {
		m.clearFailure(v.p, expireTask)
	} else {
		m.queue(&task{p: v.p, kind: expireTask, run: m.expire})
	}

	// An upload must continue the remote log, which it cannot if the local log starts later.
	if local := v.log.LocalStartOffset(); local > l.remoteEnd {
		if local > v.log.StartOffset() { // otherwise, retention is about to close the gap
			r.problem = fmt.Errorf("offsets %d to %d: %w", l.remoteEnd, local-1, errGap)
			m.planSearch(v)
			return false
		}
		return idle
	}

	m.clearFailure(v.p, searchTask)
	r.dueTo, r.due = l.uploadable(&v.policy)
	limit := int64(m.o.SegmentBytes)
	switch {
	case repairable(v):
		m.queue(&task{p: v.p, kind: uploadTask, bytes: limit, run: m.reupload})
	case r.dueTo > l.remoteEnd:
		epoch, to := v.epoch, r.dueTo
		m.queue(&task{p: v.p, kind: uploadTask, bytes: min(r.due.bytes, limit), run: func(v *view) (*update, error) {
			return m.upload(v, epoch, to)
		}})
	default:
		m.clearFailure(v.p, uploadTask)
		return idle
	}
	return false
}

// planEviction queues an eviction or rolls the active segment, and reports whether neither is needed.
func (m *Manager) planEviction(v *view, l *layout) (idle bool) {
	below, roll := l.evictable(&v.policy)
	if below > 0 {
		m.queue(&task{p: v.p, kind: evictTask, run: m.evict})
		return false
	}
	m.clearFailure(v.p, evictTask)

	// The active segment can be evicted only once it is closed and uploaded.
	if now := m.o.Sched.Now(); roll && !now.Before(v.p.inspected.rollAt) {
		m.mu.Lock()
		v.p.inspected.rollAt = now.Add(m.config.RollInterval)
		m.mu.Unlock()
		_ = v.replica.Roll() // a failure takes the directory offline
	}
	return !roll
}

// clearFailure forgets the failures of a kind of task that is no longer needed.
func (m *Manager) clearFailure(p *partition, kind taskKind) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !p.tasks[kind].busy {
		p.tasks[kind] = taskState{}
	}
}
