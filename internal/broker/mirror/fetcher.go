package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	// busyWait is the delay while a partition waits for its followers.
	busyWait = 5 * time.Millisecond
	// maxBlindTime is how long a topic that is fetched by name may go unfetched before it could have been re-created unnoticed.
	maxBlindTime = 2 * time.Second
	// maxStalls is how often in a row a task may get OFFSET_OUT_OF_RANGE. It also adds to the limit in stall.
	maxStalls = 3
	// failureAdvice ends the cause of every failure.
	failureAdvice = ". The copied records are kept, and may be the only ones left: " + failoverAdvice + "; " + recopyAdvice
)

// fetcher copies partitions from one source broker over one connection. It ends with its last task.
type fetcher struct {
	m      *Manager
	copier *copier
	route
	added []*copyTask // guarded by Manager.mu

	// The remaining fields belong to run.
	tasks   []*copyTask
	link    *link
	session session
	// client makes the requests that are needed while a response of link is in use.
	client *client
}

// run serves the fetcher's tasks until none is left.
func (f *fetcher) run() {
	defer f.client.close()
	f.client.abandoned = f.abandoned
	for f.takeTasks() {
		err := cmp.Or(f.copier.ctx.Err(), f.step())
		f.link.release()
		if err != nil {
			f.link.close()
		}

		// An error of the step ends all tasks, and a task's own error only that task.
		f.tasks = slices.DeleteFunc(f.tasks, func(t *copyTask) bool {
			t.err = cmp.Or(err, t.err)
			if t.err != nil {
				f.finish(t)
			}
			return t.err != nil
		})
	}
	f.link.close()
}

// takeTasks adopts new tasks, or retires the fetcher if it has none.
func (f *fetcher) takeTasks() bool {
	f.m.mu.Lock()
	defer f.m.mu.Unlock()

	if len(f.added) > 0 {
		f.session.reset() // a request must not both add and forget a partition
	}

	f.tasks, f.added = append(f.tasks, f.added...), nil
	if len(f.tasks) == 0 {
		delete(f.copier.fetchers, f.route)
	}
	return len(f.tasks) > 0
}

// update changes the progress of a partition, unless the task has been replaced.
func (f *fetcher) update(t *copyTask, change func(*partitionProgress)) {
	f.m.mu.Lock()
	defer f.m.mu.Unlock()
	if t.progress.task == t {
		change(t.progress)
	}
}

// finish returns a partition to the copier, and fails its topic if the error is permanent.
func (f *fetcher) finish(task *copyTask) {
	stillLeads := func(s *sourceTopic) bool {
		return s.err == nil && s.id == task.sourceID && int(task.Partition) < len(s.partitions) && s.partitions[task.Partition] == task.source
	}

	// A deposed leader may have a shorter log without any loss, so all source brokers must agree that this one still leads.
	if isFatal(task.err) || (errors.Is(task.err, errShorter) && f.client.unanimous(task.Topic, stillLeads)) {
		problem := controller.MirrorProblem{MirrorLeader: task.leader(), Cause: fmt.Sprintf("partition %d: %v", task.Partition, task.err)}
		problem.SourceLost = task.sourceID.IsZero() && errors.Is(task.err, errDiverged) // without IDs, this is how a quick re-creation looks
		f.m.fail(task.Topic, problem)
	}

	f.update(task, func(p *partitionProgress) { f.copier.retryLater(p, task.err) })
}

// fail makes a topic FAILED. If the controller is unavailable, the next attempt to copy it finds the problem again.
func (m *Manager) fail(topic string, problem controller.MirrorProblem) {
	problem.Cause += failureAdvice
	if err := m.awaitApplied(m.o.Controller.ReportProblem(problem)); err != nil {
		m.warn("Failed to record the failure of a mirror topic", "topic", topic, "cause", problem.Cause, "err", err)
		return
	}
	m.o.Log.Error("Mirroring of a topic has failed", "topic", topic, "cause", problem.Cause)
}

