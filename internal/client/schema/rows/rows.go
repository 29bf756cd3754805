// Package rows has what the schema languages share when they convert records to rows: nesting, limits and logical types.
package rows

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// ErrUTF8 reports a string that no text column can hold.
var ErrUTF8 = Unfit(errors.New("the string is not valid UTF-8"))

// ErrRecordSize reports a payload that is too large to get columns.
var ErrRecordSize = limit.Errorf("the record is larger than %d bytes", limit.RecordSize)

// MaxUnfit is the number of values that column.Row.Unfit names.
const MaxUnfit = 10

type unfitError struct{ error }

// Unfit marks the error of a value that was read to its end, but that its column cannot hold. Only that value becomes null.
// If err is nil, so is the result.
func Unfit(err error) error {
	if err == nil {
		return nil
	}
	return unfitError{err}
}

// Column is a type with the function that reads its values from a source S, which depends on the schema language.
type Column[S any] struct {
	Type column.Type
	Read func(S) (column.Value, error)

	width int // the primitive columns in Type
}

// Primitive returns a column of a kind that has neither parameters nor fields.
func Primitive[S any](kind column.Kind, read func(S) (column.Value, error)) Column[S] {
	return Column[S]{Type: column.Type{Kind: kind}, Read: read, width: 1}
}

// List returns a column of lists.
func List[S any](element Column[S], read func(S) (column.Value, error)) Column[S] {
	return Column[S]{Type: column.ListOf(element.Type), Read: read, width: element.width}
}

// Map returns a column of maps. A map is null if one of its keys does not fit.
func Map[S any](key, value Column[S], read func(S) (column.Value, error)) Column[S] {
	return Column[S]{Type: column.MapOf(key.Type, value.Type), width: key.width + value.width, Read: func(source S) (column.Value, error) {
		v, err := read(source)
		for i := 0; i < len(v.Items); i += 2 {
			if !v.Items[i].Valid {
				return column.Value{}, err
			}
		}
		return v, err
	}}
}

// Struct returns a column of structs with at least one field. field makes the column of each, and member finds its source in
// that of the struct. Struct fails as soon as it has too many columns, which bounds the work for a schema that grows exponentially.
func Struct[S any](b *Builder, names []string, field func(i int) (Column[S], error), member func(source S, i int) S) (Column[S], error) {
	result := Column[S]{Type: column.Type{Kind: column.Struct}}
	var fields []Column[S]
	for i, name := range names {
		c, err := field(i)
		if err != nil {
			return result, err
		}
		if slices.Contains(names[:i], name) {
			return result, fmt.Errorf("the schema has two fields named %q", limit.Abbreviate(name))
		}
		if result.width += c.width; result.width > column.MaxColumns {
			return result, limit.Errorf("the schema needs more than %d columns", column.MaxColumns)
		}
		fields = append(fields, c)
		result.Type.Fields = append(result.Type.Fields, column.Field{Name: name, Type: c.Type})
	}

	result.Read = func(source S) (column.Value, error) {
		start := b.Start()
		for i := range fields {
			earlier := len(b.unfit)
			if err := fields[i].Add(b, member(source, i)); err != nil {
				return column.Value{}, limit.InField(names[i], err)
			}
			// The values that did not fit within this field get its name in their paths.
			for j := earlier; j < len(b.unfit); j++ {
				b.unfit[j] = limit.InField(names[i], b.unfit[j])
			}
		}
		return b.Finish(start), nil
	}
	return result, nil
}

// Path identifies the structs, lists and maps that enclose a type, from the root.
type Path []any

// Admits reports whether a nested type can have columns of its own, which it cannot if it is recursive or too deep.
func (p Path) Admits(typ any) bool { return len(p) < column.MaxDepth && !slices.Contains(p, typ) }

// Builder assembles one row at a time, within the limits on its values and bytes.
type Builder struct {
	// Partial says that the current record has data without a column.
	Partial bool
	// Type is the name of the current record's type, if the schema alone does not determine it.
	Type string

	unfit         []error
	pending       []column.Value // the items of the nested values that are not finished
	free          []column.Value // memory for the items of finished ones
	values, bytes int
	memory        int64 // the bytes that the record may still reserve
}

// Estimates of a decoder's memory.
const (
	valueBytes = 80 // a column.Value, and the spare capacity of its slice
	// JSONExpansion is the factor for bytes that may become JSON text: an escaped byte takes six, in a growing buffer.
	JSONExpansion = 12
)

// Reserve accounts for n bytes that the current record is about to need, or returns column.ErrMemory.
func (b *Builder) Reserve(n int) error {
	if b.memory -= int64(n); b.memory < 0 {
		return column.ErrMemory
	}
	return nil
}

// maxSpare is the number of values for which a Builder reserves or keeps memory.
const maxSpare = 1024

