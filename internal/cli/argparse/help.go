package argparse

import (
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// The layout of argparse4j's help: 75 columns, descriptions from column 25 on, and justified
// text except for the last line of a paragraph.
const (
	argWidth  = 75
	argIndent = 25
)

// Stop prints the help or the parser's error and returns the exit code.
func (p *Parser) Stop(env *process.Env, err error) int {
	var help *HelpRequested
	if errors.As(err, &help) {
		help.Parser.PrintHelp(env.Stdout)
		return 0
	}

	var usageErr *Error
	if errors.As(err, &usageErr) {
		usageErr.parser.printUsage(env.Stderr)
		// argparse4j counts the trailing newline when it wraps the text.
		_, _ = io.WriteString(env.Stderr, justify(p.Prog+": error: "+usageErr.Text+"\n", 0))
		usageErr.printSuggestions(env.Stderr)
		return 1
	}

	env.Errln(err.Error())
	return 1
}

// printUsage writes the usage line, wrapped at argWidth.
func (p *Parser) printUsage(w io.Writer) {
	var words []string
	if p.Parent != nil {
		words = p.Parent.requiredUsage()
	}
	if p.Command != "" {
		words = append(words, p.Command)
	}
	words = append(words, "[-h]")
	words = append(words, usages(p.Args)...)
	for _, g := range p.Groups {
		words = append(words, usages(g.Args)...)
	}
	words = append(words, p.exclusiveUsage()...)
	if p.Titled != nil {
		for _, a := range p.Titled.Args {
			words = append(words, a.usage())
		}
	}
	if len(p.Subcommands) > 0 {
		words = append(words, p.choices(), "...")
	}

	// Continuation lines are aligned with the end of the program name, unless that is long.
	start := "usage: " + p.Prog
	line, indent := start, len(start)
	extraWidth := 0 // counted in addition to the text of the current line
	if len(start) > 30 {
		_, _ = io.WriteString(w, start+"\n")
		indent, extraWidth = 6, 6 // argparse4j counts the indent of this line twice
		line = strings.Repeat(" ", indent)
	}

	for i, word := range words {
		if i > 0 && extraWidth+len(line)+1+len(word) > argWidth {
			_, _ = io.WriteString(w, line+"\n")
			line, extraWidth = strings.Repeat(" ", indent), 0
		}
		line += " " + word
	}
	_, _ = io.WriteString(w, line+"\n")
}

// usages returns the usage text of each argument, with optional ones in brackets.
func usages(args []*Argument) []string {
	var words []string
	for _, a := range args {
		word := a.usage()
		if !a.Required {
			word = "[" + word + "]"
		}
		words = append(words, word)
	}
	return words
}

// requiredUsage returns the part of a subcommand's usage line that shows the tool's own required options.
func (p *Parser) requiredUsage() []string {
	var words []string
	for _, a := range p.Args {
		if a.Required {
			words = append(words, a.usage())
		}
	}
	if p.NeedsOne {
		words = append(words, p.exclusiveUsage()...)
	}
	return words
}

// exclusiveUsage returns "[--a A | --b B]", with parentheses if one of the options is
// required.
func (p *Parser) exclusiveUsage() []string {
	opening, closing := "[", "]"
	if p.NeedsOne {
		opening, closing = "(", ")"
	}
	var words []string
	for i, a := range p.Exclusive {
		word := a.usage()
		if i == 0 {
			word = opening + word
		} else {
			words = append(words, "|")
		}
		if i == len(p.Exclusive)-1 {
			word += closing
		}
		words = append(words, word)
	}
	return words
}

func (a *Argument) usage() string {
	if a.Flag {
		return a.Names[0]
	}
	return a.Names[0] + " " + a.values()
}

// values returns the placeholder for the option's values in the usage line.
func (a *Argument) values() string {
	if a.Many {
		return a.metavar() + " [" + a.metavar() + " ...]"
	}
	return a.metavar()
}

// choices returns the placeholder for the subcommand, which by default lists their names in braces.
func (p *Parser) choices() string {
	if p.CommandsMeta != "" {
		return p.CommandsMeta
	}
	names := make([]string, len(p.Subcommands))
	for i, s := range p.Subcommands {
		names[i] = s.Command
	}
	return "{" + strings.Join(names, ",") + "}"
}

// PrintHelp writes the usage, the description and all arguments in the format of argparse4j.
func (p *Parser) PrintHelp(w io.Writer) {
	p.printUsage(w)

	var b strings.Builder
	intro := p.Intro
	if p.Command == "" {
		intro = p.About
	}
	if intro != "" {
		b.WriteString("\n" + justify(intro, 0) + "\n")
	}

	if p.CommandsTitle == "" {
		b.WriteString(p.commandsHelp("positional arguments"))
	}

	b.WriteString("\noptional arguments:\n" + helpEntry("-h, --help", "show this help message and exit"))
	shown := p.Args
	if p.OneAbout == "" {
		shown = append(append([]*Argument{}, p.Args...), p.Exclusive...)
	}
	if p.Ordered != nil {
		shown = p.Ordered
	}
	for _, a := range shown {
		b.WriteString(p.argumentEntry(a))
	}

	if p.OneAbout != "" {
		b.WriteString("\n  " + justify(p.OneAbout, 2) + "\n\n")
		for _, a := range p.Exclusive {
			b.WriteString(p.argumentEntry(a))
		}
	}

	if p.CommandsTitle != "" {
		b.WriteString(p.commandsHelp(p.CommandsTitle))
	}

	for _, g := range p.Groups {
		b.WriteString("\n" + g.Title + ":\n")
		if g.About != "" {
			b.WriteString("  " + justify(g.About, 2) + "\n\n")
		}
		for _, a := range g.Args {
			b.WriteString(p.argumentEntry(a))
		}
	}
	if p.Titled != nil {
		b.WriteString("\n" + p.Titled.Title + ":\n  " + p.Titled.About + "\n\n")
		for _, a := range p.Titled.Args {
			b.WriteString(p.argumentEntry(a))
		}
	}

	_, _ = io.WriteString(w, b.String())
}

// commandsHelp returns the section of the help that lists the subcommands, or "" if there are none.
func (p *Parser) commandsHelp(title string) string {
	if len(p.Subcommands) == 0 {
		return ""
	}

	text := "\n" + title + ":\n  " + p.choices() + "\n"
	for _, s := range p.Subcommands {
		text += helpEntry("  "+s.Command, s.About)
	}
	return text
}

func (p *Parser) argumentEntry(a *Argument) string {
	forms := make([]string, len(a.Names))
	for i, name := range a.Names {
		forms[i] = name
		if !a.Flag {
			forms[i] += " " + a.values()
		}
	}

	help := a.Help
	if p.ShowDefault && (a.Def != "" || a.EmptyDef) {
		help += " (default: " + a.Def + ")"
	}
	return helpEntry(strings.Join(forms, ", "), help)
}

// helpEntry formats an entry of the help. The description starts on the next line if the title leaves no room for it.
func helpEntry(title, help string) string {
	if help == "" {
		return "  " + title + "\n"
	}

	line := "  " + title
	if len(title) <= argIndent-4 {
		line += strings.Repeat(" ", argIndent-len(line))
	} else {
		line += "\n" + strings.Repeat(" ", argIndent)
	}
	return line + justify(help, argIndent) + "\n"
}

// justify wraps text at argWidth, stretches the wrapped lines to that width, and indents all lines but the first.
func justify(text string, indent int) string {
	var out strings.Builder
	line, width := "", indent
	for _, word := range java.LineBreaks(text) {
		n := utf8.RuneCountInString(word)
		if width+n > argWidth {
			out.WriteString(stretch(line, argWidth-indent) + "\n" + strings.Repeat(" ", indent))
			line, width = "", indent
		}
		line += word
		width += n
		if strings.HasSuffix(word, "\n") {
			out.WriteString(line + strings.Repeat(" ", indent))
			line, width = "", indent
		}
	}
	return out.String() + line
}

// stretch justifies a line. Spaces that cannot be distributed evenly go to the gaps in the
// middle.
func stretch(line string, width int) string {
	words := strings.Fields(line)
	line = strings.Trim(line, " ")
	gaps := len(words) - 1
	if gaps <= 0 {
		return line
	}

	missing := width - utf8.RuneCountInString(line)
	perGap, widerGaps := missing/gaps, missing%gaps
	firstWider := (gaps - widerGaps + 1) / 2

	var b strings.Builder
	gap, inGap := 0, false
	for _, r := range line {
		if r == ' ' && !inGap {
			n := perGap
			if firstWider <= gap && gap < firstWider+widerGaps {
				n++
			}
			b.WriteString(strings.Repeat(" ", n))
			gap++
		}
		inGap = r == ' '
		b.WriteRune(r)
	}
	return b.String()
}