// step checks or fetches the tasks that are ready. An error ends all tasks.
func (f *fetcher) step() (err error) {
	ready, wait := f.readyTasks()
	var delay time.Duration
	maxBytes := f.m.memory.fetchBytes()
	if !f.exempt {
		delay, maxBytes = f.copier.throttle.admit(maxBytes)
	}
	if len(ready) == 0 {
		delay = wait
	}
	if delay > 0 {
		f.m.o.Sched.Sleep(f.copier.ctx, min(delay, pollInterval)) // in short steps, so that canceled tasks end soon
		return f.pollEnds(ready)
	}

	if !f.link.usable() {
		if f.link, err = f.m.connect(f.copier.identity, f.address, true); err != nil {
			return err
		}
		f.link.abandoned = f.abandoned
		f.link.useAllowance(f.copier.allowance)
		f.session.reset()
		// A new connection may lead to another log.
		for _, task := range f.tasks {
			task.continuous = false
		}
	}

	req := f.link.newFetch(f.hasID, maxBytes)
	req.MaxWaitMs = int32(wait.Milliseconds())

	// A fetch by name does not notice that its topic has been re-created, so a silence calls for another check.
	var unchecked []*copyTask
	for _, task := range ready {
		if !req.byID && f.m.o.Sched.Since(task.respondedAt) > maxBlindTime {
			task.continuous = task.continuous && f.hasID // the check compares the ID
			task.recheck.Store(true)
		}
		if task.recheck.Swap(false) || !task.continuous {
			unchecked = append(unchecked, task)
		}
	}

	if len(unchecked) > 0 {
		if err := f.check(unchecked); err != nil {
			return err
		}
		req.MaxWaitMs = 0 // failures and the lag are reported after the fetch
	}

	return f.fetch(req, slices.DeleteFunc(ready, func(task *copyTask) bool { return task.err != nil }))
}

// pollEnds reads the source's ends while the throttle delays a fetch, which keeps the lag known and the tasks continuous.
func (f *fetcher) pollEnds(tasks []*copyTask) error {
	sent := f.m.o.Sched.Now()
	// Skip the tasks that need a check anyway, and those that the source has just responded for. Skip those that have been silent for
	// longer than maxBlindTime too, because step must see that silence to check a topic that it fetches by name.
	tasks = slices.DeleteFunc(tasks, func(task *copyTask) bool {
		silence := sent.Sub(task.respondedAt)
		return !task.continuous || silence < fetchWait || silence > maxBlindTime
	})
	if len(tasks) == 0 || !f.link.usable() {
		return nil
	}

	var ends []*offsetQuery
	for _, task := range tasks {
		ends = append(ends, &offsetQuery{TopicPartition: task.TopicPartition, epoch: task.source.epoch})
	}
	if err := f.link.listOffsets(highWatermark, ends); err != nil {
		return err
	}

	for i, task := range tasks {
		if ends[i].err != nil || ends[i].offset < task.end {
			task.err = cmp.Or(ends[i].err, errReassign) // a new task checks whether the source has lost records
			continue
		}
		task.end = ends[i].offset
		f.observe(task, sent)
	}
	return nil
}

// observe records the source's response to a request that was sent at the given time.
func (f *fetcher) observe(t *copyTask, sent time.Time) {
	t.respondedAt = f.m.o.Sched.Now()
	committed := t.local.HighWatermark()
	f.update(t, func(p *partitionProgress) { p.observe(reading{at: sent, start: t.fetchedStart, end: t.end}, committed) })
}

// abandoned reports whether none of the tasks is needed any longer.
func (f *fetcher) abandoned() bool {
	return !slices.ContainsFunc(f.tasks, func(t *copyTask) bool { return !t.outdated(t.local.MirrorReady(t.epoch)) })
}

// outdated reports whether a task must end, given the result of MirrorReady.
func (t *copyTask) outdated(ready error) bool {
	return t.canceled.Load() || t.local.Gone() || superseded(ready)
}

// readyTasks returns the tasks whose partitions can take records, and how soon the others should be reconsidered.
func (f *fetcher) readyTasks() (ready []*copyTask, wait time.Duration) {
	wait = min(fetchWait, f.m.o.Config.OffsetsInterval) // a snapshot waits for the next fetch
	for _, task := range f.tasks {
		switch err := task.local.MirrorReady(task.epoch); {
		case task.outdated(err):
			task.err = errReassign
			wait = busyWait
		case err == nil:
			ready = append(ready, task)
		case errors.Is(err, replica.ErrFollowersBehind):
			wait = busyWait
		default:
			f.update(task, func(p *partitionProgress) { p.err = fmt.Errorf("fetching is paused: %w", err) })
		}
	}
	return ready, wait
}

