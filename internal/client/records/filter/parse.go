package filter

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/pattern"
)

// MaxBytes is the maximum length of an expression.
const MaxBytes = 4 << 10

// maxNesting is the maximum nesting depth of an expression.
const maxNesting = 50

// Compile compiles an expression. The error is an *Error.
func Compile(src string) (*Program, error) {
	p, err := newParser(src)
	if err != nil {
		return nil, err
	}

	root, err := p.or()
	if err != nil {
		return nil, err
	}

	if t := p.peek(); t.kind != tokEnd {
		return nil, p.errorAt(t, "Expected && (and), || (or) or the end of the expression.")
	}
	return &Program{root}, nil
}

// Field selects a part of a record for display, such as value.customer.id.
type Field struct{ of operand }

// CompileField compiles the name of a field. The error is an *Error.
func CompileField(src string) (Field, error) {
	p, err := newParser(src)
	if err != nil {
		return Field{}, err
	}

	of, err := p.operand()
	if err != nil {
		return Field{}, err
	}

	if t := p.peek(); t.kind != tokEnd {
		return Field{}, p.errorAt(t, "Unexpected text after the field name.")
	}
	return Field{of}, nil
}

// Text returns the field's value in a record, or the first value if there are several. ok is false if the field is
// missing.
func (f Field) Text(r *Record) (text string, ok bool) {
	err := f.of.each(r, func(v value) bool {
		text, ok = v.text, v.kind != missing
		if v.kind == null {
			text = "null"
		}
		return false
	})
	return text, ok && err == nil
}

func newParser(src string) (*parser, error) {
	if len(src) > MaxBytes {
		return nil, &Error{0, 1, fmt.Sprintf("The expression is longer than %d bytes.", MaxBytes)}
	}
	tokens, err := lex(src)
	if err != nil {
		return nil, err
	}

	p := &parser{patterns: maxPatternCost, tokens: tokens}
	if p.is(tokEnd, "") {
		return nil, &Error{0, 0, "The expression is empty."}
	}
	return p, nil
}

// parser is a recursive descent parser. Its methods or, and, not and condition parse the levels of precedence, from lowest to highest.
type parser struct {
	patterns pattern.Budget // what is left for further regular expressions
	tokens   []token
	i        int
	depth    int
}

func (p *parser) peek() token { return p.tokens[p.i] }

// next consumes a token. It does not advance beyond tokEnd.
func (p *parser) next() token {
	t := p.tokens[p.i]
	if t.kind != tokEnd {
		p.i++
	}
	return t
}

// is reports whether the next token has a kind and one of the texts, without consuming it.
func (p *parser) is(kind tokenKind, texts ...string) bool {
	t := p.peek()
	return t.kind == kind && slices.Contains(texts, t.text)
}

func (p *parser) errorAt(t token, text string) error { return &Error{t.pos, max(1, t.len), text} }

func (p *parser) expect(sign string) error {
	if !p.is(tokSymbol, sign) {
		return p.errorAt(p.peek(), "Expected "+sign+" here.")
	}
	p.next()
	return nil
}

func (p *parser) or() (node, error) {
	if p.depth++; p.depth > maxNesting {
		return nil, p.errorAt(p.peek(), "The expression is nested too deeply.")
	}
	defer func() { p.depth-- }()

	a, err := p.and()
	for err == nil && (p.is(tokSymbol, "||") || p.is(tokName, "or")) {
		p.next()
		var b node
		if b, err = p.and(); err == nil {
			a = orNode{a, b}
		}
	}
	return a, err
}

func (p *parser) and() (node, error) {
	a, err := p.not()
	for err == nil && (p.is(tokSymbol, "&&") || p.is(tokName, "and")) {
		p.next()
		var b node
		if b, err = p.not(); err == nil {
			a = andNode{a, b}
		}
	}
	return a, err
}

func (p *parser) not() (node, error) {
	negations := 0
	for p.is(tokSymbol, "!") || p.is(tokName, "not") {
		p.next()
		negations++
	}

	a, err := p.condition()
	if negations%2 == 1 {
		a = notNode{a}
	}
	return a, err
}

