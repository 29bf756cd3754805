package inprocess

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/health"
)

// TestReplicatedProducersExceedTheLimitAndAreReported gives a follower less memory than the state that its leader accepts.
func TestReplicatedProducersExceedTheLimitAndAreReported(t *testing.T) {
	runObserved(t, nil, func(c *Cluster, h *healthObserver) {
		c.createAssigned("events", []int32{1, 2, 3})
		follower := c.Members[2]
		follower.Stop()
		follower.Overrides = append(follower.Overrides, "stored.state.max.bytes=40000")
		follower.Start()
		for range 200 {
			client := c.Client()
			c.noError(client.ProduceSync(c.T.Context(), &kgo.Record{Topic: "events"}).FirstErr())
			client.Close()
		}
		c.Within(detectionLimit*3, "all replicas are in sync", func() error { return c.inSync([]string{"events"}) })
		h.await(health.MemoryLimit, "by topic events")
		h.awaitMetric(follower, health.MemoryLimit)
		if u := follower.Node().StoredState().Usage(); u.Used < u.Capacity || u.Rejections > 0 {
			t.Errorf("got %+v", u)
		}
	})
}
