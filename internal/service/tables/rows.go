package tables

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	convert "github.com/brolga-io/brolga/internal/client/schema/rows"
	"github.com/brolga-io/brolga/internal/service/tables/datafile"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// kafkaFields returns the columns with which every table starts.
func kafkaFields() []column.Field {
	field := func(name string, kind column.Kind) column.Field {
		return column.Field{Name: name, Type: column.Type{Kind: kind}}
	}
	header := column.Type{Kind: column.Struct, Fields: []column.Field{field("key", column.String), field("value", column.Binary)}}
	return []column.Field{
		field("kafka_partition", column.Int),
		field("kafka_offset", column.Long),
		field("kafka_timestamp", column.TimestampTZ),
		field("kafka_key", column.Binary),
		{Name: "kafka_headers", Type: column.ListOf(header)},
		field("kafka_value", column.Binary),
		field("kafka_error", column.String),
		// Tables of earlier versions lack these, and may have given their names to the fields of records.
		{Name: "kafka_key_text", Type: column.Type{Kind: column.String}, Doc: "The record's key as text"},
		{Name: "kafka_type", Type: column.Type{Kind: column.String}, Doc: "The name of the value's type"},
		{Name: "kafka_tombstone", Type: column.Type{Kind: column.Boolean}, Doc: "Whether the record's value is null"},
	}
}

// kafkaColumns maps the names of kafkaFields to those of their columns, for those that a schema has.
func kafkaColumns(s iceberg.Schema) map[string]string {
	fields, names := kafkaFields(), map[string]string{}
	_, binding, _ := s.Union(fields, evolved) // after an error, there is no binding, and so no column
	for i, source := range binding {
		if source.Present && i < len(s.Fields) {
			names[fields[source.Index].Name] = s.Fields[i].Name
		}
	}
	return names
}

const (
	headerBytes = 256 // the memory for a header, without its data
	noTimestamp = -1
	maxTypeName = 1000 // bytes; a small record must not make a large row
	// The years 1 to 9999, which are those of SQL.
	minTimestampMs, maxTimestampMs = -62135596800000, 253402300799999
)

// errRoundFull leaves a record for the next round, because the time or the space has run out, or the file lacks its columns.
var errRoundFull = errors.New("the round is full")

// rows turns the records of one round into files with the same schema.
type rows struct {
	table    *iceberg.Table
	progress *progress
	limits   limits
	rawJSON  bool

	keys, values *decoders
	inferred     *inferredColumns // nil until they are needed
	following    []*kgo.Record    // the rest of the current record's fetch

	schema   iceberg.Schema
	fixed    bool             // the schema has rows, and can no longer change
	raw      iceberg.Binding  // for rows without fields
	file     *datafile.Writer // nil before a file's first row
	newestMs int64            // the file's highest timestamp, but no later than the start of the round
	startMs  int64
	busy     time.Duration // spent on converting records
	buffer   []column.Value
}

// entry is a record with its decoded key.
type entry struct {
	*kgo.Record
	key       key
	tombstone bool // the value is null, or is JSON that Kafka Connect reads as null
}

func newRows(table *iceberg.Table, p *progress, l limits, keys, values *decoders, rawJSON bool) (_ *rows, err error) {
	r := &rows{table: table, progress: p, limits: l, rawJSON: rawJSON, keys: keys, values: values, startMs: time.Now().UnixMilli()}
	r.schema, r.raw, err = table.Schema().Union(kafkaFields(), table.NextSchemaID())
	return r, err
}

// add appends the row of a record, or of a chunk's placeholder if unreadable is set. After errRoundFull, column.ErrMemory or a
// registryError, the file and the schema are unchanged.
func (r *rows) add(ctx context.Context, record *kgo.Record, unreadable error) error {
	if unreadable != nil {
		return r.addRaw(entry{Record: record}, unreadable)
	}

	began := time.Now()
	r.keys.waited, r.values.waited = 0, 0
	defer func() { r.busy += time.Since(began) - r.keys.waited - r.values.waited }()
	key, err := r.keyOf(ctx, record)
	if err != nil {
		return err
	}

	e := entry{Record: record, key: key, tombstone: record.Value == nil}
	dec, payload, err := r.values.find(ctx, record)
	switch _, failed := errors.AsType[registryError](err); {
	case failed:
		return err
	case dec != nil:
		return r.addDecoded(ctx, e, dec, payload)
	case err == nil && jsonrows.StartsObject(record.Value):
		return r.addJSON(ctx, e)
	case err == nil && !r.rawJSON && jsonrows.IsNull(record.Value):
		e.tombstone = true
	}
	return r.addRaw(e, err)
}

