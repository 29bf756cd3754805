package filter

import (
	"encoding/json"
	"errors"
	"slices"
	"unicode/utf8"
)

// errNotJSON is returned for a path into a value that is not JSON.
var errNotJSON = errors.New("invalid JSON")

// maxDepth is the maximum nesting depth of JSON.
const maxDepth = 500

// step is one element of a JSON path.
type step struct {
	name  string
	index int // used if name is empty; anyIndex selects every element
}

const anyIndex = -1

// scanner parses JSON without allocating values.
type scanner struct {
	b     []byte
	i     int
	depth int
}

// find calls fn with each value that a path selects, until fn returns false. It validates the rest of the document's top-level value
// even then, so it can return an error after fn has been called. Anything after that value is ignored.
func find(doc []byte, path []step, fn func(raw []byte) bool) error {
	s := &scanner{b: doc}
	s.skipSpace()
	if _, err := s.walk(path, fn); err != nil {
		return err
	}
	return nil
}

// walk follows the rest of a path from the current value and advances past that value. It returns false if fn has ended
// the search.
func (s *scanner) walk(path []step, fn func([]byte) bool) (bool, error) {
	if len(path) == 0 {
		from := s.i
		if err := s.skip(); err != nil {
			return false, err
		}
		return fn(s.b[from:s.i]), nil
	}

	if s.i >= len(s.b) {
		return false, errNotJSON
	}
	switch {
	case s.b[s.i] == '{' && path[0].name != "":
		return s.walkObject(path, fn)
	case s.b[s.i] == '[' && path[0].name == "":
		return s.walkArray(path, fn)
	}
	return true, s.skip() // the path selects nothing here
}

func (s *scanner) walkObject(path []step, fn func([]byte) bool) (more bool, err error) {
	more = true
	err = s.elements('}', func(int) error {
		from := s.i
		if err := s.skipString(); err != nil {
			return err
		}
		hit := s.isName(s.b[from:s.i], path[0].name)

		s.skipSpace()
		if !s.accept(':') {
			return errNotJSON
		}
		s.skipSpace()

		if !hit || !more {
			return s.skip()
		}
		var err error
		more, err = s.walk(path[1:], fn)
		return err
	})
	return more, err
}

func (s *scanner) walkArray(path []step, fn func([]byte) bool) (more bool, err error) {
	more = true
	err = s.elements(']', func(n int) error {
		if !more || (path[0].index != anyIndex && path[0].index != n) {
			return s.skip()
		}
		var err error
		more, err = s.walk(path[1:], fn)
		return err
	})
	return more, err
}

// elements calls each at the start of every element of the current array or object, whose closing bracket is end. each must advance
// past the element.
func (s *scanner) elements(end byte, each func(n int) error) error {
	if s.depth++; s.depth > maxDepth {
		return errNotJSON
	}

	s.i++ // the opening bracket
	s.skipSpace()
	if s.accept(end) {
		s.depth--
		return nil
	}

	for n := 0; ; n++ {
		if err := each(n); err != nil {
			return err
		}
		s.skipSpace()
		if s.accept(end) {
			s.depth--
			return nil
		}
		if !s.accept(',') {
			return errNotJSON
		}
		s.skipSpace()
	}
}

// isName compares a quoted name with an unquoted one.
func (s *scanner) isName(quoted []byte, name string) bool {
	inner := quoted[1 : len(quoted)-1]
	if slices.Contains(inner, '\\') {
		return unquote(quoted) == name
	}
	return string(inner) == name
}

// skip advances past the current value.
func (s *scanner) skip() error {
	if s.i >= len(s.b) {
		return errNotJSON
	}
	switch s.b[s.i] {
	case '{':
		return s.elements('}', func(int) error {
			if err := s.skipString(); err != nil {
				return err
			}
			s.skipSpace()
			if !s.accept(':') {
				return errNotJSON
			}
			s.skipSpace()
			return s.skip()
		})
	case '[':
		return s.elements(']', func(int) error { return s.skip() })
	case '"':
		return s.skipString()
	case 't':
		return s.skipWord("true")
	case 'f':
		return s.skipWord("false")
	case 'n':
		return s.skipWord("null")
	}

	n, ok := scanNumber(s.b, s.i)
	if !ok {
		return errNotJSON
	}
	s.i = n
	return nil
}

func (s *scanner) skipString() error {
	if !s.accept('"') {
		return errNotJSON
	}
	for s.i < len(s.b) {
		switch c := s.b[s.i]; {
		case c == '"':
			s.i++
			return nil
		case c == '\\':
			s.i += 2
		case c < 0x20:
			return errNotJSON
		default:
			s.i++
		}
	}
	return errNotJSON
}

func (s *scanner) skipWord(w string) error {
	if s.i+len(w) > len(s.b) || string(s.b[s.i:s.i+len(w)]) != w {
		return errNotJSON
	}
	s.i += len(w)
	return nil
}

func (s *scanner) accept(c byte) bool {
	if s.i < len(s.b) && s.b[s.i] == c {
		s.i++
		return true
	}
	return false
}

func (s *scanner) skipSpace() {
	for s.i < len(s.b) && (s.b[s.i] == ' ' || s.b[s.i] == '\t' || s.b[s.i] == '\n' || s.b[s.i] == '\r') {
		s.i++
	}
}

// unquote decodes a JSON string. An invalid string is returned unchanged.
func unquote(quoted []byte) string {
	var text string
	if json.Unmarshal(quoted, &text) == nil {
		return text
	}
	return string(quoted)
}

// LooksLikeJSON reports whether b is a JSON object or array.
func LooksLikeJSON(b []byte) bool {
	s := &scanner{b: b}
	s.skipSpace()
	if s.i >= len(b) || (b[s.i] != '{' && b[s.i] != '[') || !utf8.Valid(b) {
		return false
	}
	if s.skip() != nil {
		return false
	}
	s.skipSpace()
	return s.i == len(b)
}
