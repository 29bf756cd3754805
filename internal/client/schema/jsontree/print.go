package jsontree

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Style selects how a Value is printed. The zero value keeps member order and numbers as they were written.
type Style struct {
	Sorted bool                // sort object members by name
	Number func(string) string // rewrites the literal of each number
}

// Append appends v to out without white space.
func (s Style) Append(out []byte, v *Value) []byte {
	switch {
	case v.Kind == String:
		return AppendString(out, v.Text)
	case v.Kind == Invalid:
		return AppendString(out, Marker+v.Text)
	case v.Kind == Number && s.Number != nil:
		return append(out, s.Number(v.Text)...)
	case v.Kind == Array:
		out = append(out, '[')
		for _, item := range v.Items {
			out = s.Append(Comma(out), item)
		}
		return append(out, ']')
	case v.Kind == Object:
		keys := v.Keys
		if s.Sorted {
			keys = slices.Sorted(slices.Values(keys))
		}
		out = append(out, '{')
		for _, key := range keys {
			out = s.Append(AppendKey(out, key), v.Get(key))
		}
		return append(out, '}')
	}
	return append(out, v.Text...)
}

// Comma appends a comma unless out ends with the start of an array or object.
func Comma(out []byte) []byte {
	if last := out[len(out)-1]; last == '[' || last == '{' {
		return out
	}
	return append(out, ',')
}

// AppendKey appends the name of the next member of an object, with its separators.
func AppendKey(out []byte, key string) []byte { return append(AppendString(Comma(out), key), ':') }

// AppendString appends s in quotes. It escapes only what JSON requires, and replaces invalid UTF-8 with U+FFFD.
func AppendString(out []byte, s string) []byte {
	const special, escapes, hex = "\"\\\b\f\n\r\t", `"\bfnrt`, "0123456789ABCDEF"
	out = append(out, '"')
	for _, c := range []byte(strings.ToValidUTF8(s, "\uFFFD")) {
		if c >= ' ' && c != '"' && c != '\\' {
			out = append(out, c)
		} else if i := strings.IndexByte(special, c); i >= 0 {
			out = append(out, '\\', escapes[i])
		} else {
			out = append(out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	return append(out, '"')
}

// JavaFloat formats f as Java's Double.toString does, or as Float.toString if bits is 32. NaN and the infinities, which
// JSON cannot represent as numbers, are quoted.
func JavaFloat(f float64, bits int) string {
	switch {
	case math.IsNaN(f):
		return `"NaN"`
	case math.IsInf(f, 1):
		return `"Infinity"`
	case math.IsInf(f, -1):
		return `"-Infinity"`
	}

	format := byte('f')
	if abs := math.Abs(f); abs != 0 && (abs < 1e-3 || abs >= 1e7) {
		format = 'e'
	}
	digits, exponent, scientific := strings.Cut(strconv.FormatFloat(f, format, -1, bits), "e")
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	if !scientific {
		return digits
	}
	n, _ := strconv.Atoi(exponent)
	return fmt.Sprintf("%sE%d", digits, n)
}
