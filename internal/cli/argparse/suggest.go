package argparse

import (
	"io"
	"slices"
	"strings"
)

// Parameters for suggesting alternatives to unknown options and subcommands. As in argparse4j, the names with the
// smallest weighted edit distance are suggested, unless that distance is too large.
const (
	suggestCostSubstitute = 2
	suggestCostAdd        = 1
	suggestCostDelete     = 4
	suggestLimit          = 7
)

// unrecognized returns the error for an unknown option, with the similar ones. Names of one letter neither get nor are suggestions.
func (p *Parser) unrecognized(arg string) error {
	e := &Error{parser: p, Text: "unrecognized arguments: '" + arg + "'"}
	if body := strings.TrimLeft(arg, "-"); len(body) >= 2 {
		names := []string{"--help"}
		for _, a := range p.all() {
			names = append(names, a.Names...)
		}
		names = slices.DeleteFunc(names, func(n string) bool { return len(strings.TrimLeft(n, "-")) <= 1 })
		e.didYouMean = nearest(body, names)
	}
	return e
}

func (p *Parser) invalidCommand(name string) error {
	e := &Error{parser: p, Text: "invalid choice: '" + name + "' (choose from " + quotedCommands(p.Subcommands) + ")"}
	var names []string
	for _, s := range p.Subcommands {
		names = append(names, s.Command)
	}
	e.didYouMean = nearest(name, names)
	return e
}

func (e *Error) printSuggestions(w io.Writer) {
	if len(e.didYouMean) > 0 {
		_, _ = io.WriteString(w, "\nDid you mean:\n\t"+strings.Join(e.didYouMean, "\n\t")+"\n")
	}
}

// nearest returns the names with the smallest distance below suggestLimit, sorted. A name that starts with word has the distance 0.
func nearest(word string, names []string) []string {
	best := suggestLimit
	var found []string
	for _, name := range names {
		distance := 0
		if body := strings.TrimLeft(name, "-"); !strings.HasPrefix(body, word) {
			distance = editDistance(word, body)
		}
		switch {
		case distance < best:
			best, found = distance, []string{name}
		case distance == best && distance < suggestLimit:
			found = append(found, name)
		}
	}

	slices.Sort(found)
	return found
}

// editDistance returns the cost of transforming a into b. Transposing two adjacent letters is free.
func editDistance(a, b string) int {
	// These are the last three rows of the table, whose entry (i, j) is the cost for a[:i] and b[:j].
	var before, last, row []int
	last = make([]int, len(b)+1)
	for j := range last {
		last[j] = j * suggestCostAdd
	}

	for i := 1; i <= len(a); i++ {
		row = make([]int, len(b)+1)
		row[0] = i
		for j := 1; j <= len(b); j++ {
			row[j] = last[j-1]
			if a[i-1] != b[j-1] {
				row[j] += suggestCostSubstitute
				transposed := i >= 2 && j >= 2 && a[i-2] == b[j-1] && a[i-1] == b[j-2]
				if transposed {
					row[j] = min(row[j], before[j-2])
				}
			}
			row[j] = min(row[j], last[j]+suggestCostDelete, row[j-1]+suggestCostAdd)
		}
		before, last = last, row
	}
	return last[len(b)]
}
