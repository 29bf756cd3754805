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
	"github.com/brolga-io/brolga/internal/client/schema/rows"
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

	e := encoder{out: make([]byte, 0, len(json)), plain: plain}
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

	inDefault bool  // a default is always in Avro's encoding, and belongs to the first branch that can hold it
	guessed   *node // the branch of the union that ended last, or nil if a tag named it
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
		return v.Kind == jsontree.Object || (v.Kind == jsontree.Number && n.variableScale())
	}
	return true // a union leaves the decision to its branches
}

func (e *encoder) value(typ *node, value *jsontree.Value) error {
	if !e.budget.Spend(len(value.Text)/64) || !e.budget.Enter() {
		return e.budget.Err()
	}
	defer e.budget.Leave()

	if len(e.out) > limit.RecordSize {
		return limit.Errorf("the record is larger than %d bytes", limit.RecordSize)
	}
	if !accepts(typ, value) {
		return mismatch(typ, value)
	}

	switch typ.kind {
	case "union":
		return e.union(typ, value)
	case "record":
		if value.Kind == jsontree.Object {
			return e.record(typ, value)
		}
		e.variableDecimal(value.Text)
	case "array", "map":
		return e.collection(typ, value)
	case "boolean":
		e.out = append(e.out, 0)
		if value.Text == "true" {
			e.out[len(e.out)-1] = 1
		}
	case "int", "long":
		return e.integer(typ, value)
	case "float":
		f, err := strconv.ParseFloat(value.Text, 32)
		if err != nil {
			return mismatch(typ, value)
		}
		e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(f)))
	case "double":
		f, err := strconv.ParseFloat(value.Text, 64)
		if err != nil {
			return mismatch(typ, value)
		}
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(f))
	case "string":
		e.bytes(value.Text)
	case "enum":
		if typ.index[value.Text] == 0 {
			symbols := strings.Join(typ.symbols[:min(len(typ.symbols), 20)], ", ")
			e.budget.Spend(len(symbols) / 64)
			return fmt.Errorf("%s is not a symbol of the enum %s (%s)", value.Describe(), typ.name, limit.Abbreviate(symbols))
		}
		e.long(typ.index[value.Text] - 1)
	case "bytes", "fixed":
		return e.binary(typ, value)
	}
	return nil
}

// integer encodes an int or a long, which is given as a number, or as a string if it is a date or a time.
func (e *encoder) integer(typ *node, value *jsontree.Value) error {
	number, err := strconv.ParseInt(value.Text, 10, 64)
	ok := err == nil
	if !ok && !e.strict && value.Kind == jsontree.Number && e.budget.Spend(10) {
		// The number may still be an integer, such as 3.0 or 1e3.
		exact, _ := new(big.Rat).SetString(value.Text) // jsontree has limited the digits and the exponent
		number, ok = exact.Num().Int64(), exact.IsInt() && exact.Num().IsInt64()
	}

	if value.Kind == jsontree.String {
		layout, unit := typ.temporal()
		if number, ok = parseTemporal(value.Text, layout, unit); !ok {
			return fmt.Errorf("expected a number or a %s such as %s, found %s", typ.logicalType(), exampleTime().Format(layout), value.Describe())
		}
	}

	if !ok || (typ.kind == "int" && number != int64(int32(number))) {
		return mismatch(typ, value)
	}
	e.out = binary.AppendVarint(e.out, number)
	return nil
}

// binary encodes a bytes or fixed value, which is given as a UUID, a decimal number, or a string with one character per byte.
func (e *encoder) binary(typ *node, value *jsontree.Value) error {
	_, _, decimal := typ.decimal()
	hasNumber := utf8.RuneCountInString(value.Text) <= maxDecimalSize // see formatLogical
	if decimal && e.plain && !e.inDefault && value.Kind == jsontree.String && hasNumber {
		return fmt.Errorf("expected a decimal, found %s; write the number without quotes", value.Describe())
	}

	var b []byte
	if uuid, ok := parseUUID(value.Text); ok && typ.binaryUUID() {
		b = uuid
	} else if value.Kind == jsontree.Number {
		var err error
		e.budget.Spend(10)
		if b, err = parseDecimal(typ, value); err != nil {
			return err
		}
	} else {
		for _, r := range value.Text {
			if r > 0xff {
				return fmt.Errorf("%s cannot contain %q; write each byte as a character from U+0000 to U+00FF", typ.label(), r)
			}
			b = append(b, byte(r))
		}
	}

	if typ.kind == "bytes" {
		e.long(len(b))
	} else if len(b) != typ.size {
		return fmt.Errorf("expected %d bytes for %s, found %d", typ.size, typ.name, len(b))
	}
	e.out = append(e.out, b...)
	return nil
}

