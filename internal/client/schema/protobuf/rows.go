package protobuf

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

type rowColumn = rows.Column[protoreflect.Value]

// rowReader makes the columns of a message, and has the state that they share while they read a record.
type rowReader struct {
	row     *rows.Builder
	decoder decoder
}

// Rows returns a decoder that converts records of the message with the given index to rows.
func (s *Schema) Rows(index []int) (*column.Decoder, error) {
	descriptor, err := s.message(index)
	if err != nil {
		return nil, err
	}

	r := &rowReader{row: new(rows.Builder), decoder: decoder{scanner: scanner{budget: new(limit.Budget), types: s.types}}}
	root, err := r.message(descriptor, nil)
	if err != nil {
		return nil, err
	}
	return rows.Decoder(r.row, root, func(payload []byte) (protoreflect.Value, error) {
		r.decoder = decoder{scanner: scanner{budget: new(limit.Budget), types: s.types, row: r.row}}
		message, err := r.decoder.parse(descriptor, payload)
		return protoreflect.ValueOfMessage(message), cleanError(err)
	})
}

// message returns a struct column for m, or a JSON column if its fields cannot have columns.
func (r *rowReader) message(m protoreflect.MessageDescriptor, path rows.Path) (rowColumn, error) {
	fields := all(m.Fields())
	shapeless := m.FullName().Parent() == "google.protobuf" &&
		slices.Contains([]protoreflect.Name{"Any", "Struct", "Value", "ListValue"}, m.Name())
	// Only a whole message can become JSON, so there must be a level left for its lists and maps.
	tooDeep := len(path)+1 == column.MaxDepth &&
		slices.ContainsFunc(fields, func(f protoreflect.FieldDescriptor) bool { return f.Cardinality() == protoreflect.Repeated })
	if len(fields) == 0 || shapeless || tooDeep || !path.Admits(m.FullName()) {
		return rows.Primitive(column.JSON, r.readJSON), nil
	}

	var names []string
	for _, f := range fields {
		names = append(names, string(f.Name()))
	}
	return rows.Struct(r.row, names,
		func(i int) (rowColumn, error) { return r.field(fields[i], append(path, m.FullName())) },
		func(message protoreflect.Value, _ int) protoreflect.Value { return message })
}

// readJSON converts a message to JSON text, after reserving memory for the names in it.
func (r *rowReader) readJSON(v protoreflect.Value) (column.Value, error) {
	before := r.decoder.nameBytes
	if err := r.decoder.prepare(v.Message()); err != nil {
		return column.Value{}, cleanError(err)
	}
	if err := r.row.Reserve((r.decoder.nameBytes - before) * rows.JSONExpansion); err != nil {
		return column.Value{}, err
	}

	text, err := r.decoder.marshal(v.Message().Interface(), true)
	if errors.Is(err, limit.ErrExceeded) {
		return column.Value{}, err
	} else if err != nil {
		return column.Value{}, rows.Unfit(err)
	}
	return rows.JSON(text)
}

// field returns a column that reads a field from its message.
func (r *rowReader) field(field protoreflect.FieldDescriptor, path rows.Path) (col rowColumn, err error) {
	switch {
	case field.IsMap():
		col, err = r.single(field.MapValue(), append(path, field.FullName()))
		col = r.mapOf(scalarColumn(field.MapKey()), col)
	case field.IsList():
		col, err = r.single(field, append(path, field.FullName()))
		col = r.listOf(col)
	default:
		col, err = r.single(field, path)
	}

	// An absent field with a declared default has that value, unless it is in a oneof.
	nullable := field.HasPresence() && (!field.HasDefault() || realOneof(field) != nil)
	read := col.Read
	col.Read = func(v protoreflect.Value) (column.Value, error) {
		if nullable && !v.Message().Has(field) {
			return column.Value{}, nil
		}
		return read(v.Message().Get(field))
	}
	return col, err
}

func (r *rowReader) listOf(element rowColumn) rowColumn {
	return rows.List(element, func(v protoreflect.Value) (column.Value, error) {
		start := r.row.Start()
		for i := range v.List().Len() {
			if err := element.Add(r.row, v.List().Get(i)); err != nil {
				return column.Value{}, limit.InItem(i, err)
			}
		}
		return r.row.Finish(start), nil
	})
}

func (r *rowReader) mapOf(key, value rowColumn) rowColumn {
	return rows.Map(key, value, func(v protoreflect.Value) (column.Value, error) {
		var keys []protoreflect.MapKey
		for k := range v.Map().Range {
			keys = append(keys, k)
		}
		// The library's order is random, and some query engines compare maps in order.
		slices.SortFunc(keys, func(a, b protoreflect.MapKey) int { return strings.Compare(a.String(), b.String()) })

		start := r.row.Start()
		for _, k := range keys {
			err := key.Add(r.row, k.Value())
			if err == nil {
				err = value.Add(r.row, v.Map().Get(k))
			}
			if err != nil {
				return column.Value{}, limit.InField(k.String(), err)
			}
		}
		return r.row.Finish(start), nil
	})
}

