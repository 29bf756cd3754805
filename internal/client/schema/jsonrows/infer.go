package jsonrows

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// maxMembers bounds the memory of an Object.
const maxMembers = 50_000

// ErrNotObject means that data is not exactly one JSON object.
var ErrNotObject = errors.New("not a JSON object")

// Object has the top-level members of a JSON object, in order. Names may repeat, and strings may have invalid UTF-8.
type Object []Member

// Member has the JSON texts of a name, including its quotes, and of a value.
type Member struct{ Name, Value []byte }

// trimStart removes white space, and the byte order mark that some .NET and Windows programs write.
func trimStart(data []byte) []byte {
	return bytes.TrimLeft(bytes.TrimPrefix(data, []byte("\uFEFF")), " \t\r\n")
}

// StartsObject reports whether data begins as a JSON object does.
func StartsObject(data []byte) bool { return bytes.HasPrefix(trimStart(data), []byte("{")) }

// IsNull reports whether data is the JSON value null.
func IsNull(data []byte) bool { return string(bytes.TrimRight(trimStart(data), " \t\r\n")) == "null" }

// Scan splits an object without building a tree. The result aliases data. The error is ErrNotObject or wraps limit.ErrExceeded.
func Scan(data []byte) (Object, error) {
	if !StartsObject(data) {
		return nil, ErrNotObject
	}
	if len(data) > limit.RecordSize {
		return nil, rows.ErrRecordSize
	}

	data = trimStart(data)
	// The decoder reads a bytes.Buffer without copying it.
	decoder := jsontext.NewDecoder(bytes.NewBuffer(slices.Clip(data)), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	next := func() ([]byte, error) {
		value, err := decoder.ReadValue()
		end := int(decoder.InputOffset())
		return data[end-len(value) : end], err
	}

	object := make(Object, 0, min(len(data)/12+1, 32)) // a guess that saves most reallocations
	_, err := decoder.ReadToken()                      // the opening brace
	for err == nil && decoder.PeekKind() != '}' {
		if len(object) == maxMembers {
			return nil, limit.Errorf("the object has more than %d members", maxMembers)
		}
		var m Member
		if m.Name, err = next(); err == nil {
			m.Value, err = next()
		}
		object = append(object, m)
	}

	if err != nil || string(bytes.Trim(data[decoder.InputOffset():], " \t\r\n")) != "}" {
		return nil, ErrNotObject
	}
	return object, nil
}

// Envelope returns the members schema and payload if there are no others, and otherwise nil.
func (o Object) Envelope() (schema, payload []byte) {
	if len(o) != 2 {
		return nil, nil
	}
	for i, m := range o {
		if other := o[1-i]; string(m.Name) == `"schema"` && string(other.Name) == `"payload"` {
			return m.Value, other.Value
		}
	}
	return nil, nil
}

// ambiguousNames returns the lower case of the names that the object has in several spellings, not counting nulls.
func (o Object) ambiguousNames() map[string]bool {
	ambiguous, spellings := map[string]bool{}, map[string][]byte{}
	for _, m := range o {
		if IsNull(m.Value) {
			continue
		}
		name, _ := unquote(m.Name) // Row reports an invalid name
		lower := strings.ToLower(string(name))
		if other := spellings[lower]; other != nil && !bytes.Equal(other, name) {
			ambiguous[lower] = true
		}
		spellings[lower] = name
	}
	return ambiguous
}

// maxExactInteger is the magnitude up to which a double holds every integer.
const maxExactInteger = 1 << 53

var (
	largeInteger = rows.Decimal{Precision: column.MaxPrecision}
	// inferredKinds has the kinds of columns that a member can get. A Decimal is a largeInteger.
	inferredKinds = []column.Kind{
		column.String, column.Double, column.Boolean, column.JSON, column.Decimal, column.Timestamp, column.TimestampTZ,
	}

	errNoRoom = errors.New("the table has no room for a column of this value's type")
)

// Inference converts objects without a schema to rows, with one field for each name and kind of their top-level members. A name
// without a field uses those of the first name that differs only in case, unless its object has several spellings of it. An Inference
// is not safe for concurrent use.
type Inference struct {
	// Fields grows as Row meets new names and kinds. Several fields may have the same name.
	Fields []column.Field
	// Room is the number of fields that Row may still add.
	Room int

	names  map[string][]int  // indexes of Fields
	first  map[string][]byte // by its lower case, the first of the names
	values []column.Value
	// ambiguous has the ambiguousNames of the current object, or is nil until they are needed.
	ambiguous map[string]bool
}

// NewInference starts with those of a table's fields that can hold inferred values.
func NewInference(existing []column.Field, room int) *Inference {
	in := &Inference{Room: room, names: map[string][]int{}, first: map[string][]byte{}}
	for _, f := range existing {
		usable := slices.Contains(inferredKinds, f.Type.Kind) && f.Type.Precision == inferredType(f.Type.Kind).Precision && f.Type.Scale == 0
		if usable && len(f.Name) <= column.MaxNameBytes && in.find(in.names[f.Name], f.Type.Kind) < 0 {
			in.addField(f.Name, f.Type.Kind)
		}
	}
	return in
}

func inferredType(kind column.Kind) column.Type {
	if kind == column.Decimal {
		return largeInteger.Type()
	}
	return column.Type{Kind: kind}
}

// find returns the position in fields, which has indexes of in.Fields, of the one with a kind, or -1.
func (in *Inference) find(fields []int, kind column.Kind) int {
	return slices.IndexFunc(fields, func(i int) bool { return in.Fields[i].Type.Kind == kind })
}

func (in *Inference) addField(name string, kind column.Kind) {
	if lower := strings.ToLower(name); in.first[lower] == nil {
		in.first[lower] = []byte(name)
	}
	in.names[name] = append(in.names[name], len(in.Fields))
	in.Fields = append(in.Fields, column.Field{Name: name, Type: inferredType(kind)})
	in.values = append(in.values, column.Value{})
}

// Row returns a row that is valid until the next call. It is partial if there was no room for a field.
func (in *Inference) Row(object Object) (row column.Row) {
	clear(in.values)
	var unfit []error
	in.ambiguous = nil
	for _, m := range object {
		if in.ambiguous != nil && IsNull(m.Value) {
			continue // its field may have the value of another spelling, so it must not count as a repeated name
		}

		name, err := unquote(m.Name)
		fields := in.names[string(name)]
		if fields == nil && m.Value[0] != 'n' { // a null needs no field
			name = in.sharedName(name, object)
			fields = in.names[string(name)]
		}

		if err == nil {
			err = in.set(name, fields, m.Value)
		}
		if errors.Is(err, errNoRoom) {
			row.Partial = true
			if fields == nil { // no column shows a null in its place
				continue
			}
		}
		if err != nil && len(unfit) < rows.MaxUnfit {
			unfit = append(unfit, limit.InField(string(name), err))
		}
	}
	row.Values, row.Unfit = in.values, errors.Join(unfit...)
	return row
}

// sharedName returns the name whose fields a member without any of its own uses, which may be its own.
func (in *Inference) sharedName(name []byte, object Object) []byte {
	lower := strings.ToLower(string(name))
	if in.first[lower] == nil {
		return name
	}

	if in.ambiguous == nil {
		in.ambiguous = object.ambiguousNames()
	}
	if in.ambiguous[lower] {
		return name
	}
	return in.first[lower]
}

// set stores the JSON text of a member in the one of its name's fields that has its kind, which it adds if necessary. If the error is
// errSurrogateReplaced, the value has been stored nevertheless.
func (in *Inference) set(name []byte, fields []int, text []byte) error {
	// The row was cleared, so a value is from an earlier member with the same name.
	for _, i := range fields {
		if in.values[i].Valid {
			in.values[i] = column.Value{}
			return jsontree.ErrRepeatedName
		}
	}

	preferDecimal := in.find(fields, column.Double) < 0 && in.find(fields, column.Decimal) >= 0
	kind, value, err := infer(text, preferDecimal)
	// A field that began as a string keeps its times there, so that free text and stored string columns do not split.
	if kind == column.String && in.find(fields, column.String) != 0 {
		kind, value = inferTime(value)
	}

	switch at := in.find(fields, kind); {
	case !value.Valid, err != nil && !errors.Is(err, errSurrogateReplaced):
		return err
	case at >= 0:
		in.values[fields[at]] = value
	case len(name) > column.MaxNameBytes:
		return fmt.Errorf("the name is longer than %d bytes", column.MaxNameBytes)
	case in.Room <= 0:
		return errNoRoom
	default:
		in.Room--
		in.addField(string(name), kind)
		in.values[len(in.values)-1] = value
	}
	return err
}

// infer converts the JSON text of a member.
func infer(text []byte, preferDecimal bool) (column.Kind, column.Value, error) {
	switch text[0] {
	case 'n':
		return "", column.Value{}, nil
	case 't', 'f':
		return column.Boolean, rows.Bool(text[0] == 't'), nil
	case '"':
		contents, err := unquote(text)
		return column.String, rows.Bytes(contents), err
	case '{', '[':
		value, err := inferNested(text)
		return column.JSON, value, err
	}
	return inferNumber(string(text), preferDecimal)
}

// inferNumber chooses a double unless that would round an integer. With preferDecimal, every integer that fits is a decimal.
func inferNumber(text string, preferDecimal bool) (column.Kind, column.Value, error) {
	double, err := parseFloat(text, 64)
	nonFinite := text[len(text)-1] > '9' // any other number ends with a digit
	if err != nil || nonFinite || (math.Abs(double.Float) < maxExactInteger && !preferDecimal) {
		return column.Double, double, err
	}

	if n, err := strconv.ParseInt(text, 10, 64); err == nil && (preferDecimal || n > maxExactInteger || n < -maxExactInteger) {
		return column.Decimal, rows.Bytes(binary.BigEndian.AppendUint64(nil, uint64(n))), nil
	} else if err == nil {
		return column.Double, double, nil
	}

	if err := jsontree.CheckNumber(text); err != nil {
		return "", column.Value{}, err
	}
	decimal, err := largeInteger.FromText(text)
	if !strings.ContainsAny(text, ".eE") {
		return column.Decimal, decimal, err
	}
	// A number such as 6.02e23 stays with the other doubles of its field, unless it is an integer that would lose a digit.
	if err == nil && (preferDecimal || exactNumber(text) != strconv.FormatFloat(double.Float, 'f', -1, 64)) {
		return column.Decimal, decimal, nil
	}
	return column.Double, double, nil
}

// unquote returns the contents of a JSON string, which may alias it.
func unquote(quoted []byte) ([]byte, error) {
	contents := quoted[1 : len(quoted)-1]
	if bytes.IndexByte(contents, '\\') < 0 && utf8.Valid(contents) {
		return contents, nil
	}
	unescaped, err := jsontext.AppendUnquote(make([]byte, 0, len(contents)), quoted)
	if err != nil { // that includes half of a surrogate pair
		return contents, rows.ErrUTF8
	}
	return unescaped, nil
}
