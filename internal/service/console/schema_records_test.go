package console

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// newSchemaEnv starts a console with the topic "orders", whose values have the schema orderV1 with ID 1.
func newSchemaEnv(t *testing.T) (*testEnv, *fakeRegistry) {
	r := newFakeRegistry(t)
	r.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: orderV1})
	w := newTestEnv(t, r.configure)
	w.topic("orders", 1)
	return w, r
}

func framed(id uint32, payload string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, id), payload...)
}

// Avro encodings of {id: 21, note: "urgent"} and {id: 1, note: null}.
const urgentOrder, plainOrder = "\x2a\x02\x0curgent", "\x02\x00"

func (w *testEnv) writeOrders(records ...*kgo.Record) {
	w.t.Helper()
	if err := w.client(kgo.DefaultProduceTopic("orders")).ProduceSync(w.t.Context(), records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testEnv) orders(query string) view.MessagePage {
	w.t.Helper()
	return get[view.MessagePage](w, "GET", "topics/orders/messages?position=oldest&"+query, nil)
}

func (w *testEnv) readOrders(n int) []*kgo.Record {
	w.t.Helper()
	c := w.client(kgo.ConsumeTopics("orders"))
	var all []*kgo.Record
	for len(all) < n {
		all = append(all, c.PollFetches(w.t.Context()).Records()...)
	}
	return all
}

func TestFramedRecordsAreDecodedEverywhere(t *testing.T) {
	t.Parallel()
	w, r := newSchemaEnv(t)
	r.SeedSchema("orders-key", 1, 2, sr.Schema{Schema: `"string"`})
	inHeader := []kgo.RecordHeader{{Key: schema.ValueHeader, Value: framed(1, "")}}
	w.writeOrders(&kgo.Record{Key: framed(2, "\x04ab"), Value: framed(1, urgentOrder)},
		&kgo.Record{Value: []byte(urgentOrder), Headers: inHeader}, &kgo.Record{Value: framed(1, plainOrder)})
	const text = `{"id":21,"note":"urgent"}`
	if got := w.orders("").Messages[0]; got.Key.Text != `"ab"` || got.Value.Text != text {
		t.Errorf("list = %+v", got)
	}
	_, export := w.send("GET", "topics/orders/messages/export?position=oldest", nil)
	line := readLines[exportedLine](t, export)[1]
	if *line.Value != text {
		t.Errorf("export: value is %q, want %q", *line.Value, text)
	}
	if original := line.ValueOriginal; original.Deserializer != "schema" {
		t.Errorf("export: deserializer is %q, want schema", original.Deserializer)
	} else if original.Schema.ID != 1 {
		t.Errorf("export: schema ID is %v, want 1", original.Schema.ID)
	}
	if got := get[view.DeadLetterPage](w, "GET", "topics/orders/dead-letters", nil).Letters[1].Value.Text; got != text {
		t.Errorf("dead letter = %q", got)
	}
	next := openEvents[view.TailEvent](w, "/api/v1/clusters/fake/topics/orders/messages/tail")
	next()
	w.writeOrders(&kgo.Record{Value: framed(1, urgentOrder)})
	e := next()
	for len(e.Messages) == 0 {
		e = next()
	}
	if e.Messages[0].Value.Text != text {
		t.Errorf("tail = %+v", e.Messages[0].Value)
	}
}

func TestProduceWithSchema(t *testing.T) {
	t.Parallel()
	w, r := newSchemaEnv(t)
	r.SeedSchema("events", 1, 2, sr.Schema{Type: sr.TypeProtobuf,
		Schema: `syntax = "proto3"; message A { string a = 1; } message B { int32 b = 1; }`})
	r.SeedSchema("ids", 1, 3, sr.Schema{Type: sr.TypeJSON, Schema: `{"type":"integer"}`})
	order := &codec.RecordSchema{Subject: "orders-value"}
	good := view.NewMessage{Value: new(`{"id":21,"note":"urgent"}`), ValueSchema: order}
	bad := view.NewMessage{Value: new(`{"id":"x","note":null}`), ValueSchema: order}
	p := w.rejected("POST", "topics/orders/messages", view.Produce{Messages: []view.NewMessage{good, bad}}, 400, "INVALID_REQUEST")
	if p.Field != "messages.1.value" {
		t.Errorf("the rejected field is %q, want messages.1.value", p.Field)
	}
	if !strings.HasPrefix(p.Message, "Record 2: ") {
		t.Errorf("message %q does not start by naming record 2", p.Message)
	}
	if n := len(w.orders("").Messages); n != 0 {
		t.Errorf("a rejected request wrote %d records, want none", n)
	}
	example := get[view.SchemaExample](w, "GET", "subjects/events/versions/latest/example?message=B", nil).JSON
	get[records.Produced](w, "POST", "topics/orders/messages", view.Produce{Messages: []view.NewMessage{
		good,
		{Key: new("7"), KeySchema: &codec.RecordSchema{ID: 3}, ValueSchema: order},
		{Value: new(`{"b":5}`), ValueSchema: &codec.RecordSchema{Subject: "events", Message: "B"}},
		{Value: new(`{}`), ValueSchema: &codec.RecordSchema{Subject: "events", InHeader: true}},
		{Value: &example, ValueSchema: &codec.RecordSchema{Subject: "events", Message: "B"}},
	}})
	got := w.readOrders(5)
	for i, want := range [][]byte{framed(1, urgentOrder), nil, framed(2, "\x02\x02\x08\x05"), {}} {
		if !reflect.DeepEqual(got[i].Value, want) {
			t.Errorf("value %d = %#v, want %#v", i, got[i].Value, want)
		}
	}
	if !bytes.Equal(got[1].Key, framed(3, "7")) {
		t.Errorf("key = %q", got[1].Key)
	}
	page := w.orders("")
	empty := page.Messages[3].Value
	if want := `{"a":""}`; empty.Text != want {
		t.Errorf("an empty message with its GUID in a header: text is %v, want %v", empty.Text, want)
	}
	if empty.Schema == nil {
		t.Fatal("an empty message with its GUID in a header: no schema")
	}
	if empty.Schema.Message != "A" {
		t.Errorf("an empty message with its GUID in a header: message type is %q, want A", empty.Schema.Message)
	}
	if empty.Schema.Subject != "events" {
		t.Errorf("an empty message with its GUID in a header: subject is %q, want events", empty.Schema.Subject)
	}
	if empty.Schema.GUID == "" {
		t.Error("an empty message with its GUID in a header: no GUID")
	}
}

// TestFramedRecordsSurviveRoundTrips verifies that resending, editing and importing a record keep its bytes. The union
// would be ambiguous without the names of its branches.
func TestFramedRecordsSurviveRoundTrips(t *testing.T) {
	t.Parallel()
	w, r := newSchemaEnv(t)
	r.SeedSchema("numbers", 1, 2, sr.Schema{Schema: `{"type":"record","name":"N","fields":[{"name":"n","type":["int","long"]}]}`})
	originals := []*kgo.Record{
		{Value: framed(2, "\x02\x02")}, {Value: []byte("\x02\x02"), Headers: []kgo.RecordHeader{{Key: schema.ValueHeader, Value: framed(2, "")}}},
	}
	w.writeOrders(originals...)
	_, export := w.send("GET", "topics/orders/messages/export?position=oldest", nil)
	for i, line := range readLines[exportedLine](t, export) {
		at := records.RecordRef{Offset: jsontype.Int64(i)}
		full := get[records.Message](w, "GET", fmt.Sprint("topics/orders/messages/0/", i), nil)
		edited := view.NewMessage{From: &at, Value: &full.Value.Editable, ValueSchema: full.Value.Schema}
		imported := view.NewMessage{Value: new(string(line.ValueOriginal.Bytes))}
		for j, h := range line.Headers {
			edited.Headers = append(edited.Headers, view.NewHeader{Keep: new(int32(j))})
			value, err := records.DecodeBytes(h.Value, h.ValueEncoding)
			if err != nil {
				t.Fatal(err)
			}
			imported.Headers = append(imported.Headers, view.NewHeader{Name: *h.Name, Value: new(string(value))})
		}
		kept := edited
		kept.Value, kept.Keep = nil, []codec.PayloadPart{codec.PartValue}
		for _, m := range []view.NewMessage{edited, kept, imported} {
			get[records.Produced](w, "POST", "topics/orders/messages", view.Produce{Messages: []view.NewMessage{m}})
		}
		get[records.Produced](w, "POST", "topics/orders/messages/resend", view.Resend{Messages: []records.RecordRef{at}})
	}
	for i, got := range w.readOrders(10)[2:] {
		want := originals[i/4]
		if !bytes.Equal(got.Value, want.Value) || fmt.Sprint(got.Headers) != fmt.Sprint(want.Headers) {
			t.Errorf("copy %d = %q with headers %q, want %q with %q", i, got.Value, got.Headers, want.Value, want.Headers)
		}
	}
}

func TestSchemaCheckReportsUnreadableRecordsAndGroups(t *testing.T) {
	t.Parallel()
	w, _ := newSchemaEnv(t)
	for _, value := range [][]byte{
		[]byte("too old"), framed(1, plainOrder), framed(1, urgentOrder), nil, []byte("text"), framed(1, plainOrder),
	} {
		w.writeOrders(&kgo.Record{Value: value})
	}
	reader := w.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	reader.PollFetches(t.Context())
	if err := reader.CommitUncommittedOffsets(t.Context()); err != nil {
		t.Fatal(err)
	}
	var v view.SchemaCheckResult
	waittest.Until(t, "the group is listed", func() bool {
		v = get[view.SchemaCheckResult](w, "POST", "topics/orders/schema-check",
			view.SchemaCheck{SchemaText: view.SchemaText{Schema: orderV2}, Records: 5})
		return len(v.Groups) == 1 && v.Groups[0].Name == "billing"
	})
	if v.Checked != 5 {
		t.Fatalf("got %d checked records, want 5", v.Checked)
	}
	if v.Unreadable != 3 {
		t.Fatalf("got %d unreadable records, want 3", v.Unreadable)
	}
	if v.Null != 1 {
		t.Fatalf("got %d null records, want 1", v.Null)
	}
	if len(v.Problems) != 2 {
		t.Fatalf("got the problems %+v, want 2", v.Problems)
	}
	first := v.Problems[0]
	if first.Count != 2 {
		t.Errorf("first problem: count is %v, want 2", first.Count)
	}
	if first.SchemaID != "1" {
		t.Errorf("first problem: schema ID is %q, want 1", first.SchemaID)
	}
	if first.Examples[0].Offset != 5 {
		t.Errorf("first problem: the example's offset is %v, want 5", first.Examples[0].Offset)
	}
	if want := `{"id":1,"note":null}`; first.Examples[0].Data != want {
		t.Errorf("first problem: the example is %v, want %v", first.Examples[0].Data, want)
	}
	if p := w.rejected("POST", "topics/orders/schema-check", view.SchemaText{Schema: "{"}, 400, "INVALID_REQUEST"); p.Field != "schema" {
		t.Errorf("problem = %+v", p)
	}
}

func TestFilteredExportsMarkUndecodableRecords(t *testing.T) {
	t.Parallel()
	w, _ := newSchemaEnv(t)
	w.writeOrders(&kgo.Record{Value: framed(77, urgentOrder)})
	const path = "topics/orders/messages/export?q=absent"
	_, export := w.send("GET", path, nil)
	reason := readLines[exportedLine](t, export)[0].ValueError
	if _, export := w.send("GET", path+"&format=csv", nil); reason == "" || !strings.Contains(export, reason) {
		t.Errorf("%q is missing from %s", reason, export)
	}
}

func TestEncryptedRecordsCanBeResentButNotSerialized(t *testing.T) {
	t.Parallel()
	w, r := newSchemaEnv(t)
	rules := &sr.SchemaRuleSet{DomainRules: []sr.SchemaRule{{Name: "hide", Type: "ENCRYPT", Mode: sr.SchemaRuleModeWriteRead}}}
	r.SeedSchema("secrets", 1, 2, sr.Schema{Schema: `"string"`, SchemaRuleSet: rules})
	for _, m := range []view.NewMessage{
		{Value: new(`"secret"`), ValueSchema: &codec.RecordSchema{Subject: "secrets"}},
		{Key: new(`"secret"`), KeySchema: &codec.RecordSchema{ID: 2, InHeader: true}},
	} {
		p := w.rejected("POST", "topics/orders/messages", view.Produce{Messages: []view.NewMessage{m}}, 400, "INVALID_REQUEST")
		if !strings.Contains(p.Message, "ENCRYPT") {
			t.Errorf("message %q does not name the rule", p.Message)
		}
	}

	stored := framed(2, "\x0ccipher")
	w.writeOrders(&kgo.Record{Value: stored})
	kept := view.NewMessage{From: &records.RecordRef{}, Keep: []codec.PayloadPart{codec.PartValue}, ValueSchema: &codec.RecordSchema{ID: 2}}
	get[records.Produced](w, "POST", "topics/orders/messages", view.Produce{Messages: []view.NewMessage{kept}})
	get[records.Produced](w, "POST", "topics/orders/messages/resend", view.Resend{Messages: []records.RecordRef{{}}})
	for i, got := range w.readOrders(3) {
		if !bytes.Equal(got.Value, stored) {
			t.Errorf("record %d = %q, want %q", i, got.Value, stored)
		}
	}
}
