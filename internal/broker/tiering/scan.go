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
	s.queue = s.queue[1:]
	p.queued, p.scanned = false, p.events
	return p
}

// partitionView is a snapshot of a partition's metadata and role. The leader epoch is read before anything is read from the
// log, so if the controller accepts an update in that epoch, the log was the leader's all along.
type partitionView struct {
	part    *partition
	policy  topicPolicy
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
	manifest       manifestSummary
	damage         *remotelog.DamageError
}

// view returns false if the replica is unavailable, or if the image is known to lack an accepted update. It also resumes the
// replica's recovery, which has no timer of its own.
func (m *Manager) view(part *partition) (partitionView, bool) {
	m.mu.Lock()
	image := m.image
	view := partitionView{part: part, policy: part.topic.policy, storage: image.Storage(), manifest: part.manifest, damage: part.damage()}
	view.restoring, view.restore = !part.topic.tiered, image.Restore()
	removed, current := part.removed, part.replaced == noVersion
	m.mu.Unlock()

	if removed {
		return view, false
	}

	view.remote, view.exists = image.RemoteLog(part.key.TopicID, part.key.Partition)
	var err error
	if view.replica, err = m.o.Find(image, part.key.TopicID, part.key.Partition); err != nil || view.replica.Log() == nil {
		return view, false
	}

	view.log = view.replica.Log()
	view.replica.ResumeRecovery()
	view.epoch, view.leads = view.replica.Leads()

	meta := image.TopicByID(part.key.TopicID).Partition(part.key.Partition)
	view.partitionEpoch, view.replicas = meta.PartitionEpoch, meta.Replicas
	if !view.leads && meta.Leader == m.o.BrokerID {
		view.epoch, view.recovering = meta.LeaderEpoch, true
	}

	return view, current
}

func (m *Manager) remoteLog(view *partitionView) remotelog.Log {
	return m.storage.Log(view.storage.ID, view.part.key, view.remote)
}

// layout returns the state of the local log.
func (m *Manager) layout(view *partitionView) (*localLayout, error) {
	layout := &localLayout{start: view.remote.StartOffset, remoteEnd: view.remote.EndOffset, nowMs: m.o.Sched.WallMs(), dueMs: math.MaxInt64}
	layout.highWatermark = view.replica.HighWatermark()
	var err error
	if layout.lastStable, err = view.log.LastStableOffset(layout.highWatermark); err != nil {
		view.replica.Report(err)
		return nil, err
	}

	if layout.segments, err = view.log.Segments(); err != nil {
		view.replica.Report(err)
		return nil, err
	}

	// A segment that contains the remote end has been uploaded in part.
	for _, s := range layout.segments {
		if s.Base < layout.remoteEnd && layout.remoteEnd < s.End {
			rest, err := view.log.BytesAt(max(layout.remoteEnd, view.log.StartOffset()), s.End)
			if err != nil {
				view.replica.Report(err)
				return nil, err
			}
			layout.uploadedBytes = max(0, s.Bytes-rest)
		}
	}
	return layout, nil
}

// inspection is what the scanner remembers about a partition.
type inspection struct {
	// input is the input of the last inspection, if that found nothing to do. Unless it changes, the next inspection is
	// not needed before dueMs.
	input  inspectionInput
	dueMs  int64
	rollAt time.Time // no roll before this time
}

// inspectionInput is the input of an inspection, apart from the time.
type inspectionInput struct {
	policy        topicPolicy
	version       int64
	epoch         int32
	highWatermark int64
	log           commitlog.Overview
}

