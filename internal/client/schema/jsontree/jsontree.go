// Package jsontree parses JSON into a tree that keeps the order of object members and the text of numbers, and prints
// it as Java's Jackson library does. Canonical schemas depend on all three.
package jsontree

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Kind is the JSON type of a value.
type Kind uint8

// The JSON types.
const (
	Null Kind = iota + 1
	Bool
	Number
	String
	Array
	Object
	Invalid // see ParseExact
)

// Value is a JSON value. Methods accept a nil *Value, which stands for an absent member.
type Value struct {
	Kind  Kind
	Text  string         // the contents of a string, or the literal of another scalar
	Keys  []string       // the member names of an object
	Items []*Value       // the elements of an array, or the values that correspond to Keys
	index map[string]int // 1 + the position of each key; nil for a small object
}

// Parse parses one JSON value within the limits on depth, number of values and size of numbers. If an object repeats
// a name, the last value is used.
func Parse(text string) (*Value, error) { return parse(text, false) }

// ParseExact is like Parse, but what the tree cannot keep becomes an Invalid value, whose Text is the reason: the value of a repeated
// name, too large a number, a string with invalid UTF-8 or half of a surrogate pair, and an object with such a name.
func ParseExact(text string) (*Value, error) { return parse(text, true) }

func parse(text string, exact bool) (*Value, error) {
	if !exact && !utf8.ValidString(text) {
		return nil, errors.New("invalid JSON: the text is not UTF-8")
	}

	// Count the nesting first, because encoding/json reports its own depth limit as a syntax error.
	if err := checkDepth(text); err != nil {
		return nil, err
	}
	if data := []byte(text); !jsontext.Value(data).IsValid(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) {
		err := json.Unmarshal(data, new(json.RawMessage))
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, fmt.Errorf("invalid JSON at line %d: %w", 1+strings.Count(text[:syntax.Offset], "\n"), err)
		}
		return nil, fmt.Errorf("invalid JSON: %w", err)
	}

	p := parser{text: text, exact: exact}
	return p.value()
}

func checkDepth(text string) error {
	if strings.Count(text, "[")+strings.Count(text, "{") <= limit.Depth { // much faster than the loop
		return nil
	}

	for i, depth := 0, 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = closingQuote(text, i)
		case '[', '{':
			if depth++; depth > limit.Depth {
				return limit.Errorf("the JSON is nested more than %d levels deep", limit.Depth)
			}
		case ']', '}':
			depth--
		}
	}
	return nil
}

// Count returns an upper bound for the number of values below the root of a JSON text, and the number of members of its objects.
func Count(text string) (values, members int) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = closingQuote(text, i)
		case ',', '[', '{':
			values++
		case ':':
			members++
		}
	}
	return values, members
}

// closingQuote returns the position of the quote that ends the string at text[i], or len(text).
func closingQuote(text string, i int) int {
	for i++; i < len(text) && text[i] != '"'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return min(i, len(text))
}

// StripComments removes // and /* */ comments outside of strings. It keeps line numbers intact.
func StripComments(text string) string {
	var out strings.Builder
	start := 0
	for i := 0; i < len(text)-1; i++ {
		var length int
		switch {
		case text[i] == '"':
			i = closingQuote(text, i)
			continue
		case text[i:i+2] == "//":
			comment, _, _ := strings.Cut(text[i:], "\n")
			length = len(comment)
		case text[i:i+2] == "/*":
			// The length includes both delimiters. If the comment is not closed, the text is left for the parser to reject.
			if length = strings.Index(text[i+2:], "*/") + 4; length < 4 {
				return text
			}
		default:
			continue
		}
		out.WriteString(text[start:i] + " " + strings.Repeat("\n", strings.Count(text[i:i+length], "\n")))
		start = i + length
		i = start - 1
	}
	return out.String() + text[start:]
}

// These errors do not quote the input, so that all Invalid values of a tree share their texts.
var (
	errUTF8         = errors.New("the string is not valid UTF-8")
	errNumberLength = limit.Errorf("a number has more than %d digits", limit.NumberLength)
)

// parser reads text that is known to be valid JSON.
type parser struct {
	text   string
	pos    int
	values int
	exact  bool
}

// peek skips white space and separators and returns the next byte.
func (p *parser) peek() byte {
	for c := p.text[p.pos]; c <= ' ' || c == ',' || c == ':'; c = p.text[p.pos] {
		p.pos++
	}
	return p.text[p.pos]
}

