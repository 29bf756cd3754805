package pattern

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// These estimates hold for every dialect, and for invalid patterns. They err on the high side.

const (
	// unicodeClassCost is the cost of a class such as \pL, which has hundreds of ranges.
	unicodeClassCost = 200
	// lastFolded is the highest character that has another case. To ignore case, a parser visits each character of a range up to it.
	lastFolded = 0x1e943
	// foldsPerUnit is the number of those visits that cost as much as one instruction.
	foldsPerUnit = 32
)

// parseCost returns the cost of parsing a pattern.
func parseCost(expr string) int {
	cost := len(expr) + countUnicodeClasses(expr)*unicodeClassCost
	// Alternatives of single characters are merged into one class, which is sorted again in each enclosing group.
	cost += min(strings.Count(expr, "(?"), strings.Count(expr, "|")) * countRanges(expr) / 64

	// Any hyphen may be that of a range, whose characters the parser visits to fold their case.
	if ignoresCase(expr) {
		for _, rest, found := strings.Cut(expr, "-"); found; _, rest, found = strings.Cut(rest, "-") {
			if end := rangeEnd(rest); end >= utf8.RuneSelf {
				cost += min(end, lastFolded) / foldsPerUnit
			}
		}
	}
	return cost
}

// countAll returns how often the parts occur in expr, in total.
func countAll(expr string, parts ...string) (n int) {
	for _, part := range parts {
		n += strings.Count(expr, part)
	}
	return n
}

// countUnicodeClasses omits the spaces, which have few ranges and are part of ECMA-262's \s.
func countUnicodeClasses(expr string) int {
	return countAll(expr, `\p`, `\P`) - strings.Count(expr, `\p{Zs}`)
}

// countRanges estimates the ranges outside ASCII that a class of the pattern can have.
func countRanges(expr string) int {
	n := countAll(expr, `\x`, `\u`) + min(countUnicodeClasses(expr), 4)*unicodeClassCost
	for _, r := range expr {
		if r >= utf8.RuneSelf {
			n++
		}
	}
	return n
}

// ignoresCase reports whether a pattern may set the flag i.
func ignoresCase(expr string) bool { return namesFlag(expr, "iI") }

// namesFlag reports whether a group such as (?i) or (?s-m:x) names one of the letters, even if only to clear that flag.
func namesFlag(expr, letters string) bool {
	for _, rest, found := strings.Cut(expr, "(?"); found; _, rest, found = strings.Cut(rest, "(?") {
		end := strings.IndexFunc(rest, func(r rune) bool { return !unicode.IsLetter(r) && r != '-' && r != '+' })
		if end > 0 && strings.ContainsAny(rest[:end], letters) {
			return true
		}
	}
	return false
}

// rangeEnd returns the code point that starts text, which may be an escape sequence, or a higher one if that is uncertain. A code
// point above lastFolded may be reported as lastFolded.
func rangeEnd(text string) int {
	text, escaped := strings.CutPrefix(text, `\`)
	r, _ := utf8.DecodeRuneInString(text)
	switch {
	case text == "":
		return 0
	case !escaped:
		return int(r)
	case strings.HasPrefix(text, "x{"), strings.HasPrefix(text, "u{"):
		digits, _, closed := strings.Cut(text[2:min(len(text), 10)], "}")
		if n, err := strconv.ParseUint(digits, 16, 31); closed && err == nil {
			return int(n)
		}
		return lastFolded // invalid, or padded with many zeros
	case r == 'u': // it may be half of a surrogate pair
		return lastFolded
	}
	return max(int(r), 0o777) // the largest octal escape, which is also above any \xNN
}

// requiredRepetitions estimates how many characters the minimum counts of a pattern require, up to just above maxRepetitions. It
// takes all repeated groups to be nested.
func requiredRepetitions(expr string) int {
	sum, product := 1, 1
	for before, rest, found := strings.Cut(expr, "{"); found; before, rest, found = strings.Cut(rest, "{") {
		digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
		count, _ := strconv.Atoi(rest[:digits]) // 0 without digits, and the largest int for too many
		count = min(count, maxRepetitions+1)

		// With the flag x, white space can separate a group from its count.
		if last, _ := utf8.DecodeLastRuneInString(before); last == ')' || unicode.IsSpace(last) {
			product = min(product*max(count, 1), maxRepetitions+1)
		} else {
			sum = min(sum+count, maxRepetitions+1)
		}
	}
	return min(sum*product, maxRepetitions+1)
}

// nesting returns the depth of a pattern's groups. If dialects could disagree about where they end, it returns their number.
func nesting(expr string) (deepest int) {
	ambiguous := namesFlag(expr, "xX") || countAll(expr, "[]", "[^]", "(?#", `\c`, `\Q`) > 0

	depth, inClass := 0, false
	for i := 0; i < len(expr); i++ {
		switch c := expr[i]; {
		case c == '\\':
			i++ // an escaped character is neither a bracket nor a parenthesis
		case inClass:
			ambiguous = ambiguous || c == '[' // some dialects have nested classes
			inClass = c != ']'
		case c == '[':
			inClass = true
		case c == '(':
			depth++
			deepest = max(deepest, depth)
		case c == ')':
			depth = max(depth-1, 0)
		}
	}

	if ambiguous {
		return strings.Count(expr, "(")
	}
	return deepest
}
