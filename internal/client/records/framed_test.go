package records_test

import (
	"encoding/binary"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema"
)

// newSchemaFixture has the topic orders, whose values have an Avro schema with ID 1.
func newSchemaFixture(t *testing.T) (*fixture, *srfake.Registry) {
	t.Helper()
	r := srfake.New()
	t.Cleanup(r.Close)
	r.SeedSchema("orders-value", 1, 1, sr.Schema{
		Schema: `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"note","type":["null","string"]}]}`,
	})
	f := newFixture(t)
	f.topic("orders", 1)
	var err error
	f.Registry, err = codec.Open(t.Context(), codec.Config{URLs: []string{r.URL()}}, nil, nil, time.Now)
	f.check(err)
	return f, r
}

func framed(id uint32, payload string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, id), payload...)
}

// Avro encodings of {id: 21, note: "urgent"} and {id: 1, note: null}.
const urgentOrder, plainOrder = "\x2a\x02\x0curgent", "\x02\x00"

func TestFramedRecordsAreDecodedAndSearched(t *testing.T) {
	t.Parallel()
	f, r := newSchemaFixture(t)
	r.SeedSchema("orders-key", 1, 2, sr.Schema{Schema: `"string"`})
	inHeader := []kgo.RecordHeader{{Key: schema.ValueHeader, Value: framed(1, "")}}
	f.write("orders", &kgo.Record{Key: framed(2, "\x04ab"), Value: framed(1, urgentOrder)},
		&kgo.Record{Value: []byte(urgentOrder), Headers: inHeader}, &kgo.Record{Value: framed(1, plainOrder)})
	const text = `{"id":21,"note":"urgent"}`
	page := f.scan("orders", records.MessageQuery{
		Position: records.PositionOldest, Fields: []string{"value.id"}, Filter: `value.note == "urgent"`,
	})
	if len(page.Messages) != 2 || page.Messages[0].Key.Text != `"ab"` {
		t.Fatalf("page = %+v", page)
	}
	for i, m := range page.Messages {
		want := codec.RecordSchema{ID: 1, Subject: "orders-value", Version: 1, Type: "AVRO", InHeader: i == 1}
		if m.Value.Text != text {
			t.Errorf("record %d: got text %q, want %q", i, m.Value.Text, text)
		}
		if got := m.Value.Schema; got == nil || *got != want {
			t.Errorf("record %d: got schema %+v, want %+v", i, got, want)
		}
		if got := *m.Fields[0]; got != "21" {
			t.Errorf("record %d: got value.id %s, want 21", i, got)
		}
		if m.Value.Format != records.KindJSON {
			t.Errorf("record %d: got format %v, want %v", i, m.Value.Format, records.KindJSON)
		}
	}
	if n := len(f.scan("orders", records.MessageQuery{Search: `"id":21`}).Messages); n != 2 {
		t.Errorf("the search found %d records", n)
	}
}

func TestPathsMayOmitTheBranchOfAnAvroUnion(t *testing.T) {
	t.Parallel()
	f, r := newSchemaFixture(t)
	r.SeedSchema("orders-value", 2, 2, sr.Schema{Schema: `{"type":"record","name":"Envelope","fields":[{"name":"event","type":[
		{"type":"record","name":"Placed","fields":[{"name":"order","type":["int","long"]}]},
		{"type":"record","name":"Cancelled","fields":[{"name":"order","type":["int","long"]}]}]}]}`})
	cancellation := framed(2, "\x02\x02\x8c\x01") // Cancelled, and the long 70
	f.write("orders", &kgo.Record{Key: cancellation, Value: cancellation})

	for filter, want := range map[string]int{
		`value.event.order == 70`: 1, `key.event.order == 70`: 1, `value.event.order != 70`: 0, `value.event.order == null`: 0,
		`value.event.Cancelled.order.long == 70`: 1, `has(value.event.Cancelled)`: 1, `has(value.event.Placed)`: 0, `"Cancelled"`: 1,
	} {
		if got := len(f.scan("orders", records.MessageQuery{Filter: filter}).Messages); got != want {
			t.Errorf("%s matches %d records, want %d", filter, got, want)
		}
	}

	columns := f.scan("orders", records.MessageQuery{Fields: []string{"value.event", "value.event.order"}}).Messages[0].Fields
	for i, want := range []string{`{"Cancelled":{"order":{"long":70}}}`, "70"} {
		if *columns[i] != want {
			t.Errorf("column %d is %s, want %s", i, *columns[i], want)
		}
	}
}

