package filter

import "errors"

// Record is the input of a filter. A nil key, value or header value is Kafka's null.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Timestamp  int64 // milliseconds
	Key, Value []byte
	Headers    []Header
	// Untagged has the JSON of "key" and "value" without the names of Avro's branches, if they have any. Paths are tried on it first.
	Untagged map[string][]byte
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
