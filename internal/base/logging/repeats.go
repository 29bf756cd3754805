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
	repeats   *repeatTracker
	attrsHash uint64 // of the attributes and groups of this handler
}

// repeatTracker holds the lines of the current window, shared by all derived handlers.
type repeatTracker struct {
	seed maphash.Seed
	// countKey is the attribute for the repeat count in machine-readable logs. If it is empty, the count is part of the message.
	countKey string
	// summary is the message that stands for the suppressed rejections of an origin.
	summary string

	mu          sync.Mutex
	windowStart time.Time
	seen        map[uint64]*trackedLine // by hash
	denials     map[origin]int          // the rejections that were not repeats
	timerSet    bool                    // a timer will call endWindow
}

// trackedLine counts the occurrences of one line.
type trackedLine struct {
	shown   int          // occurrences that were written
	counted int          // occurrences that were suppressed since the last count was logged
	from    origin       // zero unless the line is a rejection
	handler slog.Handler // of last; it has the attributes of that record's logger
	last    slog.Record  // last counted record
}

func newRepeatHandler(next slog.Handler) *repeatHandler {
	return &repeatHandler{Handler: next, repeats: &repeatTracker{
		seed:    maphash.MakeSeed(),
		seen:    map[uint64]*trackedLine{},
		denials: map[origin]int{},
		summary: "A denial or failed login that is not shown",
	}}
}

// WithGroup implements slog.Handler.
func (h *repeatHandler) WithGroup(name string) slog.Handler {
	return &repeatHandler{h.Handler.WithGroup(name), h.repeats, h.repeats.extendHash(h.attrsHash, name)}
}

// WithAttrs implements slog.Handler.
func (h *repeatHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	hash := h.attrsHash
	for _, a := range attrs {
		hash = h.repeats.extendHash(hash, a.Key, a.Value.Resolve().String())
	}
	return &repeatHandler{h.Handler.WithAttrs(attrs), h.repeats, hash}
}

// Handle implements slog.Handler.
func (h *repeatHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelInfo && !h.repeats.shouldWrite(h, r) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// Flush writes the pending counts of repeated lines of a logger from New. Call it before the process exits.
func Flush(log *slog.Logger) {
	if levels, ok := log.Handler().(*levelHandler); ok {
		if h, ok := levels.Handler.(*repeatHandler); ok {
			h.repeats.endWindow()
		}
	}
}

// extendHash adds texts to a hash.
func (t *repeatTracker) extendHash(hash uint64, texts ...string) uint64 {
	for _, s := range texts {
		hash = hash*31 + maphash.String(t.seed, s)
	}
	return hash
}

// shouldWrite reports whether the line is to be written; if not, it is counted.
func (t *repeatTracker) shouldWrite(handler *repeatHandler, record slog.Record) bool {
	hash := t.extendHash(handler.attrsHash, record.Level.String(), record.Message)
	record.Attrs(func(a slog.Attr) bool {
		hash = t.extendHash(hash, a.Key, a.Value.Resolve().String())
		return true
	})
	from := deniedOrigin(record)

	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.timerSet && record.Time.Sub(t.windowStart) >= repeatsWindow {
		clear(t.seen) // no counts are pending, or a timer would be set
		clear(t.denials)
		t.windowStart = record.Time
	}

	line := t.seen[hash]
	// A rejection uses up its origin's share of lines only if it is not suppressed as a repeat anyway.
	isRejection := from != origin{}
	wouldBeShown := line == nil || line.shown < repeatsShown
	if isRejection && wouldBeShown && t.suppressLocked(handler, from, record) {
		return false
	}

	if line == nil {
		if len(t.seen) >= maxRepeats {
			return true
		}
		line = &trackedLine{from: from}
		t.seen[hash] = line
	}

	if line.shown < repeatsShown {
		line.shown++
		return true
	}
	t.countLocked(handler, line, record)
	return false
}

// countLocked counts a suppressed occurrence of a line, and makes sure that the count is logged at the end of the window.
func (t *repeatTracker) countLocked(h *repeatHandler, line *trackedLine, record slog.Record) {
	line.counted++
	line.handler, line.last = h.Handler, record
	if !t.timerSet {
		t.timerSet = true
		// A record can predate the start of the window, because it gets its time before it waits for mu.
		time.AfterFunc(min(repeatsWindow, repeatsWindow-record.Time.Sub(t.windowStart)), t.endWindow)
	}
}

// endWindow ends the window and logs the repeat counts. Lines that were suppressed remain suppressed in the next window.
func (t *repeatTracker) endWindow() {
	t.mu.Lock()
	now := time.Now()

	var pending []trackedLine
	clear(t.denials)
	for hash, line := range t.seen {
		if line.counted == 0 {
			delete(t.seen, hash)
			continue
		}
		pending = append(pending, *line)
		line.counted = 0
		if line.from != (origin{}) {
			t.denials[line.from]++ // its count is a line of the next window
		}
	}

	// The lines that had a count stay suppressed, so another timer has to log their next count or forget them.
	t.windowStart = now
	t.timerSet = len(pending) > 0
	if t.timerSet {
		time.AfterFunc(repeatsWindow, t.endWindow)
	}
	t.mu.Unlock()

	for _, line := range pending {
		record := slog.NewRecord(now, line.last.Level, line.last.Message, line.last.PC)
		if t.countKey != "" {
			record.AddAttrs(slog.Int(t.countKey, line.counted))
		} else {
			record.Message = fmt.Sprintf("Repeated %d more time(s) in the last minute: %s", line.counted, line.last.Message)
		}

		line.last.Attrs(func(a slog.Attr) bool {
			record.AddAttrs(a)
			return true
		})
		_ = line.handler.Handle(context.Background(), record) // errors are ignored, as in slog
	}
}
