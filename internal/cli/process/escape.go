package process

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape replaces invalid UTF-8, and control characters other than those in keep, with Go's escape sequences.
func Escape(text, keep string) string {
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		char := text[:size]
		unsafe := unicode.In(r, unicode.Cc, unicode.Bidi_Control) || (r == utf8.RuneError && size == 1)
		if unsafe && !strings.Contains(keep, char) {
			char = strings.Trim(strconv.Quote(char), `"`)
		}
		b.WriteString(char)
		text = text[size:]
	}
	return b.String()
}

// escapingWriter escapes everything that could control a terminal. Each write must consist of whole characters.
type escapingWriter struct{ raw io.Writer }

func (w escapingWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.raw, Escape(string(p), "\n\t")); err != nil {
		return 0, err
	}
	return len(p), nil
}

// WithEscaping returns an environment that escapes control characters, except for line breaks and tabs, on those output streams that are
// terminals. Clients choose the names that a tool prints, and must not gain control of the operator's terminal.
func (e *Env) WithEscaping() *Env {
	escaping := *e
	if e.StdoutIsTerminal {
		escaping.Stdout = escapingWriter{e.Stdout}
	}
	if e.StderrIsTerminal {
		escaping.Stderr = escapingWriter{e.Stderr}
	}
	return &escaping
}

// RawStdout returns standard output without the effect of WithEscaping.
func (e *Env) RawStdout() io.Writer {
	if w, ok := e.Stdout.(escapingWriter); ok {
		return w.raw
	}
	return e.Stdout
}

// RedrawStatus replaces the current line of standard error, which must be a terminal, with text.
func (e *Env) RedrawStatus(text string) {
	raw := e.Stderr
	if w, ok := raw.(escapingWriter); ok {
		raw = w.raw
	}
	fmt.Fprint(raw, "\r\x1b[K"+Escape(text, ""))
}

// Cell returns a name for a table or a message. On a terminal, even its line breaks and tabs are escaped, so that it cannot forge a line.
func (e *Env) Cell(name string) string {
	if e.StdoutIsTerminal {
		return Escape(name, "")
	}
	return name
}

// Cells applies Cell to each name.
func (e *Env) Cells(names []string) []string {
	cells := make([]string, len(names))
	for i, name := range names {
		cells[i] = e.Cell(name)
	}
	return cells
}
