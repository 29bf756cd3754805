package console

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestTimeRangeWithUnorderedTimestamps(t *testing.T) {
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
		page := get[view.MessagePage](w, "GET", "topics/t/messages"+query, nil)
		_, export := w.send("GET", "topics/t/messages/export"+query, nil)
		if exported := strings.Count(export, "\n"); len(page.Messages) != want || exported != want || page.Progress.Warning != "" {
			t.Errorf("%s: listed %d and exported %d, want %d: %+v", position, len(page.Messages), exported, want, page.Progress)
		}
	}
}

func TestTimeRangeNamesUnreadOffsets(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 800, func(int) string { return strings.Repeat("x", 10_000) })
	page := get[view.MessagePage](w, "GET", "topics/t/messages?position=oldest&until=1700000003000", nil)
	if len(page.Messages) != 3 || page.Progress.Total != 3 || page.Next != "" || !strings.Contains(page.Progress.Warning, "799") {
		t.Errorf("got %d records: %+v", len(page.Messages), page.Progress)
	}
}
