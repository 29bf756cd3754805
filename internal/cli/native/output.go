package native

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Print prints the result of a command: v with --json, and otherwise whatever text prints.
func (c *Call) Print(v any, text func()) error {
	if !c.JSON {
		text()
	}
	return c.Result(v)
}

// AddWideFlag adds --wide, which Wide reads. details says what it shows.
func AddWideFlag(cmd *cobra.Command, details string) {
	cmd.Flags().Bool("wide", false, "also show "+details+" (default on a terminal, unless --json is given)")
}

// Wide reports whether to show more than the output that scripts rely on.
func (c *Call) Wide() bool {
	if given := c.flag("wide"); given != "" {
		return given == "true"
	}
	return c.Env.StdoutIsTerminal && !c.JSON
}

// Result prints v if --json was given. Nil slices and maps are printed as empty ones.
func (c *Call) Result(v any) error {
	if !c.JSON {
		return nil
	}
	return c.encode(v, "  ")
}

// Set adds a field to the object that --json prints if a command that makes a change succeeds. The object starts with the
// fields dryRun and changed, which is false.
func (c *Call) Set(field string, value any) {
	if c.fields == nil {
		c.fields = map[string]any{"dryRun": c.DryRun, "changed": false}
	}
	c.fields[field] = value
}

// PrintJSONLine prints v on one line.
func (c *Call) PrintJSONLine(v any) error { return c.encode(v, "") }

// Flush writes buffered output. It returns an error if standard output has been closed.
func (c *Call) Flush() error { return c.flush() }

// encode prints v as JSON, on one line if indent is empty.
func (c *Call) encode(v any, indent string) error {
	c.printed = true
	fillEmpty(reflect.ValueOf(&v).Elem())

	var text bytes.Buffer
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	out.SetIndent("", indent)
	if err := out.Encode(v); err != nil {
		return err
	}
	return c.WriteJSON(text.Bytes())
}

// WriteJSON writes encoded JSON to standard output. On a terminal, it escapes the control characters that JSON permits.
func (c *Call) WriteJSON(text []byte) error {
	if c.terminal { // except for DEL, the escape sequences are the same as Go's
		text = []byte(wording.EscapeText(strings.ReplaceAll(string(text), "\x7f", `\u007f`)))
	}
	_, err := c.Stdout.Write(text)
	return err
}

// fillEmpty replaces nil slices and maps with empty ones, so that scripts can iterate over them. It copies whatever v refers
// to. Byte slices are left alone, because a null record value differs from an empty one.
func fillEmpty(v reflect.Value) {
	filled := func(original reflect.Value) reflect.Value {
		clone := reflect.New(original.Type()).Elem()
		clone.Set(original)
		fillEmpty(clone)
		return clone
	}

	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			fillEmpty(v.Field(i))
		}
	case !v.CanSet(): // an unexported field
	case kind == reflect.Interface && !v.IsNil():
		v.Set(filled(v.Elem()))
	case kind == reflect.Pointer && !v.IsNil():
		v.Set(filled(v.Elem()).Addr())
	case kind == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		for i := range v.Len() {
			fillEmpty(v.Index(i))
		}
	case kind == reflect.Map:
		clone := reflect.MakeMap(v.Type())
		for key, value := range v.Seq2() {
			clone.SetMapIndex(key, filled(value))
		}
		v.Set(clone)
	}
}

// Table prints aligned rows, below header unless that is nil. Cells are escaped.
func (c *Call) Table(header []string, rows [][]string) {
	if header != nil {
		rows = append([][]string{header}, rows...)
	}
	printTable(c.Env, rows)
}

// PrintRows is Table for lines whose cells are separated by tabs. A cell that may contain a tab needs wording.Escape.
func PrintRows(env *process.Env, lines []string) {
	var rows [][]string
	for _, line := range lines {
		rows = append(rows, strings.Split(line, "\t"))
	}
	printTable(env, rows)
}

func printTable(env *process.Env, rows [][]string) {
	var aligned strings.Builder
	w := tabwriter.NewWriter(&aligned, 0, 0, 3, ' ', 0)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = wording.Escape(cell)
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // writing to memory cannot fail

	for line := range strings.Lines(aligned.String()) {
		env.Outln(strings.TrimRight(line, " \n"))
	}
}
