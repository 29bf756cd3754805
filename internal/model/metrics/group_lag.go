package metrics

import (
	"cmp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
)

// MaxGroupLags is the number of pairs of a group and a topic that are exported.
const MaxGroupLags = 10_000

// maxGroupLabelBytes is the longest group ID that is exported. Clients can choose IDs of 32 KiB.
const maxGroupLabelBytes = 255

// GroupLag is the state of a group in one topic.
type GroupLag struct {
	Group, Topic string
	// Lag is the number of records that the group has not completed, or -1 if that is not known at the moment.
	Lag int64
	// Wait is how long the oldest of them has waited.
	Wait time.Duration
	// IsQueue is set for a share group whose leaders report the jobs that could start now, and the members that hold jobs.
	IsQueue         bool
	Startable, Busy int64
}

// GroupLags returns the lag of all groups, or false if this process does not export it. Unlike a Source, it may send requests.
type GroupLags func() ([]GroupLag, bool)

// collectGroupLags reports at most MaxGroupLags pairs of a group and a topic, preferring the longest waits, and counts the rest.
func collectGroupLags(out *emitter, source GroupLags) {
	// The first name and the labels are those of kafka_exporter.
	lag := out.desc("kafka_consumergroup_lag_sum", "Number of records in a topic that a group has not completed.", "consumergroup", "topic")
	wait := out.desc("brolga_consumergroup_wait_seconds", "Time that the oldest of a group's uncommitted records in a topic has waited.",
		"consumergroup", "topic")
	omitted := out.desc("brolga_consumergroup_omitted", "Number of pairs of a group and a topic whose lag is not exported.")
	startable := out.desc("brolga_share_startable_jobs", "Jobs that idle workers of a share group could start now.", "consumergroup", "topic")
	busy := out.desc("brolga_share_busy_workers", "Members of a share group that hold jobs of a topic.", "consumergroup", "topic")
	if cmp.Or(lag, wait, omitted, startable, busy) == nil {
		return // none was requested, and source may be slow
	}

	all, ok := source()
	if !ok {
		return
	}

	total := len(all)
	// Prometheus rejects label values that are not valid UTF-8.
	all = slices.DeleteFunc(all, func(g GroupLag) bool {
		return g.Lag < 0 || len(g.Group) > maxGroupLabelBytes || !utf8.ValidString(g.Group) || !utf8.ValidString(g.Topic)
	})
	slices.SortStableFunc(all, func(a, b GroupLag) int { return cmp.Or(cmp.Compare(b.Wait, a.Wait), cmp.Compare(b.Lag, a.Lag)) })
	all = all[:min(len(all), MaxGroupLags)]

	for _, g := range all {
		out.value(lag, float64(g.Lag), g.Group, g.Topic)
		out.value(wait, g.Wait.Seconds(), g.Group, g.Topic)
		if g.IsQueue {
			out.value(startable, float64(g.Startable), g.Group, g.Topic)
			out.value(busy, float64(g.Busy), g.Group, g.Topic)
		}
	}
	out.value(omitted, float64(total-len(all)))
}

// ObservedCluster is a prometheus.Collector for what a standalone console knows about a cluster.
type ObservedCluster struct {
	Lags     GroupLags
	Findings func() []Finding
}

// Describe sends nothing, because the series depend on the groups.
func (ObservedCluster) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c ObservedCluster) Collect(ch chan<- prometheus.Metric) {
	out := newEmitter(nil)
	defer out.send(ch)
	collectGroupLags(out, c.Lags)
	collectFindings(out, c.Findings)
}
