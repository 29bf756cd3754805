package jsonschema

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"github.com/dlclark/regexp2/v2"
	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/schema/limit"
)

// maxPatternSize bounds the total size of a schema's patterns, in characters and operators after repetitions are expanded.
const maxPatternSize = 500_000

// pattern is a regular expression that charges the budget of its program.
type pattern struct {
	program     *program
	source      string
	tree        *syntax.Regexp // nil if the pattern needs backtracking
	size        int
	unsupported bool // neither engine understands it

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
	// Charge before parsing, because a class such as \pL expands to hundreds of ranges.
	p.patternSize += len(source) + 200*(strings.Count(source, `\p`)+strings.Count(source, `\P`)) +
		10*(strings.Count(source, `\s`)+strings.Count(source, `\S`))
	if p.patternSize <= maxPatternSize {
		var err error
		if re.tree, err = syntax.Parse(translate(source), syntax.Perl); err == nil {
			re.size = expandedSize(re.tree)
			p.patternSize += re.size
		} else if p.patternSize += 200 + 10*len(source); p.patternSize <= maxPatternSize {
			p.backtrackers++
			if _, err = compileBacktracking(source, backtrackingSlots); err != nil && !looksLikeJava(source) {
				return nil, err
			}
			re.unsupported = err != nil
		}
	}
	if p.patternSize > maxPatternSize {
		p.compileErr = limit.Errorf("its patterns expand to more than %d characters and operators", maxPatternSize)
		return nil, p.compileErr
	}
	p.patterns[source] = re
	return re, nil
}

func expandedSize(re *syntax.Regexp) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += expandedSize(sub)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return min(size, maxPatternSize+1)
}

func (re *pattern) String() string { return re.source }

// MatchString implements lib.Regexp.
func (re *pattern) MatchString(s string) bool {
	p := re.program
	if !p.budget.Spend(1 + re.size*len(s)/128) {
		return false
	}
	if re.tree == nil && !re.unsupported {
		return re.backtrack(s)
	}
	if re.compiled == nil && re.tree != nil {
		// The empty group rules out Go's one-pass matcher, which copies a character class for each repetition.
		re.compiled, _ = regexp.Compile("()" + translate(re.source))
	}
	if re.compiled == nil {
		p.unsupported = fmt.Errorf("the pattern %q cannot be evaluated: use ECMA-262 syntax", limit.Abbreviate(re.source))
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
			break
		}
	}
	return out
}

// prefix returns the literal text with which every match of an anchored pattern starts.
func (re *pattern) prefix() []rune {
	t := re.tree
	if t == nil || t.Op != syntax.OpConcat || t.Sub[0].Op != syntax.OpBeginText || t.Sub[1].Op != syntax.OpLiteral ||
		t.Sub[1].Flags&syntax.FoldCase != 0 {
		return nil
	}
	return t.Sub[1].Rune
}
