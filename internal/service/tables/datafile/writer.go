// Package datafile builds the Parquet files of an Iceberg table in memory, from rows or from smaller files.
package datafile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// The sizes are in bytes before compression, where each value counts as valueOverhead more than its data.
const (
	valueOverhead = 24
	batchBytes    = 256 << 10 // of the values that are passed to the library at once
	rowGroupBytes = 64 << 20
	pageBytes     = 2 << 20 // of all columns together
	chunkBytes    = 8 << 10 // the unit in which each column allocates its finished pages
	// maxRowValues limits one row. Each element of a list has a value, if only a null, in every column below the list.
	maxRowValues = 1 << 20
)

// Estimates of what the library retains until a file is closed, in bytes.
const (
	chunkFooterBytes = 1 << 10 // for each column of a row group, without its name
	pageIndexBytes   = 256     // for each page
	listItemBytes    = 32      // for each value of each column's longest row
	pageValueBytes   = 8       // what a value adds to its page, without the bytes of a string
)

// fastZstd compresses new rows, and is shared because it pools its encoders. The default level takes at least twice as long, and saves
// at most 2% on typical records, but 8% on prose.
var fastZstd = &zstd.Codec{Level: zstd.SpeedFastest}

// Cost says what it has taken to write a file, and thus what it takes to merge it.
type Cost struct {
	// Decoded is the size of the values before compression, in bytes. It determines the time.
	Decoded int64
	// Memory is the least limit for NewWriter with which the file can be copied.
	Memory int64
}

// ErrRowTooLarge means that no Writer accepts a row, whatever its memory.
var ErrRowTooLarge = fmt.Errorf("the row has more than %d values", maxRowValues)

// Writer builds one file. It is not safe for concurrent use.
type Writer struct {
	root node
	out  bytes.Buffer
	file *parquet.GenericWriter[any]
	size int64 // of the file, after the last batch

	doubles []doubleRange // by column

	batch                   [][]parquet.Value // by column
	rowStart                []int             // by column, where the current row starts in the batch
	rowValues               int
	batchSize, rowGroupSize int64

	cost       Cost
	limit      int64
	retained   int64 // by the library, in addition to the file
	footerSize int64 // of one row group
	pageSize   int
	longest    []int // by column, the most values that a row has had
}

// NewWriter starts a file with the columns of a schema. limit is the size in bytes of the largest row, which is copied about seven
// times, and separately that of the buffers and indexes at which the Writer is full.
func NewWriter(schema iceberg.Schema, limit int64) *Writer { return newWriter(schema, limit, fastZstd) }

// NewMergeWriter is like NewWriter, but compresses more thoroughly, because a merged file is kept for longer.
func NewMergeWriter(schema iceberg.Schema, limit int64) *Writer {
	return newWriter(schema, limit, &parquet.Zstd)
}

func newWriter(schema iceberg.Schema, limit int64, codec *zstd.Codec) *Writer {
	w := &Writer{limit: limit}
	w.root, _ = newNode(iceberg.Field{Type: iceberg.Type{Kind: column.Struct, Fields: schema.Fields}}, 0)
	w.batch = make([][]parquet.Value, w.root.end)
	w.rowStart = make([]int, w.root.end)
	w.longest = make([]int, w.root.end)
	w.doubles = make([]doubleRange, w.root.end)
	w.pageSize = pageBytes / max(w.root.end, 16)

	layout := parquet.NewSchema("table", newGroup(w.root.children))
	// Spark's vectorized reader supports only version 1 pages and their encodings.
	options := []parquet.WriterOption{
		layout, parquet.DataPageVersion(1), parquet.DefaultEncoding(&parquet.Plain), parquet.Compression(codec),
		parquet.PageBufferSize(w.pageSize), parquet.DataPageStatistics(false),
		parquet.ColumnPageBuffers(parquet.NewChunkBufferPool(chunkBytes)),
	}

	for _, path := range layout.Columns() {
		w.footerSize += int64(chunkFooterBytes + len(strings.Join(path, ".")))
		// The library does not truncate the bounds of strings, and engines disagree on whether those of floats include NaN.
		leaf, _ := layout.Lookup(path...)
		if kind := leaf.Node.Type().Kind(); kind != parquet.Int32 && kind != parquet.Int64 {
			options = append(options, parquet.SkipPageBounds(path...))
		}
	}

	w.file = parquet.NewGenericWriter[any](&w.out, options...)
	return w
}

