package tables

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// Estimates of the memory of one round's schemas, in bytes.
const (
	lookupBytes = 1 << 10
	fieldBytes  = 512 // for each field of a decoder
	// bindingBytes allows for a decoder's binding, which has an entry for each column of the table.
	bindingBytes = 48 << 10
)

// registryError is a failure that says nothing about the record. It fails the round, because an error row is permanent.
type registryError struct{ error }

// decoders finds the schemas of one round's values, or of its keys. It bypasses the client's cache, which may remember an ID as
// unknown from before the record was written.
type decoders struct {
	registry func() (subjects, error)
	forKeys  bool
	lookups  map[schema.ID]*lookup
	// envelopes is indexed by the text of a Kafka Connect schema.
	envelopes map[string]*decoder
	bytes     int
	maxBytes  int
	waited    time.Duration // for the registry
	// subject is the result of hasSubject, once that is known.
	subject *bool
	// settled is when every server of the registry should have the schemas of the round's records.
	settled time.Time
}

// lookup is a schema, or the reason why its records are errors.
type lookup struct {
	schema   *schema.Schema
	err      error
	decoders []*decoder
	bytes    int // of the decoders
}

// decoder decodes the records of a schema, or of one message in it.
type decoder struct {
	*column.Decoder
	id      *schema.ID // nil for Kafka Connect's envelope
	label   string     // names the schema in errors
	message []int
	err     error // why there is no Decoder

	binding iceberg.Binding
	unbound error  // why the table cannot have its columns
	keyForm string // see progress.KeyForms
}

// find returns the decoder of a record's value or key, and its input. Without a decoder, the error is nil if there is no schema ID.
func (ds *decoders) find(ctx context.Context, record *kgo.Record) (*decoder, []byte, error) {
	data := schemaclient.DataOf(record, ds.forKeys)
	id, _, framed := schema.Unframe(data.Bytes, data.Header)
	// Registries count from 1, and a small big-endian number starts with five zeros.
	if data.Bytes == nil || !framed || (!id.IsGUID() && id.Number <= 0) {
		return nil, nil, nil
	}

	// Serializers rarely put a GUID before the data, but many binary formats start with the same byte. Each would cost a lookup.
	// So would each key that is a binary number.
	if ds.forKeys || (id.IsGUID() && data.Header == nil) {
		if exists, err := ds.hasSubject(ctx); !exists {
			return nil, nil, err
		}
	}

	ds.makeRoom()
	cached := ds.lookups[id]
	if cached == nil {
		cached = new(lookup)
		cached.schema, cached.err = ds.load(ctx, id)
		ds.lookups[id] = cached
		ds.bytes += lookupBytes
	}
	if cached.err != nil {
		return nil, nil, fmt.Errorf("schema %s: %w", id, cached.err)
	}

	message, payload, err := cached.schema.Type().Payload(data.Bytes, data.Header)
	if err != nil {
		return nil, nil, fmt.Errorf("schema %s: %w", id, err)
	}

	dec := ds.decoderOf(cached, id, message)
	if dec.err != nil {
		return nil, nil, fmt.Errorf("schema %s: %w", id, dec.err)
	}
	return dec, payload, nil
}

// findEnvelope is like find for a JSON object. The decoder is nil unless the object is Kafka Connect's envelope.
func (ds *decoders) findEnvelope(object jsonrows.Object) (*decoder, []byte, error) {
	text, payload := object.Envelope()
	if !jsonrows.StartsObject(text) {
		return nil, nil, nil
	}

	ds.makeRoom()
	if d := ds.envelopes[string(text)]; d != nil {
		return d, payload, nil
	}

	// A rejected schema is not cached, because its text can be as large as a record.
	const label = "Kafka Connect schema"
	columns, err := jsonrows.Connect(text)
	if errors.Is(err, jsonrows.ErrNotConnect) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", label, err)
	}

	d := &decoder{Decoder: columns, label: label}
	ds.bytes += d.size() + 2*len(text)
	ds.envelopes[string(text)] = d
	return d, payload, nil
}

// makeRoom creates the caches, or empties them if they are too large. A single entry is kept, whatever its size.
func (ds *decoders) makeRoom() {
	tooLarge := ds.bytes > ds.maxBytes && len(ds.lookups)+len(ds.envelopes) > 1
	if ds.lookups == nil || tooLarge {
		ds.lookups, ds.envelopes, ds.bytes = map[schema.ID]*lookup{}, map[string]*decoder{}, 0
	}
}

