package datafile

import (
	"github.com/parquet-go/parquet-go/format"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// maxDescribed is the number of top-level fields with statistics in the manifests, which keeps those of wide tables small.
const maxDescribed = 32

// describe derives from a file's footer the statistics with which engines skip it.
func describe(root *node, footer *format.FileMetaData) iceberg.DataFile {
	var values, nulls []iceberg.Stat[int64]
	var lower, upper []iceberg.Stat[[]byte]
	for _, n := range root.children[:min(len(root.children), maxDescribed)] {
		if n.children != nil {
			continue
		}
		total := combine(&n, footer.RowGroups)
		values = append(values, iceberg.Stat[int64]{FieldID: n.ID, Value: footer.NumRows})
		nulls = append(nulls, iceberg.Stat[int64]{FieldID: n.ID, Value: total.NullCount})
		if total.MinValue != nil && hasBounds(n.Type.Kind) {
			lower = append(lower, iceberg.Stat[[]byte]{FieldID: n.ID, Value: total.MinValue})
			upper = append(upper, iceberg.Stat[[]byte]{FieldID: n.ID, Value: total.MaxValue})
		}
	}
	return iceberg.DataFile{
		Format: "PARQUET", Rows: footer.NumRows, ValueCounts: &values, NullCounts: &nulls, LowerBounds: &lower, UpperBounds: &upper,
	}
}

// hasBounds reports whether Parquet and Iceberg encode the bounds of a kind alike, and the kind cannot widen. Not all engines can
// read the bounds of an int that has become a long.
func hasBounds(k column.Kind) bool {
	return k == column.Long || k == column.Date || k == column.Timestamp || k == column.TimestampTZ
}

// combine returns the statistics of a column across row groups.
func combine(n *node, rowGroups []format.RowGroup) (total format.Statistics) {
	t := n.parquet.Type()
	less := func(a, b []byte) bool { return t.Compare(t.Kind().Value(a), t.Kind().Value(b)) < 0 }
	for _, rowGroup := range rowGroups {
		s := rowGroup.Columns[n.first].MetaData.Statistics
		total.NullCount += s.NullCount
		if len(s.MinValue) == 0 {
			continue
		}
		if total.MinValue == nil || less(s.MinValue, total.MinValue) {
			total.MinValue = s.MinValue
		}
		if total.MaxValue == nil || less(total.MaxValue, s.MaxValue) {
			total.MaxValue = s.MaxValue
		}
	}
	return total
}
