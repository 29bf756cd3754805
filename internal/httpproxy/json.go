package httpproxy

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxDepth limits the nesting of JSON, because the scanner is recursive.
const maxDepth = 500

var errNotJSON = fail(http.StatusBadRequest, "The request is not valid JSON in UTF-8, or has more than %d levels of nesting.", maxDepth)

// jsonValue is valid JSON without whitespace. It is nil for null.
type jsonValue []byte

// scanner splits and validates JSON in one pass, without copying it. Package json would take several times the CPU time of everything
// else that producing a record needs.
type scanner struct {
	text   []byte
	at     int
	depth  int
	spaces int // the number of whitespace characters so far
}

// scanAll passes f a scanner, and checks that it has read the whole text.
func scanAll(text []byte, f func(*scanner) error) error {
	s := &scanner{text: text}
	if !utf8.Valid(text) {
		return errNotJSON
	}
	if err := f(s); err != nil {
		return err
	}
	if s.peek() != 0 || s.at < len(text) {
		return errNotJSON
	}
	return nil
}

func parseJSON(text []byte) (v jsonValue, _ error) {
	err := scanAll(text, func(s *scanner) (err error) {
		v, err = s.value()
		return err
	})
	return v, err
}

// peek skips whitespace and returns the next byte, or 0 at the end.
func (s *scanner) peek() byte {
	for ; s.at < len(s.text); s.at++ {
		if b := s.text[s.at]; b > ' ' || b != ' ' && b != '\n' && b != '\t' && b != '\r' {
			return b
		}
		s.spaces++
	}
	return 0
}

// accept skips whitespace and then b, if that is next.
func (s *scanner) accept(b byte) bool {
	found := s.peek() == b
	if found {
		s.at++
	}
	return found
}

// value reads the next value. The result is a part of the text, unless it had whitespace.
func (s *scanner) value() (jsonValue, error) {
	first := s.peek()
	start, spaces := s.at, s.spaces
	switch {
	case !s.skip():
		return nil, errNotJSON
	case first == 'n':
		return nil, nil
	case s.spaces > spaces:
		return compact(s.text[start:s.at]), nil
	}
	return s.text[start:s.at:s.at], nil
}

func compact(valid []byte) []byte {
	out := make([]byte, 0, len(valid))
	for s := (scanner{text: valid}); s.peek() != 0; {
		start := s.at
		if !s.skipString() {
			s.at++
		}
		out = append(out, valid[start:s.at]...)
	}
	return out
}

// skip reports whether the next value is valid.
func (s *scanner) skip() bool {
	switch s.peek() {
	case '"':
		return s.skipString()
	case '{':
		return s.sequence('}', func() bool { return s.peek() == '"' && s.skipString() && s.accept(':') && s.skip() })
	case '[':
		return s.sequence(']', s.skip)
	case 't':
		return s.skipWord("true")
	case 'f':
		return s.skipWord("false")
	case 'n':
		return s.skipWord("null")
	}
	s.skipWord("-")
	valid := s.skipWord("0") || s.skipDigits()
	if valid && s.skipWord(".") {
		valid = s.skipDigits()
	}
	if valid && (s.skipWord("e") || s.skipWord("E")) {
		_ = s.skipWord("+") || s.skipWord("-")
		valid = s.skipDigits()
	}
	return valid
}

// sequence reads an object or an array, at whose first byte the scanner must be.
func (s *scanner) sequence(end byte, element func() bool) bool {
	s.at++
	s.depth++
	for more := s.peek() != end; more; more = s.accept(',') {
		if s.depth > maxDepth || !element() {
			return false
		}
	}
	s.depth--
	return s.accept(end)
}

func (s *scanner) skipWord(word string) bool {
	found := len(s.text)-s.at >= len(word) && string(s.text[s.at:s.at+len(word)]) == word
	if found {
		s.at += len(word)
	}
	return found
}

func (s *scanner) skipDigits() bool {
	start := s.at
	for s.at < len(s.text) && s.text[s.at]-'0' < 10 {
		s.at++
	}
	return s.at > start
}

func (s *scanner) skipString() bool {
	text := s.text
	if text[s.at] != '"' {
		return false
	}
	for i := s.at + 1; i < len(text); i++ {
		switch b := text[i]; {
		case b > '"' && b != '\\':
		case b == '"':
			s.at = i + 1
			return true
		case b < ' ':
			return false
		case b != '\\':
		case i+1 < len(text) && strings.IndexByte(`"\/bfnrt`, text[i+1]) >= 0:
			i++
		case i+5 >= len(text) || text[i+1] != 'u' || len(bytes.Trim(text[i+2:i+6], "0123456789abcdefABCDEF")) > 0:
			return false
		}
	}
	return false
}

// members calls f with the name of each member of an object. f must read the value.
func (s *scanner) members(what string, f func(name string) error) error {
	return s.each('{', '}', what, func() error {
		key, err := s.value()
		name, isString := key.text()
		if err != nil || !isString || !s.accept(':') {
			return errNotJSON
		}
		return f(name)
	})
}

// fields calls f for the members of an object that are not null.
func (s *scanner) fields(what string, f func(name string, v jsonValue) error) error {
	return s.members(what, func(name string) error {
		v, err := s.value()
		if v == nil {
			return err
		}
		return f(name, v)
	})
}

// elements calls f for each of at most limit elements of an array. f must read the element.
func (s *scanner) elements(what string, limit int, f func() error) error {
	count := 0
	return s.each('[', ']', what, func() error {
		if count++; count > limit {
			return fail(http.StatusRequestEntityTooLarge, "The request has more than %d %s.", limit, what)
		}
		return f()
	})
}

func (s *scanner) each(start, end byte, what string, f func() error) (err error) {
	if s.peek() != start {
		if !s.skip() {
			return errNotJSON
		}
		return invalid("Invalid request: %s must have the form %c...%c.", what, start, end)
	}
	valid := s.sequence(end, func() bool {
		err = f()
		return err == nil
	})
	if !valid && err == nil {
		return errNotJSON
	}
	return err
}

func (v jsonValue) scanner() *scanner { return &scanner{text: v} }

// text returns the string that v is.
func (v jsonValue) text() (text string, isString bool) {
	if len(v) == 0 || v[0] != '"' {
		return "", false
	}
	if bytes.IndexByte(v, '\\') < 0 {
		return string(v[1 : len(v)-1]), true
	}
	var unescaped string
	err := json.Unmarshal(v, &unescaped)
	return unescaped, err == nil
}

func unknownField(name string) error { return invalid("Invalid request: unknown field %.100q.", name) }

// stringField returns "" for null.
func stringField(name string, v jsonValue) (string, error) {
	text, isString := v.text()
	if v != nil && !isString {
		return "", invalid("Invalid request: %s must be a string.", name)
	}
	return text, nil
}

// numberField returns a number that is not negative, or 0 for null. Like Confluent's proxy, it accepts one in quotes.
func numberField(name string, v jsonValue) (int32, error) {
	n, err := strconv.ParseUint(string(bytes.Trim(v, `"`)), 10, 31)
	if v != nil && err != nil {
		return 0, invalid("Invalid request: %s must be an integer that is not negative.", name)
	}
	return int32(n), nil
}
