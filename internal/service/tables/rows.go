package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema/column"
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
	}
}

const (
	headerBytes = 256 // the memory for a header, without its data
	noTimestamp = -1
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
	decoders *decoders

	schema   iceberg.Schema
	fixed    bool             // the schema has rows, and can no longer change
	raw      iceberg.Binding  // for rows without fields
	file     *datafile.Writer // nil before a file's first row
	newestMs int64            // the file's highest timestamp, but no later than the start of the round
	startMs  int64
	busy     time.Duration // spent on converting records
	buffer   []column.Value
}

func newRows(t *iceberg.Table, p *progress, l limits, d *decoders) (_ *rows, err error) {
	r := &rows{table: t, progress: p, limits: l, decoders: d, startMs: time.Now().UnixMilli()}
	r.schema, r.raw, err = t.Schema().Union(kafkaFields(), t.NextSchemaID())
	return r, err
}

// add appends the row of a record, or of a chunk's placeholder if unreadable is set. After errRoundFull, column.ErrMemory or a
// registryError, the file and the schema are unchanged.
func (r *rows) add(ctx context.Context, record *kgo.Record, unreadable error) error {
	if unreadable != nil {
		return r.addRaw(record, unreadable)
	}
	d, payload, err := r.decoders.find(ctx, record)
	if _, failed := errors.AsType[registryError](err); failed {
		return err
	}
	began := time.Now()
	defer func() { r.busy += time.Since(began) }()
	if d == nil {
		return r.addRaw(record, err)
	}
	d.MaxMemory = r.limits.decoding - int64(len(record.Key))
	for _, h := range record.Headers {
		d.MaxMemory -= int64(headerBytes + len(h.Key) + len(h.Value))
	}
	fields, partial, err := d.Decode(payload)
	schema, binding := r.schema, d.binding
	if err == nil && binding == nil { // only now, so that bytes that merely resemble a schema ID add no columns
		schema, binding, err = r.bind(d)
	}
	if err != nil {
		return r.addRaw(record, fmt.Errorf("schema %s: %w", d.id, err))
	}
	err = r.write(record, partial, nil, fields, schema, binding)
	if errors.Is(err, datafile.ErrRowTooLarge) {
		return r.addRaw(record, err)
	}
	if err == nil {
		d.binding = binding
	}
	return err
}

// addRaw appends a row with the bytes of a record. reason is nil if the record has no schema.
func (r *rows) addRaw(record *kgo.Record, reason error) error {
	if errors.Is(reason, column.ErrMemory) { // an error row is permanent, and another writer may have the memory
		return reason
	}
	return r.write(record, true, reason, nil, r.schema, r.raw)
}

// evolved is the ID of a schema that differs from the round's, until a row has been written with it.
const evolved = -1

// bind returns a schema that has the columns for a decoder's fields.
func (r *rows) bind(d *decoder) (schema iceberg.Schema, binding iceberg.Binding, _ error) {
	if d.unbound == nil {
		schema, binding, d.unbound = r.schema.Union(slices.Concat(kafkaFields(), d.Fields), evolved)
	}
	if schema.ID == evolved {
		d.unbound = r.table.CheckNewSchema(schema)
	}
	return schema, binding, d.unbound
}

func (r *rows) write(
	record *kgo.Record, keepValue bool, reason error, fields []column.Value, schema iceberg.Schema, binding iceberg.Binding,
) error {
	timestamp, timestampErr := timestampOf(record)
	headers, headersErr := headersOf(record)
	reason = cmp.Or(reason, timestampErr, headersErr)
	var value, message column.Value
	if keepValue || reason != nil {
		value = bytesValue(record.Value)
	}
	if reason != nil {
		message = textValue(reason.Error())
	}
	r.buffer = append(r.buffer[:0],
		intValue(int64(record.Partition)), intValue(record.Offset), timestamp, bytesValue(record.Key), headers, value, message)
	r.buffer = append(r.buffer, fields...)
	defer clear(r.buffer) // decoding the next record needs the memory
	if err := r.appendBuffer(schema, binding); err != nil {
		return err
	}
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
	return intValue(ms * 1000), nil
}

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

func intValue(n int64) column.Value { return column.Value{Valid: true, Int: n} }

func bytesValue(b []byte) column.Value { return column.Value{Valid: b != nil, Bytes: b} }

// textValue replaces invalid UTF-8, which would make engines reject the whole file.
func textValue(s string) column.Value { return bytesValue([]byte(strings.ToValidUTF8(s, "\uFFFD"))) }
