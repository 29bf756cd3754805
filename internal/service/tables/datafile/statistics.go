package datafile

import (
	"math"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// maxDescribed is the number of top-level fields with statistics in the manifests, which keeps those of wide tables small. Later
// timestamps have them too, up to twice that number in all, because a record may have its time in any position.
const maxDescribed = 32

// doubleRange has the extremes of a column of doubles. Both are NaN if any value is.
type doubleRange struct {
	least, most float64
	started     bool
}

func (r *doubleRange) add(f float64) {
	if !r.started {
		*r = doubleRange{f, f, true}
	}
	r.least, r.most = min(r.least, f), max(r.most, f)
}

// bounds returns nil unless all engines read the bounds alike. They disagree on the order of NaN, and on whether -0 is less than 0.
// A wider range would not do, because Spark answers min and max from the bounds.
func (r *doubleRange) bounds() (lower, upper []byte) {
	if math.IsNaN(r.least) || r.least == 0 || r.most == 0 {
		return nil, nil
	}
	return parquet.DoubleValue(r.least).Bytes(), parquet.DoubleValue(r.most).Bytes()
}

// describe returns the statistics with which engines skip a closed file.
func (w *Writer) describe() iceberg.DataFile {
	footer := w.file.File().Metadata()
	var values, nulls []iceberg.Stat[int64]
	var lower, upper []iceberg.Stat[[]byte]
	for i, child := range w.root.children {
		isTime := child.Type.Kind == column.Timestamp || child.Type.Kind == column.TimestampTZ
		described := i < maxDescribed || (isTime && len(values) < 2*maxDescribed)
		if child.children != nil || !described {
			continue
		}

		total := combine(&child, footer.RowGroups)
		if child.Type.Kind == column.Double { // the footer has no bounds for it
			total.MinValue, total.MaxValue = w.doubles[child.first].bounds()
		}
		values = append(values, iceberg.Stat[int64]{FieldID: child.ID, Value: footer.NumRows})
		nulls = append(nulls, iceberg.Stat[int64]{FieldID: child.ID, Value: total.NullCount})
		if total.MinValue != nil && hasBounds(child.Type.Kind) {
			lower = append(lower, iceberg.Stat[[]byte]{FieldID: child.ID, Value: total.MinValue})
			upper = append(upper, iceberg.Stat[[]byte]{FieldID: child.ID, Value: total.MaxValue})
		}
	}

	return iceberg.DataFile{
		Format: "PARQUET", Rows: footer.NumRows, ValueCounts: &values, NullCounts: &nulls, LowerBounds: &lower, UpperBounds: &upper,
	}
}

// hasBounds reports whether Parquet and Iceberg encode the bounds of a kind alike, and the kind cannot widen. Not all engines can
// read the bounds of an int that has become a long.
func hasBounds(k column.Kind) bool {
	return k == column.Long || k == column.Double || k == column.Date || k == column.Timestamp || k == column.TimestampTZ
}

// combine returns the statistics of a column across row groups.
func combine(n *node, rowGroups []format.RowGroup) (total format.Statistics) {
	typ := n.parquet.Type()
	less := func(a, b []byte) bool { return typ.Compare(typ.Kind().Value(a), typ.Kind().Value(b)) < 0 }

	for _, rowGroup := range rowGroups {
		stats := rowGroup.Columns[n.first].MetaData.Statistics
		total.NullCount += stats.NullCount
		if len(stats.MinValue) == 0 {
			continue
		}

		if total.MinValue == nil || less(stats.MinValue, total.MinValue) {
			total.MinValue = stats.MinValue
		}
		if total.MaxValue == nil || less(total.MaxValue, stats.MaxValue) {
			total.MaxValue = stats.MaxValue
		}
	}
	return total
}
