package logging

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// LoggerKey is the attribute with the Java-style logger name at the end of a line, in
// parentheses.
const LoggerKey = "logger"

// AuditKey is the attribute with the fields of an audit event. Only JSON logs include it; in text logs the message has
// the same information in the format of Kafka's authorizer, which existing tools parse.
const AuditKey = "audit"

// defaultLogger is used for records without a logger name.
const defaultLogger = "brolga"

// textHandler formats records like Kafka's log4j pattern `[%d] %p %m (%c)`, so that scripts
// that wait for a Kafka log line work. Attributes follow the message as key=value.
type textHandler struct {
	out    *lockedWriter
	logger string
	attrs  string // already formatted
}

// lockedWriter is shared by all derived handlers, so that lines never interleave.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func newTextHandler(w io.Writer) *textHandler {
	return &textHandler{out: &lockedWriter{w: w}, logger: defaultLogger}
}

// Enabled implements slog.Handler. Filtering by level is done by levelHandler.
func (h *textHandler) Enabled(context.Context, slog.Level) bool { return true }

// WithGroup implements slog.Handler. Groups are flattened: the fixed keys of
// this project never collide.
func (h *textHandler) WithGroup(string) slog.Handler { return h }

// WithAttrs implements slog.Handler.
func (h *textHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	derived := *h
	var b bytes.Buffer
	b.WriteString(h.attrs)
	for _, a := range attrs {
		if a.Key == LoggerKey {
			derived.logger = a.Value.String()
			continue
		}
		appendAttr(&b, a)
	}
	derived.attrs = b.String()
	return &derived
}

// Handle implements slog.Handler.
func (h *textHandler) Handle(_ context.Context, record slog.Record) error {
	var b bytes.Buffer
	b.WriteByte('[')
	b.WriteString(strings.Replace(record.Time.Format("2006-01-02 15:04:05.000"), ".", ",", 1)) // log4j has a comma there
	b.WriteString("] ")
	b.WriteString(record.Level.String())
	b.WriteByte(' ')
	b.WriteString(printable(record.Message))
	b.WriteString(h.attrs)

	logger := h.logger
	record.Attrs(func(a slog.Attr) bool {
		if a.Key == LoggerKey {
			logger = a.Value.String()
		} else {
			appendAttr(&b, a)
		}
		return true
	})
	b.WriteString(" (" + logger + ")\n")

	h.out.mu.Lock()
	defer h.out.mu.Unlock()
	_, err := h.out.w.Write(b.Bytes())
	return err
}

// appendAttr appends " key=value", except for AuditKey. It quotes a value that could be mistaken for other parts of the line.
func appendAttr(b *bytes.Buffer, attr slog.Attr) {
	if attr.Key == AuditKey {
		return
	}

	b.WriteByte(' ')
	b.WriteString(attr.Key)
	b.WriteByte('=')

	value := attr.Value.Resolve()
	if value.Kind() == slog.KindTime {
		b.WriteString(value.Time().Format(time.RFC3339Nano))
		return
	}

	text := printable(value.String())
	if strings.ContainsAny(text, " ()=") {
		text = strconv.Quote(text)
	}
	b.WriteString(text)
}

// maxLogText limits the length of a message or value, which may come from the network.
const maxLogText = 1024

// printable escapes control characters and truncates long text, so that nothing a client sends
// can forge a line or a terminal sequence.
func printable(text string) string {
	if len(text) > maxLogText {
		text = text[:maxLogText] + "…"
	}
	return wording.Escape(text)
}
