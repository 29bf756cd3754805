package validation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
)

// fakeRegistry maps IDs to schemas and their subjects.
type fakeRegistry struct {
	schemas    map[schema.ID]*schema.Schema
	subjects   map[schema.ID][]string
	generation uint64
	err        error
	lookups    int
	onLookup   func()
}

func (r *fakeRegistry) Generation() uint64 { return r.generation }

func (r *fakeRegistry) Lookup(_ context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	r.lookups++
	if r.onLookup != nil {
		r.onLookup()
	}
	if s := r.schemas[id]; r.err == nil && s != nil && slices.Contains(r.subjects[id], subject(s)) {
		return s, nil
	}
	return nil, r.err
}

type fixture struct {
	*Validator
	registry *fakeRegistry
	now      time.Time
}

const (
	orderSchema = `{"type":"record","name":"Order","namespace":"shop","fields":[]}`
	protoSchema = `syntax = "proto3"; package shop; message First {} message Second {}`
)

func newFixture() *fixture {
	f := &fixture{registry: &fakeRegistry{schemas: map[schema.ID]*schema.Schema{}, subjects: map[schema.ID][]string{}}}
	f.Validator = New(slog.New(slog.DiscardHandler), func() time.Time { return f.now })
	f.SetRegistry(f.registry)
	return f
}

func (f *fixture) register(t testing.TB, id schema.ID, typ schema.Type, text string, subjects ...string) {
	t.Helper()
	s, err := schema.Parse(schema.Source{Type: typ, Text: text})
	if err != nil {
		t.Fatal(err)
	}
	f.registry.schemas[id], f.registry.subjects[id] = s, subjects
}

func (f *fixture) Validate(topic string, rules *config.SchemaValidation, b []byte) error {
	return f.Validator.Validate(topic, rules, b, new(sync.Mutex))
}

func number(n int) schema.ID { return schema.ID{Number: int32(n)} }

func avro(id int) []byte { return append(schema.Avro.AppendID(nil, number(id), nil), "data"...) }

func build(codec batch.Codec, records ...batch.Record) []byte {
	o := batch.NoProducer()
	o.Codec = codec
	b := batch.NewBuilder(o)
	for _, r := range records {
		b.Append(1, r.Key, r.Value, r.Headers...)
	}
	return b.Build(nil)
}

func values(strategy string) *config.SchemaValidation {
	return &config.SchemaValidation{Values: true, ValueStrategy: strategy, KeyStrategy: config.TopicNameStrategy}
}

// outcome returns "valid", "retry" or the indexes of the invalid records.
func outcome(err error) string {
	invalid, ok := errors.AsType[*batch.Error](err)
	switch {
	case err == nil:
		return "valid"
	case !ok || invalid.Kind != batch.InvalidRecord:
		return "retry"
	}
	var indexes []int32
	for _, r := range invalid.Records {
		indexes = append(indexes, r.Index)
	}
	return fmt.Sprint(indexes)
}

