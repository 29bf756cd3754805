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

	"github.com/brolga-io/brolga/internal/schema/column"
	"github.com/brolga-io/brolga/internal/tables/datafile"
	"github.com/brolga-io/brolga/internal/tables/iceberg"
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
	noTimestamp = -1
	// The years 1 to 9999, which are those of SQL.
	minTimestampMs, maxTimestampMs = -62135596800000, 253402300799999
)

// errRoundFull leaves a record for the next round, because the time or the space has run out, or the file lacks its columns.
var errRoundFull = errors.New("the round is full")

// rows turns the records of one round into one file.
type rows struct {
	table    *iceberg.Table
	progress *progress
	decoders *decoders

	schema   iceberg.Schema
	raw      iceberg.Binding  // for rows without fields
	file     *datafile.Writer // nil before the first row
	newestMs int64            // the highest timestamp, but no later than the start of the round
	startMs  int64
	buffer   []column.Value
}

func newRows(t *iceberg.Table, p *progress, d *decoders) (_ *rows, err error) {
	r := &rows{table: t, progress: p, decoders: d, startMs: time.Now().UnixMilli()}
	r.schema, r.raw, err = t.Schema().Union(kafkaFields(), t.NextSchemaID())
	return r, err
}

// add appends the row of a record. After errRoundFull or a registryError, the file is unchanged.
func (r *rows) add(ctx context.Context, record *kgo.Record) error {
	d, payload, err := r.decoders.find(ctx, record)
	if _, failed := errors.AsType[registryError](err); failed {
		return err
	}
	if d == nil {
		return r.addRaw(record, err)
	}
	fields, partial, err := d.Decode(payload)
	if err == nil {
		err = r.bind(d) // only now, so that bytes that merely resemble a schema ID add no columns
	}
	if errors.Is(err, errRoundFull) {
		return err
	} else if err != nil {
		return r.addRaw(record, fmt.Errorf("schema %s: %w", d.id, err))
	}
	err = r.write(record, partial, nil, fields, d.binding)
	if errors.Is(err, datafile.ErrRowTooLarge) {
		return r.addRaw(record, err)
	}
	return err
}

// addRaw appends a row with the bytes of a record. reason is nil if the record has no schema.
func (r *rows) addRaw(record *kgo.Record, reason error) error {
	return r.write(record, true, reason, nil, r.raw)
}

// bind finds or adds the columns for a decoder's fields.
func (r *rows) bind(d *decoder) error {
	if d.binding != nil || d.unbound != nil {
		return d.unbound
	}
	const changed = -1
	schema, binding, err := r.schema.Union(slices.Concat(kafkaFields(), d.Fields), changed)
	switch {
	case err != nil:
		d.unbound = err
	case schema.ID != changed:
		d.binding = binding
	case len(r.table.JSON) > iceberg.MaxMetadataBytes/2: // it has all earlier schemas
		d.unbound = errors.New("the table's metadata is too large for another change of its columns")
	case r.file != nil:
		return errRoundFull
	default:
		schema.ID = r.table.NextSchemaID()
		r.schema, d.binding = schema, binding
	}
	return d.unbound
}

func (r *rows) write(record *kgo.Record, keepValue bool, reason error, fields []column.Value, binding iceberg.Binding) error {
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
	if r.file == nil {
		r.file = datafile.NewWriter(r.schema)
	}
	if err := r.file.Append(r.buffer, binding); err != nil {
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