// string reads the string at the current position. It fails only if p is exact.
func (p *parser) string() (string, error) {
	end := closingQuote(p.text, p.pos)
	quoted := p.text[p.pos : end+1]
	p.pos = end + 1
	if p.exact && !utf8.ValidString(quoted) {
		return "", errUTF8
	}
	if !strings.Contains(quoted, `\`) {
		return quoted[1 : len(quoted)-1], nil
	}

	// With an error, the result is complete, but has U+FFFD for half of a surrogate pair.
	contents, err := jsontext.AppendUnquote(make([]byte, 0, len(quoted)), quoted)
	if err != nil && p.exact {
		return "", errUTF8
	}
	return string(contents), nil
}

func (p *parser) value() (*Value, error) {
	if p.values++; p.values > limit.Values {
		return nil, limit.Errorf("the JSON has more than %d values", limit.Values)
	}
	switch first := p.peek(); first {
	case '"':
		text, err := p.string()
		return p.scalar(String, text, err)
	case '[', '{':
		return p.container(first == '{')
	}

	text := p.text[p.pos:]
	if end := strings.IndexAny(text, ",]} \t\r\n"); end >= 0 {
		text = text[:end]
	}
	p.pos += len(text)
	switch text {
	case "null":
		return &Value{Kind: Null, Text: text}, nil
	case "true", "false":
		return &Value{Kind: Bool, Text: text}, nil
	}
	return p.scalar(Number, text, CheckNumber(text))
}

// scalar returns a value of the given kind. If p is exact, it returns an Invalid value in place of err.
func (p *parser) scalar(kind Kind, text string, err error) (*Value, error) {
	if err != nil && p.exact {
		return &Value{Kind: Invalid, Text: err.Error()}, nil
	}
	return &Value{Kind: kind, Text: text}, err
}

func (p *parser) container(object bool) (*Value, error) {
	v := &Value{Kind: Array}
	add := p.item
	if object {
		v.Kind = Object
		add = p.member
	}
	for p.pos++; p.peek() != ']' && p.peek() != '}'; {
		if err := add(v); err != nil {
			return nil, err
		}
	}
	p.pos++
	return v, nil
}

func (p *parser) item(array *Value) error {
	item, err := p.value()
	array.Items = append(array.Items, item)
	return err
}

// ErrRepeatedName reports a member whose value depends on the parser.
var ErrRepeatedName = errors.New("the object has this name twice")

func (p *parser) member(object *Value) error {
	key, err := p.string()
	if err != nil { // only if exact is set
		object.Kind, object.Text = Invalid, "the object has a name that is not valid UTF-8"
	}

	item, err := p.value()
	if p.exact && object.Get(key) != nil {
		item = &Value{Kind: Invalid, Text: ErrRepeatedName.Error()}
	}
	object.Set(key, item)
	return err
}

// CheckNumber rejects a number whose digits or exponent would make exact arithmetic expensive.
func CheckNumber(text string) error {
	exponent := 0
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent, _ = strconv.Atoi(text[i+1:]) // saturates on overflow
	}
	if len(text) > limit.NumberLength || exponent > limit.NumberLength || exponent < -limit.NumberLength {
		return errNumberLength
	}
	return nil
}

// Is reports whether v is present and has the given kind.
func (v *Value) Is(kind Kind) bool { return v != nil && v.Kind == kind }

// Str returns the contents of a string, and "" for any other value.
func (v *Value) Str() string {
	if !v.Is(String) {
		return ""
	}
	return v.Text
}

// Elements returns the elements of an array, and nil for any other value.
func (v *Value) Elements() []*Value {
	if !v.Is(Array) {
		return nil
	}
	return v.Items
}

// Names returns the member names of an object, and nil for any other value.
func (v *Value) Names() []string {
	if v == nil {
		return nil
	}
	return v.Keys
}

// Get returns a member of an object, or nil.
func (v *Value) Get(key string) *Value {
	if i := v.find(key); i >= 0 {
		return v.Items[i]
	}
	return nil
}

// find returns the position of a member, or -1.
func (v *Value) find(key string) int {
	if v == nil || v.index == nil {
		return slices.Index(v.Names(), key)
	}
	return v.index[key] - 1
}

// maxUnindexedKeys is the number of members up to which an object is searched linearly.
const maxUnindexedKeys = 16

// Set adds or replaces a member of an object.
func (v *Value) Set(key string, item *Value) {
	if i := v.find(key); i >= 0 {
		v.Items[i] = item
		return
	}

	v.Keys, v.Items = append(v.Keys, key), append(v.Items, item)

	// A new index first has to catch up with the existing keys.
	if v.index == nil && len(v.Keys) > maxUnindexedKeys {
		v.index = map[string]int{}
	}
	for i := len(v.index); v.index != nil && i < len(v.Keys); i++ {
		v.index[v.Keys[i]] = i + 1
	}
}

// Describe names v in an error message.
func (v *Value) Describe() string {
	switch {
	case v == nil:
		return "nothing"
	case v.Kind == Array:
		return "an array"
	case v.Kind == Object:
		return "an object"
	case v.Kind == String:
		return strconv.Quote(limit.Truncate(v.Text, 40))
	}
	return limit.Truncate(v.Text, 40)
}
