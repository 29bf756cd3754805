package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// session is one broker's part of an attempt. A broker has one at a time.
type session struct {
	m      *Manager
	id     attemptID
	ctx    context.Context // its cause is the reason why the session has ended
	cancel context.CancelCauseFunc

	// Guarded by Manager.mu.
	step       string // the last operation that began a step
	busy       bool   // that step has not finished
	checkpoint *replica.Checkpoint
	pausedAt   time.Time
	pauseTimer sched.Timer
	// requestAt and progressAt are the times of the last request, and of the last finished upload or the start of pinning or uploading.
	requestAt, progressAt time.Time
	response              message // the entries are set when the uploads are done
}

// previousStep returns the step that precedes an operation.
func previousStep(operation string) string {
	return map[string]string{opPrepare: opBegin, opPause: opPrepare, opResume: opPause, opUpload: opResume}[operation]
}

// Serve handles a request of the Backup API. It may block for Timing.Wait plus Timing.Poll, and for a request to the store.
func (m *Manager) Serve(req *wire.BackupRequest) *wire.DocumentResponse {
	args, err := decodeMessage(req.Arguments)
	if err != nil {
		return &wire.DocumentResponse{ErrorCode: wire.InvalidRequest, ErrorMessage: new(err.Error())}
	}
	result, err := m.serve(req.Operation, args)
	if err != nil {
		return &wire.DocumentResponse{ErrorCode: wire.KafkaStorageError, ErrorMessage: new(err.Error())}
	}
	return &wire.DocumentResponse{Body: result.encode()}
}

func (m *Manager) serve(operation string, req *message) (*message, error) {
	if operation == opBegin {
		return m.begin(req)
	}

	session, err := m.enter(operation, req.attempt)
	if err != nil {
		return nil, err
	}

	switch operation {
	case opPrepare:
		return new(message), session.prepare()
	case opPause:
		session.pause()
	case opResume:
		return session.resume(), nil
	case opUpload:
		session.startUploads(func() []entry { return session.uploadAll(req.entries) })
		return session.poll(), nil
	case opPoll:
		return session.poll(), nil
	case opEnd:
		session.abort(errors.New("the attempt has ended"))
		m.update(func() {
			if m.session == session {
				m.session = nil
			}
		})
	}
	return new(message), nil
}

// enter returns the session that a request belongs to. Steps must come in order, and only once.
func (m *Manager) enter(operation string, id attemptID) (*session, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	current := m.session
	switch {
	case current == nil || current.id != id:
		return nil, errors.New("the broker has restarted or begun another attempt")
	case operation == opPoll || operation == opEnd: // allowed at any time, so that the uploads of an aborted session can be collected
	case current.ctx.Err() != nil:
		return nil, context.Cause(current.ctx)
	case current.busy || current.step != previousStep(operation):
		return nil, fmt.Errorf("the operation %q is out of order", operation)
	default:
		current.step, current.busy = operation, true
	}
	current.requestAt = m.o.Sched.Now()
	return current, nil
}

// begin replaces the broker's session, and starts to upload the backlog.
func (m *Manager) begin(req *message) (*message, error) {
	id := req.attempt
	image, err := m.awaitImage(m.ctx, id.Offset)
	if err != nil {
		return nil, err
	}
	if coordinator, _ := image.StorageCoordinator(); coordinator != id.Coordinator || image.Storage().ID != id.StorageID {
		return nil, fmt.Errorf("broker %d is not the storage coordinator", id.Coordinator)
	}

	now := m.o.Sched.Now()
	s := &session{m: m, id: id, step: opBegin, busy: true, requestAt: now, progressAt: now}
	s.ctx, s.cancel = context.WithCancelCause(m.ctx)
	if err := m.checkProbe(s.ctx, id); err != nil {
		s.cancel(err)
		return nil, err
	}

	m.mu.Lock()
	previous := m.session
	m.session = s
	m.startLocked(s.watch)
	m.mu.Unlock()
	if previous != nil {
		previous.abort(errors.New("another attempt has begun"))
	}

	s.startUploads(func() []entry { return s.uploadBacklog(req.entries) })
	return s.poll(), nil
}

var errNoProbe = errors.New("the store lacks an object that the storage coordinator has just written; check that storage.url and " +
	"the endpoint are the same on all brokers")

// checkProbe returns an error unless this broker's store is the one in which the coordinator began the attempt.
func (m *Manager) checkProbe(ctx context.Context, id attemptID) error {
	err := m.storage.Store().Get(ctx, id.Probe.Name(id.StorageID), 0, make([]byte, 1))
	if errors.Is(err, remotelog.ErrMissing) {
		return errNoProbe
	}
	return err
}

// startUploads performs the uploads of a step in the background.
func (s *session) startUploads(uploads func() []entry) {
	m := s.m
	m.mu.Lock()
	defer m.mu.Unlock()
	s.response.entries, s.response.problem = nil, ""
	s.progressAt = m.o.Sched.Now()

	m.startLocked(func() {
		results := uploads()
		// The store may have been replaced during the uploads. This also applies to what an aborted session has uploaded.
		if err := m.checkProbe(m.ctx, s.id); err != nil {
			s.noteProblem(err)
			results = nil
		}
		m.update(func() { s.response.entries, s.busy = results, false })
	})
}