func TestValidate(t *testing.T) {
	guid := schema.ID{GUID: [16]byte{7}}
	header := func(key string, id schema.ID) batch.RecordHeader {
		return batch.RecordHeader{Key: key, Value: schema.Avro.AppendID(nil, id, nil)}
	}
	proto := func(message ...int) []byte { return schema.Protobuf.AppendID(nil, number(5), message) }
	type records = []batch.Record
	type headers = []batch.RecordHeader
	byTopic, byRecord, byBoth := values(config.TopicNameStrategy), values(config.RecordNameStrategy), values(config.TopicRecordNameStrategy)
	keys := &config.SchemaValidation{Keys: true, KeyStrategy: config.TopicNameStrategy}
	for _, c := range []struct {
		name    string
		rules   *config.SchemaValidation
		records records
		want    string
	}{
		{"registered", byTopic, records{{Key: []byte("any"), Value: avro(1)}, {Value: avro(1)}}, "valid"},
		{"tombstone", byTopic, records{{Key: []byte("k")}}, "valid"},
		{"empty value", byTopic, records{{Value: []byte{}}}, "[0]"},
		{"no ID", byTopic, records{{Value: avro(1)}, {Value: []byte("plain text")}, {Value: []byte{0, 0}}}, "[1 2]"},
		{"unknown ID", byTopic, records{{Value: avro(1)}, {Value: avro(99)}, {Value: avro(1)}, {Value: avro(99)}}, "[1 3]"},
		{"ID zero", byTopic, records{{Value: avro(0)}}, "[0]"},
		{"another subject", byTopic, records{{Value: avro(2)}}, "[0]"},
		{"key", keys, records{{Key: avro(2), Value: []byte("any")}, {Value: []byte("null key")}}, "valid"},
		{"key with the value's schema", keys, records{{Key: avro(1)}}, "[0]"},
		{"GUID in a header", byTopic, records{{Value: []byte("data"), Headers: headers{header(schema.ValueHeader, guid)}}}, "valid"},
		{"the key's header", byTopic, records{{Value: []byte("data"), Headers: headers{header(schema.KeyHeader, guid)}}}, "[0]"},
		// A consumer uses the last header, so a valid prefix or an earlier header must not hide an invalid one.
		{"header before prefix", byTopic, records{{Value: avro(1), Headers: headers{header(schema.ValueHeader, number(99))}}}, "[0]"},
		{"last header", byTopic, records{{Value: []byte("data"),
			Headers: headers{header(schema.ValueHeader, guid), header(schema.ValueHeader, number(99))}}}, "[0]"},
		{"record name", byRecord, records{{Value: avro(3)}}, "valid"},
		{"record name not registered", byRecord, records{{Value: avro(1)}}, "[0]"},
		{"topic and record name", byBoth, records{{Value: avro(4)}}, "valid"},
		{"topic and record name not registered", byBoth, records{{Value: avro(3)}}, "[0]"},
		{"Protobuf message", byRecord, records{{Value: proto(1)}}, "valid"},
		{"other Protobuf message", byRecord, records{{Value: proto(1)}, {Value: proto(0)}}, "[1]"},
		{"missing Protobuf message", byRecord, records{{Value: proto(7)}}, "[0]"},
	} {
		for _, codec := range []batch.Codec{batch.None, batch.Zstd} {
			f := newFixture()
			f.register(t, number(1), schema.Avro, orderSchema, "t-value")
			f.register(t, guid, schema.Avro, orderSchema, "t-value")
			f.register(t, number(2), schema.Avro, orderSchema, "t-key", "other-value")
			f.register(t, number(3), schema.Avro, orderSchema, "shop.Order")
			f.register(t, number(4), schema.Avro, orderSchema, "t-shop.Order")
			f.register(t, number(5), schema.Protobuf, protoSchema, "shop.Second")
			for _, cache := range []string{"cold", "warm"} {
				if err := f.Validate("t", c.rules, build(codec, c.records...)); outcome(err) != c.want {
					t.Errorf("%s, %s, %s cache: %s (%v), want %s", c.name, codec, cache, outcome(err), err, c.want)
				}
			}
		}
	}
}

func TestAcceptedIDsAreCachedPerTopicUntilADeletion(t *testing.T) {
	f := newFixture()
	f.register(t, number(1), schema.Avro, orderSchema, "t-value")
	rules, b := values(config.TopicNameStrategy), build(batch.None, batch.Record{Value: avro(1)})
	for range 3 {
		if err := f.Validate("t", rules, b); err != nil || f.registry.lookups != 1 {
			t.Fatalf("%v after %d lookups, want one lookup", err, f.registry.lookups)
		}
	}
	if err := f.Validate("other", rules, b); outcome(err) != "[0]" || !strings.Contains(err.Error(), "subject other-value") {
		t.Errorf("another topic: %v, want a rejection that names its subject", err)
	}
	f.registry.subjects[number(1)] = nil
	f.registry.generation++
	if got := outcome(f.Validate("t", rules, b)); got != "[0]" {
		t.Errorf("after the deletion: %s, want [0]", got)
	}
}

