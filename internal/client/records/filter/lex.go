package filter

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Error is a syntax error in an expression, with its position.
type Error struct {
	Pos, Len int // in characters
	Text     string
}

func (e *Error) Error() string { return fmt.Sprintf("position %d: %s", e.Pos+1, e.Text) }

type tokenKind int

const (
	tokEnd tokenKind = iota
	tokName
	tokNumber
	tokString
	tokSymbol
)

type token struct {
	kind     tokenKind
	text     string // without its quotes for tokString
	pos, len int    // in characters
}

// lex splits an expression into tokens.
func lex(src string) ([]token, error) {
	if !utf8.ValidString(src) {
		return nil, &Error{0, 1, "The expression is not valid UTF-8."}
	}

	runes := []rune(src)
	var tokens []token
	for i := 0; i < len(runes); {
		switch c := runes[i]; {
		case unicode.IsSpace(c):
			i++
		case c == '"' || c == '\'':
			t, err := lexString(runes, i)
			if err != nil {
				return nil, err
			}
			tokens = append(tokens, t)
			i += t.len
		case isNamePart(c) && i > 0 && runes[i-1] == '.', isNameStart(c):
			end := i + 1
			for end < len(runes) && isNamePart(runes[end]) {
				end++
			}
			tokens = append(tokens, token{tokName, string(runes[i:end]), i, end - i})
			i = end
		case isASCIIDigit(c) || (c == '-' && i+1 < len(runes) && isASCIIDigit(runes[i+1])):
			t, err := lexNumber(runes, i)
			if err != nil {
				return nil, err
			}
			tokens = append(tokens, t)
			i += t.len
		default:
			t, err := lexSymbol(runes, i)
			if err != nil {
				return nil, err
			}
			tokens = append(tokens, t)
			i += t.len
		}
	}
	return append(tokens, token{tokEnd, "", len(runes), 0}), nil
}

func isASCIIDigit(c rune) bool { return c >= '0' && c <= '9' }

func isNameStart(c rune) bool { return c == '_' || c == '$' || unicode.IsLetter(c) }

// isNamePart reports whether c can continue a name, or start one after a dot. The language has no subtraction, so a hyphen is unambiguous.
func isNamePart(c rune) bool {
	return unicode.In(c, unicode.Letter, unicode.Digit, unicode.Mark) || strings.ContainsRune("_$-@#:", c)
}

func lexString(runes []rune, from int) (token, error) {
	quote := runes[from]
	var b strings.Builder
	for i := from + 1; i < len(runes); i++ {
		switch {
		case runes[i] == quote:
			return token{tokString, b.String(), from, i + 1 - from}, nil
		case runes[i] != '\\':
			b.WriteRune(runes[i])
			continue
		}

		i++
		if i == len(runes) {
			break
		}
		switch runes[i] {
		case 'n':
			b.WriteByte('\n')
		case 't':
			b.WriteByte('\t')
		case 'r':
			b.WriteByte('\r')
		case '\\', '"', '\'':
			b.WriteRune(runes[i])
		default: // unknown escapes are preserved for use in regular expressions
			b.WriteByte('\\')
			b.WriteRune(runes[i])
		}
	}
	return token{}, &Error{from, len(runes) - from, "Missing closing quote."}
}

func lexNumber(runes []rune, from int) (token, error) {
	i := from + 1
	for ; i < len(runes); i++ {
		isExponentSign := strings.ContainsRune("+-", runes[i]) && strings.ContainsRune("eE", runes[i-1])
		if !unicode.IsDigit(runes[i]) && !strings.ContainsRune(".eE_", runes[i]) && !isExponentSign {
			break
		}
	}

	text := strings.ReplaceAll(string(runes[from:i]), "_", "")
	if _, ok := parseNumber([]byte(text)); !ok {
		return token{}, &Error{from, i - from, "Invalid number."}
	}
	return token{tokNumber, text, from, i - from}, nil
}

// lexSymbol returns the symbol at an index. Those of two characters are tried first, so that <= is not taken for <.
func lexSymbol(runes []rune, from int) (token, error) {
	for _, symbol := range []string{"==", "!=", "<=", ">=", "&&", "||", "<", ">", "!", "(", ")", "[", "]", ",", ".", "*"} {
		if strings.HasPrefix(string(runes[from:min(len(runes), from+2)]), symbol) {
			return token{tokSymbol, symbol, from, len(symbol)}, nil
		}
	}

	switch runes[from] {
	case '=':
		return token{}, &Error{from, 1, "Use == instead of = for comparisons."}
	case '&', '|':
		return token{}, &Error{from, 1, fmt.Sprintf("Unexpected single %c. Use && (and) or || (or).", runes[from])}
	}
	return token{}, &Error{from, 1, fmt.Sprintf("Unexpected character %q.", runes[from])}
}
