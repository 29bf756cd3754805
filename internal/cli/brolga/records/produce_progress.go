package records

import (
	"fmt"
	"strings"
)

// progress tracks which parts of the input have been written. There are gaps if one partition fails while others accept their records.
type progress struct {
	// isArray makes it count elements instead of lines, because several can share a line.
	isArray bool

	ranges   [][2]int // first and last
	elements int
	inRange  bool // the previous record was written
}

// add notes the outcome of the next record.
func (p *progress) add(line int, written bool) {
	p.elements++
	if p.isArray {
		line = p.elements
	}

	if written && p.inRange {
		p.ranges[len(p.ranges)-1][1] = line
	} else if written {
		p.ranges = append(p.ranges, [2]int{line, line})
	}
	p.inRange = written
}

// advice says what has been written, and how to continue.
func (p *progress) advice() string {
	if p.isArray {
		return "Elements " + p.join("%d to %d", ", ") + " of this command's input were written. To continue, remove them."
	}
	return "To continue, remove the lines that were written: sed '" + p.join("%d,%dd", ";") + "' " +
		"(the numbers refer to this command's input, after any earlier sed; if that is UTF-16, convert it to UTF-8 first)."
}

// join formats the ranges.
func (p *progress) join(format, separator string) string {
	var ranges []string
	for _, r := range p.ranges {
		ranges = append(ranges, fmt.Sprintf(format, r[0], r[1]))
	}
	return strings.Join(ranges, separator)
}
