package filter

import (
	"regexp"
	"strings"
	"sync"
)

// expressionStart matches the ways in which an expression begins, even one with a mistake, and in which ordinary text rarely does.
var expressionStart = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[\s(!]|not\s)*(?:` + strings.Join([]string{
		`(?:has|size|lower)\s*\(`,
		`(?:key|value|headers?)(?:\.\S|\[)`,
		// A field and an operator. "value in use" is text.
		`(?i:key|value|headers?|partition|offset|timestamp|topic)(?:[.\[]\S*)?` +
			`(?:\s*(?:[=<>~]|![=~])|\s+(?i:contains|startsWith|endsWith|matches)\b|\s+(?i:(?:not\s+)?in)\s*[\[("'\d])`,
		// Any other name that is compared with something. "a=b", "Home > Garden" and the padding of Base64 are text.
		`[\pL_@$][\pL\pM\d_@$.*\[\]-]*(?:\s+[=!]=|\s*(?:[=!]=|[<>]=?)\s*(?:-?\d|["'][\pL\d]|true|false|null)|` +
			`\s+(?:contains|startsWith|endsWith|matches)\s+["'])`,
		`(?:"(?:[^"\\]|\\.)*"|'[^']*')\s*(?:&&|\|\||and\b|or\b|[=!]=|[<>]=?\s)`,
		`-?[\d.]+\s*[=!<>]+\s*(?:key|value|header|partition|offset|timestamp)`,
	}, "|") + ")")
})

// literalText matches valid expressions that are more likely to be text: a single string, and those such as "not null" or "5 > 3",
// which do not depend on the record.
var literalText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(?:"(?:[^"\\]|\\.)*"|'[^']*'|(?:true|false|null|not|and|or|[^a-z"'])*)\s*$`)
})

// IsExpression reports whether the input of a search box is meant as an expression, valid or not, rather than as text to find.
func IsExpression(input string) bool {
	if _, err := Compile(input); err == nil {
		return !literalText().MatchString(input)
	}
	return expressionStart().MatchString(input)
}
