package tables

import (
	"context"
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// maxInferredColumns keeps objects whose names are data, such as user IDs, from filling a table.
const maxInferredColumns = 200

// inferredColumns converts a round's JSON objects without a schema.
type inferredColumns struct {
	*jsonrows.Inference
	binding iceberg.Binding // nil before the first row
}

// addJSON appends the row of a value without a schema ID that starts like a JSON object.
func (r *rows) addJSON(ctx context.Context, record entry) error {
	object, err := jsonrows.Object(nil), jsonrows.ErrNotObject
	if !r.rawJSON {
		r.progress.JSONColumns = r.progress.JSONColumns || isText(record.Value)
		object, err = jsonrows.ScanNonFinite(record.Value)
	}

	if errors.Is(err, jsonrows.ErrNotObject) {
		if err = r.addRaw(record, nil); err == nil && isText(record.Value) { // binary data can start with a brace too
			r.progress.RawJSONRows++
		}
		return err
	} else if err != nil {
		return r.addRaw(record, err)
	}

	dec, payload, err := r.values.findEnvelope(object)
	if schema, content := object.Envelope(); jsonrows.IsNull(content) {
		// Connect also accepts a schema that exceeds our limits, and null for data without a schema.
		record.tombstone = dec != nil || err != nil || jsonrows.IsNull(schema)
	}

	switch {
	case err != nil:
		return r.addRaw(record, err)
	case dec != nil:
		return r.addDecoded(ctx, record, dec, payload)
	case r.inferred == nil:
		r.startInference(maxInferredColumns - r.progress.InferredColumns)
	}
	return r.addInferred(record, object)
}

// startInference starts with the columns of the round's schema, and room for some more.
func (r *rows) startInference(room int) {
	var fields []column.Field
	for i, c := range r.schema.Fields {
		if i < len(r.raw) && r.raw[i].Present { // one of Kafka's columns
			continue
		}
		name, isJSON := c.Origin()
		typ := column.Type{Kind: c.Type.Kind, Precision: c.Type.Precision, Scale: c.Type.Scale}
		if isJSON && typ.Kind == column.String {
			typ.Kind = column.JSON
		}
		fields = append(fields, column.Field{Name: name, Type: typ})
	}

	r.inferred = &inferredColumns{Inference: jsonrows.NewInference(fields, room)}
}

// inferAhead adds the fields of the following records. Each would otherwise end a round, and add a schema that never expires.
func (r *rows) inferAhead() {
	for _, record := range r.following {
		object, _ := jsonrows.ScanNonFinite(record.Value) // a value that is not a JSON object, or exceeds a limit, adds no fields
		if schema, _ := object.Envelope(); !jsonrows.StartsObject(schema) && schemaclient.DataOf(record, false).Header == nil {
			r.inferred.Row(object)
		}
	}
}

// addInferred appends the row of a JSON object without a schema, and adds columns for its new fields.
func (r *rows) addInferred(record entry, object jsonrows.Object) (err error) {
	inferred := r.inferred
	before := len(inferred.Fields)
	row := inferred.Row(object)
	if len(inferred.Fields) > before && !r.fixed { // once the round has rows, a new column ends it instead
		r.inferAhead()
		row = inferred.Row(object) // inferAhead has overwritten the values
	}

	defer clear(row.Values) // they keep the whole fetch in memory
	added := len(inferred.Fields) - before
	schema := r.schema
	if inferred.binding == nil || added > 0 {
		schema, inferred.binding, err = r.bind(inferred.Fields)
	}

	if err != nil && added > 0 { // the table has reached another limit, but the existing columns can still be filled
		r.startInference(0)
		return r.addInferred(record, object)
	}

	overflow := row.Partial
	row.Partial = true // the bytes are kept, so that a wrong guess loses nothing
	if err == nil {
		err = r.write(record, row, schema, inferred.binding)
	}
	if err != nil {
		r.inferred = nil // it may have fields that the table has not got
		return err
	}

	r.progress.InferredColumns += added
	if overflow {
		r.progress.OverflowRows++
	}
	return nil
}

// omissions returns adminapi.TableContents.Omissions.
func (p *progress) omissions() (all []string) {
	if p.OverflowRows > 0 {
		all = append(all, fmt.Sprintf("The table has reached the limit of %d inferred columns, or that on all columns. In %s, further "+
			"fields are only in kafka_value.", maxInferredColumns, wording.Count(int(p.OverflowRows), "row")))
	}
	if p.JSONColumns && p.RawJSONRows > 0 {
		all = append(all, "In "+wording.Count(int(p.RawJSONRows), "row")+", the fields are only in kafka_value, because the JSON is "+
			"invalid, an earlier build did not accept its NaN, or table.json.columns was false.")
	}
	if p.JSONColumns && !p.Tracked {
		all = append(all, "In the rows of an earlier build, JSON is only in kafka_value, so sums miss them. Their kafka_tombstone is null.")
	}
	return all
}
