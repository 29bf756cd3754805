// Package datafile builds the Parquet files of an Iceberg table in memory, from rows or from smaller files.
package datafile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"

	"github.com/brolga-io/brolga/internal/schema/column"
	"github.com/brolga-io/brolga/internal/tables/iceberg"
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

// ErrRowTooLarge means that Append has left out a row. The Writer remains usable.
var ErrRowTooLarge = fmt.Errorf("the row has more than %d values", maxRowValues)

// Writer builds one file. It is not safe for concurrent use.
type Writer struct {
	root node
	out  bytes.Buffer
	file *parquet.GenericWriter[any]
	size int64 // of the file, after the last batch

	batch                   [][]parquet.Value // by column
	rowStart                []int             // by column, where the current row starts in the batch
	rowValues               int
	batchSize, rowGroupSize int
}

// NewWriter starts a file with the columns of a schema.
func NewWriter(schema iceberg.Schema) *Writer {
	w := new(Writer)
	w.root, _ = newNode(iceberg.Field{Type: iceberg.Type{Kind: column.Struct, Fields: schema.Fields}}, 0)
	w.batch = make([][]parquet.Value, w.root.end)
	w.rowStart = make([]int, w.root.end)
	layout := parquet.NewSchema("table", newGroup(w.root.children))
	// Spark's vectorized reader supports only version 1 pages and their encodings.
	options := []parquet.WriterOption{
		layout, parquet.DataPageVersion(1), parquet.DefaultEncoding(&parquet.Plain), parquet.Compression(&parquet.Zstd),
		parquet.PageBufferSize(pageBytes / max(w.root.end, 16)), parquet.DataPageStatistics(false),
		parquet.ColumnPageBuffers(parquet.NewChunkBufferPool(chunkBytes)),
	}
	for _, path := range layout.Columns() {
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

// Append adds a row. The bytes of its values must not change until the file is closed.
func (w *Writer) Append(row []column.Value, binding iceberg.Binding) error {
	for i, values := range w.batch {
		w.rowStart[i] = len(values)
	}
	w.rowValues = 0
	w.addStruct(&w.root, row, binding, levels{})
	if w.rowValues <= maxRowValues {
		return w.endRow()
	}
	for i, start := range w.rowStart {
		w.batch[i] = w.batch[i][:start]
	}
	if err := w.flush(); err != nil {
		return err
	}
	return ErrRowTooLarge
}

// levels are Parquet's repetition and definition levels at a point of a row, and the number of lists and maps around it.
type levels struct{ repetition, definition, depth int }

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
	for ; len(items) > 0 && w.rowValues <= maxRowValues; items = items[len(n.children):] {
		if n.Type.Kind == column.Map {
			w.addPrimitive(&n.children[0], &items[0], at)
		}
		w.addOptional(&n.children[last], &items[last], binding[last].Fields, at)
		at.repetition = at.depth
	}
}

func (w *Writer) addPrimitive(n *node, v *column.Value, at levels) {
	w.add(convert(&n.Type, v).Level(at.repetition, at.definition, n.first))
}

func (w *Writer) addNulls(n *node, at levels) {
	for i := n.first; i < n.end; i++ {
		w.add(parquet.NullValue().Level(at.repetition, at.definition, i))
	}
}

func (w *Writer) add(v parquet.Value) {
	w.batch[v.Column()] = append(w.batch[v.Column()], v)
	w.rowValues++
	w.batchSize += valueOverhead
	if v.Kind() == parquet.ByteArray {
		w.batchSize += len(v.ByteArray())
	}
}

func (w *Writer) endRow() error {
	if w.batchSize < batchBytes {
		return nil
	}
	return w.flush()
}

// flush passes the batch to the library, and ends the row group if it is full.
func (w *Writer) flush() error {
	for i, c := range w.file.ColumnWriters() {
		if _, err := c.WriteRowValues(w.batch[i]); err != nil {
			return err
		}
		clear(w.batch[i])
		w.batch[i] = w.batch[i][:0]
		if cap(w.batch[i]) > batchBytes/valueOverhead {
			w.batch[i] = nil
		}
	}
	w.size = w.file.Size()
	w.rowGroupSize += w.batchSize
	w.batchSize = 0
	if w.rowGroupSize < rowGroupBytes {
		return nil
	}
	w.rowGroupSize = 0
	return w.file.Flush()
}

// Copy adds the rows of a file that a Writer with the same schema has built.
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
		if err := w.copyRows(ctx, rowGroup.Rows()); err != nil {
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

func (w *Writer) copyRows(ctx context.Context, in parquet.Rows) error {
	defer in.Close()
	rows := make([]parquet.Row, 64)
	for ctx.Err() == nil {
		n, readErr := in.ReadRows(rows)
		for _, row := range rows[:n] {
			for _, v := range row {
				w.add(v)
			}
		}
		// The values are valid only until the next read.
		if err := w.flush(); err != nil || errors.Is(readErr, io.EOF) {
			return err
		}
		if readErr != nil {
			return readErr
		}
	}
	return ctx.Err()
}

// Close returns the file's description, without a path, and its content.
func (w *Writer) Close() (iceberg.DataFile, []byte, error) {
	if err := errors.Join(w.flush(), w.file.Close()); err != nil {
		return iceberg.DataFile{}, nil, err
	}
	file := describe(&w.root, w.file.File().Metadata())
	file.Bytes = int64(w.out.Len())
	return file, w.out.Bytes(), nil
}
