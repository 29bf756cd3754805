package wire

import (
	"encoding/base64"
	"math"
	"strconv"
	"strings"
)

// Helpers for the generated AppendJSON methods. The output matches that of Jackson, which Kafka's tools use.

// jsonKey appends the key of a field, after a comma if it is not the first.
func jsonKey(dst []byte, name string) []byte {
	if dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	dst = append(dst, '"')
	dst = append(dst, name...)
	return append(dst, '"', ':')
}

const hexDigits = "0123456789ABCDEF"

// jsonString appends s in quotes. Bytes above ASCII are copied unchanged.
func jsonString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"', c == '\\':
			dst = append(dst, '\\', c)
		case c == '\b':
			dst = append(dst, '\\', 'b')
		case c == '\f':
			dst = append(dst, '\\', 'f')
		case c == '\n':
			dst = append(dst, '\\', 'n')
		case c == '\r':
			dst = append(dst, '\\', 'r')
		case c == '\t':
			dst = append(dst, '\\', 't')
		case c < ' ':
			dst = append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		default:
			dst = append(dst, c)
		}
	}
	return append(dst, '"')
}

func jsonNullableString(dst []byte, s *string) []byte {
	if s == nil {
		return append(dst, "null"...)
	}
	return jsonString(dst, *s)
}

// jsonBytes appends b as a string in base64, or null.
func jsonBytes(dst, b []byte, null bool) []byte {
	if null {
		return append(dst, "null"...)
	}
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, b)
	return append(dst, '"')
}

// jsonArray appends an array of n elements, or null.
func jsonArray(dst []byte, null bool, n int, element func([]byte, int) []byte) []byte {
	if null {
		return append(dst, "null"...)
	}

	dst = append(dst, '[')
	for i := range n {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = element(dst, i)
	}
	return append(dst, ']')
}

func jsonStrings(dst []byte, v []string, null bool) []byte {
	return jsonArray(dst, null, len(v), func(dst []byte, i int) []byte { return jsonString(dst, v[i]) })
}

func jsonUUIDs(dst []byte, v []UUID, null bool) []byte {
	return jsonArray(dst, null, len(v), func(dst []byte, i int) []byte { return jsonString(dst, v[i].String()) })
}

func jsonNumbers[T byte | int8 | int16 | int32 | int64](dst []byte, v []T, null bool) []byte {
	return jsonArray(dst, null, len(v), func(dst []byte, i int) []byte { return strconv.AppendInt(dst, int64(v[i]), 10) })
}

// jsonFloat formats a number like Java's Double.toString: in decimal notation between 0.001 and 10 million, otherwise
// with an exponent, and always with a fractional digit. NaN and infinities are quoted.
func jsonFloat(dst []byte, v float64) []byte {
	switch abs := math.Abs(v); {
	case math.IsNaN(v):
		return append(dst, `"NaN"`...)
	case math.IsInf(v, 1):
		return append(dst, `"Infinity"`...)
	case math.IsInf(v, -1):
		return append(dst, `"-Infinity"`...)
	case abs == 0 || (abs >= 1e-3 && abs < 1e7):
		return append(dst, withPoint(strconv.FormatFloat(v, 'f', -1, 64))...)
	}

	// Go writes 1e+07 where Java writes 1.0E7.
	mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(v, 'e', -1, 64), "e")
	n, _ := strconv.Atoi(exponent) // FormatFloat's exponent is always a number
	dst = append(dst, withPoint(mantissa)...)
	return strconv.AppendInt(append(dst, 'E'), int64(n), 10)
}

func withPoint(number string) string {
	if strings.Contains(number, ".") {
		return number
	}
	return number + ".0"
}
