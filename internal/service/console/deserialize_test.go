package console

import (
	"encoding/hex"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// produceHex writes one record to topic t for each hex string, with the same bytes as key and value.
func produceHex(w *testEnv, values ...string) {
	w.t.Helper()
	client := w.client()
	for _, value := range values {
		b, err := hex.DecodeString(value)
		if err == nil {
			err = client.ProduceSync(w.t.Context(), &kgo.Record{Topic: "t", Key: b, Value: b}).FirstErr()
		}
		if err != nil {
			w.t.Fatal(err)
		}
	}
}

func TestDecodedValuesAreListedSearchedAndExported(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	produceHex(w, "0000000000001267", "81a26964cd04d2", "a16269641910e1", "0123456789abcdef0123456789abcdef", "40b2678000000000")
	for offset, c := range []struct{ choice, deserializer, text, field string }{
		{"", "long", "4711", ""},
		{"", "msgpack", `{"id":1234}`, "1234"},
		{"", "cbor", `{"id":4321}`, "4321"},
		{"", "uuid", "01234567-89ab-cdef-0123-456789abcdef", ""},
		{"double", "double", "4711.5", ""},
	} {
		query := "?position=oldest&limit=1&fields=value.id&valueDeserializer=" + c.choice + "&q=" + url.QueryEscape(c.text)
		page := get[view.MessagePage](w, "GET", "topics/t/messages"+query, nil)
		if len(page.Messages) != 1 || int(page.Messages[0].Offset) != offset {
			t.Fatalf("search for %s returned %+v", c.text, page.Messages)
		}
		m := page.Messages[0]
		if m.Value.Text != c.text {
			t.Errorf("list: text is %q, want %q", m.Value.Text, c.text)
		}
		if string(m.Value.Deserializer) != c.deserializer {
			t.Errorf("list of %s: deserializer is %q, want %q", c.text, string(m.Value.Deserializer), c.deserializer)
		}
		if got := cell(m.Fields[0]); got != c.field {
			t.Errorf("list of %s: field is %q, want %q", c.text, got, c.field)
		}
		full := get[records.Message](w, "GET", "topics/t/messages/0/"+text(offset)+"?valueDeserializer="+c.choice, nil)
		if full.Value != m.Value {
			t.Errorf("single record: got %+v, want %+v", full.Value, m.Value)
		}
		_, body := w.send("GET", "topics/t/messages/export"+query, nil)
		if rows := readLines[exportedLine](t, body); len(rows) != 1 {
			t.Errorf("export of %s: got %d rows, want 1: %s", c.text, len(rows), body)
		} else if *rows[0].Value != c.text {
			t.Errorf("export of %s: value is %q", c.text, *rows[0].Value)
		} else if got := rows[0].ValueOriginal.Deserializer; got != c.deserializer {
			t.Errorf("export of %s: deserializer is %q, want %q", c.text, got, c.deserializer)
		}
	}
	if page := get[view.MessagePage](w, "GET", "topics/t/messages?filter="+url.QueryEscape("key.id > 2000"), nil); len(page.Messages) != 1 {
		t.Errorf("filter on a CBOR key returned %d records, want 1", len(page.Messages))
	}
	if _, body := w.send("GET", "topics/t/messages/export?q=1234}", nil); !strings.Contains(body, `"base64":"gaJpZM0E0g=="`) {
		t.Errorf("the export lacks the original bytes: %s", body)
	}
	page := get[view.MessagePage](w, "GET", "topics/t/messages?valueDeserializer=long&keyDeserializer=long&q=cd+04", nil)
	if len(page.Messages) != 1 || page.Messages[0].Value.Error != "Failed to decode as long: expected 8 bytes, got 7" {
		t.Errorf("hex search in undecodable data returned %+v", page.Messages)
	}
	w.rejected("POST", "topics/t/messages/scan", map[string]string{"keyDeserializer": "avro"}, 400, "INVALID_REQUEST")
}

func TestTailUsesDeserializers(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	next := openEvents[view.TailEvent](w, "/api/v1/clusters/fake/topics/t/messages/tail?valueDeserializer=short&q=4711")
	next()
	produceHex(w, "0001", "1267")
	for {
		if e := next(); len(e.Messages) > 0 {
			if got := e.Messages[0].Value.Text; got != "4711" {
				t.Errorf("got %q, want 4711", got)
			}
			return
		}
	}
}

func TestUnavailablePartitionMarksAnExportAndFailsACopy(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 3)
	w.topic("copy", 1)
	w.fill("t", 3, 9, func(int) string { return "hello" })
	for partition := range int32(3) {
		if err := w.fake.MoveTopicPartition("t", partition, partition); err != nil {
			t.Fatal(err)
		}
	}
	w.fake.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		req := r.(*kmsg.ListOffsetsRequest)
		if w.fake.CurrentNode() != 2 {
			return nil, nil, false
		}
		resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
		for _, topic := range req.Topics {
			failed := kmsg.ListOffsetsResponseTopic{Topic: topic.Topic}
			for _, p := range topic.Partitions {
				failed.Partitions = append(failed.Partitions,
					kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, ErrorCode: kerr.KafkaStorageError.Code})
			}
			resp.Topics = append(resp.Topics, failed)
		}
		return resp, nil, true
	})
	var page view.MessagePage
	waittest.Until(t, "the console has learned the new leaders", func() bool {
		status, body := w.send("GET", "topics/t/messages?q=hello", nil)
		if status == 200 {
			page = readLines[view.MessagePage](t, body)[0]
		}
		return slices.Equal(page.Progress.UnavailablePartitions, []int32{2})
	})
	_, header, body := w.raw("GET", "/api/v1/clusters/fake/topics/t/messages/export", "")
	if strings.Count(body, "hello") != 6 || !strings.Contains(header.Get("Content-Disposition"), "t-partial.ndjson") {
		t.Errorf("export: %v %s", header, body)
	}
	w.rejected("POST", "topics/t/messages/copy", view.CopyRange{To: "copy"}, 503, "KAFKA_STORAGE_ERROR")
}
