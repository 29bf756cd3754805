package jsonschema

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/brolga-io/brolga/internal/schema/limit"
)

// maxPatternSize bounds the total size of a schema's patterns, in characters and operators after repetitions are expanded.
const maxPatternSize = 500_000

// pattern is a regular expression that runs in linear time and charges the budget of its program.
type pattern struct {
	program  *program
	source   string
	tree     *syntax.Regexp // nil if the pattern needs backtracking
	size     int
	compiled *regexp.Regexp // set on first use
}

// compilePattern implements lib.RegexpEngine. It accepts lookaround and backreferences, which are valid in JSON Schema,
// so that such schemas can be registered and compared. Only evaluating them fails.
func (p *program) compilePattern(source string) (lib.Regexp, error) {
	if known := p.patterns[source]; known != nil {
		return known, nil
	}
	re := &pattern{program: p, source: source}
	// Charge before parsing, because a class such as \pL expands to hundreds of ranges.
	p.patternSize += len(source) + 200*(strings.Count(source, `\p`)+strings.Count(source, `\P`))
	if p.patternSize <= maxPatternSize {
		var err error
		if re.tree, err = syntax.Parse(translate(source), syntax.Perl); err == nil {
			re.size = expandedSize(re.tree)
			p.patternSize += re.size
		} else if !unsupportedSyntax(err) {
			return nil, err
		}
	}
	if p.patternSize > maxPatternSize {
		p.compileErr = limit.Errorf("its patterns expand to more than %d characters and operators", maxPatternSize)
		return nil, p.compileErr
	}
	p.patterns[source] = re
	return re, nil
}

// unsupportedSyntax reports whether an error can be caused by a pattern that is valid in ECMAScript or Java.
func unsupportedSyntax(err error) bool {
	e, _ := errors.AsType[*syntax.Error](err)
	switch e.Code {
	case syntax.ErrInvalidPerlOp, syntax.ErrInvalidNamedCapture, syntax.ErrInvalidEscape, syntax.ErrInvalidRepeatSize:
		return true
	case syntax.ErrInvalidCharRange: // an unknown Unicode property, but not a reversed range
		return strings.HasPrefix(e.Expr, `\`)
	}
	return e.Code == syntax.ErrInvalidRepeatOp && strings.HasSuffix(e.Expr, "+") // a possessive quantifier
}

// translate rewrites ECMAScript's \uXXXX as \x{XXXX}.
func translate(source string) string {
	var out strings.Builder
	for i := 0; i < len(source); i++ {
		switch {
		case strings.HasPrefix(source[i:], `\u`) && i+6 <= len(source):
			out.WriteString(`\x{` + source[i+2:i+6] + `}`)
			i += 5
		case source[i] == '\\' && i+1 < len(source):
			out.WriteString(source[i : i+2])
			i++
		default:
			out.WriteByte(source[i])
		}
	}
	return out.String()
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
	if re.compiled == nil && re.tree != nil {
		re.compiled, _ = regexp.Compile(translate(re.source))
	}
	if re.compiled == nil {
		p.unsupported = fmt.Errorf("the pattern %q cannot be evaluated: only RE2 syntax is supported, without lookaround or backreferences",
			limit.Abbreviate(re.source))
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