func TestUnavailableRegistry(t *testing.T) {
	f := newFixture()
	f.register(t, number(1), schema.Avro, orderSchema, "t-value")
	f.register(t, number(2), schema.Avro, orderSchema, "t-value")
	validate := func(value []byte) string {
		return outcome(f.Validate("t", values(config.TopicNameStrategy), build(batch.None, batch.Record{Value: value})))
	}
	validate(avro(1))
	f.registry.err = errors.New("no leader")
	if got := []string{validate(avro(1)), validate(avro(2)), validate(avro(2)), validate([]byte("x"))}; !slices.Equal(got,
		[]string{"valid", "retry", "retry", "[0]"}) || f.registry.lookups != 2 {
		t.Errorf("results %v after %d lookups, want valid, retry, retry and [0] after 2", got, f.registry.lookups)
	}
	f.registry.err, f.now = nil, f.now.Add(retryInterval)
	if got := validate(avro(2)); got != "valid" {
		t.Errorf("after the recovery: %s, want valid", got)
	}
	f.SetRegistry(nil)
	if got := validate(avro(1)); got != "retry" {
		t.Errorf("without a registry: %s, want retry", got)
	}
}

func TestBatchWithManyIDs(t *testing.T) {
	f := newFixture()
	var records []batch.Record
	for id := range 1000 {
		records = append(records, batch.Record{Value: avro(id)})
	}
	rules, b := values(config.TopicNameStrategy), build(batch.None, records...)
	if got := outcome(f.Validate("t", rules, b)); got != "[0]" || f.registry.lookups != 1 {
		t.Errorf("unknown IDs: %s after %d lookups, want [0] after one", got, f.registry.lookups)
	}
	for id := range 999 {
		f.register(t, number(id), schema.Avro, `"int"`, "t-value")
	}
	got := "retry"
	for attempt := 0; got == "retry" && attempt < 10; attempt++ {
		got = outcome(f.Validate("t", rules, b))
	}
	if got != "[999]" {
		t.Errorf("only the last ID is unknown: %s, want [999]", got)
	}
}

// The first bytes of Avro data can look like any number of Protobuf message indexes.
func TestRecordNameStrategyNeedsOneLookupForAvro(t *testing.T) {
	f := newFixture()
	f.register(t, number(1), schema.Avro, orderSchema, "shop.Order")
	var records []batch.Record
	for i := range 1000 {
		records = append(records, batch.Record{Value: schema.Protobuf.AppendID(nil, number(1), []int{i})})
	}
	if err := f.Validate("t", values(config.RecordNameStrategy), build(batch.None, records...)); err != nil || f.registry.lookups != 1 {
		t.Errorf("%v after %d lookups, want one lookup", err, f.registry.lookups)
	}
}

func FuzzValidate(f *testing.F) {
	f.Add(avro(1), []byte(nil))
	f.Add([]byte("data"), avro(1))
	f.Fuzz(func(t *testing.T, value, header []byte) {
		v := newFixture()
		v.register(t, number(1), schema.Avro, orderSchema, "shop.Order")
		b := build(batch.None, batch.Record{Value: value, Headers: []batch.RecordHeader{{Key: schema.ValueHeader, Value: header}}})
		id, _, ok := schema.Unframe(value, header)
		if err := v.Validate("t", values(config.RecordNameStrategy), b); (err == nil) != (value == nil || (ok && id == number(1))) {
			t.Errorf("value %q with header %q: %v", value, header, err)
		}
	})
}

// eventLog is a sync.Locker that records its use.
type eventLog []string

func (l *eventLog) Lock()   { *l = append(*l, "lock") }
func (l *eventLog) Unlock() { *l = append(*l, "unlock") }

func TestLookupsDoNotHoldTheTurn(t *testing.T) {
	f := newFixture()
	f.register(t, number(1), schema.Avro, orderSchema, "t-value")
	var events eventLog
	f.registry.onLookup = func() { events = append(events, "lookup") }
	err := f.Validator.Validate("t", values(config.TopicNameStrategy), build(batch.Gzip, batch.Record{Value: avro(1)}), &events)
	if err != nil || !slices.Equal(events, eventLog{"lock", "unlock", "lookup"}) {
		t.Errorf("%v after %v", err, events)
	}
}
