package filter

import (
	"bytes"
	"cmp"
	"math/big"
	"strconv"
)

// number is an exact representation of a JSON number.
type number struct {
	whole int64 // used if rat is nil
	rat   *big.Rat
}

// Limits for the digits and the exponent of exact numbers.
const (
	maxDigits   = 400
	maxExponent = 400
)

// parseNumber parses a JSON number.
func parseNumber(b []byte) (number, bool) {
	b = bytes.TrimSpace(b)
	if !isNumber(b) || len(b) > maxDigits {
		return number{}, false
	}

	if n, err := strconv.ParseInt(string(b), 10, 64); err == nil {
		return number{whole: n}, true
	}

	if i := bytes.IndexAny(b, "eE"); i >= 0 {
		if e, err := strconv.Atoi(string(b[i+1:])); err != nil || e > maxExponent || e < -maxExponent {
			return number{}, false
		}
	}

	rat, ok := new(big.Rat).SetString(string(b))
	return number{rat: rat}, ok
}

func (n number) ratio() *big.Rat {
	if n.rat != nil {
		return n.rat
	}
	return new(big.Rat).SetInt64(n.whole)
}

// compare returns -1, 0 or 1 if n is less than, equal to or greater than m.
func (n number) compare(m number) int {
	if n.rat == nil && m.rat == nil {
		return cmp.Compare(n.whole, m.whole)
	}
	return n.ratio().Cmp(m.ratio())
}

// isNumber reports whether b is a JSON number.
func isNumber(b []byte) bool {
	n, ok := scanNumber(b, 0)
	return ok && n == len(b)
}

func skipDigits(b []byte, i int) int {
	for i < len(b) && b[i] >= '0' && b[i] <= '9' {
		i++
	}
	return i
}

// scanNumber returns the index after the number that starts at i.
func scanNumber(b []byte, i int) (int, bool) {
	if i < len(b) && b[i] == '-' {
		i++
	}
	end := skipDigits(b, i)
	if end == i || (b[i] == '0' && end > i+1) {
		return i, false
	}
	i = end

	if i < len(b) && b[i] == '.' {
		if end = skipDigits(b, i+1); end == i+1 {
			return i, false
		}
		i = end
	}

	if i < len(b) && (b[i] == 'e' || b[i] == 'E') {
		i++
		if i < len(b) && (b[i] == '+' || b[i] == '-') {
			i++
		}
		if end = skipDigits(b, i); end == i {
			return i, false
		}
		i = end
	}
	return i, true
}
