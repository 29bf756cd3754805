package tiering

import (
	"errors"
	"slices"
	"sort"
	"time"
)

// taskKind is a kind of work. A partition has at most one task of each kind, and each kind backs off separately.
type taskKind int

const (
	uploadTask taskKind = iota // also commits the first pointer, and repairs a damaged remote log
	expireTask
	evictTask
	downloadTask // also confirms a complete download
	searchTask   // finds uploads that the metadata has lost
	taskKinds
)

func (k taskKind) String() string {
	return [...]string{"upload", "retention", "eviction", "download", "search"}[k]
}

type taskState struct {
	busy     bool   // queued, running, or waiting for its pointer update
	planned  uint64 // the partition's events that were known when the task was planned
	failures int    // consecutive
	retryAt  time.Time
	err      error // the last failure; nil after a success
}

type queuedTask struct {
	part *partition
	kind taskKind
	// bytes is the expected size of an upload or download.
	bytes int64
	// urgent tasks are queued before all others.
	urgent bool
	// run receives the partition's state at the time that the task starts. It may return a pointer update.
	run func(v *partitionView) (*update, error)
}

// taskPool is a queue of tasks, FIFO except for the urgent ones, and the resources that its running tasks use.
type taskPool struct {
	queue   []*queuedTask
	running int
	bytes   int64
}

// uploadMemory limits the total size of the segments that are being built and uploaded.
const uploadMemory = 256 << 20

func (m *Manager) poolOf(kind taskKind) *taskPool {
	switch kind {
	case uploadTask:
		return &m.uploads
	case downloadTask:
		return &m.downloads
	case searchTask:
		return &m.searches
	}
	return &m.expirations
}

// claimLocked marks a kind of task as busy, unless it already is or is backing off.
func (m *Manager) claimLocked(p *partition, kind taskKind) bool {
	s := &p.tasks[kind]
	if s.busy || p.suspended || (s.failures > 0 && m.o.Sched.Now().Before(s.retryAt)) {
		return false
	}
	s.busy, s.planned = true, p.scanned
	return true
}

// queue queues a task if claimLocked allows it.
func (m *Manager) queue(task *queuedTask) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.claimLocked(task.part, task.kind) {
		return
	}

	pool := m.poolOf(task.kind)
	at := len(pool.queue)
	if task.urgent {
		at = sort.Search(at, func(i int) bool { return !pool.queue[i].urgent })
	}
	pool.queue = slices.Insert(pool.queue, at, task)
	m.dispatchLocked()
}

// dispatchLocked starts as many queued tasks as the limits allow.
func (m *Manager) dispatchLocked() {
	for pool := &m.expirations; len(pool.queue) > 0 && pool.running < m.config.Expirations; {
		m.runNextLocked(pool)
	}

	// Searches run one at a time, and share a listing until the queue is empty.
	if pool := &m.searches; pool.running == 0 && len(pool.queue) > 0 {
		m.runNextLocked(pool)
	} else if pool.running == 0 {
		m.inventory = nil
	}

	for pool := &m.downloads; len(pool.queue) > 0 && pool.running < maxDownloads && pool.bytes+pool.queue[0].bytes <= downloadMemory; {
		m.runNextLocked(pool)
	}

	for pool := &m.uploads; len(pool.queue) > 0 && pool.running < m.config.Uploads && m.throttled == nil; {
		bytes := pool.queue[0].bytes
		if pool.running > 0 && pool.bytes+bytes > uploadMemory { // the limit does not apply to a lone upload
			return
		}
		if delay := m.throttle.Delay(); delay > 0 {
			m.throttled = m.o.Sched.AfterFunc(delay, m.resumeUploads)
			return
		}
		m.throttle.Take(int(bytes))
		m.runNextLocked(pool)
	}
}

func (m *Manager) resumeUploads() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.throttled = nil
	m.dispatchLocked()
}

func (m *Manager) runNextLocked(pool *taskPool) {
	task := pool.queue[0]
	pool.queue[0] = nil
	pool.queue = pool.queue[1:]
	pool.running++
	pool.bytes += task.bytes
	m.startLocked(func() { m.run(task) })
}

// run runs a task. It leaves the pool before its pointer update is sent, so that many updates can share a request.
func (m *Manager) run(task *queuedTask) {
	var proposal *update
	err := errConflict
	view, ok := m.view(task.part)
	if ok && view.exists {
		proposal, err = task.run(&view)
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	now, _ := m.image.RemoteLog(task.part.key.TopicID, task.part.key.Partition)
	if err != nil && now.StartOffset != view.remote.StartOffset {
		err = errConflict // the task may have read records or objects that were deleted in the meantime
	}

	pool := m.poolOf(task.kind)
	pool.running--
	pool.bytes -= task.bytes
	if proposal != nil {
		m.submitLocked(proposal, func(err error) { m.finishLocked(task.part, task.kind, err) })
	} else {
		m.finishLocked(task.part, task.kind, err)
	}
	m.dispatchLocked()
	m.scheduleScanLocked()
}

// finishLocked records the outcome of a task. Only the first failure of a series is logged. The caller must call
// scheduleScanLocked, unless it is the scanner.
func (m *Manager) finishLocked(part *partition, kind taskKind, err error) {
	state, now := &part.tasks[kind], m.o.Sched.Now()
	state.busy = false

	if state.planned != part.events {
		m.requeueLocked(part) // an inspection may have found more work while the task was busy
	}

	switch {
	case errors.Is(err, errConflict) || part.removed || m.ctx.Err() != nil: // neither a success nor a failure
	case err == nil:
		if state.failures > 0 {
			m.o.Log.Info("Tiered storage task succeeded again", "task", kind.String(), "topic", part.topic.name, "partition", part.key.Partition)
		}
		*state = taskState{}
	default:
		if state.failures == 0 {
			m.o.Log.Warn("Tiered storage task failed and will be retried", "task", kind.String(), "topic", part.topic.name,
				"partition", part.key.Partition, "err", err)
		}
		state.failures++
		state.err = err
		state.retryAt = now.Add(m.config.backoff(state.failures, m.random()))
	}
}

// clearFailures forgets the failures of all tasks, which are then retried at once.
func (p *partition) clearFailures() {
	for kind, s := range p.tasks {
		p.tasks[kind] = taskState{busy: s.busy}
	}
}