var operators = []string{"==", "!=", "<", "<=", ">", ">="}
var wordOperators = []string{"contains", "startsWith", "endsWith"}

func (p *parser) condition() (node, error) {
	if p.is(tokSymbol, "(") {
		p.next()
		a, err := p.or()
		if err != nil {
			return nil, err
		}
		return a, p.expect(")")
	}

	if p.is(tokName, "has") {
		p.next()
		a, err := p.argument()
		return hasNode{a}, err
	}

	first := p.peek()
	a, err := p.operand()
	if err != nil {
		return nil, err
	}

	switch op := p.peek(); {
	case p.is(tokSymbol, operators...) || p.is(tokName, wordOperators...):
		p.next()
		return p.comparison(a, op.text)
	case p.is(tokName, "in"):
		p.next()
		return p.list(a)
	case p.is(tokName, "matches"):
		p.next()
		return p.regularExpression(a)
	}

	// An operand without an operator is a search if it is a string, and otherwise tests for true.
	switch first.kind {
	case tokText:
		return Anywhere(first.text).root, nil
	case tokNumber:
		return nil, p.errorAt(first, "A number is not a condition. Compare it with a field.")
	}
	if f, ok := a.(field); ok && len(f.path) == 0 && f.header == "" {
		return nil, p.errorAt(first, first.text+" is not a condition. Compare it with a value, for example "+first.text+` == "…".`)
	}
	return truthNode{a}, nil
}

func (p *parser) comparison(a operand, op string) (node, error) {
	at := p.peek()
	b, err := p.operand()
	if err != nil {
		return nil, err
	}
	if hasWildcard(a) && hasWildcard(b) {
		return nil, p.errorAt(at, "Only one side of a comparison can use [*].")
	}

	// The timestamp field can be on either side.
	if a, err = p.parseTime(a, b, at); err != nil {
		return nil, err
	}
	b, err = p.parseTime(b, a, at)
	return compareNode{a, b, op}, err
}

// hasWildcard reports whether an operand has several values. Comparing two such operands would be
// too expensive.
func hasWildcard(o operand) bool {
	switch o := o.(type) {
	case field:
		return slices.ContainsFunc(o.path, func(s step) bool { return s.name == "" && s.index == anyIndex })
	case sizeOf:
		return hasWildcard(o.of)
	case lowerOf:
		return hasWildcard(o.of)
	}
	return false
}

// parseTime converts o to a timestamp if it is a string literal that is compared with the timestamp field.
func (p *parser) parseTime(o, with operand, at token) (operand, error) {
	c, isText := o.(constant)
	f, isField := with.(field)
	if !isText || c.kind != textual || !isField || f.name != "timestamp" {
		return o, nil
	}

	for _, layout := range []string{
		time.RFC3339Nano, "2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006-01-02T15:04", "2006-01-02 15:04", "2006-01-02",
	} {
		if t, err := time.ParseInLocation(layout, c.text, time.UTC); err == nil {
			c.value = value{kind: numeric, num: number{whole: t.UnixMilli()}}
			return c, nil
		}
	}

	if _, ok := parseNumber([]byte(c.text)); ok {
		return o, nil
	}
	return nil, p.errorAt(at, "Invalid time. Use the form 2026-11-23T10:00:00Z or milliseconds since 1970.")
}

func (p *parser) list(a operand) (node, error) {
	if err := p.expect("["); err != nil {
		return nil, err
	}

	n := inNode{a: a}
	for {
		at := p.peek()
		b, err := p.operand()
		if err != nil {
			return nil, err
		}
		if _, ok := b.(constant); !ok {
			return nil, p.errorAt(at, "A list can contain only strings and numbers.")
		}

		if b, err = p.parseTime(b, a, at); err != nil {
			return nil, err
		}

		n.list = append(n.list, b)
		if !p.is(tokSymbol, ",") {
			return n, p.expect("]")
		}
		p.next()
	}
}

