package filter

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// anywhereNode searches the key, value and headers for a string.
type anywhereNode struct {
	text, lower string
	compact     string // lower without the space that the console displays after the name of a JSON field
	spaced      string // lower with a space before that colon too, as Jackson writes it
	ascii       bool   // of text, because the lower case of İ is an ASCII letter
	binary      []byte // the bytes that text denotes if it has the form "00 ff"
}

// Anywhere returns a program that searches the key, value and headers for text, ignoring case and how JSON strings are escaped.
// A text of space-separated hex bytes also matches those bytes in binary data, which is displayed in hex.
func Anywhere(text string) *Program { return &Program{newAnywhereNode(text)} }

func newAnywhereNode(text string) *anywhereNode {
	n := &anywhereNode{text: text, lower: strings.ToLower(text)}
	n.compact = strings.ReplaceAll(n.lower, `": `, `":`)
	n.spaced = strings.ReplaceAll(n.lower, `": `, `" : `)
	n.ascii = !strings.ContainsFunc(text, func(c rune) bool { return c >= utf8.RuneSelf })
	if pairs := strings.Fields(text); len(pairs) > 1 {
		if b, err := hex.DecodeString(strings.Join(pairs, "")); err == nil && len(b) == len(pairs) {
			n.binary = b
		}
	}
	return n
}

func (n *anywhereNode) test(r *Record) (bool, error) {
	if n.occursIn(r.Key) || n.occursIn(r.Value) {
		return true, nil
	}
	for _, h := range r.Headers {
		if n.index([]byte(h.Name)) >= 0 || n.occursIn(h.Value) {
			return true, nil
		}
	}
	if r.KeyUndecoded || r.ValueUndecoded || r.HeadersIncomplete {
		return false, ErrUndecoded
	}
	return false, nil
}

func (n *anywhereNode) String() string { return fmt.Sprintf("anywhere contains %q", n.text) }

func (n *anywhereNode) occursIn(b []byte) bool {
	_, i := n.find(b)
	return i >= 0 || (n.binary != nil && bytes.Contains(b, n.binary) && !serde.IsText(b))
}

// Find returns the index at which Anywhere finds text in b, or -1. The index refers to form, which is b with or without its escapes.
// For text that is not ASCII it is approximate, because case conversion can change the length.
func Find(b []byte, text string) (form []byte, index int) { return newAnywhereNode(text).find(b) }

func (n *anywhereNode) find(b []byte) (form []byte, index int) {
	if i := n.index(b); i >= 0 || bytes.IndexByte(b, '\\') < 0 {
		return b, i
	}

	plain, displayed := unescape(b)
	if i := n.index(plain); i >= 0 {
		return plain, i
	}
	return displayed, n.index(displayed)
}

func (n *anywhereNode) index(b []byte) int {
	if i := n.indexFold(b, n.lower); i >= 0 || len(n.compact) == len(n.lower) {
		return i
	}
	if bytes.Contains(b, []byte(" : ")) {
		if i := n.indexFold(b, n.spaced); i >= 0 {
			return i
		}
	}
	return n.indexFold(b, n.compact)
}

// unescape returns two forms of b. In plain, the JSON strings have no escapes. In displayed, they have only those that JSON requires,
// as in the console. b need not be JSON as a whole: it can be a log line that quotes some, or contain NaN.
func unescape(b []byte) (plain, displayed []byte) {
	plain, displayed = make([]byte, 0, len(b)), make([]byte, 0, len(b))
	var text []byte
	copied := 0 // the length of the prefix of b that is already in the results
	for s := (scanner{b: b}); s.i < len(b); {
		start := s.i
		if s.skipString() != nil {
			s.i = max(s.i, start+1)
			continue
		}
		if bytes.IndexByte(b[start:s.i], '\\') < 0 {
			continue
		}

		// Half of a surrogate pair is an error, but is replaced with U+FFFD, and the rest of the string is decoded.
		var err error
		text, err = jsontext.AppendUnquote(text[:0], b[start:s.i])
		if err == nil || jsontext.Value(b[start:s.i]).IsValid(jsontext.AllowInvalidUTF8(true)) {
			plain = append(plain, b[copied:start+1]...)
			plain = append(append(plain, text...), '"')
			displayed, _ = jsontext.AppendQuote(append(displayed, b[copied:start]...), text) // text is valid UTF-8
			copied = s.i
		}
	}
	return append(plain, b[copied:]...), append(displayed, b[copied:]...)
}

// indexFold returns the index of the first case-insensitive match of lower in b, or -1. An ASCII search does not copy b.
func (n *anywhereNode) indexFold(b []byte, lower string) int {
	if lower == "" || !n.ascii {
		return bytes.Index(bytes.ToLower(b), []byte(lower))
	}

	first := lower[0]
	upper := first
	if first >= 'a' && first <= 'z' {
		upper -= 'a' - 'A'
	}

	for i := 0; i+len(lower) <= len(b); i++ {
		if (b[i] == first || b[i] == upper) && foldEqual(b[i:i+len(lower)], lower) {
			return i
		}
	}
	return -1
}

// foldEqual reports whether b in lower case equals lower, an ASCII string of the same length.
func foldEqual(b []byte, lower string) bool {
	for i, c := range b {
		if c >= 'A' && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != lower[i] {
			return false
		}
	}
	return true
}