// single returns the column for one value of a field. It checks the fields of a well-known type, because any schema can use its name.
func (r *rowReader) single(field protoreflect.FieldDescriptor, path rows.Path) (rowColumn, error) {
	if field.Message() == nil {
		return scalarColumn(field), nil
	}

	col, err := r.message(field.Message(), path)
	if err != nil {
		return col, err
	}

	switch name := field.Message().FullName(); {
	case field.Message().ParentFile().Path() == "google/protobuf/wrappers.proto" && col.Type.Kind == column.Struct,
		name == "google.type.Decimal" && col.Has("value string"):
		return col.Convert(col.Type.Fields[0].Type, func(v column.Value) (column.Value, error) { return v.Items[0], nil }), nil
	case name == "google.protobuf.Timestamp" && col.Has("seconds long", "nanos int"):
		return col.Convert(column.Type{Kind: column.TimestampTZ}, timestampValue), nil
	case name == "google.type.Date" && col.Has("year int", "month int", "day int"):
		return col.Convert(column.Type{Kind: column.Date}, dateValue), nil
	case name == "google.type.TimeOfDay" && col.Has("hours int", "minutes int", "seconds int", "nanos int"):
		return col.Convert(column.Type{Kind: column.Long}, nanosOfDay).Time(time.Nanosecond), nil
	case name == "confluent.type.Decimal" && col.Has("value binary", "precision long", "scale int"):
		decimal, err := r.declaredDecimal(field)
		return col.Convert(decimal.Type(), func(v column.Value) (column.Value, error) {
			unscaled := v.Items[0].Bytes
			if len(unscaled) == 0 { // the default value of the message
				unscaled = []byte{0}
			}
			return decimal.FromBytes(unscaled, v.Items[2].Int)
		}), err
	}
	return col, nil
}

// declaredDecimal returns the precision and scale in a field's confluent.field_meta option.
func (r *rowReader) declaredDecimal(f protoreflect.FieldDescriptor) (rows.Decimal, error) {
	data, err := proto.MarshalOptions{AllowPartial: true}.Marshal(f.Options())
	if err != nil {
		return rows.Decimal{}, cleanError(err)
	}
	options, err := r.decoder.parse(f.Options().ProtoReflect().Descriptor(), data)
	if err != nil {
		return rows.Decimal{}, cleanError(err)
	}

	parameters := map[string]string{}
	for option, meta := range options.Range {
		if option.FullName() != "confluent.field_meta" || option.Message() == nil || option.IsList() {
			continue
		}
		if params := option.Message().Fields().ByName("params"); params != nil && params.IsMap() {
			for key, value := range meta.Message().Get(params).Map().Range {
				parameters[key.String()] = value.String()
			}
		}
	}
	decimal, _ := rows.ParseDecimal(parameters["precision"], parameters["scale"]) // without valid parameters, the column is a string
	return decimal, nil
}

func timestampValue(v column.Value) (column.Value, error) {
	t := timestamppb.Timestamp{Seconds: v.Items[0].Int, Nanos: int32(v.Items[1].Int)}
	if !t.IsValid() {
		return v, fmt.Errorf("%d seconds and %d nanoseconds are out of range for a timestamp", t.Seconds, t.Nanos)
	}
	return rows.Instant(t.AsTime()), nil
}

func dateValue(v column.Value) (column.Value, error) {
	text := fmt.Appendf(nil, "%04d-%02d-%02d", v.Items[0].Int, v.Items[1].Int, v.Items[2].Int)
	if v.Items[0].Int == 0 {
		return v, fmt.Errorf("the date %s has no year", text)
	}
	return rows.ParseDate(rows.Bytes(text))
}

// nanosOfDay converts the hours, minutes, seconds and nanoseconds of a google.type.TimeOfDay.
func nanosOfDay(v column.Value) (column.Value, error) {
	var total int64
	for i, base := range []int64{25, 60, 60, 1e9} { // 24:00:00 is allowed
		part := v.Items[i].Int
		if part < 0 || part >= base {
			return v, fmt.Errorf("%d is out of range in a time of day", part)
		}
		total = total*base + part
	}
	return rows.Int(total), nil
}

func scalarColumn(field protoreflect.FieldDescriptor) rowColumn {
	signed := func(v protoreflect.Value) (column.Value, error) { return rows.Int(v.Int()), nil }
	unsigned := func(v protoreflect.Value) (column.Value, error) { return rows.Int(int64(v.Uint())), nil }
	floating := func(v protoreflect.Value) (column.Value, error) { return rows.Float(v.Float()), nil }
	switch field.Kind() {
	case protoreflect.BoolKind:
		return rows.Primitive(column.Boolean, func(v protoreflect.Value) (column.Value, error) { return rows.Bool(v.Bool()), nil })
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return rows.Primitive(column.Int, signed)
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return rows.Primitive(column.Long, signed)
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return rows.Primitive(column.Long, unsigned)
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		// A long cannot hold the upper half of the range. The leading zero byte keeps the decimal positive.
		return rows.Primitive(column.Long, unsigned).Convert(rows.Decimal{Precision: 20}.Type(), func(v column.Value) (column.Value, error) {
			return rows.Bytes(binary.BigEndian.AppendUint64([]byte{0}, uint64(v.Int))), nil
		})
	case protoreflect.FloatKind:
		return rows.Primitive(column.Float, floating)
	case protoreflect.DoubleKind:
		return rows.Primitive(column.Double, floating)
	case protoreflect.StringKind:
		return rows.Primitive(column.String, func(v protoreflect.Value) (column.Value, error) {
			if strings.HasPrefix(v.String(), jsontree.InvalidUTF8) {
				return column.Value{}, rows.ErrUTF8
			}
			return rows.Text([]byte(v.String()))
		})
	case protoreflect.EnumKind:
		return rows.Primitive(column.String, func(v protoreflect.Value) (column.Value, error) {
			if value := field.Enum().Values().ByNumber(v.Enum()); value != nil {
				return rows.Text([]byte(value.Name()))
			}
			return rows.Bytes(strconv.AppendInt(nil, int64(v.Enum()), 10)), nil
		})
	}
	return rows.Primitive(column.Binary, func(v protoreflect.Value) (column.Value, error) { return rows.Bytes(v.Bytes()), nil })
}
