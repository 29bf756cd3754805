package schemaclient

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// ErrNoSchemaID is returned for data that is not in Confluent's wire format.
var ErrNoSchemaID = errors.New("the data has no schema ID in its first bytes or in a header")

// Data is the key or the value of a record.
type Data struct {
	Bytes   []byte // nil means null
	Header  []byte // the value of the schema ID header, or nil
	Subject string // the subject under TopicNameStrategy; it selects the context in which the ID is looked up
}

// DataOf returns the key or the value of a record.
func DataOf(r *kgo.Record, key bool) Data {
	d := DataWithoutSubject(r, key)
	d.Subject = schema.TopicSubject(r.Topic, key)
	return d
}

// DataWithoutSubject is DataOf for a caller that names the subject itself. It does not allocate.
func DataWithoutSubject(r *kgo.Record, key bool) Data {
	d := Data{Bytes: r.Value}
	if key {
		d.Bytes = r.Key
	}
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == schema.Header(key) {
			d.Header = h.Value
			break
		}
	}
	return d
}

// Framed is data together with the schema that it was written with.
type Framed struct {
	ID      schema.ID
	Schema  *schema.Schema
	Message []int  // Protobuf message index
	Payload []byte // aliases the data
}

// Unframe looks up the schema of d. It returns ErrNoSchemaID if d has no ID; after any other error, the result's ID is set.
func (c *Client) Unframe(ctx context.Context, d Data) (f Framed, err error) {
	var ok bool
	if f.ID, _, ok = schema.Unframe(d.Bytes, d.Header); !ok {
		return f, ErrNoSchemaID
	}
	if f.Schema, err = c.Schema(ctx, f.ID, d.Subject); err != nil {
		return f, fmt.Errorf("failed to fetch schema %s: %w", f.ID, err)
	}
	f.Message, f.Payload, err = f.Schema.Type().Payload(d.Bytes, d.Header)
	return f, err
}
