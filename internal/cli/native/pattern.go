package native

import (
	"regexp"
	"slices"
	"strings"
)

// Pattern selects topics or groups by name.
type Pattern struct {
	Text string
	re   *regexp.Regexp // nil if Text is a plain name
}

// ParsePattern parses a command's argument. If regex is set, text is a regular expression that must match the whole name.
// Otherwise, * matches any characters and ? matches one. An invalid expression is a usage error.
func ParsePattern(text string, regex bool) (Pattern, error) {
	expression := text
	if !regex {
		if !strings.ContainsAny(text, "*?") {
			return Pattern{Text: text}, nil
		}
		expression = strings.NewReplacer(`\*`, ".*", `\?`, ".").Replace(regexp.QuoteMeta(text))
	}

	// Unbalanced parentheses could otherwise escape the anchors.
	if _, err := regexp.Compile(expression); err != nil {
		return Pattern{}, Usagef("invalid pattern %q: %v", text, err)
	}
	re, err := regexp.Compile("(?s)^(?:" + expression + ")$")
	if err != nil {
		return Pattern{}, Usagef("invalid pattern %q: %v", text, err)
	}
	return Pattern{Text: text, re: re}, nil
}

// IsName reports whether the pattern is a plain name, which selects only itself.
func (p Pattern) IsName() bool { return p.re == nil }

// Matches reports whether the pattern selects name.
func (p Pattern) Matches(name string) bool {
	if p.re == nil {
		return name == p.Text
	}
	return p.re.MatchString(name)
}

// Select returns the names that match, in their original order.
func (p Pattern) Select(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !p.Matches(name) })
}
