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
	schemas   *codec.Decoder // nil before the first job and after an outage
	locateErr error          // why the registry could not be located for the current part
}

// encode returns a job as one line of JSON.
func (e *jobEncoder) encode(record *kgo.Record, deliveries int16) ([]byte, error) {
	key, err := e.decode(record, true, record.Key)
	if err != nil {
		return nil, err
	}
	value, err := e.decode(record, false, record.Value)
	if err != nil {
		return nil, err
	}

	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	err = encoder.Encode(job{records.NewJSONRecord(record, key, value, records.NestExact), e.pool.Group, deliveries})
	return line.Bytes(), err
}

// decode decodes the key or the value of a record.
func (e *jobEncoder) decode(record *kgo.Record, key bool, raw []byte) (decoded records.Decoded, err error) {
	if e.pool.Raw {
		return records.Decoded{Text: raw}, nil
	}
	if e.schemas == nil {
		e.schemas = codec.NewDecoder(nil, record.Topic)
		e.schemas.Strict = true
		e.schemas.Locate = func() (registry *codec.Registry) {
			registry, e.locateErr = e.pool.registry.get()
			return registry
		}
	}

	e.locateErr = nil
	part := e.schemas.Part(record, key, serde.Auto)
	var framed codec.Decoded
	if part.Framed != nil {
		framed = *part.Framed
	} else if raw != nil { // without the registry's answer, Part takes data that only may have a schema ID for another format
		framed, _ = e.schemas.Decode(record, key, true)
	}

	response, responded := errors.AsType[*sr.ResponseError](framed.LookupErr)
	switch {
	case responded && response.StatusCode == http.StatusForbidden && part.Problem != "": // a long can begin like another topic's ID
		framed.Problem = codec.Reason(response) + " You need DESCRIBE on a topic whose subject has the schema."
		fallthrough
	case framed.Temporary, schemaclient.IsOutage(framed.LookupErr), responded && response.StatusCode == http.StatusInternalServerError:
		e.schemas = nil // it would remember the failure
		return decoded, outage{errors.New(cmp.Or(framed.Problem, "the schema registry failed to list the subjects of a schema"))}
	case e.locateErr != nil && (part.Problem != "" || schemaclient.IsOutage(e.locateErr)):
		return decoded, outage{e.locateErr}
	case part.Problem == "":
		return records.DecodedOf(part), nil
	case part.Schema().Type != "": // the schema was loaded, and the problem may quote the data
		return decoded, fmt.Errorf("the data does not match schema %d", part.Schema().ID)
	}
	return decoded, errors.New(part.Problem)
}

// registryFinder looks for the schema registry until it has found one, but at most once a second for all workers.
type registryFinder struct {
	find func() (*codec.Registry, error)

	mu    sync.Mutex
	tried time.Time
	found *codec.Registry
	err   error
}

func (f *registryFinder) get() (*codec.Registry, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.found == nil && time.Since(f.tried) > time.Second {
		f.found, f.err = f.find()
		f.tried = time.Now()
	}
	return f.found, f.err
}
