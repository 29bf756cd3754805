package filter

import (
	"regexp"
	"strings"
	"sync"
)

// The parts of the patterns below. They include spellings of other languages, for which Compile has an error.
const (
	fieldPattern  = `(?i:key|value|headers?|partition|offset|timestamp|topic)(?:[.\[]\S*)?`
	stringPattern = `(?:"(?:[^"\\]|\\.)*"|'[^']*')`
	wordOperator  = `\s+(?i:(?:not\s+)?(?:in|like|between|contains|startsWith|endsWith|matches))`
)

// expressionStart matches the ways in which an expression begins, even one with a mistake, and in which ordinary text rarely does.
var expressionStart = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[\s(!]|(?i:not)\s)*(?:` + strings.Join([]string{
		`(?:has|size|lower)\s*\(|\w+\(\s*` + fieldPattern + `\s*[,)]`,
		`(?:key|value|headers?)(?:\.\S|\[)`,
		// A field and an operator. "value in use" is text.
		fieldPattern + `(?:\s*(?:[=<>~]|![=~])|\s+(?i:(?:not\s+)?(?:contains|startsWith|endsWith|matches)|is\s+(?:not\s+)?null)\b|` +
			wordOperator + `\s*[\[("'\d])`,
		// Any other name that is compared with something. `a="b"`, "Home > Garden", "error in [main]" and the padding of Base64 are text.
		`\.?[\pL_@$][\pL\pM\d_@$.*\[\]-]*(?:\s+[=!]=|[=!]=\pL|(?:\s*(?:[=!]=|[<>]=?)|\s+=)\s*(?:-?\d|["'][\pL\d]|true|false|null)|` +
			`\s+(?i:(?:not\s+)?(?:(?:like|contains|startsWith|endsWith|matches)\s+["']|in\s*[\[(]\s*["'\d])))`,
		stringPattern + `\s*(?:&&|\|\||and\b|or\b|[=!]=|[<>]=?\s)`,
		`(?:-?[\d.]+|` + stringPattern + `)(?:\s*[=!<>]+|` + wordOperator + `)\s*` + fieldPattern + `\b`,
	}, "|") + ")")
})

// literalText matches valid expressions that are more likely to be text: a single string, a dotted name such as value.serializer, and
// those such as "not null" or "5 > 3", which do not depend on the record.
var literalText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(?:` + stringPattern + `|[\w.-]+|(?:true|false|null|not|and|or|[^a-z"'])*)\s*$`)
})

// IsExpression reports whether the input of a search box is meant as an expression, valid or not, rather than as text to find.
func IsExpression(input string) bool {
	if _, err := Compile(input); err == nil {
		return !literalText().MatchString(input)
	}
	return expressionStart().MatchString(input)
}
