package console

import (
	"net/http"
	"time"
)

// writeTimeout is how long a client may take to receive a part of a stream before the stream
// ends.
const writeTimeout = 20 * time.Second

// lineWriter responds with one JSON object per line.
type lineWriter struct {
	c       *call
	control *http.ResponseController
	started bool
}

func newLineWriter(c *call) *lineWriter {
	return &lineWriter{c: c, control: http.NewResponseController(c.w)}
}

// write sends a line immediately.
func (l *lineWriter) write(event any) error {
	b, err := encode(event)
	if err != nil {
		return err
	}

	if !l.started {
		l.started = true
		h := l.c.w.Header()
		h.Set("Content-Type", "application/x-ndjson; charset=utf-8")
		h.Set("X-Accel-Buffering", "no") // keeps nginx from buffering the stream
	}

	if err := l.control.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	if _, err := l.c.w.Write(append(b, '\n')); err != nil {
		return err
	}
	return l.control.Flush()
}

// finish ends the response. An error before the first line is returned as a regular error response; a later error is
// written as the last line.
func (l *lineWriter) finish(err error) error {
	if err == nil || !l.started || l.c.r.Context().Err() != nil {
		return err
	}

	_, p := l.c.explainError(l.c.withOutage(err))
	return ignoreDisconnect(l.write(map[string]any{"error": p}))
}

// eventWriter responds with server-sent events.
type eventWriter struct {
	c       *call
	control *http.ResponseController
	started bool
}

func newEventWriter(c *call) *eventWriter {
	return &eventWriter{c: c, control: http.NewResponseController(c.w)}
}

// begin sends the response headers and a comment, so that the client sees the connection as open.
func (e *eventWriter) begin() error {
	h := e.c.w.Header()
	h.Set("Content-Type", "text/event-stream; charset=utf-8")
	h.Set("X-Accel-Buffering", "no") // keeps nginx from buffering the stream
	e.started = true
	return e.write([]byte(": hello\n\n"))
}

// event sends an event. The id field is omitted if id is empty.
func (e *eventWriter) event(id string, data []byte) error {
	b := make([]byte, 0, len(data)+len(id)+16)
	if id != "" {
		b = append(append(append(b, "id: "...), id...), '\n')
	}
	b = append(append(append(b, "data: "...), data...), "\n\n"...)
	return e.write(b)
}

// heartbeat sends a comment to keep proxies from closing an idle stream.
func (e *eventWriter) heartbeat() error { return e.write([]byte(": still here\n\n")) }

func (e *eventWriter) write(b []byte) error {
	if err := e.control.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	if _, err := e.c.w.Write(b); err != nil {
		return err
	}
	return e.control.Flush()
}