// Size estimates the size of the file so far, in bytes.
func (w *Writer) Size() int64 { return w.size }

// Full reports whether the file should be closed, however small it is, to free the Writer's buffers and indexes.
func (w *Writer) Full() bool { return w.retained > w.limit }

// Cost returns the cost of a closed file.
func (w *Writer) Cost() Cost { return w.cost }

// Append adds a row. The bytes of its values must not change until Flush or Close. After ErrRowTooLarge or column.ErrMemory,
// the file is unchanged.
func (w *Writer) Append(row []column.Value, binding iceberg.Binding) (err error) {
	for i, values := range w.batch {
		w.rowStart[i] = len(values)
	}

	w.rowValues = 0
	before := w.batchSize
	w.addStruct(&w.root, row, binding, levels{})

	switch {
	case w.rowValues > maxRowValues:
		err = ErrRowTooLarge
	case w.batchSize-before > w.limit:
		err = column.ErrMemory
	case w.batchSize < batchBytes:
		return nil
	default:
		return w.Flush()
	}

	// The row is rejected, so its values are taken out of the batch again.
	for i, start := range w.rowStart {
		w.batch[i] = append([]parquet.Value(nil), w.batch[i][:start]...) // frees the row
	}
	w.batchSize = before
	return err
}

// levels are Parquet's repetition and definition levels at a point of a row, and the number of lists and maps around it.
type levels struct{ repetition, definition, depth int }

// addStruct adds the fields of a row or a struct. A column that the binding lacks is null.
func (w *Writer) addStruct(n *node, values []column.Value, binding iceberg.Binding, at levels) {
	for i := range n.children {
		child := &n.children[i]
		if child.position < len(binding) && binding[child.position].Present {
			source := &binding[child.position]
			w.addOptional(child, &values[source.Index], source.Fields, at)
		} else {
			w.addNulls(child, at)
		}
	}
}

func (w *Writer) addOptional(n *node, v *column.Value, binding iceberg.Binding, at levels) {
	if !v.Valid {
		w.addNulls(n, at)
		return
	}
	at.definition++
	switch {
	case n.children == nil:
		w.addPrimitive(n, v, at)
	case n.Type.Kind == column.Struct:
		w.addStruct(n, v.Items, binding, at)
	case len(v.Items) == 0:
		w.addNulls(n, at)
	default:
		w.addItems(n, v.Items, binding, at)
	}
}

// addItems adds the elements of a list or the entries of a map.
func (w *Writer) addItems(n *node, items []column.Value, binding iceberg.Binding, at levels) {
	at.definition++
	at.depth++
	last := len(n.children) - 1
	// The items of a map alternate between keys and values. The loop ends early for a row that Append will reject.
	for ; len(items) > 0 && w.rowValues <= maxRowValues; items = items[len(n.children):] {
		if n.Type.Kind == column.Map {
			w.addPrimitive(&n.children[0], &items[0], at)
		}
		w.addOptional(&n.children[last], &items[last], binding[last].Fields, at)
		at.repetition = at.depth // the later items continue this list
	}
}

func (w *Writer) addPrimitive(n *node, v *column.Value, at levels) {
	w.add(n.first, convert(&n.Type, v), at)
}

// addNulls adds a null to each column at or below a node.
func (w *Writer) addNulls(n *node, at levels) {
	for i := n.first; i < n.end; i++ {
		w.add(i, parquet.NullValue(), at)
	}
}

func (w *Writer) add(index int, v parquet.Value, at levels) {
	w.batch[index] = append(w.batch[index], v)
	// Value.Level is much slower, because it copies the value.
	added := &w.batch[index][len(w.batch[index])-1]
	added.SetRepetitionLevel(at.repetition)
	added.SetDefinitionLevel(at.definition)
	added.SetColumnIndex(index)

	w.rowValues++
	w.batchSize += valueOverhead
	if v.Kind() == parquet.ByteArray {
		w.batchSize += int64(len(v.ByteArray()))
	}
}

