package metrics_test

import (
	"fmt"
	"iter"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

// seriesOf returns the series of one metric in the order of the scrape.
func seriesOf(t *testing.T, gatherer prometheus.Gatherer, name string) (lines []string) {
	t.Helper()
	families, err := gatherer.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name {
			for _, m := range family.GetMetric() {
				lines = append(lines, series("", m)...)
			}
		}
	}
	return lines
}

func withLogs(logs []metrics.PartitionLog) *metrics.Registry {
	r := metrics.New(fixed)
	r.Log.Counts.Set(func() metrics.LogCounts { return metrics.LogCounts{} })
	r.Log.Each.Set(func() iter.Seq[metrics.PartitionLog] { return slices.Values(logs) })
	return r
}

func TestSeriesAreSortedAndValid(t *testing.T) {
	t.Parallel()
	r := withLogs([]metrics.PartitionLog{
		{Topic: "b", Partition: 1, Bytes: 1}, {Topic: "b", Bytes: 2}, {Topic: "not UTF-8 \xff", Bytes: 3}, {Topic: "a", Bytes: 4},
	})

	want := []string{`{partition="0",topic="a"} 4`, `{partition="0",topic="b"} 2`, `{partition="1",topic="b"} 1`}
	if diff := cmp.Diff(want, seriesOf(t, r.Gatherer(), "kafka_log_log_size")); diff != "" {
		t.Error(diff)
	}
}

func TestCollectorKeepsTheLabelsOfItsRegisterer(t *testing.T) {
	t.Parallel()
	registry := prometheus.NewRegistry()
	prometheus.WrapRegistererWith(prometheus.Labels{"cluster": "east"}, registry).MustRegister(metrics.ObservedCluster{
		Lags:     func() ([]metrics.GroupLag, bool) { return []metrics.GroupLag{{Group: "g", Topic: "t", Lag: 7}}, true },
		Findings: func() []metrics.Finding { return nil },
	})

	want := []string{`{cluster="east",consumergroup="g",topic="t"} 7`}
	if diff := cmp.Diff(want, seriesOf(t, registry, "kafka_consumergroup_lag_sum")); diff != "" {
		t.Error(diff)
	}
}

func TestScrapeAllocatesLittleForEachSeries(t *testing.T) {
	const topics, seriesPerTopic = 2000, 14 + 4
	var logs []metrics.PartitionLog
	for i := range topics {
		logs = append(logs, metrics.PartitionLog{Topic: fmt.Sprint("topic-", i)})
	}
	r := withLogs(logs)
	for _, log := range logs {
		r.Topics.Get(log.Topic)
	}

	perSeries := testing.AllocsPerRun(1, func() { r.Gatherer().Gather() }) / (topics * seriesPerTopic)
	if perSeries > 4 {
		t.Errorf("%.1f allocations for each series, want at most 4", perSeries)
	}
}
