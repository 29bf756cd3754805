package datafile

import (
	"testing"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

func TestIntHasNoLogicalType(t *testing.T) {
	writerOf := func(kind column.Kind) *Writer {
		return NewWriter(iceberg.Schema{Fields: []iceberg.Field{{ID: 1, Name: "n", Type: iceberg.Type{Kind: kind}}}}, limit)
	}
	w := writerOf(column.Int)
	_, data, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	if element := w.file.File().Metadata().Schema[1]; element.LogicalType.Value != nil {
		t.Errorf("the column is %+v, which Spark cannot read as a long", element)
	}
	if err := writerOf(column.Int).Copy(t.Context(), data); err != nil {
		t.Error(err)
	}
	if writerOf(column.Date).Copy(t.Context(), data) == nil {
		t.Error("ints were merged into a column of dates")
	}
}