// Flush passes the batch to the library, which drops the references to the rows. It ends the row group if that is full.
func (w *Writer) Flush() error {
	for i, values := range w.batch {
		if err := w.writeColumn(i, values); err != nil {
			return err
		}
		clear(values)
		w.batch[i] = values[:0]
		// A buffer that a long row has enlarged is not kept.
		if cap(values)*valueOverhead > 4*w.pageSize {
			w.batch[i] = nil
		}
	}

	w.size = w.file.Size()
	w.batchSize = 0

	if w.rowGroupSize < rowGroupBytes {
		return nil
	}

	w.rowGroupSize = 0
	w.retained += w.footerSize
	return w.file.Flush()
}

// writeColumn passes one column's values for some whole rows to the library, and accounts for them.
func (w *Writer) writeColumn(index int, values []parquet.Value) error {
	var data, rowStart int
	longest := w.longest[index]
	for i, v := range values {
		if v.Kind() == parquet.ByteArray {
			data += len(v.ByteArray())
		} else if v.Kind() == parquet.Double { // a null has no kind
			w.doubles[index].add(v.Double())
		}
		if v.RepetitionLevel() == 0 {
			rowStart = i
		}
		longest = max(longest, i-rowStart)
	}

	paged := min(data+len(values)*pageValueBytes, w.pageSize) // a write ends at most one page
	w.retained += int64((longest-w.longest[index])*listItemBytes + paged*pageIndexBytes/w.pageSize)
	w.longest[index] = longest

	size := int64(data + len(values)*valueOverhead)
	w.rowGroupSize += size
	w.cost.Decoded += size
	w.cost.Memory = max(w.cost.Memory, size, w.retained)

	_, err := w.file.ColumnWriters()[index].WriteRowValues(values)
	return err
}

// Copy adds the rows of a file that a Writer with the same schema has built. It decodes one page at a time.
func (w *Writer) Copy(ctx context.Context, data []byte) (err error) {
	defer func() {
		if cause := recover(); cause != nil { // the library trusts parts of its input
			err = fmt.Errorf("invalid Parquet file: %v", cause)
		}
	}()

	in, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	if err := w.checkColumns(in); err != nil {
		return err
	}

	for _, rowGroup := range in.RowGroups() {
		for i, chunk := range rowGroup.ColumnChunks() {
			if err := w.copyPages(ctx, i, chunk.Pages()); err != nil {
				return err
			}
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// checkColumns compares a file with an empty one of the Writer's schema, because the library adds logical types when it reads.
func (w *Writer) checkColumns(in *parquet.File) error {
	var empty bytes.Buffer
	if err := parquet.NewWriter(&empty, w.file.Schema(), parquet.PageBufferSize(1)).Close(); err != nil {
		return err
	}

	want, err := parquet.OpenFile(bytes.NewReader(empty.Bytes()), int64(empty.Len()))
	if err == nil && !parquet.EqualNodes(in.Schema(), want.Schema()) {
		err = errors.New("the file has other columns than its schema")
	}
	return err
}

func (w *Writer) copyPages(ctx context.Context, index int, in parquet.Pages) error {
	defer in.Close()
	var values []parquet.Value
	for ctx.Err() == nil {
		page, err := in.ReadPage()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		count := int(page.NumValues())
		values = slices.Grow(values[:0], count)[:count]
		if n, err := page.Values().ReadValues(values); n < count {
			return errors.Join(io.ErrUnexpectedEOF, err)
		}

		if err := w.writeColumn(index, values); err != nil {
			return err
		}
		clear(values)
		parquet.Release(page)
	}
	return ctx.Err()
}

// Close returns the file's description, without a path, and its content.
func (w *Writer) Close() (iceberg.DataFile, []byte, error) {
	if err := errors.Join(w.Flush(), w.file.Close()); err != nil {
		return iceberg.DataFile{}, nil, err
	}
	file := w.describe()
	file.Bytes = int64(w.out.Len())
	return file, w.out.Bytes(), nil
}
