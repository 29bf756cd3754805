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
		if end := events[len(events)-1].End; status != 200 || end == nil || int(end.Sent) != c.sent || end.Command == "" {
			t.Fatalf("%+v: %d %s", c, status, text)
		}
	}
	missing := records.Redrive{Records: []records.RecordRef{{Offset: 0}, {Offset: 9}}} // fails after the first progress event
	if _, text := w.send("POST", "topics/orders-dlq/redrive", missing); !strings.Contains(text, "No record at offset 9") {
		t.Errorf("a failed redrive returned %s", text)
	}
	w.fill("orders-dlq", 1, 1, func(int) string { return "no dead letter" })
	letters := get[view.DeadLetterPage](w, "GET", "topics/orders-dlq/dead-letters", nil)
	if letters.Total != 4 || letters.SentBack != 2 || len(letters.Letters) != 4 || letters.Problem != "" {
		t.Fatalf("letters: %+v", letters)
	}
	l := letters.Letters[3]
	if o := l.Origin; o == nil || !l.SentBack || o.Topic != "orders" || o.Offset != 7 || o.Reader != "sink" || o.Message != "no" {
		t.Errorf("letter: %+v", l)
	}
}