// TestOrdinaryBinaryDataIsNotMistakenForFramedData uses data that starts with a zero byte.
func TestOrdinaryBinaryDataIsNotMistakenForFramedData(t *testing.T) {
	t.Parallel()
	f, r := newSchemaFixture(t)
	r.SeedSchema("names-value", 1, 2, sr.Schema{Schema: `"string"`})
	uuid := framed(77, "\x00\x40\x00\x80\x00\x00\x00\x00\x00\x00\x01")
	values := map[string][]byte{
		"42": framed(0, "\x00\x00\x2a"), "1700000000000": binary.BigEndian.AppendUint64(nil, 1_700_000_000_000),
		"33841506": framed(2, "\x04ab"), "00000000-4d00-4000-8000-000000000001": uuid, "": framed(0x0102fffe, "abcd"),
	}
	for text, value := range values {
		f.write("orders", &kgo.Record{Key: []byte(text), Value: value})
	}
	for _, m := range f.scan("orders", records.MessageQuery{}).Messages {
		if m.Value.Text != m.Key.Data {
			t.Errorf("got text %q, want %q", m.Value.Text, m.Key.Data)
		}
		if m.Value.Error != "" {
			t.Errorf("%q: got error %q, want none", m.Key.Data, m.Value.Error)
		}
		if m.Value.Schema != nil {
			t.Errorf("%q: got schema %+v, want none", m.Key.Data, m.Value.Schema)
		}
	}
	q := records.MessageQuery{Search: "33841506", Deserializers: records.Deserializers{ValueDeserializer: "schema"}}
	selected := f.scan("orders", q).Messages[0].Value
	if selected.Text != `"ab"` || selected.Schema.Subject != "names-value" {
		t.Errorf("with the schema deserializer: %+v", selected)
	}
}

func TestRandomIDsDoNotFloodTheRegistry(t *testing.T) {
	t.Parallel()
	f, r := newSchemaFixture(t)
	var requests atomic.Int64
	r.Intercept(func(http.ResponseWriter, *http.Request) bool {
		requests.Add(1)
		return false
	})
	var batch []*kgo.Record
	for i := range uint32(1000) {
		batch = append(batch, &kgo.Record{Key: framed(100+i, "data"), Value: framed(0x7000_0000+i, "data")})
	}
	f.write("orders", append(batch, &kgo.Record{Value: framed(1, urgentOrder)})...)
	page := f.scan("orders", records.MessageQuery{Position: records.PositionOldest, Filter: "value.id == 21"})
	if n := requests.Load(); len(page.Messages) != 1 || n > 50 {
		t.Errorf("found %d records with %d requests to the registry", len(page.Messages), n)
	}
}

func TestUndecodableRecordsFallBackWithAReason(t *testing.T) {
	t.Parallel()
	respond := func(status int, body string) func(http.ResponseWriter, *http.Request) {
		return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }
	}
	abort := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	for want, c := range map[string]struct {
		value   []byte
		handler http.HandlerFunc
	}{
		"Schema 9 is not in the schema registry": {value: framed(9, urgentOrder)},
		"does not match its schema":              {value: framed(1, urgentOrder+"more")},
		"denied access: No READ":                 {framed(1, urgentOrder), respond(403, `{"error_code":40301,"message":"No READ"}`)},
		"returned an error: HTTP status 503":     {framed(1, urgentOrder), respond(503, "")},
		"is unavailable":                         {framed(1, urgentOrder), abort},
		"did not respond in time":                {framed(1, urgentOrder), hang},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			f, r := newSchemaFixture(t)
			if c.handler != nil {
				r.Intercept(func(w http.ResponseWriter, r *http.Request) bool { c.handler(w, r); return true })
			}
			f.write("orders", &kgo.Record{Value: c.value}, &kgo.Record{Value: c.value}, &kgo.Record{Value: []byte("text")})
			page := f.scan("orders", records.MessageQuery{Position: records.PositionOldest, Filter: "offset != 1"})
			if len(page.Messages) != 2 {
				t.Fatalf("got %d records, want 2", len(page.Messages))
			}
			v := page.Messages[0].Value
			if !strings.Contains(v.Error, want) {
				t.Errorf("got error %q, want %q in it", v.Error, want)
			}
			if v.Text != "" {
				t.Errorf("got text %q, want none", v.Text)
			}
			if v.Size != len(c.value) {
				t.Errorf("got size %d, want %d", v.Size, len(c.value))
			}
			if p := page.Progress; p.Errors != 1 || !strings.Contains(p.Problem, want) {
				t.Errorf("the search does not report the record that it could not decode: %+v", p)
			}
		})
	}
}
