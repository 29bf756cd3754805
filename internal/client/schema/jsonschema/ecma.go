package jsonschema

import (
	"errors"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/dlclark/regexp2/v2"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Patterns are ECMA-262 expressions. Those that translate to Go's syntax run in linear time. The others, which have
// lookaround or backreferences, run on the backtracking engine regexp2.

const (
	// backtrackingTime is how long one operation may spend in regexp2, which cannot count steps.
	backtrackingTime = time.Second
	// backtrackingSlots is the size, in integers, of the stacks of all patterns of a schema.
	backtrackingSlots = 1 << 20
)

// The characters that ECMA-262 counts as white space, and their complement. Each list starts and ends with a class, so
// that a neighboring hyphen does not form a range.
const (
	spaces    = `\s\v\x{2028}\x{2029}\x{feff}\p{Zs}`
	nonSpaces = `\d\x00-\x08\x0e-\x1f!-\x9f\xa1-\x{167f}\x{1681}-\x{1fff}\x{200b}-\x{2027}\x{202a}-\x{202e}\x{2030}-\x{205e}` +
		`\x{2060}-\x{2fff}\x{3001}-\x{fefe}\x{ff00}-\x{10ffff}\d`
)

var (
	dotAllFlag = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\(\?[a-zA-Z]*s`) })
	// javaSyntax finds constructs of Java, which Confluent's registry uses, that ECMA-262 without Unicode mode would reject
	// or take for literal text. Escaped backslashes must be removed first.
	javaSyntax = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\\[pPAzZQhHRXGe]|\\x\{|[*+?}]\+|\(\?[a-zA-Z>]`) })
)

// translate rewrites a pattern in Go's syntax. What has no equivalent is left in a form that Go rejects.
func translate(source string) string {
	var out strings.Builder
	inClass, dotAll := false, dotAllFlag().MatchString(source)
	for source != "" {
		text, n := source[:1], 1
		switch {
		case text == `\` && len(source) > 1:
			text, n = translateEscape(source, inClass)
		case inClass && text == "[":
			text = `\[`
		case inClass:
			inClass = text != "]"
		case strings.HasPrefix(source, "[]"):
			text, n = `[^\d\D]`, 2 // an empty class matches nothing
		case strings.HasPrefix(source, "[^]"):
			text, n = `[\d\D]`, 3 // its negation matches any character
		case text == "[":
			inClass = true
		case text == "." && !dotAll:
			text = `[^\n\r\x{2028}\x{2029}]`
		}
		out.WriteString(text)
		source = source[n:]
	}
	return out.String()
}

// translateEscape translates the escape sequence that starts s, and returns its length.
func translateEscape(s string, inClass bool) (string, int) {
	switch c := s[1]; {
	case c == 's' && inClass:
		return spaces, 2
	case c == 'S' && inClass:
		return nonSpaces, 2
	case c == 's':
		return "[" + spaces + "]", 2
	case c == 'S':
		return "[^" + spaces + "]", 2
	case c >= '1' && c <= '9': // Go would read \12 as an octal number
		return `\k`, 2 // which Go rejects
	case c == 'Q':
		quoted, _, _ := strings.Cut(s, `\E`)
		return regexp.QuoteMeta(quoted[2:]), min(len(quoted)+2, len(s))
	case strings.HasPrefix(s, `\u{`):
		return `\x`, 2
	case c == 'u' && len(s) >= 6:
		if digits := strings.ToLower(s[2:6]); digits < "d800" || digits > "dfff" { // not half of a surrogate pair
			return `\x{` + digits + `}`, 6
		}
	}
	return s[:2], 2
}

func looksLikeJava(source string) bool {
	return javaSyntax().MatchString(strings.ReplaceAll(source, `\\`, "_"))
}

// compileBacktracking prefers Unicode mode, as JSON Schema recommends. That mode rejects common spellings such as \-.
func compileBacktracking(source string, slots int) (*regexp2.Regexp, error) {
	stack := regexp2.OptionMaxBacktrackingStackSize(slots)
	if re, err := regexp2.Compile(source, regexp2.ECMAScript|regexp2.Unicode, stack); err == nil {
		return re, nil
	}
	if looksLikeJava(source) {
		return regexp2.Compile(source, regexp2.RE2, stack)
	}
	return regexp2.Compile(source, regexp2.ECMAScript, stack)
}

// backtrack matches with regexp2. The time that it takes is charged to the budget, so all matches share one limit.
func (re *pattern) backtrack(s string) bool {
	const stepTime = backtrackingTime / limit.Steps
	p, start := re.program, time.Now()
	if !p.budget.Spend(len(s) / 2) { // the engine copies the text to four bytes for each character
		return false
	}

	if re.backtracker == nil {
		re.backtracker, _ = compileBacktracking(re.source, backtrackingSlots/p.backtrackers) // compilePattern has checked it
	}

	re.backtracker.MatchTimeout = time.Duration(limit.Steps-p.budget.Spent()) * stepTime
	matched, err := re.backtracker.MatchString(s)
	if errors.Is(err, regexp2.ErrBacktrackingStackLimit) {
		p.budget.Stop(limit.Errorf("the pattern %q needs too much memory for this value", limit.Abbreviate(re.source)))
	} else if err != nil {
		p.budget.Stop(limit.Errorf("the pattern %q takes too long for this value", limit.Abbreviate(re.source)))
	}
	return p.budget.Spend(int(time.Since(start)/stepTime)) && matched
}
