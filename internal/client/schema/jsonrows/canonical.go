package jsonrows

import (
	"encoding/base64"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// maxCanonicalBytes limits the names and values of a row for Canonical. A short record can repeat a long name many times.
const maxCanonicalBytes = 64 << 10

// Canonical returns a row as a JSON object with sorted names and exact numbers. It is the same for equal values, whatever their
// format, the order of their fields and the width of their types. The result is nil if the row has more than 64 KiB.
//
// Tables store this text and compare it with that of later rows, so its notation must never change.
func Canonical(fields []column.Field, values []column.Value) []byte {
	c := canonicalizer{room: maxCanonicalBytes}
	tree := c.tree(column.Type{Kind: column.Struct, Fields: fields}, column.Value{Valid: true, Items: values})
	if c.room < 0 {
		return nil
	}
	return jsontree.Style{Sorted: true, Number: exactNumber}.Append(nil, tree)
}

// canonicalizer converts values to JSON trees. room is the number of bytes left; once it is negative, there is no result.
type canonicalizer struct{ room int }

func (c *canonicalizer) tree(typ column.Type, value column.Value) *jsontree.Value {
	c.room -= 1 + len(value.Bytes)
	if c.room < 0 || !value.Valid {
		return &jsontree.Value{Kind: jsontree.Null, Text: "null"}
	}

	tree := &jsontree.Value{Kind: jsontree.Object}
	switch typ.Kind {
	case column.Struct:
		for i, f := range typ.Fields {
			c.room -= len(f.Name)
			tree.Set(f.Name, c.tree(f.Type, value.Items[i]))
		}
	case column.Map:
		for pair := range slices.Chunk(value.Items, 2) {
			tree.Set(c.tree(typ.Fields[0].Type, pair[0]).Text, c.tree(typ.Fields[1].Type, pair[1]))
		}
	case column.List:
		tree.Kind = jsontree.Array
		for _, item := range value.Items {
			tree.Items = append(tree.Items, c.tree(typ.Fields[0].Type, item))
		}
	case column.JSON:
		if parsed, err := jsontree.ParseExact(string(value.Bytes)); err == nil && checkValid(parsed) == nil {
			return parsed
		}
		c.room = -1 // there is no exact form, so the whole row has none
	default:
		tree.Kind, tree.Text = canonicalScalar(typ, value)
	}
	return tree
}

func canonicalScalar(typ column.Type, value column.Value) (jsontree.Kind, string) {
	instant := time.UnixMicro(value.Int).Add(time.Duration(value.Nanos)).UTC()
	switch typ.Kind {
	case column.Boolean:
		return jsontree.Bool, strconv.FormatBool(value.Int != 0)
	case column.Int, column.Long:
		return jsontree.Number, strconv.FormatInt(value.Int, 10)
	case column.Float, column.Double:
		return canonicalFloat(value)
	case column.Decimal:
		return jsontree.Number, rows.FormatDecimal(value.Bytes, typ.Scale)
	case column.Date:
		return jsontree.String, time.Unix(0, 0).UTC().AddDate(0, 0, int(value.Int)).Format(time.DateOnly)
	case column.Timestamp:
		return jsontree.String, instant.Format("2006-01-02T15:04:05.999999999")
	case column.TimestampTZ:
		return jsontree.String, instant.Format(time.RFC3339Nano)
	case column.Binary:
		return jsontree.String, base64.StdEncoding.EncodeToString(value.Bytes)
	}
	if typ.Numeric {
		return jsontree.Number, string(value.Bytes)
	}
	return jsontree.String, string(value.Bytes)
}

func canonicalFloat(v column.Value) (jsontree.Kind, string) {
	switch {
	case v.Bytes != nil: // the exact number; see column.Value
		return jsontree.Number, string(v.Bytes)
	case math.IsNaN(v.Float) || math.IsInf(v.Float, 0):
		return jsontree.String, strings.Trim(jsontree.JavaFloat(v.Float, 64), `"`)
	case v.Float == math.Trunc(v.Float): // with all of its digits, like the long from which it may have been widened
		return jsontree.Number, strconv.FormatFloat(v.Float, 'f', 0, 64)
	}
	return jsontree.Number, strconv.FormatFloat(v.Float, 'f', -1, 64)
}

// exactNumber returns a JSON number of bounded size without an exponent, and without zeros at the end of its fraction.
func exactNumber(text string) string {
	if !strings.ContainsAny(text, ".eE") && text != "-0" {
		return text
	}
	n, _ := new(big.Rat).SetString(text)
	digits, _ := n.FloatPrec()
	return n.FloatString(digits)
}
