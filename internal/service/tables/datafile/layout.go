package datafile

import (
	"math"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// node is a field of the table with its place in a file.
type node struct {
	iceberg.Field
	position int // among the fields of its parent in the table's schema
	children []node
	// first and end delimit the file's columns that are at or below the node.
	first, end int
	parquet    parquet.Node
}

// newNode lays out a field from the column first on. ok is false for a type that only another engine can have added. No record has
// a value for it, and a column that a file lacks is read as null.
func newNode(field iceberg.Field, first int) (n node, ok bool) {
	n = node{Field: field, first: first, end: first}
	for i, part := range field.Type.Fields {
		if child, ok := newNode(part, n.end); ok {
			child.position = i
			n.children = append(n.children, child)
			n.end = child.end
		}
	}

	switch kind := field.Type.Kind; {
	case kind == column.Struct && len(n.children) > 0:
		n.parquet = newGroup(n.children)
	case kind == column.List && len(n.children) == 1:
		n.parquet = parquet.List(n.children[0].parquet)
	case kind == column.Map && len(n.children) == 2:
		n.parquet = parquet.Map(n.children[0].parquet, n.children[1].parquet)
	default:
		n.parquet = primitive(field.Type)
		n.end++
	}
	if n.parquet == nil {
		return n, false
	}

	n.parquet = parquet.FieldID(parquet.Optional(n.parquet), field.ID)
	return n, true
}

// group is a parquet.Group that keeps the order of its fields instead of sorting them.
type group struct {
	parquet.Group
	fields []parquet.Field
}

func newGroup(children []node) *group {
	g := &group{Group: parquet.Group{}}
	for _, child := range children {
		g.Group[child.Name] = child.parquet
		g.fields = append(g.fields, parquet.Group{child.Name: child.parquet}.Fields()...)
	}
	return g
}

func (g *group) Fields() []parquet.Field { return g.fields }

// unannotated omits the logical type that the library gives to every integer. With it, Spark's vectorized reader fails on an int
// whose column has since become a long.
type unannotated struct{ parquet.Type }

func (unannotated) LogicalType() *format.LogicalType { return nil }

// The most digits of a decimal that is stored as an integer.
const int32Digits, int64Digits = 9, 18

// primitive returns the Parquet type that appendix A of Iceberg's specification requires, or nil.
func primitive(t iceberg.Type) parquet.Node {
	switch t.Kind {
	case column.Boolean:
		return parquet.Leaf(parquet.BooleanType)
	case column.Int:
		return parquet.Leaf(unannotated{parquet.Int32Type})
	case column.Long:
		return parquet.Leaf(parquet.Int64Type)
	case column.Float:
		return parquet.Leaf(parquet.FloatType)
	case column.Double:
		return parquet.Leaf(parquet.DoubleType)
	case column.Date:
		return parquet.Date()
	case column.Timestamp, column.TimestampTZ:
		return parquet.TimestampAdjusted(parquet.Microsecond, t.Kind == column.TimestampTZ)
	case column.String:
		return parquet.String()
	case column.Binary:
		return parquet.Leaf(parquet.ByteArrayType)
	case column.Decimal:
		physical := parquet.FixedLenByteArrayType(decimalBytes(t.Precision))
		if t.Precision <= int32Digits {
			physical = parquet.Int32Type
		} else if t.Precision <= int64Digits {
			physical = parquet.Int64Type
		}
		return parquet.Decimal(t.Scale, t.Precision, physical)
	}
	return nil
}

// decimalBytes returns the fewest bytes that hold a number of digits and a sign.
func decimalBytes(precision int) int {
	return int(math.Ceil((float64(precision)*math.Ln10/math.Ln2 + 1) / 8))
}

// convert returns a value that is not null in the physical type of its column.
func convert(t *iceberg.Type, v *column.Value) parquet.Value {
	switch t.Kind {
	case column.Boolean:
		return parquet.BooleanValue(v.Int != 0)
	case column.Int, column.Date:
		return parquet.Int32Value(int32(v.Int))
	case column.Long, column.Timestamp, column.TimestampTZ:
		return parquet.Int64Value(v.Int)
	case column.Float:
		return parquet.FloatValue(float32(v.Float))
	case column.Double:
		return parquet.DoubleValue(v.Float)
	case column.Decimal:
		return convertDecimal(t.Precision, v.Bytes)
	}
	return parquet.ByteArrayValue(v.Bytes)
}

// convertDecimal converts a big-endian two's complement number to the physical type for a precision.
func convertDecimal(precision int, unscaled []byte) parquet.Value {
	sign := int8(unscaled[0]) >> 7 // 0 or -1, with which the number is extended
	if precision > int64Digits {
		size := decimalBytes(precision)
		extended := append(slices.Repeat([]byte{byte(sign)}, size), unscaled...)
		return parquet.FixedLenByteArrayValue(extended[len(extended)-size:])
	}

	n := int64(sign)
	for _, b := range unscaled {
		n = n<<8 | int64(b)
	}
	if precision > int32Digits {
		return parquet.Int64Value(n)
	}
	return parquet.Int32Value(int32(n))
}
