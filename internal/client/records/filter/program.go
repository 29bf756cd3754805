package filter

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// Record is the input of a filter. A nil key, value or header value is Kafka's null.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Timestamp  int64 // milliseconds
	Key, Value []byte
	Headers    []Header
	// KeyUndecoded and ValueUndecoded make Match fail with ErrUndecoded if the result depends on that part.
	KeyUndecoded, ValueUndecoded bool
	// HeadersIncomplete does the same if the result depends on a header that is not in Headers.
	HeadersIncomplete bool
}

// ErrUndecoded means that a record might or might not match if it could be decoded.
var ErrUndecoded = errors.New("the record could not be decoded")

// IsUndecided reports whether an error of Match means that the record might match.
func IsUndecided(err error) bool {
	return errors.Is(err, ErrUndecoded) || errors.Is(err, errRegexpCost)
}

// Header is a record header.
type Header struct {
	Name  string
	Value []byte
}

// Program is a compiled expression.
type Program struct{ root node }

// Match reports whether a record matches. It returns an error if the expression cannot be evaluated, for example
// because a path refers to a value that is not JSON.
func (p *Program) Match(r *Record) (bool, error) { return p.root.test(r) }

// String returns the parsed expression in fully parenthesized form.
func (p *Program) String() string { return p.root.String() }

// node is a condition.
type node interface {
	test(r *Record) (bool, error)
	String() string
}

type (
	orNode  struct{ a, b node }
	andNode struct{ a, b node }
	notNode struct{ a node }
)

// test matches if either side does, even if the other one fails.
func (n orNode) test(r *Record) (bool, error) {
	left, leftErr := n.a.test(r)
	if leftErr == nil && left {
		return true, nil
	}
	right, rightErr := n.b.test(r)
	if rightErr == nil && right {
		return true, nil
	}

	// Neither side matches. An error that means that the record might match takes precedence over one that does not.
	if errors.Is(leftErr, ErrUndecoded) || (leftErr != nil && !IsUndecided(rightErr)) {
		return false, leftErr
	}
	return false, rightErr
}

func (n orNode) String() string { return "(" + n.a.String() + " || " + n.b.String() + ")" }

func (n andNode) test(r *Record) (bool, error) {
	left, leftErr := n.a.test(r)
	// If the left side is undecided, the right side can still rule out a match.
	if IsUndecided(leftErr) {
		if right, rightErr := n.b.test(r); rightErr == nil && !right {
			return false, nil
		}
	}
	if leftErr != nil || !left {
		return false, leftErr
	}
	return n.b.test(r)
}

func (n andNode) String() string { return "(" + n.a.String() + " && " + n.b.String() + ")" }

func (n notNode) test(r *Record) (bool, error) {
	a, err := n.a.test(r)
	return !a && err == nil, err
}

func (n notNode) String() string { return "!" + n.a.String() }

// anywhereNode searches the key, value and headers for a string.
type anywhereNode struct {
	text, lower string
	binary      []byte // the bytes that text denotes if it has the form "00 ff"
}

// Anywhere returns a program that searches the key, value and headers for text, ignoring case.
// A text of space-separated hex bytes also matches those bytes in binary data, which is displayed in hex.
func Anywhere(text string) *Program {
	n := anywhereNode{text: text, lower: strings.ToLower(text)}
	if pairs := strings.Fields(text); len(pairs) > 1 {
		if b, err := hex.DecodeString(strings.Join(pairs, "")); err == nil && len(b) == len(pairs) {
			n.binary = b
		}
	}
	return &Program{n}
}

func (n anywhereNode) occursIn(b []byte) bool {
	return containsFold(b, n.lower) || (n.binary != nil && bytes.Contains(b, n.binary) && !serde.IsText(b))
}

// And returns a program that matches if both a and b match. A nil program matches everything.
func And(a, b *Program) *Program {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return &Program{andNode{a.root, b.root}}
}

func (n anywhereNode) test(r *Record) (bool, error) {
	if n.occursIn(r.Key) || n.occursIn(r.Value) {
		return true, nil
	}
	for _, h := range r.Headers {
		if containsFold([]byte(h.Name), n.lower) || n.occursIn(h.Value) {
			return true, nil
		}
	}
	if r.KeyUndecoded || r.ValueUndecoded || r.HeadersIncomplete {
		return false, ErrUndecoded
	}
	return false, nil
}

func (n anywhereNode) String() string { return fmt.Sprintf("anywhere contains %q", n.text) }

func containsFold(b []byte, lower string) bool { return IndexFold(b, lower) >= 0 }

// IndexFold returns the index of the first case-insensitive match of lower in b, or -1. lower must be in lower case. An
// ASCII search does not copy b. For other text the index is approximate, because case conversion can change the length.
func IndexFold(b []byte, lower string) int {
	if len(lower) == 0 {
		return 0
	}

	ascii := true
	for _, c := range []byte(lower) {
		ascii = ascii && c < 0x80
	}
	if !ascii {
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
