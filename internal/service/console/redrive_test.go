package console

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestDeadLetterRoutes(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 1)
	w.topic("orders-dlq", 1)
	origin := []kgo.RecordHeader{
		{Key: "__connect.errors.topic", Value: []byte("orders")}, {Key: "__connect.errors.exception.message", Value: []byte("no")},
		{Key: "__connect.errors.offset", Value: []byte("7")}, {Key: "__connect.errors.connector.name", Value: []byte("sink")},
	}
	client := w.client(kgo.DefaultProduceTopic("orders-dlq"))
	for _, value := range []string{"v0", "v1", "v2"} {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Value: []byte(value), Headers: origin}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		query string
		in    records.Redrive
		sent  int
	}{
		{"?dryRun=true", records.Redrive{}, 3},
		{"", records.Redrive{Records: []records.RecordRef{{Offset: 0}, {Offset: 0}}}, 1},
		{"", records.Redrive{Search: "v1"}, 1},
	} {
		status, text := w.send("POST", "topics/orders-dlq/redrive"+c.query, c.in)
		events := readLines[view.RedriveEvent](t, text)
		end := events[len(events)-1].End
		if status != 200 {
			t.Fatalf("%+v: status is %v, want 200: %s", c, status, text)
		}
		if end == nil {
			t.Fatalf("%+v: the last event is not the end: %s", c, text)
		}
		if int(end.Sent) != c.sent {
			t.Fatalf("%+v: got %d sent records, want %d: %s", c, int(end.Sent), c.sent, text)
		}
		if end.Command == "" {
			t.Fatalf("%+v: no command: %s", c, text)
		}
	}
	missing := records.Redrive{Records: []records.RecordRef{{Offset: 0}, {Offset: 9}}} // fails after the first progress event
	if _, text := w.send("POST", "topics/orders-dlq/redrive", missing); !strings.Contains(text, "No record at offset 9") {
		t.Errorf("a failed redrive returned %s", text)
	}
	w.fill("orders-dlq", 1, 1, func(int) string { return "no dead letter" })
	letters := get[view.DeadLetterPage](w, "GET", "topics/orders-dlq/dead-letters", nil)
	if letters.Total != 4 {
		t.Fatalf("got %d letters in all, want 4", letters.Total)
	}
	if letters.SentBack != 2 {
		t.Fatalf("got %d letters that were sent back, want 2", letters.SentBack)
	}
	if len(letters.Letters) != 4 {
		t.Fatalf("got %d listed letters, want 4", len(letters.Letters))
	}
	if letters.Problem != "" {
		t.Fatalf("problem is %q, want none", letters.Problem)
	}
	l := letters.Letters[3]
	if !l.SentBack {
		t.Error("the letter is not marked as sent back")
	}
	if l.Origin == nil {
		t.Fatalf("the letter has no origin: %+v", l)
	}
	if l.Origin.Topic != "orders" {
		t.Errorf("origin topic is %q, want orders", l.Origin.Topic)
	}
	if l.Origin.Offset != 7 {
		t.Errorf("origin offset is %v, want 7", l.Origin.Offset)
	}
	if l.Origin.Reader != "sink" {
		t.Errorf("reader is %q, want sink", l.Origin.Reader)
	}
	if l.Origin.Message != "no" {
		t.Errorf("error message is %q, want %q", l.Origin.Message, "no")
	}
}
