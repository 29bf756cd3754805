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
	f.check(records.Write(t.Context(), f.producers(), batch, records.ProducerOptions{Compression: "zstd"}, new(records.Produced)))
	listed := f.scan("t", records.MessageQuery{}).Messages[0]
	if v := listed.Value; !v.Truncated || v.Size != len(big) || len(v.Data) > records.PreviewBytes || strings.Trim(v.Data, "é") != "" {
		t.Errorf("listed: %d of %d bytes", len(v.Data), v.Size)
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
		if len(m.Fields) != 2 || *m.Fields[0] != strconv.Itoa(i) || m.Fields[1] != nil {
			t.Errorf("fields %v", m.Fields)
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

func TestExport(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 2)
	f.fill("t", 2, 10, func(i int) string { return fmt.Sprintf(`{"id":%d}`, 9007199254740993+int64(i)) })
	raw := "AP8="
	f.write("t", &kgo.Record{Key: []byte{0, 0xff}, Value: []byte{0, 0xff}})
	p, err := f.Plan(t.Context(), "t", records.MessageQuery{Position: records.PositionOldest})
	f.check(err)
	var rows []records.ExportedRecord
	f.check(p.Scan(records.LongBudget).Run(t.Context(), func(r *kgo.Record) error {
		rows = append(rows, records.NewExportedRecord(p.Decoder.Decode(r)))
		return nil
	}))
	if len(rows) != 11 || *rows[3].Value != `{"id":9007199254740996}` || rows[10].Encoding != records.EncodingBase64 ||
		*rows[10].Value != raw {
		t.Fatalf("exported %+v", rows)
	}
}
