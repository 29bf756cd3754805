package joptsimple

import (
	"io"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// The layout of jopt-simple's help: a table 80 columns wide, of which the options take at most half, with continuation
// lines indented by two spaces.
const (
	helpWidth     = 80
	helpSeparator = 2
	helpIndent    = 2
)

type helpRow struct{ option, desc string }

func (p *Parser) printHelp(w io.Writer) {
	rows := []helpRow{{"Option", "Description"}, {"------", "-----------"}}
	if slices.ContainsFunc(p.options, func(o *Option) bool { return o.mandatory }) {
		rows = []helpRow{{"Option (* = required)", "Description"}, {"---------------------", "-----------"}}
	}

	shown := make([]*Option, 0, len(p.options))
	for _, o := range p.options {
		if !o.hidden {
			shown = append(shown, o)
		}
	}
	sort.Slice(shown, func(i, j int) bool { return shown[i].Name < shown[j].Name })

	for _, o := range shown {
		rows = append(rows, helpRow{o.synopsis(), o.describe()})
	}
	_, _ = io.WriteString(w, layout(rows))
}

// synopsis returns the option's cell in the first column of the help.
func (o *Option) synopsis() string {
	text := "--" + o.Name
	if o.mandatory {
		text = "* " + text
	}

	arg := o.ArgType
	if o.argName != "" {
		arg += ": " + o.argName
	}

	switch o.argument {
	case requiredArgument:
		text += " <" + arg + ">"
	case optionalArgument:
		text += " [" + arg + "]"
	}
	return text
}

func (o *Option) describe() string {
	if o.defaultValue == "" {
		return o.desc
	}
	return strings.TrimSpace(o.desc + " (default: " + o.defaultValue + ")")
}

// layout wraps the cells to the widths of their columns, and returns the table.
func layout(rows []helpRow) string {
	optionWidth, descWidth := widths(rows)
	var fitted []helpRow
	for _, r := range rows {
		left, right := wrapText(r.option, optionWidth), wrapText(r.desc, descWidth)
		for i := 0; i < max(len(left), len(right)); i++ {
			var row helpRow
			if i < len(left) {
				row.option = left[i]
			}
			if i < len(right) {
				row.desc = right[i]
			}
			fitted = append(fitted, row)
		}
	}

	// Wrapping may have made a column narrower.
	optionWidth, descWidth = widths(fitted)
	var b strings.Builder
	for _, r := range fitted {
		b.WriteString(Pad(r.option, optionWidth))
		b.WriteString(strings.Repeat(" ", helpSeparator))
		b.WriteString(Pad(r.desc, descWidth))
		b.WriteByte('\n')
	}
	return b.String()
}

func widths(rows []helpRow) (optionWidth, descWidth int) {
	for _, r := range rows {
		optionWidth = max(optionWidth, utf8.RuneCountInString(r.option))
		descWidth = max(descWidth, utf8.RuneCountInString(r.desc))
	}

	const both = helpWidth - helpSeparator
	optionWidth = min(both/2, optionWidth)
	return optionWidth, min(both-optionWidth, descWidth)
}

// Pad appends spaces to s until it has at least width characters.
func Pad(s string, width int) string {
	if n := width - utf8.RuneCountInString(s); n > 0 {
		return s + strings.Repeat(" ", n)
	}
	return s
}

// wrapText splits each line into pieces of at most width characters, where Java allows a line
// break.
func wrapText(text string, width int) []string {
	var pieces []string
	for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
		piece := ""
		for _, word := range java.LineBreaks(line) {
			if utf8.RuneCountInString(piece)+utf8.RuneCountInString(word) > width {
				pieces = append(pieces, strings.TrimRight(piece, " \t"))
				piece = strings.Repeat(" ", helpIndent) + word
			} else {
				piece += word
			}
		}
		if piece != "" {
			pieces = append(pieces, piece)
		}
	}
	return pieces
}
