package jsonschema

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"

	"github.com/dlclark/regexp2/v2"
	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/client/schema/limit"

	costmodel "github.com/brolga-io/brolga/internal/base/pattern"
)

// maxPatternCost is the budget for all patterns of a schema.
const maxPatternCost = 500_000

// pattern is a regular expression that charges the budget of its program.
type pattern struct {
	program     *program
	source      string
	tree        *syntax.Regexp     // nil if the pattern needs backtracking
	parsed      *costmodel.Pattern // likewise
	unsupported error              // why neither engine can evaluate it

	// One of these is set on first use.
	compiled    *regexp.Regexp
	backtracker *regexp2.Regexp
}

// compilePattern implements lib.RegexpEngine. It accepts any pattern in Java's syntax, so that such schemas can be
// registered and compared even if evaluating them fails.
func (p *program) compilePattern(source string) (lib.Regexp, error) {
	if known := p.patterns[source]; known != nil {
		return known, nil
	}

	re := &pattern{program: p, source: source}
	err := re.parse()
	if errors.Is(err, costmodel.ErrTooLarge) {
		p.compileErr = limit.Errorf("its patterns expand to more than %d characters and operators", maxPatternCost)
		return nil, p.compileErr
	} else if err != nil {
		return nil, err
	}
	p.patterns[source] = re
	return re, nil
}

// parse selects the engine, and charges the pattern's cost.
func (re *pattern) parse() (err error) {
	p := re.program
	if len(re.source) > int(p.patternBudget) { // translating would expand it further
		return costmodel.ErrTooLarge
	}

	re.parsed, err = p.patternBudget.Parse(translate(re.source))
	if err == nil {
		re.tree = re.parsed.Tree
		return nil
	}
	if errors.Is(err, costmodel.ErrTooLarge) {
		return err
	}

	// Go has rejected the pattern: it needs backtracking, is in Java's syntax, or is invalid.
	if err := p.patternBudget.ChargeBacktracking(re.source); errors.Is(err, costmodel.ErrTooComplex) {
		re.unsupported = err
		return nil
	} else if err != nil {
		return err
	}

	// This only checks the syntax. backtrack compiles the pattern again, once it is known how many patterns share backtrackingSlots.
	p.backtrackers++
	if _, err = compileBacktracking(re.source, backtrackingSlots); err != nil && !looksLikeJava(re.source) {
		return err
	}
	if err != nil {
		re.unsupported = errors.New("use ECMA-262 syntax")
	}
	return nil
}

func (re *pattern) String() string { return re.source }

// MatchString implements lib.Regexp.
func (re *pattern) MatchString(s string) bool {
	p := re.program
	steps := 1
	if re.parsed != nil {
		steps += re.parsed.Steps(len(s)) / 128
	}

	if !p.budget.Spend(steps) {
		return false
	}
	if re.tree == nil && re.unsupported == nil {
		return re.backtrack(s)
	}

	if re.compiled == nil && re.tree != nil {
		re.compiled, re.unsupported = re.parsed.Compile()
	}
	if re.compiled == nil {
		p.unsupported = fmt.Errorf("the pattern %q cannot be evaluated: %w", limit.Abbreviate(re.source), re.unsupported)
		return false
	}
	return re.compiled.MatchString(s)
}

// sample appends a string that is likely to match re. Unbounded repetitions occur the given number of times.
func sample(out []rune, re *syntax.Regexp, repeat int) []rune {
	times := 1
	switch re.Op {
	case syntax.OpLiteral:
		return append(out, re.Rune...)
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return append(out, 'a')
	case syntax.OpCharClass:
		for _, preferred := range "aA0" {
			for i := 0; i < len(re.Rune); i += 2 {
				if re.Rune[i] <= preferred && preferred <= re.Rune[i+1] {
					return append(out, preferred)
				}
			}
		}
		return append(out, re.Rune[:min(len(re.Rune), 1)]...)
	case syntax.OpAlternate:
		return sample(out, re.Sub[0], repeat)
	case syntax.OpQuest:
		times = 0
	case syntax.OpStar, syntax.OpPlus:
		times = repeat
	case syntax.OpRepeat:
		times = max(re.Min, repeat)
		if re.Max >= 0 {
			times = min(times, re.Max)
		}
	}

	for i := 0; i < times && len(out) < maxExampleLength; i++ {
		before := len(out)
		for _, sub := range re.Sub {
			out = sample(out, sub, repeat)
		}
		if len(out) == before {
			break // further repetitions would add nothing either
		}
	}
	return out
}

// prefix returns the literal text with which every match of an anchored pattern starts.
func (re *pattern) prefix() []rune {
	t := re.tree
	if t == nil || t.Op != syntax.OpConcat || t.Sub[0].Op != syntax.OpBeginText {
		return nil
	}
	first := t.Sub[1]
	if first.Op != syntax.OpLiteral || first.Flags&syntax.FoldCase != 0 {
		return nil
	}
	return first.Rune
}
