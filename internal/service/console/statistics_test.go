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
		if status != 200 || len(events) == 0 || events[len(events)-1].End == nil {
			t.Fatalf("%d %s", status, text)
		}
		return *events[len(events)-1].End
	}
	v := count(view.StatisticsQuery{})
	if v.Records != 700 || v.Seen != 700 || v.Total != 700 || v.NullKeys != 0 || v.Distinct != 7 || v.Estimated ||
		len(v.TopKeys) != 7 || v.TopKeys[0].Count != 100 ||
		v.Values.Max != 699 || v.Values.Sum != 699*350 || v.Newest-v.Oldest != 699_000 || len(v.Partitions) != 3 ||
		v.Partitions[0].Records != 234 {
		t.Errorf("%+v", v)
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
