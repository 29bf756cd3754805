package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestStatistics(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 3)
	w.fill("orders", 3, 700, func(i int) string { return strings.Repeat("x", i) })
	count := func(q view.StatisticsQuery) view.Statistics {
		t.Helper()
		status, text := w.send("POST", "topics/orders/statistics", q)
		events := readLines[view.StatisticsEvent](t, text)
		if status != 200 {
			t.Fatalf("status is %v, want 200: %s", status, text)
		}
		if len(events) == 0 || events[len(events)-1].End == nil {
			t.Fatalf("the response has no end event: %s", text)
		}
		return *events[len(events)-1].End
	}
	v := count(view.StatisticsQuery{})
	for _, c := range []struct {
		what      string
		got, want int64
	}{
		{"record count", int64(v.Records), 700},
		{"seen count", int64(v.Seen), 700},
		{"total", int64(v.Total), 700},
		{"null key count", int64(v.NullKeys), 0},
		{"distinct key count", int64(v.Distinct), 7},
		{"largest value size", int64(v.Values.Max), 699},
		{"sum of value sizes", int64(v.Values.Sum), 699 * 350},
		{"time span", int64(v.Newest - v.Oldest), 699_000},
	} {
		if c.got != c.want {
			t.Errorf("%s is %d, want %d", c.what, c.got, c.want)
		}
	}
	if v.Estimated {
		t.Error("the statistics are estimated, want exact ones")
	}
	if len(v.TopKeys) != 7 {
		t.Errorf("got %d top keys, want 7", len(v.TopKeys))
	} else if v.TopKeys[0].Count != 100 {
		t.Errorf("got %d records with the top key, want 100", v.TopKeys[0].Count)
	}
	if len(v.Partitions) != 3 {
		t.Errorf("got %d partitions, want 3", len(v.Partitions))
	} else if v.Partitions[0].Records != 234 {
		t.Errorf("got %d records in the first partition, want 234", v.Partitions[0].Records)
	}
	sum := 0.0
	for _, n := range v.Times.Values {
		sum += n
	}
	if sum != 700 || len(v.Times.Times) != 12 {
		t.Errorf("times %s", fmt.Sprint(v.Times))
	}
	if v := count(view.StatisticsQuery{Newest: 30}); v.Records != 30 || v.Oldest < 1_700_000_600_000 {
		t.Errorf("the newest: %+v", v)
	}
	w.rejected("POST", "topics/nothing/statistics", view.StatisticsQuery{}, 404, "UNKNOWN_TOPIC_OR_PARTITION")
}
