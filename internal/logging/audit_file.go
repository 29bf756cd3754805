package logging

import (
	"bytes"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// auditQueue limits the events that wait for the disk. Others are counted and lost, for no client
	// waits for this file.
	auditQueue = 10_000
	// auditBatch is about how many bytes are written at once.
	auditBatch = 64 << 10
	// auditLook is how often the file is looked for, in case it was renamed.
	auditLook = time.Second
)

// AuditFile writes logins, refusals and changes to audit.log.file, a line of JSON each. nil is for
// nodes without one.
type AuditFile struct {
	path    string
	log     *slog.Logger // of the server, which is told if the file cannot be written
	events  *slog.Logger
	repeats *repeats

	file   *os.File
	looked time.Time
	queue  chan []byte
	lost   atomic.Int64
	stop   chan struct{}
	done   sync.WaitGroup
}

// OpenAuditFile opens or creates the file at path for appending. Every event carries the node id.
// Later write errors are reported to log.
func OpenAuditFile(path string, node int32, log *slog.Logger) (*AuditFile, error) {
	f := &AuditFile{path: path, log: log, queue: make(chan []byte, auditQueue), stop: make(chan struct{}), looked: time.Now()}
	if err := f.open(); err != nil {
		return nil, err
	}
	lines := newRepeatHandler(slog.NewJSONHandler(f, &slog.HandlerOptions{ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		switch {
		case len(groups) > 0:
		case a.Key == slog.LevelKey:
			return slog.Attr{}
		case a.Key == slog.MessageKey:
			a.Key = "event"
		}
		return a
	}}))
	lines.lines.field = "repeated"
	f.repeats, f.events = lines.lines, slog.New(lines).With("node", node)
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

// open opens the file. Only its owner may read who is refused what.
func (f *AuditFile) open() error {
	file, err := os.OpenFile(f.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if f.file != nil {
		_ = f.file.Close() // everything is written
	}
	f.file = file
	return nil
}

// Write queues a line, and never waits.
func (f *AuditFile) Write(line []byte) (int, error) {
	select {
	case f.queue <- bytes.Clone(line):
	default:
		f.lost.Add(1)
	}
	return len(line), nil
}

// run writes what is queued until close.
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

// write writes a line together with those that wait behind it.
func (f *AuditFile) write(batch []byte) {
	count := int64(1)
	for len(f.queue) > 0 && len(batch) < auditBatch {
		batch = append(batch, <-f.queue...)
		count++
	}
	if now := time.Now(); now.Sub(f.looked) >= auditLook {
		f.looked = now
		f.follow()
	}
	_, err := f.file.Write(batch)
	if err != nil {
		f.log.Warn("Events are missing in the audit file: it cannot be written", "file", f.path, "err", err)
		f.lost.Add(count)
		return
	}
	if lost := f.lost.Swap(0); lost > 0 {
		f.events.Info("lost", "count", lost)
	}
}

// follow opens the file anew if it was renamed or deleted, as programs do that keep logs short.
func (f *AuditFile) follow() {
	at, err := os.Stat(f.path)
	if err == nil {
		if open, err := f.file.Stat(); err == nil && os.SameFile(at, open) {
			return
		}
	}
	if err := f.open(); err != nil {
		f.log.Warn("The audit file was renamed, and cannot be made again: events go to the old one", "file", f.path, "err", err)
	}
}

// Close writes the queued events and closes the file. f may be nil.
func (f *AuditFile) Close() {
	if f == nil {
		return
	}
	f.repeats.end()
	close(f.stop)
	f.done.Wait()
	_ = f.file.Close() // its errors would have been those of the writes
}
