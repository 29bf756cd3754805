package datafile

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema/column"
)

func TestDoublesHaveOnlySafeBounds(t *testing.T) {
	negativeZero := math.Copysign(0, -1)
	for _, c := range []struct {
		kind         column.Kind
		values, want []float64
	}{
		{column.Double, []float64{2, 1.5, 3}, []float64{1.5, 3}},
		{column.Double, []float64{-2, -3}, []float64{-3, -2}},
		{column.Double, []float64{0, math.Inf(1), negativeZero, -1}, []float64{-1, math.Inf(1)}},
		{column.Double, nil, nil},
		{column.Double, []float64{1, math.NaN(), math.Inf(-1)}, nil},
		{column.Double, []float64{0, 1}, nil},
		{column.Double, []float64{-1, negativeZero}, nil},
		{column.Float, []float64{1, 2}, nil},
	} {
		schema, binding := schemaOf(column.Type{Kind: c.kind})
		merged, null := NewWriter(schema, limit), items(column.Value{})
		for _, f := range c.values {
			_, data := finish(t, NewWriter(schema, limit), binding, null, items(column.Value{Valid: true, Float: f}))
			if err := merged.Copy(t.Context(), data); err != nil {
				t.Fatal(err)
			}
		}
		file, _ := finish(t, merged, binding, null)

		var got []float64
		for _, bound := range slices.Concat(*file.LowerBounds, *file.UpperBounds) {
			got = append(got, math.Float64frombits(binary.LittleEndian.Uint64(bound.Value)))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s %v: got the bounds %v, want %v", c.kind, c.values, got, c.want)
		}
	}
}

func TestLateTimestampsHaveBoundsUpToALimit(t *testing.T) {
	types := append(slices.Repeat([]column.Type{{Kind: column.Int}}, 100), slices.Repeat([]column.Type{{Kind: column.TimestampTZ}}, 100)...)
	schema, binding := schemaOf(types...)
	file, _ := finish(t, NewWriter(schema, limit), binding, items(slices.Repeat([]column.Value{number(1)}, len(types))...))
	if got := len(*file.LowerBounds); got != maxDescribed {
		t.Errorf("%d columns have bounds, want %d", got, maxDescribed)
	}
}
