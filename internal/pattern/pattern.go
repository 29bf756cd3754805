// Package pattern compiles regular expressions that come from clients. Package regexp expands counted repetitions, so a
// pattern of a few kilobytes can take gigabytes to compile, and matching costs time in proportion to that size.
package pattern

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
)

// MaxSize is the maximum size of a pattern, counted in characters and operators after repetitions are expanded. It is
// roughly the size of the largest pattern without repetitions that fits into a Kafka protocol string.
const MaxSize = 40_000

// Compile is like regexp.Compile, but returns an error for a pattern larger than MaxSize.
func Compile(expr string) (*regexp.Regexp, error) {
	// Check before parsing, because the parser expands a class such as \pL to about a thousand times its length.
	if len(expr) > MaxSize || len(expr)+(strings.Count(expr, `\p`)+strings.Count(expr, `\P`))*unicodeClassSize > MaxSize {
		return nil, errTooLarge
	}
	parsed, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return nil, err
	}
	if size(parsed) > MaxSize {
		return nil, errTooLarge
	}
	return regexp.Compile(expr)
}

const unicodeClassSize = 200

var errTooLarge = fmt.Errorf("the regular expression expands to more than %d characters and operators", MaxSize)

// size returns the expanded size of re, or some number above MaxSize.
func size(re *syntax.Regexp) int {
	n := 1
	if re.Op == syntax.OpLiteral {
		n = len(re.Rune)
	}
	for _, sub := range re.Sub {
		n = min(n+size(sub), MaxSize+1)
	}
	if re.Op == syntax.OpRepeat {
		n *= max(re.Min, re.Max, 1)
	}
	return min(n, MaxSize+1)
}