func (ds *decoders) addWait(began time.Time) { ds.waited += time.Since(began) }

// hasSubject reports whether the topic's own subject exists or, for keys, whether any are shared.
func (ds *decoders) hasSubject(ctx context.Context) (bool, error) {
	if ds.subject != nil {
		return *ds.subject, nil
	}

	defer ds.addWait(time.Now())
	client, err := ds.registry()
	hasRegistry := client.access != noSubjects
	if hasRegistry && err == nil {
		_, err = requestTwice(sr.WithParams(ctx, sr.ShowDeleted), ds.settled, func(ctx context.Context) (schemaclient.Definition, error) {
			return client.Version(ctx, client.own, schemaclient.Latest)
		})
	}

	if err != nil && !schemaclient.IsNotFound(err) {
		return false, registryError{fmt.Errorf("failed to query the schema registry: %w", err)}
	}

	ds.subject = new(hasRegistry && (err == nil || (ds.forKeys && client.shared)))
	return *ds.subject, nil
}

// decoderOf returns the decoder for a message of a schema, which it creates if necessary. A failure is cached in its err.
func (ds *decoders) decoderOf(cached *lookup, id schema.ID, message []int) *decoder {
	for _, d := range cached.decoders {
		if slices.Equal(d.message, message) {
			return d
		}
	}

	if cached.bytes > ds.maxBytes {
		ds.bytes -= cached.bytes
		cached.decoders, cached.bytes = nil, 0
	}

	d := &decoder{id: new(id), label: "schema " + id.String(), message: message}
	d.Decoder, d.err = cached.schema.Rows(message)
	cached.decoders = append(cached.decoders, d)
	cached.bytes += d.size()
	ds.bytes += d.size()
	return d
}

func (d *decoder) size() int {
	if d.err != nil {
		return bindingBytes
	}
	return bindingBytes + column.Count(d.Fields)*fieldBytes
}

// load fetches and parses a schema.
func (ds *decoders) load(ctx context.Context, id schema.ID) (*schema.Schema, error) {
	defer ds.addWait(time.Now())
	client, err := ds.registry()
	if err != nil {
		return nil, registryError{err}
	}
	if client.access == noSubjects {
		return nil, errNoRegistry
	}

	source, err := ds.fetchSchema(ctx, &client, id)
	if err != nil {
		return nil, err
	}

	s, err := schema.Parse(source)
	if err == nil {
		ds.bytes += s.Size()
	}
	return s, err
}

// fetchSchema returns a registryError unless the failure is due to the ID, which any producer can choose.
func (ds *decoders) fetchSchema(ctx context.Context, client *subjects, id schema.ID) (source schema.Source, _ error) {
	definition, err := requestTwice(ctx, ds.settled, func(ctx context.Context) (schemaclient.Definition, error) {
		return client.definition(ctx, id)
	})
	// A rejection is due to the ID only if the same kind of lookup works for the topic's own schema.
	if current := schemaclient.RequireCurrent(ctx); isRejection(err) && client.canLookUp(current) {
		if definition, err = client.definition(current, id); isRejection(err) { // asked again, because an outage may just have ended
			return source, errors.New("the registry does not let the writer read it") // its own words may name a subject
		}
	}

	if err == nil { // references may be in any subject, because registering one requires access to it
		source, err = requestTwice(ctx, ds.settled, func(ctx context.Context) (schema.Source, error) {
			return client.Resolve(ctx, definition, client.allowAliases)
		})
	}

	if err != nil && !isAbsent(err) && !errors.Is(err, schema.ErrLimit) && !errors.Is(err, schemaclient.ErrAlias) {
		err = registryError{fmt.Errorf("failed to query the schema registry: %w", err)}
	}
	return source, err
}

// requestTwice repeats a failed request, no earlier than settled, because the server may not have caught up with the producer's.
func requestTwice[T any](ctx context.Context, settled time.Time, send func(context.Context) (T, error)) (T, error) {
	result, err := send(ctx)
	if err == nil {
		return result, nil
	}

	if err := sched.Sleep(ctx, time.Until(settled)); err != nil {
		return result, err
	}
	return send(schemaclient.RequireCurrent(ctx))
}
