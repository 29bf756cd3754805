package logging

import (
	"context"
	"fmt"
	"hash/maphash"
	"log/slog"
	"sync"
	"time"
)

const (
	// repeatsShown is the number of times that a line is written within repeatsWindow. Further repeats are only
	// counted.
	repeatsShown  = 5
	repeatsWindow = time.Minute
	// maxRepeats limits the number of tracked lines. Untracked lines are always written.
	maxRepeats = 4096
)

// repeatHandler keeps a repeated line from flooding the log. After the first few occurrences it only counts the line,
// and logs the count once a minute. Lines are equal only if they differ in nothing but their time, so no information is
// lost, except for rejections beyond denialsShown. DEBUG and TRACE lines are always written.
type repeatHandler struct {
	slog.Handler
	lines *repeats
	sum   uint64 // hash of the attributes of this handler
}

// repeats holds the lines of the current window, shared by all derived handlers.
type repeats struct {
	seed maphash.Seed
	// field is the attribute for the repeat count in machine-readable logs. If it is empty, the count is part of the
	// message.
	field string
	// summary is the message that stands for the suppressed rejections of an origin.
	summary string

	mu      sync.Mutex
	began   time.Time            // start of the current window
	seen    map[uint64]*repeated // by hash
	denials map[origin]int       // the rejections that were not repeats
	armed   bool                 // true if a timer is set to end the window
}

// repeated tracks the occurrences of one line.
type repeated struct {
	shown   int          // occurrences that were written
	counted int          // occurrences that were suppressed since the last count was logged
	from    origin       // zero unless the line is a rejection
	handler slog.Handler // of last; it has the attributes of that record's logger
	last    slog.Record  // last counted record
}

func newRepeatHandler(next slog.Handler) *repeatHandler {
	return &repeatHandler{Handler: next, lines: &repeats{
		seed:    maphash.MakeSeed(),
		seen:    map[uint64]*repeated{},
		denials: map[origin]int{},
		summary: "A denial or failed login that is not shown",
	}}
}

// WithGroup implements slog.Handler.
func (h *repeatHandler) WithGroup(name string) slog.Handler {
	return &repeatHandler{h.Handler.WithGroup(name), h.lines, h.lines.add(h.sum, name)}
}

// WithAttrs implements slog.Handler.
func (h *repeatHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	hash := h.sum
	for _, a := range attrs {
		hash = h.lines.add(hash, a.Key, a.Value.Resolve().String())
	}
	return &repeatHandler{h.Handler.WithAttrs(attrs), h.lines, hash}
}

// Handle implements slog.Handler.
func (h *repeatHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelInfo && !h.lines.shouldWrite(h, r) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// Flush writes the pending counts of repeated lines of a logger from New. Call it before the process exits.
func Flush(log *slog.Logger) {
	if levels, ok := log.Handler().(*levelHandler); ok {
		if h, ok := levels.Handler.(*repeatHandler); ok {
			h.lines.end()
		}
	}
}

// add adds texts to a hash.
func (l *repeats) add(hash uint64, texts ...string) uint64 {
	for _, s := range texts {
		hash = hash*31 + maphash.String(l.seed, s)
	}
	return hash
}

// shouldWrite reports whether the line is to be written; if not, it is counted.
func (l *repeats) shouldWrite(handler *repeatHandler, record slog.Record) bool {
	hash := l.add(handler.sum, record.Level.String(), record.Message)
	record.Attrs(func(a slog.Attr) bool {
		hash = l.add(hash, a.Key, a.Value.Resolve().String())
		return true
	})
	from := deniedOrigin(record)

	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.armed && record.Time.Sub(l.began) >= repeatsWindow {
		clear(l.seen) // no counts are pending, or a timer would be armed
		clear(l.denials)
		l.began = record.Time
	}

	line := l.seen[hash]
	switch {
	case from != origin{} && (line == nil || line.shown < repeatsShown) && l.suppressLocked(handler, from, record):
		return false
	case line == nil && len(l.seen) >= maxRepeats:
		return true
	case line == nil:
		line = &repeated{from: from}
		l.seen[hash] = line
	}

	if line.shown < repeatsShown {
		line.shown++
		return true
	}
	l.countLocked(handler, line, record)
	return false
}

// countLocked counts a suppressed occurrence of a line, and makes sure that the count is logged at the end of the window.
func (l *repeats) countLocked(h *repeatHandler, line *repeated, record slog.Record) {
	line.counted++
	line.handler, line.last = h.Handler, record
	if !l.armed {
		l.armed = true
		// A record can be older than the window, because it gets its time before it waits for mu.
		time.AfterFunc(min(repeatsWindow, repeatsWindow-record.Time.Sub(l.began)), l.end)
	}
}

// end ends the window and logs the repeat counts. Lines that were suppressed remain suppressed in the next window.
func (l *repeats) end() {
	l.mu.Lock()
	now := time.Now()

	var pending []repeated
	clear(l.denials)
	for hash, line := range l.seen {
		if line.counted == 0 {
			delete(l.seen, hash)
			continue
		}
		pending = append(pending, *line)
		line.counted = 0
		if line.from != (origin{}) {
			l.denials[line.from]++ // its count is a line of the next window
		}
	}

	// The lines that had a count stay suppressed, so another timer has to log their next count or forget them.
	l.began = now
	if l.armed = len(pending) > 0; l.armed {
		time.AfterFunc(repeatsWindow, l.end)
	}
	l.mu.Unlock()

	for _, line := range pending {
		text := fmt.Sprintf("Repeated %d more time(s) in the last minute: %s", line.counted, line.last.Message)
		if l.field != "" {
			text = line.last.Message
		}

		record := slog.NewRecord(now, line.last.Level, text, line.last.PC)
		if l.field != "" {
			record.AddAttrs(slog.Int(l.field, line.counted))
		}
		line.last.Attrs(func(a slog.Attr) bool {
			record.AddAttrs(a)
			return true
		})
		_ = line.handler.Handle(context.Background(), record) // errors are ignored, as in slog
	}
}
