package metrics_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

func TestGroupLagsAreBounded(t *testing.T) {
	all := []metrics.GroupLag{
		{Group: "unknown", Topic: "t", Lag: -1},
		{Group: "not UTF-8 \xff", Topic: "t", Lag: 9},
		{Group: strings.Repeat("long", 100), Topic: "t", Lag: 9},
		{Group: "idle", Topic: "t"},
	}
	for i := range metrics.MaxGroupLags {
		all = append(all, metrics.GroupLag{Group: fmt.Sprint("busy", i), Topic: "t", Lag: 100})
	}
	all = append(all, metrics.GroupLag{Group: "late", Topic: "t", Lag: 1, Wait: time.Minute})
	r := metrics.New(time.Now)
	r.Lags.Store(new(metrics.GroupLags(func() ([]metrics.GroupLag, bool) { return all, true })))
	lines := slices.DeleteFunc(scrape(t, r), func(line string) bool { return !strings.Contains(line, "_consumergroup_") })
	if len(lines) != 2*metrics.MaxGroupLags+1 {
		t.Errorf("got %d series", len(lines))
	}
	for _, want := range []string{
		`kafka_consumergroup_lag_sum{consumergroup="late",topic="t"} 1`,
		`brolga_consumergroup_wait_seconds{consumergroup="late",topic="t"} 60`,
		"brolga_consumergroup_omitted 5",
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("%s is missing", want)
		}
	}
}
