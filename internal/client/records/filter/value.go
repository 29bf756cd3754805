package filter

import (
	"bytes"
	"strings"
)

type valueKind int

const (
	missing valueKind = iota // the field does not exist
	null
	boolean
	numeric
	textual
	other // a JSON object, an array or a number beyond the limits, as raw text
)

// value is the value of an operand for one record.
type value struct {
	kind        valueKind
	bool        bool
	isTimestamp bool // num is a time in milliseconds since 1970
	num         number
	text        string
}

// jsonValue parses a JSON value.
func jsonValue(raw []byte) value {
	raw = bytes.TrimSpace(raw)
	if len(raw) == 0 {
		return value{}
	}
	switch raw[0] {
	case '"':
		return value{kind: textual, text: unquote(raw)}
	case 't', 'f':
		return value{kind: boolean, bool: raw[0] == 't', text: string(raw)}
	case 'n':
		return value{kind: null}
	case '{', '[':
		return value{kind: other, text: string(raw)}
	}

	if n, ok := parseNumber(raw); ok {
		return value{kind: numeric, num: n, text: string(raw)}
	}
	return value{kind: other, text: string(raw)} // a number with too many digits or too large an exponent
}

func bytesValue(b []byte) value {
	if b == nil {
		return value{kind: null}
	}
	return value{kind: textual, text: string(b)}
}

func (v value) isNull() bool { return v.kind == missing || v.kind == null }

// asNumber returns v as a number. It also accepts a numeric string.
func (v value) asNumber() (number, bool) {
	switch v.kind {
	case numeric:
		return v.num, true
	case textual:
		return parseNumber([]byte(v.text))
	}
	return number{}, false
}

// equal reports whether two values are equal. A number equals a string that represents the same number.
func (v value) equal(w value) bool {
	if a, b, ok := asTimes(&v, &w); ok {
		return a.Equal(b)
	}

	switch {
	case v.isNull() || w.isNull():
		return v.isNull() && w.isNull()
	case v.kind == numeric || w.kind == numeric:
		a, ok := v.asNumber()
		b, ok2 := w.asNumber()
		return ok && ok2 && a.compare(b) == 0
	case v.kind == boolean && w.kind == boolean:
		return v.bool == w.bool
	}
	return v.text == w.text
}

// compare orders times by instant, numbers by value and other strings lexicographically. It returns false if the values cannot be
// ordered.
func (v value) compare(w value) (int, bool) {
	if a, b, ok := asTimes(&v, &w); ok {
		return a.Compare(b), (a.Year() == 0) == (b.Year() == 0) // a time of day is neither before nor after a date
	}
	if v.kind == numeric || w.kind == numeric {
		a, ok := v.asNumber()
		b, ok2 := w.asNumber()
		return a.compare(b), ok && ok2
	}
	if v.kind == textual && w.kind == textual {
		return strings.Compare(v.text, w.text), true
	}
	return 0, false
}
