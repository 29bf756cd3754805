package console

import (
	"testing"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestBrokerMetricsOmitGroupAndTopicNames(t *testing.T) {
	w := newTestEnv(t)
	w.s.clusters.find("fake").BrokerMetrics.Newest.Store(&sampler.BrokerMetrics{Brokers: map[int32]sampler.Samples{1: {
		`a{group="g",partition="0",topic="t"}`: 1, `b{group="g"}`: 1, `c{partition="0",topic="t"}`: 1, `d{request="Fetch"}`: 1,
	}}})
	if got := get[view.BrokerMetrics](w, "GET", "brokers/1/metrics", nil).Values; len(got) != 1 || got[0].Name != `d{request="Fetch"}` {
		t.Errorf("got %v, want only the series without a group or topic", got)
	}
}
