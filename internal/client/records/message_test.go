package records_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
)

func TestBigMessages(t *testing.T) {
	f := newFixture(t)
	topic := f.topic("t", 1)
	big := strings.Repeat("é", 700_000)
	batch := []*kgo.Record{{Topic: "t", Value: []byte(big)}}
	f.check(f.producers().Write(t.Context(), topic, batch, records.ProducerOptions{Compression: "zstd"}, new(records.Produced)))
	listed := f.scan("t", records.MessageQuery{}).Messages[0]
	v := listed.Value
	if !v.Truncated {
		t.Error("the listed value is not marked as truncated")
	}
	if v.Size != len(big) {
		t.Errorf("got size %d, want %d", v.Size, len(big))
	}
	if len(v.Data) > records.PreviewBytes {
		t.Errorf("got a preview of %d bytes, want at most %d", len(v.Data), records.PreviewBytes)
	}
	if rest := strings.Trim(v.Data, "é"); rest != "" {
		t.Errorf("the preview contains %q, want only whole characters", rest)
	}
	if listed.Compression != "zstd" {
		t.Errorf("compression %s", listed.Compression)
	}
	f.rejected(errorOf(f.ReadRecord(t.Context(), topic, 0, 1)), 404, "NOT_FOUND")
	f.rejected(errorOf(f.ReadRecord(t.Context(), topic, 9, 0)), 404, "NOT_FOUND")
}

// TestListIncludesFieldsAndSearchMatch verifies that a list includes the requested JSON fields and the search match, wherever it
// occurs in the record.
func TestListIncludesFieldsAndSearchMatch(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	f.fill("t", 1, 2, func(i int) string {
		return fmt.Sprintf(`{"id":%d,"pad":%q,"end":"the Needle is here"}`, i, strings.Repeat("é", 500))
	})
	page := f.scan("t", records.MessageQuery{Position: records.PositionOldest, Search: "nEEdle", Fields: []string{"value.id", "value.none"}})
	for i, m := range page.Messages {
		if len(m.Fields) != 2 {
			t.Errorf("record %d: got %d fields, want 2", i, len(m.Fields))
		} else if *m.Fields[0] != strconv.Itoa(i) {
			t.Errorf("got value.id %s, want %d", *m.Fields[0], i)
		} else if m.Fields[1] != nil {
			t.Errorf("record %d: got value.none %q, want nil", i, *m.Fields[1])
		}
		if !strings.Contains(m.Value.Hit, "the Needle is") || m.Key.Hit != "" {
			t.Errorf("hit %q", m.Value.Hit)
		}
	}
	if len(page.Messages) != 2 {
		t.Errorf("%d messages", len(page.Messages))
	}
	_, err := f.Plan(t.Context(), "t", records.MessageQuery{Fields: []string{"="}})
	if p := f.rejected(err, 400, "INVALID_REQUEST"); p.Field != "fields" {
		t.Errorf("%+v", p)
	}
}

func TestListShowsAnEscapedMatch(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	f.fill("t", 1, 1, func(int) string { return `{"city":"K\u00f6ln"}` })

	found := f.scan("t", records.MessageQuery{Search: "köln"}).Messages
	if len(found) != 1 {
		t.Fatalf("found %d records, want 1", len(found))
	}
	if got, want := found[0].Value.Hit, `{"city":"Köln"}`; got != want {
		t.Errorf("got the excerpt %q, want %q", got, want)
	}
}
