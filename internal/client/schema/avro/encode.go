package avro

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Encode converts JSON in either of Decode's notations to a binary record. Missing fields get their default values.
func (s *Schema) Encode(json []byte, _ []int) ([]byte, error) { return s.encode(json, false) }

// EncodePlain is like Encode, but rejects a decimal in quotes. In Avro's JSON encoding, "12.50" stands for five bytes, and so for a
// completely different number.
func (s *Schema) EncodePlain(json []byte) ([]byte, error) { return s.encode(json, true) }

func (s *Schema) encode(json []byte, plain bool) ([]byte, error) {
	v, err := jsontree.Parse(string(json))
	if err != nil {
		return nil, err
	}

	e := encoder{out: []byte{}, plain: plain}
	if err := e.value(s.root, v); err != nil {
		return nil, err
	}
	if s.root.kind == "bytes" { // see newInput
		_, n := binary.Varint(e.out)
		return e.out[n:], nil
	}
	return e.out, nil
}

// encoder converts JSON to Avro's binary encoding.
type encoder struct {
	out    []byte
	budget limit.Budget
	plain  bool // see EncodePlain
	strict bool // rejects 3.0 for an int or a long, which is how libraries that have only floating-point numbers write them
}

func (e *encoder) long(v int)     { e.out = binary.AppendVarint(e.out, int64(v)) }
func (e *encoder) bytes(s string) { e.out = append(binary.AppendVarint(e.out, int64(len(s))), s...) }

func mismatch(n *node, v *jsontree.Value) error {
	return fmt.Errorf("expected %s, found %s", n.label(), v.Describe())
}

// accepts reports whether n has values of the same JSON type as v.
func accepts(n *node, v *jsontree.Value) bool {
	switch n.kind {
	case "null":
		return v.Kind == jsontree.Null
	case "boolean":
		return v.Kind == jsontree.Bool
	case "int", "long":
		layout, _ := n.temporal()
		return v.Kind == jsontree.Number || (v.Kind == jsontree.String && layout != "")
	case "float", "double":
		return v.Kind == jsontree.Number || slices.Contains([]string{"NaN", "Infinity", "-Infinity"}, v.Str())
	case "bytes", "fixed":
		_, _, decimal := n.decimal()
		return v.Kind == jsontree.String || (v.Kind == jsontree.Number && decimal)
	case "string", "enum":
		return v.Kind == jsontree.String
	case "array":
		return v.Kind == jsontree.Array
	case "map", "record":
		return v.Kind == jsontree.Object
	}
	return true // a union leaves the decision to its branches
}

func (e *encoder) value(n *node, v *jsontree.Value) error {
	if !e.budget.Spend(len(v.Text)/64) || !e.budget.Enter() {
		return e.budget.Err()
	}
	defer e.budget.Leave()

	if len(e.out) > limit.RecordSize {
		return limit.Errorf("the record is larger than %d bytes", limit.RecordSize)
	}
	if !accepts(n, v) {
		return mismatch(n, v)
	}

	switch n.kind {
	case "union":
		return e.union(n, v)
	case "record":
		return e.record(n, v)
	case "array", "map":
		return e.collection(n, v)
	case "boolean":
		e.out = append(e.out, 0)
		if v.Text == "true" {
			e.out[len(e.out)-1] = 1
		}
	case "int", "long":
		return e.integer(n, v)
	case "float":
		f, err := strconv.ParseFloat(v.Text, 32)
		if err != nil {
			return mismatch(n, v)
		}
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(f)))
	case "double":
		f, err := strconv.ParseFloat(v.Text, 64)
		if err != nil {
			return mismatch(n, v)
		}
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(f))
	case "string":
		e.bytes(v.Text)
	case "enum":
		if n.index[v.Text] == 0 {
			symbols := strings.Join(n.symbols[:min(len(n.symbols), 20)], ", ")
			e.budget.Spend(len(symbols) / 64)
			return fmt.Errorf("%s is not a symbol of the enum %s (%s)", v.Describe(), n.name, limit.Abbreviate(symbols))
		}
		e.long(n.index[v.Text] - 1)
	case "bytes", "fixed":
		return e.binary(n, v)
	}
	return nil
}

// integer encodes an int or a long, which is given as a number, or as a string if it is a date or a time.
func (e *encoder) integer(n *node, v *jsontree.Value) error {
	number, err := strconv.ParseInt(v.Text, 10, 64)
	ok := err == nil
	if !ok && !e.strict && v.Kind == jsontree.Number && e.budget.Spend(10) {
		// The number may still be an integer, such as 3.0 or 1e3.
		exact, _ := new(big.Rat).SetString(v.Text) // jsontree has limited the digits and the exponent
		number, ok = exact.Num().Int64(), exact.IsInt() && exact.Num().IsInt64()
	}

	if v.Kind == jsontree.String {
		layout, unit := n.temporal()
		if number, ok = parseTemporal(v.Text, layout, unit); !ok {
			return fmt.Errorf("expected a number or a %s such as %s, found %s", n.logicalType(), exampleTime().Format(layout), v.Describe())
		}
	}

	if !ok || (n.kind == "int" && number != int64(int32(number))) {
		return mismatch(n, v)
	}
	e.out = binary.AppendVarint(e.out, number)
	return nil
}

