package filter

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/brolga-io/brolga/internal/base/pattern"
)

// compareNode compares two operands. If an operand has several values, the condition holds if any of them matches.
type compareNode struct {
	a, b operand
	op   string
}

func (n compareNode) test(r *Record) (bool, error) {
	hit := false
	var innerErr error
	err := n.a.each(r, func(a value) bool {
		innerErr = n.b.each(r, func(b value) bool {
			hit = satisfies(n.op, a, b)
			return !hit
		})
		return !hit && innerErr == nil
	})

	switch {
	case err != nil:
		return false, err
	case innerErr != nil:
		return false, innerErr
	case n.op == "!=":
		return !hit, nil
	}
	return hit, nil
}

// satisfies reports whether two values satisfy an operator. For != it reports whether they are
// equal.
func satisfies(op string, a, b value) bool {
	if op == "==" || op == "!=" {
		return a.equal(b)
	}
	if a.isNull() || b.isNull() {
		return false
	}

	switch op {
	case "contains":
		return contains(a.text, b.text)
	case "startsWith":
		return strings.HasPrefix(a.text, b.text)
	case "endsWith":
		return strings.HasSuffix(a.text, b.text)
	}

	c, ok := a.compare(b)
	switch op {
	case "<":
		return ok && c < 0
	case "<=":
		return ok && c <= 0
	case ">":
		return ok && c > 0
	}
	return ok && c >= 0
}

// contains reports whether text contains part, either as it is or without the escapes of its JSON strings.
func contains(text, part string) bool {
	if found := strings.Contains(text, part); found || !strings.Contains(text, `\`) {
		return found
	}
	plain, _ := unescape([]byte(text))
	return strings.Contains(string(plain), part)
}

func (n compareNode) String() string {
	return "(" + n.a.String() + " " + n.op + " " + n.b.String() + ")"
}

// inNode matches if an operand equals any value in a list.
type inNode struct {
	a    operand
	list []operand
}

func (n inNode) test(r *Record) (bool, error) {
	for _, b := range n.list {
		if hit, err := (compareNode{n.a, b, "=="}).test(r); hit || err != nil {
			return hit, err
		}
	}
	return false, nil
}

func (n inNode) String() string {
	words := make([]string, len(n.list))
	for i, o := range n.list {
		words[i] = o.String()
	}
	return "(" + n.a.String() + " in [" + strings.Join(words, ", ") + "])"
}

// matchNode matches an operand against a regular expression.
type matchNode struct {
	a       operand
	re      *regexp.Regexp
	pattern *pattern.Pattern
}

var errRegexpCost = errors.New("the text is too long for this regular expression")

func (n matchNode) test(r *Record) (bool, error) {
	hit, steps := false, 0
	err := n.a.each(r, func(v value) bool {
		if steps += n.pattern.Steps(len(v.text)); steps > pattern.MaxSteps {
			return false
		}
		hit = !v.isNull() && n.re.MatchString(v.text)
		return !hit
	})
	if steps > pattern.MaxSteps {
		return false, errRegexpCost
	}
	return hit, err
}

func (n matchNode) String() string { return fmt.Sprintf("(%s matches %q)", n.a, n.re) }

// hasNode matches if a field exists, even if its JSON value is null.
type hasNode struct{ a operand }

func (n hasNode) test(r *Record) (bool, error) {
	hit := false
	err := n.a.each(r, func(v value) bool {
		hit = v.kind != missing
		return !hit
	})
	return hit, err
}

func (n hasNode) String() string { return "has(" + n.a.String() + ")" }

// truthNode matches if a field is true.
type truthNode struct{ a operand }

func (n truthNode) test(r *Record) (bool, error) {
	hit := false
	err := n.a.each(r, func(v value) bool {
		hit = (v.kind == boolean && v.bool) || (v.kind == textual && v.text == "true")
		return !hit
	})
	return hit, err
}

func (n truthNode) String() string { return n.a.String() }
