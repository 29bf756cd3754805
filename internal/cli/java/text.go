package java

import (
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ParseInt32 parses a decimal number like Integer.parseInt. The error is a NumberFormatException.
func ParseInt32(text string) (int32, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return 0, NumberFormat(text)
	}
	return int32(n), nil
}

// EscapedBytes formats b, escaping every byte that is not printable ASCII as \xNN.
func EscapedBytes(b []byte) string {
	var s strings.Builder
	for _, c := range b {
		if c >= ' ' && c <= '~' && c != '\\' {
			s.WriteByte(c)
		} else {
			fmt.Fprintf(&s, `\x%02X`, c)
		}
	}
	return s.String()
}

// Double formats a number like Double.toString: without an exponent from 0.001 to 10 million,
// and always with a digit after the point.
func Double(f float64, bits int) string {
	switch {
	case math.IsNaN(f):
		return "NaN"
	case math.IsInf(f, 0):
		return strings.TrimPrefix(strconv.FormatFloat(f, 'g', -1, bits), "+") + "inity" // Go prints Inf
	}

	if abs := math.Abs(f); f == 0 || (abs >= 1e-3 && abs < 1e7) {
		return withPoint(strconv.FormatFloat(f, 'f', -1, bits))
	}

	mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(f, 'e', -1, bits), "e")
	n, _ := strconv.Atoi(exponent)
	return withPoint(mantissa) + "E" + strconv.Itoa(n)
}

func withPoint(s string) string {
	if strings.Contains(s, ".") {
		return s
	}
	return s + ".0"
}

// Fixed formats a number like Java's %.nf, including the word Infinity.
func Fixed(v float64, digits int) string {
	if math.IsInf(v, 0) {
		return Double(v, 64)
	}
	return fmt.Sprintf("%.*f", digits, v)
}

// Split splits a string like Java's Pattern.split, which drops empty strings at the end.
func Split(re *regexp.Regexp, s string) []string {
	pieces := re.Split(s, -1)
	for len(pieces) > 1 && pieces[len(pieces)-1] == "" {
		pieces = pieces[:len(pieces)-1]
	}
	return pieces
}

// Text decodes UTF-8 like Java's String, which replaces invalid bytes by the replacement
// character.
func Text(b []byte) string {
	if utf8.Valid(b) {
		return string(b)
	}

	var s strings.Builder
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		s.WriteRune(r)
		b = b[n:]
	}
	return s.String()
}

// TransactionStatus returns the name of a transaction's state, or its number if it has none.
func TransactionStatus(id int8) string {
	names := []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence"}
	if id >= 0 && int(id) < len(names) {
		return names[id]
	}
	return strconv.Itoa(int(id))
}

// AbsolutePath returns the absolute path of a file, or file itself if the working directory is unknown.
func AbsolutePath(file string) string {
	path, err := filepath.Abs(file)
	if err != nil {
		return file
	}
	return path
}