// fetch sends one fetch in the session, and appends its records. A partition's error goes to its task.
func (f *fetcher) fetch(req *fetchRequest, tasks []*copyTask) error {
	if len(tasks) == 0 {
		return nil
	}

	full := f.session.epoch == 0
	f.session.prepare(req, tasks)
	sent := f.m.o.Sched.Now()
	resp, err := req.send()
	if !full && (errors.Is(err, wire.FetchSessionIdNotFound) || errors.Is(err, wire.InvalidFetchSessionEpoch)) {
		// The source has lost the session. The next step starts a new one, and the tasks stay continuous.
		f.session.reset()
		return nil
	}
	if err != nil {
		return err
	}
	f.session.advance(resp.SessionId)

	respondedAt := f.m.o.Sched.Now()
	copied := 0
	for _, task := range tasks {
		switch data := resp.partitions[req.keyOf(task)]; {
		case data == nil && resp.ThrottleTimeMs > 0: // a throttled response says nothing about the partition
			continue
		case data == nil && full:
			task.err = errOmitted
		case data == nil: // unchanged
		case data.ErrorCode == wire.OffsetOutOfRange && task.stalls < maxStalls:
			// The check finds out whether the source's log starts after the copy or ends before it.
			task.stalls++
			task.recheck.Store(true)
			continue
		default:
			var n int
			n, task.err = f.receive(task, data)
			copied += n
		}
		if task.err == nil {
			f.observe(task, sent)
		}
	}

	f.link.release()
	f.m.o.Metrics.CopiedBytes.Add(int64(copied))
	if !f.exempt {
		f.copier.throttle.charge(copied)
	}

	if full { // without a session, the source serves the partitions in the order of the request
		f.tasks = append(f.tasks[1:], f.tasks[0])
	}

	// A source that responds at once without records must not cause a busy loop.
	if copied == 0 && respondedAt.Sub(sent) < busyWait {
		f.m.o.Sched.Sleep(f.copier.ctx, busyWait)
	}

	f.link.waitForQuota(resp.ThrottleTimeMs)
	return nil
}

// receive appends a partition's records, and returns their size.
func (f *fetcher) receive(task *copyTask, data *wire.FetchResponsePartitionData) (copied int, _ error) {
	if data.ErrorCode != wire.None {
		return 0, sourceError(data.ErrorCode)
	}

	start, end := task.local.Log().StartOffset(), task.local.Log().EndOffset()
	if data.HighWatermark < end {
		// This is only retried. The next task's continuity check decides whether the source has lost records.
		return 0, fmt.Errorf("the source's high watermark %d is below the end of the copy, %d", data.HighWatermark, end)
	}

	task.fetchedStart, task.end = data.LogStartOffset, data.HighWatermark
	dense, sparse, err := splitAtGap(data.Records, end, data.HighWatermark)
	if err != nil {
		return 0, err
	}

	if len(data.Records) > 0 && len(dense)+len(sparse) == 0 {
		return 0, f.stall(task)
	}
	task.stalls = 0

	if len(dense) > 0 {
		if _, err := task.local.AppendMirrored(task.epoch, dense); err != nil {
			return 0, appendError(err)
		}
	}

	if len(sparse) > 0 {
		if err := f.admitGap(task, sparse, start == end); err != nil {
			return len(dense), err
		}
		if _, err := task.local.AppendMirrored(task.epoch, sparse); err != nil {
			return len(dense), appendError(err)
		}
	}
	return len(dense) + len(sparse), nil
}

// stall handles records that contain no usable batch. That is normal if other partitions have filled the response, until it is this
// partition's turn to come first.
func (f *fetcher) stall(t *copyTask) error {
	t.stalls++
	if t.stalls <= maxStalls+len(f.tasks) {
		return nil
	}
	return fmt.Errorf("%w: it repeatedly has no complete batch between offset %d and the high watermark", errMalformed,
		t.local.Log().EndOffset())
}

// appendError blames the source for a batch that the log has rejected as invalid.
func appendError(err error) error {
	if errors.Is(err, commitlog.ErrInvalidBatch) {
		return fmt.Errorf("%w: %w", errMalformed, err)
	}
	return err
}
