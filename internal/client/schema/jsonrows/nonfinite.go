package jsonrows

import (
	"errors"
	"fmt"
	"regexp"
)

// stringOrNonFinite also matches a string without an end, which would otherwise be searched again from each escaped quote.
var stringOrNonFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"?|NaN|-?Infinity`)

// ScanNonFinite is like Scan, but also accepts NaN, Infinity and -Infinity, which Python's json module writes. Inside the arrays and
// objects of a member they become strings, so that those are valid JSON.
func ScanNonFinite(data []byte) (Object, error) {
	object, err := Scan(data)
	if !errors.Is(err, ErrNotObject) || !StartsObject(data) {
		return object, err
	}

	// An empty array of the same length is valid exactly where a value is. The members alias the copy, which then gets the words back.
	masked := replaceNonFinite(data, func(word []byte) []byte { return fmt.Appendf(nil, "[%*s", len(word)-1, "]") })
	object, err = Scan(masked)
	copy(masked, data)

	for i, m := range object {
		if m.Value[0] == '{' || m.Value[0] == '[' {
			object[i].Value = replaceNonFinite(m.Value, func(word []byte) []byte { return fmt.Appendf(nil, "%q", word) })
		}
	}
	return object, err
}

// replaceNonFinite returns a copy of a text with replacements for NaN and the infinities outside its strings.
func replaceNonFinite(text []byte, replace func(word []byte) []byte) []byte {
	return stringOrNonFinite.ReplaceAllFunc(text, func(match []byte) []byte {
		if match[0] == '"' {
			return match
		}
		return replace(match)
	})
}
