package avro

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

var errTruncated = errors.New("the record ends unexpectedly")

// input reads Avro's binary encoding.
type input struct {
	data   []byte
	budget limit.Budget
}

// newInput prepares a payload for reading. Confluent's serializers write a top-level bytes value without its length.
func newInput(root *node, payload []byte) input {
	if root.kind == "bytes" {
		payload = append(binary.AppendVarint(nil, int64(len(payload))), payload...)
	}
	return input{data: payload}
}

func (in *input) long() (int64, error) {
	v, n := binary.Varint(in.data)
	if n == 0 {
		return 0, errTruncated
	}
	if n < 0 {
		return 0, errors.New("invalid variable-length integer")
	}
	in.data = in.data[n:]
	return v, nil
}

func (in *input) take(n int64) ([]byte, error) {
	if n < 0 {
		return nil, fmt.Errorf("invalid length %d", n)
	}
	if n > int64(len(in.data)) {
		return nil, errTruncated
	}
	b := in.data[:n]
	in.data = in.data[n:]
	return b, nil
}

func (in *input) bytes() ([]byte, error) {
	n, err := in.long()
	if err != nil {
		return nil, err
	}
	return in.take(n)
}

// branch reads the index of a union's branch.
func (in *input) branch(union *node) (*node, error) {
	i, err := in.long()
	if err != nil {
		return nil, err
	}
	if i < 0 || i >= int64(len(union.branches)) {
		return nil, fmt.Errorf("invalid union branch %d", i)
	}
	return union.branches[i], nil
}

// scalar reads a value that contains no others: an int, long or enum as a number, and any other type as bytes.
func (in *input) scalar(typ *node) (number int64, b []byte, err error) {
	switch typ.kind {
	case "boolean":
		if b, err = in.take(1); err == nil && b[0] > 1 {
			err = fmt.Errorf("invalid boolean %d", b[0])
		}
	case "int", "long", "enum":
		number, err = in.long()
		overflows := typ.kind == "int" && number != int64(int32(number))
		noSuchSymbol := typ.kind == "enum" && (number < 0 || number >= int64(len(typ.symbols)))
		if err == nil && (overflows || noSuchSymbol) {
			err = fmt.Errorf("%d is out of range for %s", number, typ.label())
		}
	case "float":
		b, err = in.take(4)
	case "double":
		b, err = in.take(8)
	case "fixed":
		b, err = in.take(int64(typ.size))
	case "bytes", "string":
		b, err = in.bytes()
	}
	return number, b, err
}

// each calls read for every item of an array or map. read must charge the budget, because an item can occupy no bytes.
func (in *input) each(typ *node, read func(key []byte) error) error {
	for index := 0; ; {
		count, err := in.long()
		if err != nil || count == 0 {
			return err
		}

		if count < -limit.Steps || count > limit.Steps {
			return limit.Errorf("the %s has more than %d items", typ.kind, limit.Steps)
		}
		if count < 0 { // the size of the block in bytes follows
			count = -count
			if _, err := in.long(); err != nil {
				return err
			}
		}

		for ; count > 0; count, index = count-1, index+1 {
			if typ.kind == "array" {
				if err := read(nil); err != nil {
					return limit.InItem(index, err)
				}
				continue
			}
			key, err := in.bytes()
			if err != nil {
				return err
			}
			if err := read(key); err != nil {
				return limit.InField(string(key), err)
			}
		}
	}
}

// Decode converts a binary record to Avro's JSON encoding. If plain is set, a union has a tag only if EncodePlain needs one to
// find the branch, and decimals, UUIDs, dates and times are in their usual notation.
func (s *Schema) Decode(payload []byte, _ []int, plain bool) ([]byte, error) {
	return s.decode(&decoder{input: newInput(s.root, payload), plain: plain, readable: plain})
}

// DecodeSearchable returns the plain notation and, if that has tags, the same without them.
func (s *Schema) DecodeSearchable(payload []byte) (text, untagged []byte, err error) {
	d := &decoder{input: newInput(s.root, payload), plain: true, readable: true}
	if text, err = s.decode(d); err == nil && d.tagged {
		untagged, err = s.decode(&decoder{input: newInput(s.root, payload), plain: true, readable: true, untagged: true})
	}
	return text, untagged, err
}

// DecodeEditable returns Avro's JSON encoding, which names the branches of unions, but with decimals as numbers for EncodePlain.
func (s *Schema) DecodeEditable(payload []byte) ([]byte, error) {
	return s.decode(&decoder{input: newInput(s.root, payload), readable: true})
}

func (s *Schema) decode(d *decoder) ([]byte, error) {
	if err := d.value(s.root); err != nil {
		return nil, err
	}
	if err := d.end(); err != nil {
		return nil, err
	}
	return d.out, nil
}

// end checks that the whole payload has been read.
func (in *input) end() error {
	if len(in.data) > 0 {
		return fmt.Errorf("%d bytes follow the end of the record; it may have been written with another schema", len(in.data))
	}
	return nil
}