// inspect queues the tasks that a partition needs.
func (m *Manager) inspect(view *partitionView) {
	if !view.exists {
		m.createPointer(view)
		return
	}

	if !view.leads { // only a leader retries these tasks, so their last failures would be reported forever
		m.clearFailure(view.part, uploadTask)
		m.clearFailure(view.part, expireTask)
	}
	if view.recovering && view.remote.Stale() {
		m.planSearch(view)
	} else if !view.leads {
		m.clearFailure(view.part, searchTask)
	}

	if view.restoring {
		m.planDownload(view)
	}

	last := &view.part.inspected
	if view.recovering {
		last.input = inspectionInput{}
		m.setReport(view.part, inspectionReport{problem: recoveryProblem(view)})
		return
	}

	if view.log.Unused() {
		m.setReport(view.part, inspectionReport{}) // there is nothing to do, and layout would load the log
		return
	}

	// Most partitions are idle, and are skipped until their state changes or a segment reaches an age limit.
	input := inspectionInput{
		policy: view.policy, version: view.remote.Version, epoch: view.epoch,
		highWatermark: view.replica.HighWatermark(), log: view.log.Overview(),
	}
	if input == last.input && m.o.Sched.WallMs() < last.dueMs {
		return
	}

	last.input = inspectionInput{}
	layout, err := m.layout(view)
	if err != nil {
		m.setReport(view.part, inspectionReport{problem: err})
		return
	}

	report := inspectionReport{dueFrom: layout.remoteEnd}
	idle := true
	if !view.policy.readOnly {
		report.backlog = layout.backlog()
		idle = m.planEviction(view, layout)
	}
	if view.leads {
		idle = m.planLeader(view, layout, &report) && idle
	}

	m.setReport(view.part, report)
	if idle {
		last.input, last.dueMs = input, layout.dueMs
	}
}

// createPointer commits the empty pointer of a partition whose topic has just become tiered.
func (m *Manager) createPointer(view *partitionView) {
	if !view.leads {
		return
	}

	// An unused log knows its start offset without being loaded.
	start := view.log.Overview().Start
	if !view.log.Unused() {
		start = view.log.StartOffset()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if start >= 0 && m.claimLocked(view.part, uploadTask) {
		u := view.replaceWith(metadata.RemoteLog{StartOffset: start, EndOffset: start, LastEpoch: -1}, noObjects)
		m.submitLocked(u, func(err error) { m.finishLocked(view.part, uploadTask, err) })
	}
}

// planLeader queues retention and uploads, and reports whether neither is needed.
func (m *Manager) planLeader(view *partitionView, layout *localLayout, report *inspectionReport) (idle bool) {
	report.expired = oldestExpired(view, layout)
	idle = !report.expired && !mayExpire(view, layout)
	if idle {
		m.clearFailure(view.part, expireTask)
	} else {
		m.queue(&queuedTask{part: view.part, kind: expireTask, run: m.expire})
	}

	// An upload must continue the remote log, which it cannot if the local log starts later.
	if local := view.log.LocalStartOffset(); local > layout.remoteEnd {
		if local > view.log.StartOffset() { // otherwise, retention is about to close the gap
			report.problem = fmt.Errorf("offsets %d to %d: %w", layout.remoteEnd, local-1, errGap)
			m.planSearch(view)
			return false
		}
		return idle
	}

	m.clearFailure(view.part, searchTask)
	report.dueTo, report.due = layout.uploadable(&view.policy)
	limit := int64(m.o.SegmentBytes)
	switch {
	case repairable(view):
		m.queue(&queuedTask{part: view.part, kind: uploadTask, bytes: limit, run: m.reupload})
	case report.dueTo > layout.remoteEnd:
		epoch, to := view.epoch, report.dueTo
		run := func(current *partitionView) (*update, error) { return m.upload(current, epoch, to) }
		m.queue(&queuedTask{part: view.part, kind: uploadTask, bytes: min(report.due.bytes, limit), run: run})
	default:
		m.clearFailure(view.part, uploadTask)
		return idle
	}
	return false
}

// planEviction queues an eviction or rolls the active segment, and reports whether neither is needed.
func (m *Manager) planEviction(view *partitionView, layout *localLayout) (idle bool) {
	below, roll := layout.evictable(&view.policy)
	if below > 0 {
		m.queue(&queuedTask{part: view.part, kind: evictTask, run: m.evict})
		return false
	}
	m.clearFailure(view.part, evictTask)

	// The active segment can be evicted only once it is closed and uploaded.
	if now := m.o.Sched.Now(); roll && !now.Before(view.part.inspected.rollAt) {
		m.mu.Lock()
		view.part.inspected.rollAt = now.Add(m.config.RollInterval)
		m.mu.Unlock()
		_ = view.replica.Roll() // a failure takes the directory offline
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
