// Package pattern is the cost model for regular expressions that come from users. A pattern of a few kilobytes can take minutes to
// parse and gigabytes to compile or match, and none of that can be interrupted, so each step is charged before it starts.
//
// The unit of cost is one instruction of a compiled pattern. Other work counts as the instructions that take as much time or memory.
package pattern

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
)

const (
	// MaxCost is the budget of Parse. It is roughly the cost of the largest plain pattern that fits into a Kafka protocol string.
	MaxCost = 40_000
	// MaxBytes is the most that parsing, compiling and matching a pattern of MaxCost allocates.
	MaxBytes = 32 << 20
	// MaxSteps limits Pattern.Steps for one value to about a second.
	MaxSteps = 1 << 27
	// maxParseCost limits the text of one pattern, even if it shares a larger budget.
	maxParseCost = 2 * MaxCost
)

// ErrTooLarge is returned for a pattern that exceeds its budget.
var ErrTooLarge = errors.New("the regular expression is too large; use fewer repetitions, groups or Unicode ranges")

// Limits of a pattern that needs backtracking.
const maxAlternatives, maxNesting, maxRepetitions = 28, 8, 1_000_000

// ErrTooComplex is returned by ChargeBacktracking for a pattern that must not be compiled, whatever the budget.
var ErrTooComplex = fmt.Errorf("it needs backtracking, so it can have at most %d alternatives, %d nested groups and %d repetitions",
	maxAlternatives, maxNesting, maxRepetitions)

// Budget is the cost that is left for a set of patterns, such as those of one schema.
type Budget int

// spend charges a cost. The budget stays overdrawn after an error, so later patterns are rejected too.
func (b *Budget) spend(cost int) error {
	*b -= Budget(cost)
	if *b < 0 {
		return ErrTooLarge
	}
	return nil
}

// Pattern is a valid expression in RE2 syntax that is within its budget.
type Pattern struct {
	// Tree must not be modified.
	Tree *syntax.Regexp

	expr         string
	instructions int
}

// Parse parses a pattern that has a budget of MaxCost to itself.
func Parse(expr string) (*Pattern, error) { return new(Budget(MaxCost)).Parse(expr) }

// Compile is like regexp.Compile, within a budget of MaxCost.
func Compile(expr string) (*regexp.Regexp, error) {
	p, err := Parse(expr)
	if err != nil {
		return nil, err
	}
	return p.Compile()
}

// Parse parses a pattern and charges its cost.
func (b *Budget) Parse(expr string) (*Pattern, error) {
	cost := parseCost(expr)
	if cost > maxParseCost {
		return nil, ErrTooLarge
	}
	if err := b.spend(cost); err != nil {
		return nil, err
	}

	tree, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return nil, err
	}
	parsed := &Pattern{Tree: tree, expr: expr, instructions: instructions(tree)}

	// While matching, each instruction can have a thread, and each thread has the positions of all groups.
	threads := parsed.instructions * tree.MaxCap() / 32
	if threads > MaxCost {
		return nil, ErrTooLarge
	}

	// parseCost has already charged one instruction for each byte of the text.
	if err := b.spend(max(parsed.instructions-len(expr), 0) + threads); err != nil {
		return nil, err
	}
	return parsed, nil
}

// Check is Parse for a caller that only validates.
func (b *Budget) Check(expr string) error {
	_, err := b.Parse(expr)
	return err
}

// ChargeBacktracking charges a pattern that the caller is about to compile with regexp2. The caller must
// limit the time and the stack of each match.
func (b *Budget) ChargeBacktracking(expr string) error {
	// The optimizer of regexp2 takes exponential time for nested loops and for nested alternatives, which it also forms from common
	// prefixes. It spells out required repetitions to search for a prefix.
	alternatives := strings.Count(expr, "|")
	depth := nesting(expr)
	repeated := requiredRepetitions(expr)
	if alternatives > maxAlternatives || depth > maxNesting || repeated > maxRepetitions {
		return ErrTooComplex
	}

	groups := strings.Count(expr, "(")
	cost := 200 + 4*parseCost(expr)
	cost += (10 + (1 << depth)) * len(expr)
	cost += 5 << (alternatives / 2)
	cost += groups * groups / 16
	cost += repeated / 16

	if ignoresCase(expr) { // this engine also folds the ranges of negated classes
		cost += 40 * len(expr)
		cost += countAll(expr, `\W`, `\S`, `\D`, `\P`, `\p`, `[:^`, ".") * lastFolded / foldsPerUnit
	}

	ranges := countRanges(expr)
	return b.spend(cost + ranges*ranges/64) // it sorts a class again for each range
}

// Compile compiles the pattern.
func (p *Pattern) Compile() (*regexp.Regexp, error) {
	// The empty group rules out the one-pass matcher, which copies a character class for each instruction that precedes or repeats it.
	return regexp.Compile("(?:)" + p.expr)
}

// Steps returns the most steps that matching a text of that length can take.
func (p *Pattern) Steps(length int) int { return p.instructions * length }

// instructions returns the size of re after repetitions are expanded. The parser limits it to some millions.
func instructions(re *syntax.Regexp) int {
	n := 1
	if re.Op == syntax.OpLiteral {
		n = len(re.Rune)
	}
	for _, sub := range re.Sub {
		n += instructions(sub)
	}
	if re.Op == syntax.OpRepeat {
		n *= max(re.Min, re.Max, 1) // Max is -1 if there is no upper bound
	}
	return n
}