// binary encodes a bytes or fixed value, which is given as a UUID, a decimal number, or a string with one character per byte.
func (e *encoder) binary(n *node, v *jsontree.Value) error {
	_, _, decimal := n.decimal()
	hasNumber := utf8.RuneCountInString(v.Text) <= maxDecimalSize // see formatLogical
	if decimal && e.plain && v.Kind == jsontree.String && hasNumber {
		return fmt.Errorf("expected a decimal, found %s; write the number without quotes", v.Describe())
	}

	var b []byte
	if uuid, ok := parseUUID(v.Text); ok && n.binaryUUID() {
		b = uuid
	} else if v.Kind == jsontree.Number {
		var err error
		e.budget.Spend(10)
		if b, err = parseDecimal(n, v); err != nil {
			return err
		}
	} else {
		for _, r := range v.Text {
			if r > 0xff {
				return fmt.Errorf("%s cannot contain %q; write each byte as a character from U+0000 to U+00FF", n.label(), r)
			}
			b = append(b, byte(r))
		}
	}

	if n.kind == "bytes" {
		e.long(len(b))
	} else if len(b) != n.size {
		return fmt.Errorf("expected %d bytes for %s, found %d", n.size, n.name, len(b))
	}
	e.out = append(e.out, b...)
	return nil
}

// collection encodes an array or a map as one block of items, and the empty block that ends it.
func (e *encoder) collection(n *node, v *jsontree.Value) error {
	if len(v.Items) > 0 {
		e.long(len(v.Items))
	}
	for i, item := range v.Items {
		if n.kind == "map" {
			e.budget.Spend(len(v.Keys[i]) / 64)
			e.bytes(v.Keys[i])
		}
		if err := e.value(n.element, item); err != nil {
			if n.kind == "map" {
				return limit.InField(v.Keys[i], err)
			}
			return limit.InItem(i, err)
		}
	}
	e.long(0)
	return nil
}

func (e *encoder) record(n *node, v *jsontree.Value) error {
	if !e.budget.Spend(len(v.Keys)) {
		return e.budget.Err()
	}

	for _, key := range v.Keys {
		if n.index[key] == 0 {
			return limit.InField(key, fmt.Errorf("the record %s has no such field", n.name))
		}
	}

	for _, f := range n.fields {
		item := v.Get(f.name)
		if item == nil {
			item = f.fallback
		}
		if item == nil {
			return limit.InField(f.name, errors.New("it is missing and has no default value"))
		}
		plain := e.plain
		e.plain = plain && item != f.fallback // a default is always in Avro's encoding
		err := e.value(f.typ, item)
		e.plain = plain
		if err != nil {
			return limit.InField(f.name, err)
		}
	}
	return nil
}

// union takes 3.0 for an integer only if no branch can hold v as it is written.
func (e *encoder) union(n *node, v *jsontree.Value) error {
	wasStrict := e.strict
	e.strict = true
	err := e.branch(n, v)
	e.strict = wasStrict
	if err == nil || wasStrict || errors.Is(err, limit.ErrExceeded) {
		return err
	}
	return e.branch(n, v)
}

// branch encodes v as a tagged union if it looks like one, and otherwise as the first branch that can hold it. If none
// can, it returns the error of the first plausible branch.
func (e *encoder) branch(n *node, v *jsontree.Value) error {
	if !e.budget.Spend(len(n.branches) / 2) {
		return e.budget.Err()
	}

	var first error
	start := len(e.out)
	// try appends v as branch i, or leaves e.out as it was. An exceeded limit takes precedence over the errors of earlier branches.
	try := func(i int, v *jsontree.Value) bool {
		e.long(i)
		err := e.value(n.branches[i], v)
		if err != nil {
			e.out = e.out[:start]
			e.budget.Spend(10)
			if first == nil || (errors.Is(err, limit.ErrExceeded) && !errors.Is(first, limit.ErrExceeded)) {
				first = err
			}
		}
		return err == nil
	}

	for i, branch := range n.branches {
		_, short := splitName(branch.label())
		if len(v.Keys) == 1 && (v.Keys[0] == branch.label() || v.Keys[0] == short) && try(i, v.Items[0]) {
			return nil
		}
	}

	// Floating-point branches come last because they round.
	for _, kinds := range [][]string{nil, {"double"}, {"float"}} {
		for i, branch := range n.branches {
			rounds := branch.kind == "double" || branch.kind == "float"
			if ((kinds == nil && !rounds) || slices.Contains(kinds, branch.kind)) && e.budget.Err() == nil && accepts(branch, v) && try(i, v) {
				return nil
			}
		}
	}

	if err := cmp.Or(e.budget.Err(), first); err != nil {
		return err
	}
	var labels []string
	for _, branch := range n.branches[:min(len(n.branches), 10)] {
		labels = append(labels, branch.label())
	}
	return fmt.Errorf("expected one of [%s], found %s", limit.Abbreviate(strings.Join(labels, ", ")), v.Describe())
}
