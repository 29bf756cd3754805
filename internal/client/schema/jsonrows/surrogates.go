package jsonrows

import (
	"bytes"
	"errors"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

const replacementEscape = `\ufffd`

var errSurrogateReplaced = errors.New("half of a surrogate pair was replaced with U+FFFD")

// inferNested converts an object or an array. One cut emoji must not hide its other members, so the value is valid despite
// errSurrogateReplaced.
func inferNested(text []byte) (column.Value, error) {
	value, err := rows.JSON(text)
	if !errors.Is(err, rows.ErrUTF8) {
		return value, err
	}

	if value, err = rows.JSON(replaceLoneSurrogates(text)); err != nil {
		return value, err
	}
	return value, errSurrogateReplaced
}

// replaceLoneSurrogates returns a copy of well-formed JSON text with U+FFFD for each escape that is only half of a surrogate pair.
func replaceLoneSurrogates(text []byte) []byte {
	text = bytes.Clone(text)
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}

		if first := escapedUnit(text[i:]); utf16.IsSurrogate(first) {
			next := i + len(replacementEscape)
			if utf16.DecodeRune(first, escapedUnit(text[next:])) == utf8.RuneError {
				copy(text[i:], replacementEscape)
			} else {
				i = next
			}
		}
		i++ // the escaped character may be a backslash
	}
	return text
}

// escapedUnit returns the UTF-16 code unit whose escape starts a text, or 0.
func escapedUnit(text []byte) rune {
	digits, found := bytes.CutPrefix(text, []byte(`\u`))
	if !found {
		return 0
	}
	unit, _ := strconv.ParseUint(string(digits[:4]), 16, 16) // well-formed JSON has four hex digits here
	return rune(unit)
}
