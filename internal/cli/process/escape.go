package process

import (
	"fmt"
	"io"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// escapingWriter escapes everything that could control a terminal. Each write must consist of whole characters.
type escapingWriter struct{ raw io.Writer }

func (w escapingWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.raw, wording.EscapeText(string(p))); err != nil {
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

// WithEscapedValues is WithEscaping for brolga's own commands. In addition, Outf and Errf escape their arguments, and Outln and Errln
// their lines, whether or not the output is a terminal. A line break can then come only from a format, so no command needs to know
// which of its values a client has chosen. A document with lines of its own is written to Stdout instead.
func (e *Env) WithEscapedValues() *Env {
	escaping := e.WithEscaping()
	escaping.escapesValues = true
	return escaping
}

// escapedValue formats a value as usual, and escapes the result.
type escapedValue struct{ value any }

func (v escapedValue) Format(f fmt.State, verb rune) {
	fmt.Fprint(f, wording.Escape(fmt.Sprintf(fmt.FormatString(f, verb), v.value)))
}

// escapeValues replaces the arguments of a format in place, which lets go vet check the callers of Outf and Errf.
func (e *Env) escapeValues(args []any) {
	for i, arg := range args {
		if _, mayBeWidth := arg.(int); e.escapesValues && !mayBeWidth {
			args[i] = escapedValue{arg}
		}
	}
}

func (e *Env) printLines(w io.Writer, lines ...string) {
	for _, line := range lines {
		if e.escapesValues {
			line = wording.EscapeLine(line)
		}
		fmt.Fprintln(w, line)
	}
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
	fmt.Fprint(raw, "\r\x1b[K"+wording.Escape(text))
}

// Cell returns a name for a table or a message. On a terminal, even its line breaks and tabs are escaped, so that it cannot forge a line.
func (e *Env) Cell(name string) string {
	if e.StdoutIsTerminal {
		return wording.Escape(name)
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