// poll waits up to Timing.Poll for the uploads of the current step, and returns their state.
func (s *session) poll() (response *message) {
	s.m.await(s.m.ctx, s.m.o.Timing.Poll, func() bool {
		response = new(s.response)
		response.progress.Done = !s.busy
		return !s.busy
	})
	return response
}

// prepare pins the logs that this broker leads.
func (s *session) prepare() error {
	checkpoint := s.m.o.Replicas().NewCheckpoint()
	s.m.update(func() {
		s.checkpoint = checkpoint
		s.busy = false
		s.progressAt = s.m.o.Sched.Now()
		s.m.startLocked(s.watch) // the one that begin has started ends once the backlog is done
	})

	if s.ctx.Err() != nil {
		checkpoint.Release() // abort may have come too early to see it
	}
	return context.Cause(s.ctx)
}

// pause holds the high watermarks until resume, but for at most PauseLimit, in case the coordinator is slow or has failed.
func (s *session) pause() {
	m := s.m
	m.mu.Lock()
	checkpoint := s.checkpoint
	s.pausedAt = m.o.Sched.Now()
	s.pauseTimer = m.o.Sched.AfterFunc(PauseLimit, func() { checkpoint.Resume() })
	m.mu.Unlock()

	checkpoint.Pause()
	m.update(func() { s.busy = false })
}

// resume releases the high watermarks, and returns the offsets that pause has recorded. progress.Paused is false if the pause had already
// ended.
func (s *session) resume() *message {
	m := s.m
	m.mu.Lock()
	checkpoint := s.checkpoint
	paused := min(m.o.Sched.Since(s.pausedAt), PauseLimit)
	m.lastPause = paused
	m.mu.Unlock()

	response := &message{entries: make([]entry, 0, len(checkpoint.Marks))}
	response.progress.Paused = checkpoint.Resume()
	response.progress.PauseMicros = paused.Microseconds()

	for i := range checkpoint.Marks {
		if mark := &checkpoint.Marks[i]; mark.Epoch >= 0 {
			offsets := metadata.RemoteLog{StartOffset: mark.Pin.Start, EndOffset: mark.End}
			response.entries = append(response.entries, entry{Key: mark.Partition.Key(), Log: offsets, Epoch: mark.Epoch})
		}
	}
	// Without an entry, the coordinator could take such a partition for a new one, and save it as empty.
	for _, p := range checkpoint.Unmarked() {
		response.entries = append(response.entries, entry{Key: p.Key(), Epoch: -1})
	}

	m.update(func() {
		s.pauseTimer.Stop()
		s.busy = false
	})
	return response
}

// abortError matches context.Canceled, so that the requests that it interrupts do not count as failures of the store.
type abortError struct{ error }

func (e abortError) Unwrap() []error { return []error{e.error, context.Canceled} }

// abort ends the session, and releases its pins and high watermarks.
func (s *session) abort(cause error) {
	s.cancel(abortError{cause})
	s.m.mu.Lock()
	checkpoint := s.checkpoint
	s.m.mu.Unlock()
	if checkpoint != nil {
		checkpoint.Release()
	}
}

// watch aborts the session if the coordinator has gone or the pins could fill a disk. It ends when the session is idle without pins.
func (s *session) watch() {
	for s.m.o.Sched.Sleep(s.ctx, s.m.o.Timing.Poll) {
		finished, err := s.check()
		if err != nil {
			s.m.o.Log.Warn("Abandoning a backup attempt", "err", err)
			s.abort(err)
		}
		if finished {
			return
		}
	}
}

// check returns the reason to abort the session, if there is one. finished is set if the session no longer needs to be watched.
func (s *session) check() (finished bool, _ error) {
	m, timing := s.m, &s.m.o.Timing
	m.mu.Lock()
	checkpoint := s.checkpoint
	step := s.step
	busy := s.busy
	now := m.o.Sched.Now()
	sinceRequest, sinceProgress := now.Sub(s.requestAt), now.Sub(s.progressAt)
	m.mu.Unlock()

	switch {
	case !busy && (step == opBegin || step == opUpload):
		return true, nil // nothing is pinned, and other brokers may still be uploading
	case sinceRequest > timing.Lease:
		return true, errors.New("the storage coordinator has stopped directing the attempt")
	case checkpoint != nil && sinceProgress > timing.Stall: // the backlog pins a log for only one upload at a time
		return true, fmt.Errorf("the uploads have made no progress for %v", timing.Stall)
	case checkpoint != nil && m.o.DiskLow():
		for i := range checkpoint.Marks {
			if checkpoint.Marks[i].Pin.Blocking() {
				return true, errors.New("a disk is nearly full, and the backup keeps segments from being deleted")
			}
		}
	}
	return false, nil
}
