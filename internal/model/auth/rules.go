package auth

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// NameRules map the distinguished name of a certificate to a user name
// (ssl.principal.mapping.rules, KIP-371). The first matching rule applies.
type NameRules []nameRule

type nameRule struct {
	whole          *regexp.Regexp // nil for DEFAULT, which keeps the name unchanged
	part           *regexp.Regexp // the pattern to replace in names that match whole
	end            *regexp.Regexp // detects whether part also matches the empty string at the end of a name
	replacement    string
	caseConversion byte // case conversion: L, U or 0
}

// ErrNoRule is returned if no rule matches. The client is then rejected.
var ErrNoRule = errors.New("no rule in ssl.principal.mapping.rules matches")

// ParseNameRules parses rules such as RULE:^CN=(.*?),.*$/$1/L, DEFAULT.
func ParseNameRules(text string) (NameRules, error) {
	var rules NameRules
	for rest := strings.TrimSpace(text); rest != ""; {
		var rule nameRule
		switch {
		case strings.HasPrefix(rest, "DEFAULT"):
			rest = rest[len("DEFAULT"):]
		case strings.HasPrefix(rest, "RULE:"):
			var parts [2]string // the pattern and the replacement
			rest = rest[len("RULE:"):]
			for i := range parts {
				end := unescapedSlash(rest)
				if end < 0 {
					return nil, fmt.Errorf("Invalid rule: `RULE:%s`, expected RULE:pattern/replacement/ optionally followed by L or U", rest)
				}
				parts[i], rest = rest[:end], rest[end+1:]
			}

			if rest != "" && (rest[0] == 'L' || rest[0] == 'U') {
				rule.caseConversion, rest = rest[0], rest[1:]
			}

			var errs [3]error
			rule.part, errs[0] = regexp.Compile(parts[0])
			rule.whole, errs[1] = regexp.Compile(`^(?:` + parts[0] + `)$`)
			rule.end, errs[2] = regexp.Compile(`^((?s:.*))(?:` + parts[0] + `)$`)
			if err := cmp.Or(errs[:]...); err != nil {
				return nil, fmt.Errorf("Invalid rule: `RULE:%s/%s/`: %w", parts[0], parts[1], err)
			}
			rule.replacement = parts[1]
		case strings.HasPrefix(rest, ","):
			rest = strings.TrimSpace(rest[1:]) // an empty rule
			continue
		default:
			return nil, fmt.Errorf("Invalid rule: `%s`", rest)
		}

		rules = append(rules, rule)
		rest = strings.TrimSpace(rest)
		if rest != "" && rest[0] != ',' {
			return nil, fmt.Errorf("Invalid rule: unmatched substring: `%s`", rest)
		}
	}
	return rules, nil
}

// unescapedSlash returns the index of the slash that ends a part of a rule, or -1.
func unescapedSlash(s string) int {
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '/':
			return i
		}
	}
	return -1
}

// Name returns the user name for a distinguished name, or ErrNoRule.
func (rules NameRules) Name(distinguished string) (string, error) {
	for _, rule := range rules {
		if rule.whole == nil {
			return distinguished, nil
		}
		if !rule.whole.MatchString(distinguished) {
			continue
		}

		name := rule.replace(distinguished)
		switch rule.caseConversion { // as in Java, İ and ß expand to two characters; mapping İ to i would merge distinct users
		case 'L':
			name = strings.ToLower(strings.ReplaceAll(name, "İ", "i\u0307"))
		case 'U':
			name = strings.ToUpper(strings.ReplaceAll(name, "ß", "SS"))
		}

		if name == "" {
			return "", ErrNoRule
		}
		return name, nil
	}
	return "", ErrNoRule
}

// replace mimics Java's replaceAll, which Kafka uses to apply a rule: a match may cover only part of the name, and the
// pattern may match again at the empty end. It returns "" if the replacement refers to a group that does not exist.
func (r *nameRule) replace(name string) string {
	matches := r.part.FindAllStringSubmatchIndex(name, -1)
	// Go skips an empty match directly after another match, but Java does not. In r.end, group 1 (indexes 2 and 3) is everything before
	// the pattern. If it covers the whole name, the pattern has matched the empty end, and its own groups follow from index 4.
	if last := matches[len(matches)-1]; last[0] < last[1] && last[1] == len(name) {
		if match := r.end.FindStringSubmatchIndex(name); match != nil && match[3] == len(name) {
			matches = append(matches, append([]int{len(name), len(name)}, match[4:]...))
		}
	}

	var b strings.Builder
	copied := 0
	for _, match := range matches {
		b.WriteString(name[copied:match[0]])
		if !r.expand(&b, name, match) {
			return ""
		}
		copied = match[1]
	}
	b.WriteString(name[copied:])
	return b.String()
}

// expand appends the replacement for a match, substituting groups for $1 and ${name}. Like Java's Matcher, it consumes
// as many digits as form the number of an existing group. It returns false if a reference is malformed or cannot be resolved.
func (r *nameRule) expand(b *strings.Builder, name string, match []int) bool {
	groups := len(match) / 2 // group 0 is the whole match
	text := r.replacement
	for i := 0; i < len(text); i++ {
		c := text[i]
		var next byte // 0 at the end of the text
		if i+1 < len(text) {
			next = text[i+1]
		}
		group := int(next - '0') // meaningful only if next is a digit

		// The cases that fall out of the switch have found a reference to a group, and leave i at its last byte.
		switch {
		case c == '\\' && next != 0:
			i++
			b.WriteByte(next)
			continue
		case c != '$':
			b.WriteByte(c)
			continue
		case next == '{':
			word, _, ok := strings.Cut(text[i+2:], "}")
			if group = r.part.SubexpIndex(word); !ok || group < 0 {
				return false
			}
			i += len(word) + 2
		case !isDigit(next) || (group >= groups && groups == 1):
			return false
		case group >= groups:
			b.WriteByte(c) // Kafka treats the reference as a literal if the pattern has other groups
			continue
		default:
			for i++; i+1 < len(text) && isDigit(text[i+1]) && group*10+int(text[i+1]-'0') < groups; i++ {
				group = group*10 + int(text[i+1]-'0')
			}
		}

		if match[2*group] >= 0 { // negative if the group took no part in the match
			b.WriteString(name[match[2*group]:match[2*group+1]])
		}
	}
	return true
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