// decoder converts Avro's binary encoding to JSON.
type decoder struct {
	input
	tagger
	plain    bool // see Schema.Decode
	readable bool // all decimals are numbers, and invalid UTF-8 has a marker
	exact    bool // even if plain is set, a union of several types names its branch
	untagged bool // no union names its branch
	replaced bool // the record has invalid UTF-8
	out      []byte

	row      *rows.Builder // if set, accounts for the memory of out
	reserved int           // the length of out that row knows of
}

// value reads a value of the given type and appends it to d.out.
func (d *decoder) value(typ *node) error {
	if !d.budget.Enter() {
		return d.budget.Err()
	}
	defer d.budget.Leave()

	var err error
	switch typ.kind {
	case "union":
		err = d.union(typ)
	case "record":
		if d.readable && typ.variableScale() && d.variableDecimal() {
			break
		}
		d.out = append(d.out, '{')
		for _, f := range typ.fields {
			d.out = jsontree.AppendKey(d.out, f.name)
			if err := d.value(f.typ); err != nil {
				return limit.InField(f.name, err)
			}
		}
		d.out = append(d.out, '}')
	case "array":
		d.out = append(d.out, '[')
		err = d.each(typ, func([]byte) error {
			d.out = jsontree.Comma(d.out)
			return d.value(typ.element)
		})
		d.out = append(d.out, ']')
	case "map":
		d.out = append(d.out, '{')
		err = d.each(typ, func(key []byte) error {
			d.out = jsontree.AppendKey(d.out, string(d.checked(key)))
			return d.value(typ.element)
		})
		d.out = append(d.out, '}')
	default:
		err = d.leaf(typ)
	}

	if err == nil && len(d.out) > limit.RecordSize {
		return limit.Errorf("the record is larger than %d bytes as JSON", limit.RecordSize)
	}
	if err == nil && d.row != nil {
		// Names and nulls take no bytes of the payload, so its size does not bound the text. A buffer exists twice while it grows.
		err = d.row.Reserve(2 * (len(d.out) - d.reserved))
		d.reserved = len(d.out)
	}
	return err
}

func (d *decoder) union(n *node) error {
	branch, err := d.branch(n)
	if err != nil {
		return err
	}

	// Only an object with one member can be mistaken for a tag.
	unmistakable := d.plain && branch.kind != "map" && len(branch.fields) != 1
	if d.untagged || branch.kind == "null" || ((d.exact || unmistakable) && n.onlyBranch() != nil) {
		return d.value(branch)
	}

	if !d.plain || d.exact {
		d.out = jsontree.AppendKey(append(d.out, '{'), branch.label())
		err = d.value(branch)
		d.out = append(d.out, '}')
		return err
	}

	start := len(d.out)
	if err := d.value(branch); err != nil {
		return err
	}
	d.out = d.tag(d.out, start, n, branch)
	return nil
}

// variableDecimal converts Debezium's record to a number. If it is too long for one, it reads nothing and returns false.
func (d *decoder) variableDecimal() bool {
	ahead := d.input
	scale, err := ahead.long()
	unscaled, _ := ahead.bytes() // empty after an error
	if err != nil || len(unscaled) == 0 || len(unscaled) > maxDecimalSize || scale > maxScale || scale < -maxScale {
		return false
	}

	d.input = ahead
	d.out = append(d.out, rows.FormatDecimal(unscaled, int(scale))...)
	return true
}

// checked returns a string or the key of a map, or the marker that stands for it.
func (d *decoder) checked(b []byte) []byte {
	if !utf8.Valid(b) {
		d.replaced = true
		if d.readable {
			return []byte(jsontree.MarkInvalidUTF8(string(b)))
		}
	}
	return b
}

// leaf is value for a type that contains no others.
func (d *decoder) leaf(typ *node) error {
	number, b, err := d.scalar(typ)
	if err != nil {
		return err
	}

	if _, _, decimal := typ.decimal(); d.plain || (d.readable && decimal) {
		if text, ok := formatLogical(typ, number, b); ok {
			d.out = append(d.out, text...)
			return nil
		}
	}

	switch typ.kind {
	case "null":
		d.out = append(d.out, "null"...)
	case "boolean":
		d.out = strconv.AppendBool(d.out, b[0] == 1)
	case "int", "long":
		d.out = strconv.AppendInt(d.out, number, 10)
	case "enum":
		d.out = jsontree.AppendString(d.out, typ.symbols[number])
	case "float":
		d.out = append(d.out, jsontree.JavaFloat(float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), 32)...)
	case "double":
		d.out = append(d.out, jsontree.JavaFloat(math.Float64frombits(binary.LittleEndian.Uint64(b)), 64)...)
	case "string":
		d.out = jsontree.AppendString(d.out, string(d.checked(b)))
	default: // each byte becomes the code point with the same value
		text := make([]rune, len(b))
		for i, c := range b {
			text[i] = rune(c)
		}
		d.out = jsontree.AppendString(d.out, string(text))
	}
	return nil
}
