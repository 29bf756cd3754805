package logging

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxQueuedEvents is the maximum number of events waiting to be written. Further events are dropped and counted, so that
	// clients never wait for this file.
	maxQueuedEvents = 10_000
	// Events of levelChange are queued up to these higher limits, so that a flood of denials, failed changes or logins cannot displace
	// them. Other events stop at half of the bytes.
	maxQueuedWithChanges = 50_000
	maxQueuedBytes       = 32 << 20
	// auditBatchBytes is the approximate number of bytes per write.
	auditBatchBytes = 64 << 10
	// auditCheckInterval is the interval between checks whether the file was rotated.
	auditCheckInterval = time.Second
)

// AuditFile writes authentications, denials and changes to audit.log.file as JSON lines. A nil *AuditFile is valid and
// stands for a node without an audit file.
type AuditFile struct {
	path    string
	log     *slog.Logger // the server log, for reporting write errors
	events  *slog.Logger
	repeats *repeatTracker

	// While run is running, only its goroutine uses these.
	file      *os.File
	lastCheck time.Time // for rotation

	queue  chan []byte
	queued atomic.Int64 // bytes in queue
	lost   atomic.Int64 // events that were dropped and have not been reported yet
	stop   chan struct{}
	done   sync.WaitGroup
}

// OpenAuditFile opens or creates the file at path for appending. Every event carries the node ID.
// Later write errors are reported to log.
func OpenAuditFile(path string, node int32, log *slog.Logger) (*AuditFile, error) {
	f := &AuditFile{
		path:      path,
		log:       log,
		queue:     make(chan []byte, maxQueuedWithChanges),
		stop:      make(chan struct{}),
		lastCheck: time.Now(),
	}
	if err := f.open(); err != nil {
		return nil, err
	}

	// An event has no level, and its message is its type.
	options := &slog.HandlerOptions{ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		switch {
		case len(groups) > 0: // within a group, these keys are ordinary fields
		case a.Key == slog.LevelKey:
			return slog.Attr{}
		case a.Key == slog.MessageKey:
			a.Key = "event"
		}
		return a
	}}

	changes := slog.NewJSONHandler(changeWriter{f}, options)
	others := newRepeatHandler(slog.NewJSONHandler(f, options))
	f.repeats = others.repeats
	f.repeats.countKey = "repeated"
	f.repeats.summary = "suppressed"
	f.events = slog.New(auditHandler{Handler: others, changes: changes}).With("node", node)

	f.done.Go(f.run)
	return f, nil
}

// Logger returns the logger whose records become events, or nil if f is nil.
func (f *AuditFile) Logger() *slog.Logger {
	if f == nil {
		return nil
	}
	return f.events
}

// open opens the file. It is readable only by its owner, because it reveals principals and their denied requests.
func (f *AuditFile) open() error {
	file, err := os.OpenFile(f.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if f.file != nil {
		_ = f.file.Close() // writes are unbuffered, so nothing is lost
	}
	f.file = file
	return nil
}

// Write queues a line without blocking.
func (f *AuditFile) Write(line []byte) (int, error) {
	f.enqueue(line, maxQueuedEvents, maxQueuedBytes/2)
	return len(line), nil
}

// enqueue queues a copy of a line, because the handler reuses its buffer. If the queue has reached either limit, the line is counted as
// lost.
func (f *AuditFile) enqueue(line []byte, maxLines int, maxBytes int64) {
	if len(f.queue) < maxLines && f.queued.Load() < maxBytes {
		select {
		case f.queue <- bytes.Clone(line):
			f.queued.Add(int64(len(line)))
			return
		default: // other goroutines have filled the queue since the check
		}
	}
	f.lost.Add(1)
}

// changeWriter queues the lines of changes.
type changeWriter struct{ f *AuditFile }

// Write implements io.Writer.
func (w changeWriter) Write(line []byte) (int, error) {
	w.f.enqueue(line, maxQueuedWithChanges, maxQueuedBytes)
	return len(line), nil
}

// auditHandler passes changes to a handler of their own. Combining repeated ones would lose their order, and with it the
// final state.
type auditHandler struct {
	slog.Handler
	changes slog.Handler
}

// Handle implements slog.Handler.
func (h auditHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level == levelChange {
		return h.changes.Handle(ctx, r)
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h auditHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return auditHandler{h.Handler.WithAttrs(attrs), h.changes.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (h auditHandler) WithGroup(name string) slog.Handler {
	return auditHandler{h.Handler.WithGroup(name), h.changes.WithGroup(name)}
}

// run writes queued lines until Close.
func (f *AuditFile) run() {
	for {
		select {
		case line := <-f.queue:
			f.write(line)
		case <-f.stop:
			for len(f.queue) > 0 {
				f.write(<-f.queue)
			}
			return
		}
	}
}

// write writes a line together with any lines queued behind it.
func (f *AuditFile) write(batch []byte) {
	count := int64(1)
	// This goroutine is the only receiver, so the receive does not block.
	for len(f.queue) > 0 && len(batch) < auditBatchBytes {
		batch = append(batch, <-f.queue...)
		count++
	}
	f.queued.Add(-int64(len(batch)))

	if now := time.Now(); now.Sub(f.lastCheck) >= auditCheckInterval {
		f.lastCheck = now
		f.reopenIfRotated()
	}

	if _, err := f.file.Write(batch); err != nil {
		f.log.Warn("Failed to write to the audit file; events were dropped", "file", f.path, "err", err)
		f.lost.Add(count)
		return
	}

	// The file works, so this is the time to report losses. The level keeps a flood of other events from displacing the report.
	if lost := f.lost.Swap(0); lost > 0 {
		f.events.Log(context.Background(), levelChange, "lost", "count", lost)
	}
}

// reopenIfRotated reopens the file if it was renamed or deleted, for example by log rotation.
func (f *AuditFile) reopenIfRotated() {
	atPath, err := os.Stat(f.path)
	if err == nil {
		if open, err := f.file.Stat(); err == nil && os.SameFile(atPath, open) {
			return
		}
	}

	if err := f.open(); err != nil {
		f.log.Warn("Failed to reopen the rotated audit file; still writing to the old file", "file", f.path, "err", err)
	}
}

// Close writes the queued events and closes the file. f may be nil.
func (f *AuditFile) Close() {
	if f == nil {
		return
	}

	// The pending repeat counts become events, so they must be queued before run stops.
	f.repeats.endWindow()
	close(f.stop)
	f.done.Wait()
	_ = f.file.Close() // write errors have already been reported
}
