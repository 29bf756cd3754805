package datafile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

const limit = 16 << 20

func number(n int64) column.Value { return column.Value{Valid: true, Int: n} }

func items(values ...column.Value) column.Value { return column.Value{Valid: true, Items: values} }

func schemaOf(types ...column.Type) (iceberg.Schema, iceberg.Binding) {
	schema, binding, _ := iceberg.Schema{}.Union(structOf(types...).Fields, 0)
	return schema, binding
}

func structOf(types ...column.Type) column.Type {
	s := column.Type{Kind: column.Struct}
	for i, t := range types {
		s.Fields = append(s.Fields, column.Field{Name: fmt.Sprint("F", i), Type: t})
	}
	return s
}

func finish(t testing.TB, w *Writer, binding iceberg.Binding, rows ...column.Value) (iceberg.DataFile, []byte) {
	t.Helper()
	for _, row := range rows {
		if err := w.Append(row.Items, binding); err != nil {
			t.Fatal(err)
		}
	}
	file, data, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	return file, data
}

func TestNestedValuesSurviveAMerge(t *testing.T) {
	long, null := column.Type{Kind: column.Long}, column.Value{}
	schema, binding := schemaOf(column.MapOf(long, column.ListOf(long)))
	// Another engine's column, which the file omits.
	schema.Fields = append(schema.Fields, iceberg.Field{ID: 99, Name: "id", Type: iceberg.Type{Kind: "uuid"}})
	entries := items(number(1), null, number(2), items(), number(3), items(null, number(4)))
	_, data := finish(t, NewWriter(schema, limit), binding, items(null), items(items()), items(entries))
	w := NewMergeWriter(schema, limit)
	if err := w.Copy(t.Context(), data); err != nil {
		t.Fatal(err)
	}
	_, data = finish(t, w, nil)

	rows := make([]parquet.Row, 4)
	n, _ := parquet.NewReader(bytes.NewReader(data)).ReadRows(rows)
	var got [][3]int // repetition level, definition level and value
	for _, v := range slices.Concat(rows[:n]...) {
		got = append(got, [3]int{v.RepetitionLevel(), v.DefinitionLevel(), int(v.Int64())})
	}
	want := [][3]int{{}, {}, {0, 1}, {0, 1}, {0, 2, 1}, {1, 2, 2}, {1, 2, 3}, {0, 2}, {1, 3}, {1, 4}, {2, 5, 4}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	other, _ := schemaOf(long, long)
	if NewWriter(other, limit).Copy(t.Context(), data) == nil {
		t.Error("a file with other columns was merged")
	}
}

func TestBoundsCoverAllRowGroups(t *testing.T) {
	schema, binding := schemaOf(column.Type{Kind: column.Long})
	w := NewWriter(schema, limit)
	for _, v := range []column.Value{{}, number(7), number(-300), number(256), {}, number(1)} {
		w.rowGroupSize = rowGroupBytes
		if err := errors.Join(w.Append([]column.Value{v}, binding), w.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	file, _ := finish(t, w, nil)
	bound := func(s *[]iceberg.Stat[[]byte]) int64 { return int64(binary.LittleEndian.Uint64((*s)[0].Value)) }
	got := []int64{file.Rows, (*file.NullCounts)[0].Value, bound(file.LowerBounds), bound(file.UpperBounds)}
	if !slices.Equal(got, []int64{6, 2, -300, 256}) {
		t.Errorf("got the rows, nulls and bounds %v", got)
	}
}

func TestDecimalsKeepTheirSign(t *testing.T) {
	for precision := 3; precision <= column.MaxPrecision; precision++ {
		size := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(precision)), nil).BitLen()/8 + 1
		v := convertDecimal(precision, []byte{0x80})
		var got, want any = v.String(), "-128"
		if precision > int64Digits {
			got, want = v.ByteArray(), append(bytes.Repeat([]byte{0xff}, size-1), 0x80)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("precision %d: got %v, want %v", precision, got, want)
		}
	}
}

func TestAWideTableHasBoundedMemory(t *testing.T) {
	schema, binding := schemaOf(column.ListOf(structOf(slices.Repeat([]column.Type{{Kind: column.String}}, column.MaxColumns)...)))
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	w := NewWriter(schema, limit)
	if err := w.Append([]column.Value{items(make([]column.Value, 100_000)...)}, binding); !errors.Is(err, ErrRowTooLarge) {
		t.Errorf("a row of 100 million nulls: got %v", err)
	}
	text := column.Value{Valid: true, Bytes: make([]byte, 100)}
	row := []column.Value{items(items(slices.Repeat([]column.Value{text}, column.MaxColumns)...))}
	for range 50 {
		w.Append(row, binding)
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if file, _ := finish(t, w, nil); file.Rows != 50 || after.HeapAlloc > before.HeapAlloc+100<<20 {
		t.Errorf("%d rows have used %d MiB", file.Rows, (after.HeapAlloc-before.HeapAlloc)>>20)
	}
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the library's pools
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The library keeps a buffer for the longest row of each column.
func TestLongListsInManyColumnsFillTheWriter(t *testing.T) {
	const columns = 100
	schema, binding := schemaOf(slices.Repeat([]column.Type{column.ListOf(column.Type{Kind: column.Long})}, columns)...)
	list := items(slices.Repeat([]column.Value{number(0)}, 50_000)...)
	before := liveHeap()
	w := NewWriter(schema, limit)
	for i := 0; i < columns && !w.Full(); i++ {
		row := make([]column.Value, columns)
		row[i] = list
		if err := w.Append(row, binding); err != nil {
			t.Fatal(err)
		}
	}
	if used := liveHeap() - before; !w.Full() || used > 2*limit {
		t.Errorf("the writer holds %d MiB", used>>20)
	}
}

func TestAMergeDecodesOnePageAtATime(t *testing.T) {
	schema, binding := schemaOf(column.Type{Kind: column.String})
	first := NewWriter(schema, limit)
	_, data := finish(t, first, binding, slices.Repeat([]column.Value{items(column.Value{Valid: true, Bytes: make([]byte, 900_000)})}, 20)...)
	w := NewMergeWriter(schema, limit)
	if err := w.Copy(t.Context(), data); err != nil {
		t.Fatal(err)
	}
	want := Cost{Decoded: 20 * (900_000 + valueOverhead), Memory: 900_000 + valueOverhead}
	if file, _ := finish(t, w, nil); file.Rows != 20 {
		t.Errorf("got %d rows, want 20", file.Rows)
	}
	if got := first.Cost(); got != want {
		t.Errorf("the original costs %+v, want %+v", got, want)
	}
	if got := w.Cost(); got != want {
		t.Errorf("the copy costs %+v, want %+v", got, want)
	}
}

func TestNewRowsAreCompressedAlmostAsWellAsMergedOnes(t *testing.T) {
	t.Parallel()
	schema, binding := schemaOf(column.Type{Kind: column.Binary})
	random := rand.New(rand.NewPCG(1, 2))
	var rows []column.Value
	for id := range 20_000 {
		record := fmt.Appendf(nil, `{"id":%d,"customer":"customer-%d","status":%q,"total":%.2f}`,
			id, random.IntN(5000), []string{"open", "paid", "shipped"}[random.IntN(3)], 200*random.Float64())
		rows = append(rows, items(column.Value{Valid: true, Bytes: record}))
	}

	fresh, data := finish(t, NewWriter(schema, limit), binding, rows...)
	w := NewMergeWriter(schema, limit)
	if err := w.Copy(t.Context(), data); err != nil {
		t.Fatal(err)
	}
	if merged, _ := finish(t, w, nil); fresh.Bytes > merged.Bytes*105/100 {
		t.Errorf("the new file has %d bytes, and the merged one %d", fresh.Bytes, merged.Bytes)
	}
}

func FuzzCopy(f *testing.F) {
	schema, binding := schemaOf(column.ListOf(column.Type{Kind: column.Long}))
	_, data := finish(f, NewWriter(schema, limit), binding, items(items(number(1), number(2))))
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) { NewWriter(schema, limit).Copy(t.Context(), data) })
}
