package avro

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

type rowColumn = rows.Column[*rowInput]

// rowInput is the record that the columns read from, in the order of the schema.
type rowInput struct {
	decoder
	key []byte // of the map entry that is being read
}

// Rows returns a decoder that converts records to rows.
func (s *Schema) Rows([]int) (*column.Decoder, error) {
	b := new(rows.Builder)
	root, err := columnOf(b, s.root, nil)
	if err != nil {
		return nil, err
	}

	read := root.Read
	root.Read = func(in *rowInput) (column.Value, error) {
		if s.root.kind == "union" {
			ahead := in.input // a copy, because the column reads the branch again
			if branch, err := ahead.branch(s.root); err == nil {
				b.Type = branch.label()
			}
		}

		v, err := read(in)
		if err != nil {
			return v, err
		}
		return v, in.end()
	}

	return rows.Decoder(b, root, func(payload []byte) (*rowInput, error) {
		return &rowInput{decoder: decoder{input: newInput(s.root, payload), plain: true, exact: true, row: b}}, nil
	})
}

// onlyBranch returns the branch of a union that is not null, or nil unless there is exactly one.
func (n *node) onlyBranch() *node {
	switch {
	case len(n.branches) == 1, len(n.branches) == 2 && n.branches[1].kind == "null":
		return n.branches[0]
	case len(n.branches) == 2 && n.branches[0].kind == "null":
		return n.branches[1]
	}
	return nil
}

// columnOf returns the column for a type. A union, record, array or map that cannot have columns of its own becomes JSON.
func columnOf(row *rows.Builder, typ *node, path rows.Path) (rowColumn, error) {
	switch {
	case typ.onlyBranch() != nil:
		return optionalColumn(row, typ, path)
	case len(typ.fields) > 0 && path.Admits(typ):
		return recordColumn(row, typ, append(path, typ))
	case typ.element != nil && path.Admits(typ):
		element, err := columnOf(row, typ.element, append(path, typ))
		if typ.kind == "map" {
			return mapColumn(row, typ, element), err
		}
		return rows.List(element, func(in *rowInput) (column.Value, error) {
			start := row.Start()
			err := in.each(typ, func([]byte) error { return element.Add(row, in) })
			return row.Finish(start), err
		}), err
	case slices.Contains([]string{"union", "record", "array", "map"}, typ.kind):
		return rows.Primitive(column.JSON, func(in *rowInput) (column.Value, error) {
			in.out, in.reserved, in.replaced = nil, 0, false
			if err := in.value(typ); err != nil {
				return column.Value{}, err
			}
			if in.replaced {
				return column.Value{}, rows.ErrUTF8
			}
			return rows.JSON(in.out)
		}), nil
	}
	return logicalColumn(typ, scalarColumn(typ)), nil
}

// optionalColumn returns the column of a union's only branch besides null.
func optionalColumn(b *rows.Builder, union *node, path rows.Path) (rowColumn, error) {
	only := union.onlyBranch()
	c, err := columnOf(b, only, path)
	read := c.Read
	c.Read = func(in *rowInput) (column.Value, error) {
		// The result is null for the other branch, and an error if there is no valid one.
		if branch, err := in.branch(union); branch != only {
			return column.Value{}, err
		}
		return read(in)
	}
	return c, err
}

func recordColumn(b *rows.Builder, n *node, path rows.Path) (rowColumn, error) {
	var names []string
	for _, f := range n.fields {
		names = append(names, f.name)
	}
	c, err := rows.Struct(b, names,
		func(i int) (rowColumn, error) { return columnOf(b, n.fields[i].typ, path) },
		func(in *rowInput, _ int) *rowInput { return in })
	return c.Connect(n.name), err
}

// seenKeyBytes estimates an entry in the set of a map's keys.
const seenKeyBytes = 48

var errRepeatedKey = rows.Unfit(errors.New("the map has this key twice"))

func mapColumn(row *rows.Builder, typ *node, value rowColumn) rowColumn {
	key := rows.Primitive(column.String, func(in *rowInput) (column.Value, error) { return rows.Text(in.key) })
	return rows.Map(key, value, func(in *rowInput) (column.Value, error) {
		start := row.Start()
		seen := map[string]bool{}
		// A repeated key makes the map null, but its entries must still be read to reach the next value.
		var repeated error
		err := in.each(typ, func(name []byte) error {
			if seen[string(name)] {
				repeated = limit.InField(string(name), errRepeatedKey)
			}
			seen[string(name)] = true
			in.key = name
			if err := cmp.Or(row.Reserve(seenKeyBytes), key.Add(row, in)); err != nil {
				return err
			}
			return value.Add(row, in)
		})
		return row.Finish(start), cmp.Or(err, repeated)
	})
}

func scalarColumn(typ *node) rowColumn {
	kind := column.Kind(typ.kind) // the other types have the same names
	switch typ.kind {
	case "null", "enum":
		kind = column.String
	case "bytes", "fixed":
		kind = column.Binary
	}
	return rows.Primitive(kind, func(in *rowInput) (column.Value, error) {
		number, b, err := in.scalar(typ)
		if err != nil {
			return column.Value{}, err
		}
		switch typ.kind {
		case "null":
			return column.Value{}, nil
		case "boolean":
			return rows.Bool(b[0] == 1), nil
		case "int", "long":
			return rows.Int(number), nil
		case "float":
			return rows.Float(float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))), nil
		case "double":
			return rows.Float(math.Float64frombits(binary.LittleEndian.Uint64(b))), nil
		case "enum":
			return rows.Bytes([]byte(typ.symbols[number])), nil
		case "string":
			return rows.Text(b)
		}
		return rows.Bytes(b), nil
	})
}

// logicalColumn applies the logical type of typ, or else its Kafka Connect name, to the column of its underlying type.
func logicalColumn(typ *node, underlying rowColumn) rowColumn {
	name := typ.source.Get("connect.name").Str()
	precision, scale, isDecimal := typ.decimal()
	decimal := rows.Decimal{Precision: precision, Scale: scale}
	if !isDecimal && name == rows.ConnectDecimal && underlying.Type.Kind == column.Binary {
		decimal, isDecimal = rows.ConnectParameters(typ.source.Get("connect.parameters"))
	}
	switch layout, unit := typ.temporal(); {
	case isDecimal:
		return underlying.Convert(decimal.Type(), func(v column.Value) (column.Value, error) {
			return decimal.FromBytes(v.Bytes, int64(decimal.Scale))
		})
	case typ.binaryUUID():
		return underlying.Convert(column.Type{Kind: column.String}, func(v column.Value) (column.Value, error) {
			return rows.Bytes([]byte(formatUUID(v.Bytes))), nil
		})
	case layout == time.DateOnly:
		return underlying.Date()
	case layout == timeLayout:
		return underlying.Time(unit)
	case layout == localLayout:
		return underlying.Timestamp(column.Timestamp, unit)
	case layout == time.RFC3339Nano:
		return underlying.Timestamp(column.TimestampTZ, unit)
	}
	return underlying.Connect(name)
}