func (p *parser) regularExpression(a operand) (node, error) {
	t := p.next()
	if t.kind != tokText {
		return nil, p.errorAt(t, "Expected a quoted regular expression after matches.")
	}

	parsed, err := p.patterns.Parse(t.text)
	if errors.Is(err, pattern.ErrTooLarge) {
		return nil, p.errorAt(t, "The regular expression is too large. Use smaller repetition counts.")
	}

	var re *regexp.Regexp
	if err == nil {
		re, err = parsed.Compile()
	}
	if err != nil {
		return nil, p.errorAt(t, "Invalid regular expression: "+strings.TrimPrefix(err.Error(), "error parsing regexp: ")+".")
	}
	return matchNode{a, re, parsed}, nil
}

// maxPatternCost is the budget for all regular expressions of a filter.
const maxPatternCost = 5000

// argument parses the parenthesized argument of a function.
func (p *parser) argument() (operand, error) {
	if p.depth++; p.depth > maxNesting {
		return nil, p.errorAt(p.peek(), "The expression is nested too deeply.")
	}
	defer func() { p.depth-- }()

	if err := p.expect("("); err != nil {
		return nil, err
	}
	a, err := p.operand()
	if err != nil {
		return nil, err
	}
	return a, p.expect(")")
}

func (p *parser) operand() (operand, error) {
	t := p.next()
	switch t.kind {
	case tokEnd:
		return nil, p.errorAt(t, "Unexpected end of expression.")
	case tokText:
		return constant{value{kind: textual, text: t.text}, strconv.Quote(t.text)}, nil
	case tokNumber:
		n, _ := parseNumber([]byte(t.text)) // lexNumber has validated it
		return constant{value{kind: numeric, num: n, text: t.text}, t.text}, nil
	case tokSymbol:
		return nil, p.errorAt(t, t.text+" is not allowed here.")
	}

	switch t.text {
	case "true", "false":
		return constant{value{kind: boolean, bool: t.text == "true", text: t.text}, t.text}, nil
	case "null":
		return constant{value{kind: null}, t.text}, nil
	case "size":
		a, err := p.argument()
		return sizeOf{a}, err
	case "lower":
		a, err := p.argument()
		return lowerOf{a}, err
	case "partition", "offset", "timestamp", "topic":
		return field{name: t.text}, nil
	case "key", "value", "headers", "header":
		return p.path(t)
	}
	return nil, p.errorAt(t,
		fmt.Sprintf("Unknown field %q. The fields are key, value, headers, partition, offset, timestamp and topic. Strings must be "+
			"quoted.", t.text))
}

// path parses the steps after key, value or headers.
func (p *parser) path(t token) (operand, error) {
	f := field{name: t.text}
	for p.is(tokSymbol, ".", "[") {
		s, err := p.step()
		if err != nil {
			return nil, err
		}
		f.path = append(f.path, s)
	}

	if t.text == "key" || t.text == "value" {
		return f, nil
	}
	if len(f.path) == 0 || f.path[0].name == "" {
		return nil, p.errorAt(t, `Specify a header name, as in headers.trace or headers["x-trace"].`)
	}
	return field{name: "headers", header: f.path[0].name, path: f.path[1:]}, nil
}

// step parses .name, ["name"], [0] or [*].
func (p *parser) step() (step, error) {
	if p.next().text == "." {
		t := p.next()
		if t.kind != tokName {
			return step{}, p.errorAt(t, `Expected a name after the dot. Use brackets and quotes for other names, as in ["a b"].`)
		}
		return step{name: t.text}, nil
	}

	t := p.next()
	s := step{name: t.text}
	switch t.kind {
	case tokText:
		if t.text == "" {
			return step{}, p.errorAt(t, "The name must not be empty.")
		}
	case tokNumber:
		n, err := strconv.Atoi(t.text)
		if err != nil || n < 0 {
			return step{}, p.errorAt(t, "An index must be a non-negative integer.")
		}
		s = step{index: n}
	case tokSymbol:
		if t.text != "*" {
			return step{}, p.errorAt(t, "Expected an index, * or a quoted name in the brackets.")
		}
		s = step{index: anyIndex}
	default:
		return step{}, p.errorAt(t, "Expected an index, * or a quoted name in the brackets.")
	}
	return s, p.expect("]")
}