// Start begins a nested value, and returns the argument for Finish.
func (b *Builder) Start() int { return len(b.pending) }

// Add reads the next item of the nested value that was started last.
func (c *Column[S]) Add(b *Builder, source S) error {
	v, err := c.Read(source)
	if _, unfit := errors.AsType[unfitError](err); unfit {
		v = column.Value{}
		if len(b.unfit) < MaxUnfit {
			b.unfit = append(b.unfit, err)
		}
	} else if err != nil {
		return err
	}

	if len(v.Items) == 0 {
		b.values += c.width // a columnar file stores a null or empty value in every column under it
	} else {
		b.values++
	}
	b.bytes += len(v.Bytes)
	if b.values > limit.Values || b.bytes > limit.RecordSize {
		return limit.Errorf("the row has more than %d values or %d bytes", limit.Values, limit.RecordSize)
	}

	b.pending = append(b.pending, v)
	return b.Reserve(valueBytes + len(v.Bytes))
}

// Finish returns the nested value whose items were added since Start.
func (b *Builder) Finish(start int) column.Value {
	n := len(b.pending) - start
	if n > max(start, maxSpare) { // a long list keeps the memory that it has, because a copy would double it
		items := b.pending[start:]
		b.pending = slices.Clone(b.pending[:start])
		return column.Value{Valid: true, Items: items}
	}

	if n > len(b.free) {
		b.free = make([]column.Value, n)
	}
	items := b.free[:n:n]
	b.free = b.free[n:]
	copy(items, b.pending[start:])
	b.pending = slices.Delete(b.pending, start, len(b.pending))
	return column.Value{Valid: true, Items: items}
}

// release drops the references to a record, because a caller may keep many idle decoders.
func (b *Builder) release() {
	clear(b.pending)
	b.pending, b.free = b.pending[:0], nil
	if cap(b.pending) > maxSpare {
		b.pending = nil
	}
}

// Decoder returns the decoder for a schema's root. open makes the source for a payload.
func Decoder[S any](builder *Builder, root Column[S], open func(payload []byte) (S, error)) (*column.Decoder, error) {
	if root.Type.Kind != column.Struct {
		wrapper, err := Struct(builder, []string{"value"}, func(int) (Column[S], error) { return root, nil }, func(s S, _ int) S { return s })
		if err != nil {
			return nil, err
		}
		root = wrapper
	}

	decoder := &column.Decoder{Fields: root.Type.Fields, MaxMemory: math.MaxInt64}
	expands := slices.ContainsFunc(decoder.Fields, hasJSON)
	decoder.Decode = func(payload []byte) (column.Row, error) {
		if len(payload) > limit.RecordSize {
			return column.Row{}, ErrRecordSize
		}

		// A row that is no larger than the previous one needs only this allocation.
		*builder = Builder{pending: builder.pending, free: make([]column.Value, min(builder.values, maxSpare)), memory: decoder.MaxMemory}
		defer builder.release()
		if expands && builder.Reserve(len(payload)*JSONExpansion) != nil {
			return column.Row{}, column.ErrMemory
		}

		var row column.Value
		source, err := open(payload)
		if err == nil {
			row, err = root.Read(source)
		}
		if builder.memory < 0 { // however a schema language has reported that
			err = column.ErrMemory
		}
		if err != nil {
			return column.Row{}, err
		}

		// If the root is null, so is each column.
		if !row.Valid {
			row.Items = make([]column.Value, len(root.Type.Fields))
		}
		return column.Row{Values: row.Items, Type: builder.Type, Partial: builder.Partial, Unfit: errors.Join(builder.unfit...)}, nil
	}
	return decoder, nil
}

func hasJSON(f column.Field) bool {
	return f.Type.Kind == column.JSON || slices.ContainsFunc(f.Type.Fields, hasJSON)
}

// Int returns a value that is held as an integer.
func Int(n int64) column.Value { return column.Value{Valid: true, Int: n} }

// Bool returns a boolean value.
func Bool(b bool) column.Value {
	if b {
		return Int(1)
	}
	return Int(0)
}

// Float returns a floating-point value.
func Float(f float64) column.Value { return column.Value{Valid: true, Float: f} }

// Instant returns the value of a timestamp.
func Instant(t time.Time) column.Value {
	return column.Value{Valid: true, Int: t.UnixMicro(), Nanos: int16(t.Nanosecond() % 1000)}
}

// Bytes returns a value that is held as bytes.
func Bytes(b []byte) column.Value { return column.Value{Valid: true, Bytes: b} }

// Text returns a string value, or ErrUTF8.
func Text(b []byte) (column.Value, error) {
	if !utf8.Valid(b) {
		return column.Value{}, ErrUTF8
	}
	return Bytes(b), nil
}
