package console

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestExportOfATimeRange(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	client := w.client()
	for _, ms := range []int64{20, 90, 30, 10, 50, 40} {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Timestamp: time.UnixMilli(ms)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for position, want := range map[string]int{"oldest": 4, "newest": 4, "time&timestamp=30": 2} {
		query := "?until=50&position=" + position
		_, export := w.send("GET", "topics/t/messages/export"+query, nil)
		if exported := strings.Count(export, "\n"); exported != want {
			t.Errorf("%s: exported %d, want %d", position, exported, want)
		}
	}
}

func TestPageEstimatesTheRecordsInATimeRange(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 800, func(int) string { return "x" })
	page := get[view.MessagePage](w, "GET", "topics/t/messages?position=oldest&until=1700000003000", nil)
	if page.Progress.Total != 3 {
		t.Errorf("got %d records: %+v", len(page.Messages), page.Progress)
	}
}
