package filter

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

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

	p := &parser{patternBudget: maxPatternCost, tokens: tokens}
	if p.is(tokEnd, "") {
		return nil, &Error{0, 0, "The expression is empty."}
	}
	return p, nil
}

// parser is a recursive descent parser. Its methods or, and, not and condition parse the levels of precedence, from lowest to highest.
type parser struct {
	patternBudget pattern.Budget // what is left for further regular expressions
	tokens        []token
	i             int
	depth         int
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

func (p *parser) expect(symbol string) error {
	if !p.is(tokSymbol, symbol) {
		return p.errorAt(p.peek(), "Expected "+symbol+" here.")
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
	left, err := p.operand()
	if err != nil {
		return nil, err
	}

	switch op := p.peek(); {
	case p.is(tokSymbol, operators...) || p.is(tokName, wordOperators...):
		p.next()
		return p.comparison(left, op.text)
	case p.is(tokName, "in"):
		p.next()
		return p.list(left)
	case p.is(tokName, "matches"):
		p.next()
		return p.regularExpression(left)
	}

	// An operand without an operator is a search if it is a string. Others test for true, except for the mistakes rejected here.
	switch first.kind {
	case tokString:
		return Anywhere(first.text).root, nil
	case tokNumber:
		return nil, p.errorAt(first, "A number is not a condition. Compare it with a field.")
	}
	if f, ok := left.(field); ok && len(f.path) == 0 && f.header == "" {
		return nil, p.errorAt(first, first.text+" is not a condition. Compare it with a value, for example "+first.text+` == "…".`)
	}
	return truthNode{left}, nil
}

func (p *parser) comparison(left operand, op string) (node, error) {
	at := p.peek()
	right, err := p.operand()
	if err != nil {
		return nil, err
	}
	if hasWildcard(left) && hasWildcard(right) {
		return nil, p.errorAt(at, "Only one side of a comparison can use [*].")
	}

	// The timestamp field can be on either side.
	if left, err = p.parseTime(left, right, at); err != nil {
		return nil, err
	}
	right, err = p.parseTime(right, left, at)
	return compareNode{left, right, op}, err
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

// parseTime converts candidate to a timestamp if it is a string literal that is compared with the timestamp field.
func (p *parser) parseTime(candidate, with operand, at token) (operand, error) {
	literal, isLiteral := candidate.(constant)
	f, isField := with.(field)
	if !isLiteral || literal.kind != textual || !isField || f.name != "timestamp" {
		return candidate, nil
	}

	if t, ok := asTime(&literal.value); ok && t.Year() > 0 {
		if t.Nanosecond()%1e6 == 0 { // a finer time is parsed again for each record
			literal.value = value{kind: numeric, num: number{whole: t.UnixMilli()}}
		}
		return literal, nil
	}

	if _, ok := parseNumber([]byte(literal.text)); ok {
		return candidate, nil
	}
	return nil, p.errorAt(at, "Invalid time. Use the form 2026-11-23T10:00:00Z or milliseconds since 1970.")
}

func (p *parser) list(left operand) (node, error) {
	if err := p.expect("["); err != nil {
		return nil, err
	}

	in := inNode{a: left}
	for {
		at := p.peek()
		item, err := p.operand()
		if err != nil {
			return nil, err
		}
		if _, ok := item.(constant); !ok {
			return nil, p.errorAt(at, "A list can contain only strings and numbers.")
		}

		if item, err = p.parseTime(item, left, at); err != nil {
			return nil, err
		}

		in.list = append(in.list, item)
		if !p.is(tokSymbol, ",") {
			return in, p.expect("]")
		}
		p.next()
	}
}

func (p *parser) regularExpression(left operand) (node, error) {
	tok := p.next()
	if tok.kind != tokString {
		return nil, p.errorAt(tok, "Expected a quoted regular expression after matches.")
	}

	parsed, err := p.patternBudget.Parse(tok.text)
	if errors.Is(err, pattern.ErrTooLarge) {
		return nil, p.errorAt(tok, "The regular expression is too large. Use smaller repetition counts.")
	}

	var re *regexp.Regexp
	if err == nil {
		re, err = parsed.Compile()
	}
	if err != nil {
		return nil, p.errorAt(tok, "Invalid regular expression: "+strings.TrimPrefix(err.Error(), "error parsing regexp: ")+".")
	}
	return matchNode{left, re, parsed}, nil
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
	tok := p.next()
	switch tok.kind {
	case tokEnd:
		return nil, p.errorAt(tok, "Unexpected end of expression.")
	case tokString:
		return constant{value{kind: textual, text: tok.text}, strconv.Quote(tok.text)}, nil
	case tokNumber:
		n, _ := parseNumber([]byte(tok.text)) // lexNumber has validated it
		return constant{value{kind: numeric, num: n, text: tok.text}, tok.text}, nil
	case tokSymbol:
		return nil, p.errorAt(tok, tok.text+" is not allowed here.")
	}

	switch tok.text {
	case "true", "false":
		return constant{value{kind: boolean, bool: tok.text == "true", text: tok.text}, tok.text}, nil
	case "null":
		return constant{value{kind: null}, tok.text}, nil
	case "size":
		a, err := p.argument()
		return sizeOf{a}, err
	case "lower":
		a, err := p.argument()
		return lowerOf{a}, err
	case "partition", "offset", "timestamp", "topic":
		return field{name: tok.text}, nil
	case "key", "value", "headers", "header":
		return p.path(tok)
	}
	return nil, p.errorAt(tok,
		fmt.Sprintf("Unknown field %q. The fields are key, value, headers, partition, offset, timestamp and topic. "+
			"Strings must be quoted.", tok.text))
}

// path parses the steps after key, value or headers.
func (p *parser) path(root token) (operand, error) {
	f := field{name: root.text}
	for p.is(tokSymbol, ".", "[") {
		s, err := p.step()
		if err != nil {
			return nil, err
		}
		f.path = append(f.path, s)
	}

	if root.text == "key" || root.text == "value" {
		return f, nil
	}
	if len(f.path) == 0 || f.path[0].name == "" {
		return nil, p.errorAt(root, `Specify a header name, as in headers.trace or headers["x-trace"].`)
	}
	return field{name: "headers", header: f.path[0].name, path: f.path[1:]}, nil
}

// step parses .name, ["name"], [0] or [*].
func (p *parser) step() (step, error) {
	if p.next().text == "." {
		tok := p.next()
		// A number could be meant as an index or as a name, and the wrong guess would silently find nothing.
		if tok.kind != tokName || isNumber([]byte(tok.text)) {
			return step{}, p.errorAt(tok, `Expected a name after the dot. Use brackets for an index or another name, as in [0] or ["a b"].`)
		}
		return step{name: tok.text}, nil
	}

	tok := p.next()
	parsed := step{name: tok.text}
	switch tok.kind {
	case tokString:
		if tok.text == "" {
			return step{}, p.errorAt(tok, "The name must not be empty.")
		}
	case tokNumber:
		n, err := strconv.Atoi(tok.text)
		if err != nil || n < 0 {
			return step{}, p.errorAt(tok, "An index must be a non-negative integer.")
		}
		parsed = step{index: n}
	case tokSymbol:
		if tok.text != "*" {
			return step{}, p.errorAt(tok, "Expected an index, * or a quoted name in the brackets.")
		}
		parsed = step{index: anyIndex}
	default:
		return step{}, p.errorAt(tok, "Expected an index, * or a quoted name in the brackets.")
	}
	return parsed, p.expect("]")
}