// addDecoded appends the row of a value that has a schema.
func (r *rows) addDecoded(ctx context.Context, record entry, dec *decoder, payload []byte) error {
	// The key and the headers are in memory at the same time as the decoded value.
	dec.MaxMemory = r.limits.decoding - int64(len(record.Key)+len(record.key.text))
	for _, h := range record.Headers {
		dec.MaxMemory -= int64(headerBytes + len(h.Key) + len(h.Value))
	}

	row, err := dec.Decode(payload)
	schema, binding := r.schema, dec.binding
	if err == nil && binding == nil { // only now, so that bytes that merely resemble a schema ID add no columns
		if dec.unbound == nil {
			schema, binding, dec.unbound = r.bind(dec.Fields)
		}
		if dec.unbound == nil && dec.id != nil {
			if err := r.renameSplits(ctx, &schema, dec, row.Type); err != nil {
				return err
			}
		}
		err = dec.unbound
	}
	if err != nil {
		return r.addRaw(record, fmt.Errorf("%s: %w", dec.label, err))
	}

	if row.Unfit != nil {
		row.Unfit = fmt.Errorf("%s: %w", dec.label, row.Unfit)
	}

	err = r.write(record, row, schema, binding)
	if errors.Is(err, datafile.ErrRowTooLarge) {
		return r.addRaw(record, err)
	}
	if err == nil && dec.binding == nil {
		dec.binding = binding
		if dec.id != nil {
			r.progress.OpenSiblings = slices.DeleteFunc(r.progress.OpenSiblings, func(id int) bool { return schema.Split[id] != 0 })
		}
	}
	return err
}

// addRaw appends a row with the bytes of a record. reason is nil if the record has no schema.
func (r *rows) addRaw(e entry, reason error) error {
	if errors.Is(reason, column.ErrMemory) { // an error row is permanent, and another writer may have the memory
		return reason
	}
	return r.write(e, column.Row{Partial: true, Unfit: reason}, r.schema, r.raw)
}

// evolved is the ID of a schema that differs from the round's, until a row has been written with it.
const evolved = -1

// bind returns a schema that has the columns for a record's fields.
func (r *rows) bind(fields []column.Field) (iceberg.Schema, iceberg.Binding, error) {
	schema, binding, err := r.schema.Union(slices.Concat(kafkaFields(), fields), evolved)
	if schema.ID == evolved {
		err = r.table.CheckNewSchema(schema)
	}
	return schema, binding, err
}

// write appends a row with Kafka's columns and the decoded fields, and notes it in the progress.
func (r *rows) write(record entry, row column.Row, schema iceberg.Schema, binding iceberg.Binding) error {
	timestamp, timestampErr := timestampOf(record.Record)
	headers, headersErr := headersOf(record.Record)
	reason := errors.Join(row.Unfit, timestampErr, headersErr)

	var value, message, typeName column.Value
	if row.Partial || reason != nil || record.tombstone {
		value = bytesValue(record.Value)
	}
	if reason != nil {
		message = textValue(strings.ReplaceAll(reason.Error(), "\n", "; "))
	}
	if row.Type != "" {
		typeName = textValue(limit.Truncate(row.Type, maxTypeName))
	}

	// The order is that of kafkaFields.
	r.buffer = append(r.buffer[:0], convert.Int(int64(record.Partition)), convert.Int(record.Offset), timestamp, bytesValue(record.Key),
		headers, value, message, bytesValue(record.key.text), typeName, convert.Bool(record.tombstone))
	r.buffer = append(r.buffer, row.Values...)
	defer clear(r.buffer) // decoding the next record needs the memory
	if err := r.appendBuffer(schema, binding); err != nil {
		return err
	}

	r.progress.addKeyForm(record.key.form)
	if reason != nil {
		r.progress.ErrorRows++
		r.progress.LastError = fmt.Sprintf("partition %d, offset %d: %.300s", record.Partition, record.Offset, message.Bytes)
	}

	ms := r.startMs
	if timestamp.Valid {
		ms = min(ms, record.Timestamp.UnixMilli())
	}
	r.newestMs = max(r.newestMs, ms)
	return nil
}

// appendBuffer adds the row to the file. Only a row that a file has accepted adds columns, or ends the round in order to do so.
func (r *rows) appendBuffer(schema iceberg.Schema, binding iceberg.Binding) error {
	file := r.file
	if file == nil || schema.ID == evolved {
		file = datafile.NewWriter(schema, r.limits.row)
	}
	if err := file.Append(r.buffer, binding); err != nil {
		return err
	}

	if schema.ID == evolved {
		if r.fixed {
			return errRoundFull
		}
		r.progress.OpenSiblings = append(r.progress.OpenSiblings, schema.Suffixed...)
		r.schema = schema
		r.schema.ID = r.table.NextSchemaID()
	}

	r.file, r.fixed = file, true
	return nil
}

func timestampOf(record *kgo.Record) (column.Value, error) {
	ms := record.Timestamp.UnixMilli()
	switch {
	case ms == noTimestamp:
		return column.Value{}, nil
	case ms < minTimestampMs || ms > maxTimestampMs:
		return column.Value{}, fmt.Errorf("the record's timestamp, %d ms, is outside the years 1 to 9999", ms)
	}
	return convert.Int(ms * 1000), nil // the column has microseconds
}

// headersOf returns the list even together with an error, which becomes the row's kafka_error.
func headersOf(record *kgo.Record) (list column.Value, err error) {
	list.Valid = true
	for _, h := range record.Headers {
		if !utf8.ValidString(h.Key) {
			err = fmt.Errorf("the header key %.200q is not valid UTF-8", h.Key)
		}
		list.Items = append(list.Items, column.Value{Valid: true, Items: []column.Value{textValue(h.Key), bytesValue(h.Value)}})
	}
	return list, err
}

func bytesValue(b []byte) column.Value { return column.Value{Valid: b != nil, Bytes: b} }

// textValue replaces invalid UTF-8, which would make engines reject the whole file.
func textValue(s string) column.Value { return bytesValue([]byte(strings.ToValidUTF8(s, "\uFFFD"))) }
