package quorum

import (
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/metrics"
	dto "github.com/prometheus/client_model/go"
)

// scraped returns a controller's quorum metrics, keyed by name suffix.
func scraped(t *testing.T, r *metrics.Registry) map[string]float64 {
	t.Helper()
	r.Quorum.Counts.Set(func() metrics.QuorumCounts { return metrics.QuorumCounts{} })
	families, err := r.Gatherer().Gather()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]float64{}
	for _, f := range families {
		if name, ok := strings.CutPrefix(f.GetName(), "kafka_server_raftmetrics_"); ok && f.GetType() == dto.MetricType_GAUGE {
			all[name] = f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	return all
}

// TestMetrics checks the metrics of three controllers that elect a leader, commit, lose the leader and elect another
// one.
func TestMetrics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cryptotest.SetGlobalRandom(t, 7)
		c, of := newCluster(t, 3, 7), map[int32]*metrics.Registry{}
		c.tune = func(o *Options) {
			r := metrics.New(time.Now)
			of[o.NodeID], o.Metrics = r, &r.Quorum
		}
		for _, id := range c.ids {
			c.start(id)
		}
		leader, epoch := c.leader()
		c.net.mu.Lock()
		c.net.delay = 20 * time.Millisecond // 2 to 22 ms in each direction
		c.net.mu.Unlock()
		want := scraped(t, of[leader.opts.NodeID])["append_records_rate"]
		for range 10 {
			leader.write(epoch, "a", "b")
			time.Sleep(100 * time.Millisecond)
		}
		c.converge()
		m := scraped(t, of[leader.opts.NodeID])
		average := m["commit_latency_avg"]
		if average < 1 || average > 60 {
			t.Errorf("commits took %v ms on average, want 1 to 60", average)
		}
		if most := m["commit_latency_max"]; most < average || most > 100 {
			t.Errorf("the slowest commit took %v ms, want %v to 100", most, average)
		}
		if r := m["append_records_rate"]; r <= want || r > 100 {
			t.Errorf("%v records were appended per second, %v before", r, want)
		}
		if r := m["poll_idle_ratio_avg"]; r <= 0 || r > 1 {
			t.Errorf("idle for %v of the time", r)
		}
		follower := c.followers(leader)[0]
		m = scraped(t, of[follower.opts.NodeID])
		if r := m["fetch_records_rate"]; r <= 0 || m["append_records_rate"] != 0 {
			t.Errorf("a follower fetched %v, appended %v", r, m["append_records_rate"])
		}
		if n := of[follower.opts.NodeID].Quorum.NewLeaders.Value(); n != 1 {
			t.Errorf("%d leaders were seen", n)
		}
		c.stop(leader.id())
		next, _ := c.leader()
		c.converge()
		m = scraped(t, of[next.opts.NodeID])
		if a, most := m["election_latency_avg"], m["election_latency_max"]; !(a > 0 && most >= a && most < 5000) {
			t.Errorf("elections took %v ms, at most %v", a, most)
		}
		if n := of[next.opts.NodeID].Quorum.NewLeaders.Value(); n < 2 {
			t.Errorf("%d leaders were seen", n)
		}
		st := next.q.Status()
		if st.State != "leader" {
			t.Errorf("the leader's state is %q, want leader", st.State)
		}
		if st.Vote != next.opts.NodeID {
			t.Errorf("the leader voted for %d, want %d", st.Vote, next.opts.NodeID)
		}
		if st.LogEndEpoch != st.LeaderEpoch {
			t.Errorf("the leader's log ends in epoch %d, want %d", st.LogEndEpoch, st.LeaderEpoch)
		}
		if st.Changing {
			t.Error("the leader reports a membership change in progress")
		}
	})
}