// collection encodes an array or a map as one block of items, and the empty block that ends it.
func (e *encoder) collection(typ *node, value *jsontree.Value) error {
	if len(value.Items) > 0 {
		e.long(len(value.Items))
	}
	for i, item := range value.Items {
		if typ.kind == "map" {
			e.budget.Spend(len(value.Keys[i]) / 64)
			e.bytes(value.Keys[i])
		}
		if err := e.value(typ.element, item); err != nil {
			if typ.kind == "map" {
				return limit.InField(value.Keys[i], err)
			}
			return limit.InItem(i, err)
		}
	}
	e.long(0)
	return nil
}

// variableDecimal encodes a number as Debezium's record of a scale and an unscaled value. Trailing zeros count for the scale.
func (e *encoder) variableDecimal(number string) {
	e.budget.Spend(10)
	digits, exponent, _ := strings.Cut(strings.ToLower(number), "e")
	_, fraction, _ := strings.Cut(digits, ".")
	shift, _ := strconv.Atoi(exponent) // optional, and limited by jsontree like the digits
	unscaled, _ := rows.Decimal{Precision: limit.NumberLength, Scale: len(fraction)}.Unscaled(digits, 0)
	e.long(len(fraction) - shift)
	e.bytes(string(unscaled))
}

func (e *encoder) record(record *node, object *jsontree.Value) error {
	if !e.budget.Spend(len(object.Keys)) {
		return e.budget.Err()
	}

	for _, key := range object.Keys {
		if record.index[key] == 0 {
			return limit.InField(key, fmt.Errorf("the record %s has no such field", record.name))
		}
	}

	for _, f := range record.fields {
		item := object.Get(f.name)
		if item == nil {
			item = f.defaultValue
		}
		if item == nil {
			return limit.InField(f.name, errors.New("it is missing and has no default value"))
		}
		inDefault := e.inDefault
		e.inDefault = inDefault || item == f.defaultValue
		err := e.value(f.typ, item)
		e.inDefault = inDefault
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

// refuseRivals fails the encoding if v fits another record besides chosen. It stops the budget, because an enclosing union would
// take an ordinary error as a reason to choose another branch.
func (e *encoder) refuseRivals(chosen *node, later []*node, v *jsontree.Value) {
	if chosen.kind != "record" || e.inDefault {
		return
	}

	end := len(e.out)
	for _, rival := range later {
		if rival.kind == "record" && e.value(rival, v) == nil {
			e.budget.Stop(fmt.Errorf("the value fits both %s and %s; name its type, as in {%[1]q:...}", chosen.name, rival.name))
		}
		e.out = e.out[:end]
	}
}

// branch encodes v as a tagged union if it looks like one, and otherwise as the first branch that can hold it. If none
// can, it returns the error of the first plausible branch.
func (e *encoder) branch(union *node, v *jsontree.Value) error {
	if !e.budget.Spend(len(union.branches) / 2) {
		return e.budget.Err()
	}

	var firstErr error
	start := len(e.out)
	// try appends v as branch i, or leaves e.out as it was. An exceeded limit takes precedence over the errors of earlier branches.
	try := func(i int, v *jsontree.Value) bool {
		e.long(i)
		err := e.value(union.branches[i], v)
		if err != nil {
			e.out = e.out[:start]
			e.budget.Spend(10)
			if firstErr == nil || (errors.Is(err, limit.ErrExceeded) && !errors.Is(firstErr, limit.ErrExceeded)) {
				firstErr = err
			}
		}
		return err == nil
	}

	if len(v.Keys) == 1 {
		if i := union.branchNamed(v.Keys[0]); i >= 0 && try(i, v.Items[0]) {
			e.guessed = nil
			return nil
		}
	}

	// Floating-point branches come last because they round.
	for _, pass := range []string{"exact", "double", "float"} {
		for i, branch := range union.branches {
			rounds := branch.kind == "double" || branch.kind == "float"
			inPass := branch.kind == pass || (pass == "exact" && !rounds)
			if inPass && e.budget.Err() == nil && accepts(branch, v) && try(i, v) {
				e.refuseRivals(branch, union.branches[i+1:], v)
				e.guessed = branch
				return e.budget.Err()
			}
		}
	}

	if err := cmp.Or(e.budget.Err(), firstErr); err != nil {
		return err
	}
	var labels []string
	for _, branch := range union.branches[:min(len(union.branches), 10)] {
		labels = append(labels, branch.label())
	}
	return fmt.Errorf("expected one of [%s], found %s", limit.Abbreviate(strings.Join(labels, ", ")), v.Describe())
}
