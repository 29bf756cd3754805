package worker

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// decompressor is shared, because it keeps a pool of buffers.
var decompressor = kgo.DefaultDecompressor()

// record decodes the batches, which it then drops. It returns nil and no error if the offset is a transaction marker, or if
// compaction has removed its record.
func (d *delivery) record(topic string) (*kgo.Record, error) {
	opts := kgo.ProcessFetchPartitionOpts{Topic: topic, Partition: d.partition, Offset: d.offset}
	fetched := &kmsg.FetchResponseTopicPartition{Partition: d.partition, RecordBatches: d.batches}
	read, next := kgo.ProcessFetchPartition(opts, fetched, decompressor, nil)
	d.batches = nil

	switch {
	case len(read.Records) > 0 && read.Records[0].Offset == d.offset:
		// A copy does not keep the whole batch in memory while the job runs.
		record := *read.Records[0]
		record.Key, record.Value, record.Headers = bytes.Clone(record.Key), bytes.Clone(record.Value), slices.Clone(record.Headers)
		for i, h := range record.Headers {
			record.Headers[i] = kgo.RecordHeader{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)}
		}
		return &record, nil
	case next > d.offset:
		return nil, nil
	}
	return nil, cmp.Or(read.Err, errors.New("the broker did not send the record"))
}

// job is what a handler receives.
type job struct {
	*records.JSONRecord[any]
	Group         string `json:"group"`
	DeliveryCount int16  `json:"deliveryCount"`
}

// jobEncoder builds the jobs of one worker.
type jobEncoder struct {
	pool      *pool
	schemas   *codec.Decoder // nil before the first job and after a failed lookup
	locateErr error          // why the registry could not be located for the current part
}

// base64Format passes data in base64, even if it is text.
const base64Format = "base64"

// Formats returns the names that Options.KeyFormat and ValueFormat accept.
func Formats() []string { return append(serde.Names(), serde.Schema, base64Format) }

// encode returns a job as one line of JSON.
func (e *jobEncoder) encode(record *kgo.Record, deliveries int16) ([]byte, error) {
	key, err := e.decode(record, true, record.Key, e.pool.KeyFormat)
	if err != nil {
		return nil, err
	}
	value, err := e.decode(record, false, record.Value, e.pool.ValueFormat)
	if err != nil {
		return nil, err
	}

	out := records.NewJSONRecord(record, records.Decoded{Text: key}, records.Decoded{Text: value}, records.NestExact)
	out.KeyOriginal, out.ValueOriginal = nil, nil // only a copy of the topic needs them
	keepExact(&out.Key, &out.KeyEncoding, record.Key, e.pool.KeyFormat)
	keepExact(&out.Value, &out.ValueEncoding, record.Value, e.pool.ValueFormat)

	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	err = encoder.Encode(job{out, e.pool.Group, deliveries})
	return line.Bytes(), err
}

// keepExact replaces the field of a key or a value if its format promises the stored bytes. Nested JSON would lose its spacing.
func keepExact(field *any, encoding *string, raw []byte, format string) {
	switch {
	case raw == nil:
	case format == serde.String:
		*field, *encoding = string(raw), ""
	case format == base64Format:
		*field, *encoding = raw, base64Format // package json encodes it
	}
}

// decode returns the text of the key or the value of a record, or the stored bytes if they have neither a format nor a schema.
func (e *jobEncoder) decode(record *kgo.Record, key bool, raw []byte, format string) ([]byte, error) {
	switch {
	case e.pool.Raw, raw == nil, format == base64Format:
		return raw, nil
	case format == "", format == serde.Auto, format == serde.Schema:
		if text, err := e.decodeWithSchema(record, key, format == serde.Schema); text != nil || err != nil {
			return text, err
		}
	}
	if format == "" {
		return raw, nil
	}

	part := codec.Deserialize(raw, format)
	if part.Problem != "" { // which may quote the data
		return nil, undecodable("the data is not in the format " + format)
	}
	return part.Text, nil
}

func undecodable(problem string) error {
	return &fault{error: errors.New(problem), reason: "the record could not be decoded"}
}

// decodeWithSchema returns nil and no error for data without a schema, unless one is required. Many binary formats begin like a schema ID,
// so that alone proves nothing.
func (e *jobEncoder) decodeWithSchema(record *kgo.Record, key, required bool) ([]byte, error) {
	if e.schemas == nil {
		e.schemas = codec.NewDecoder(nil, record.Topic)
		e.schemas.Strict = true
		e.schemas.Locate = func() (registry *codec.Registry) {
			registry, e.locateErr = e.pool.registry.get()
			return registry
		}
	}

	e.locateErr = nil
	framed, likely := e.schemas.Decode(record, key, !required)
	if framed.Temporary || framed.LookupErr != nil {
		e.schemas = nil // it would remember the failure, and look up no more schemas after a few
	}
	if err := e.uncheckable(framed, likely); err != nil {
		e.pool.registry.doubt()
		return nil, &fault{error: err, blame: notAtFault, reason: "the schema could not be checked"}
	}

	schema := cmp.Or(framed.Schema, &codec.RecordSchema{})
	hasSchema := required || schema.InHeader || strings.HasPrefix(schema.Subject, record.Topic+"-")
	switch {
	case likely && framed.Text != nil:
		return framed.Text, nil
	case !likely || !hasSchema:
		return nil, nil
	case schema.Type != "": // the schema was loaded, and the problem may quote the data
		return nil, undecodable(fmt.Sprint("the data does not match schema ", schema.ID))
	}
	return nil, undecodable(framed.Problem)
}

// uncheckable returns why it is unknown whether data has a schema, or nil. likely is set if the data probably begins with a schema ID.
func (e *jobEncoder) uncheckable(framed codec.Decoded, likely bool) error {
	status := 0
	response, responded := errors.AsType[*sr.ResponseError](framed.LookupErr)
	if responded {
		status = response.StatusCode
	}

	switch {
	case status == http.StatusForbidden && likely: // a long can begin like another topic's ID
		return errors.New(codec.Reason(response) + " You need DESCRIBE on a topic whose subject has the schema.")
	case framed.Temporary, schemaclient.IsOutage(framed.LookupErr), status == http.StatusInternalServerError:
		return errors.New(cmp.Or(framed.Problem, "the schema registry failed to list the subjects of a schema"))
	case likely || schemaclient.IsOutage(e.locateErr):
		return e.locateErr
	}
	return nil
}

// registryFinder looks for the schema registry until it has found one, but at most once a second for all workers.
type registryFinder struct {
	find func() (*codec.Registry, error)

	mu      sync.Mutex
	tried   time.Time
	found   *codec.Registry
	err     error
	doubted bool
}

func (f *registryFinder) get() (*codec.Registry, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if (f.found == nil || f.doubted) && time.Since(f.tried) > time.Second {
		f.found, f.err = f.find()
		f.tried, f.doubted = time.Now(), false
	}
	return f.found, f.err
}

// doubt makes get look again, because the credentials may have changed.
func (f *registryFinder) doubt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.doubted = true
}
