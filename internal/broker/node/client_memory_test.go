package node

import (
	"runtime"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

func TestClientMemoryFollowsTheMemoryLimit(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		name            string
		settings        map[string]string
		target, stored  int64
		total, requests int64
		frame           int
	}{
		{name: "no memory limit", total: 4096 * mib, requests: 256 * mib, frame: 100 * mib},
		{name: "empty node", target: 600 * mib, total: 400 * mib, frame: 100 * mib},
		{name: "some stored state", target: 600 * mib, stored: 100 * mib, total: 300 * mib, frame: 100 * mib},
		{name: "too much stored state", target: 600 * mib, stored: 500 * mib, total: 150 * mib, frame: 100 * mib},
		{name: "small node", target: 120 * mib, total: 80 * mib, frame: 20 * mib},
		{name: "explicit settings", target: 120 * mib, stored: mib, total: 1000, requests: 200 * mib, frame: 50 * mib,
			settings: map[string]string{clientMemoryKey: "1000", requestMemoryKey: "209715200", "socket.request.max.bytes": "52428800"}},
		{name: "unlimited", settings: map[string]string{clientMemoryKey: "0", requestMemoryKey: "-1"}, requests: -1, frame: 100 * mib},
	} {
		t.Run(c.name, func(t *testing.T) {
			properties := config.Standalone()
			for key, value := range c.settings {
				properties[key] = value
			}
			cfg := must(config.Load(properties, nil))(t)
			limits := clientLimits(cfg, c.target, func() int64 { return c.stored })
			var total int64
			if limits.Total != nil {
				total = limits.Total()
			}
			mustEqual(t, total, c.total)
			mustEqual(t, limits.Requests, c.requests)
			mustEqual(t, maxRequestBytes(cfg, c.target), c.frame)
		})
	}
	light, heavy := decoders(170 * mib)
	mustEqual(t, heavy, 1)
	mustEqual(t, light, min(runtime.GOMAXPROCS(0), 5))
	mustEqual(t, maxReservation(0), api.DefaultMaxReservation)
	mustEqual(t, maxReservation(1<<30/3*2), api.DefaultMaxReservation)
	mustEqual(t, maxReservation(100*mib), 20*mib)
}

func TestBackstopThreshold(t *testing.T) {
	for percent, want := range map[string]int64{"0": 0, "50": 500, "90": 900} {
		properties := config.Standalone()
		properties[backstopKey] = percent
		mustEqual(t, backstopThreshold(must(config.Load(properties, nil))(t), 1000), want)
	}
}

func TestRejectedConnectionsAreReported(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), clientMemoryKey+"=500000", "metrics.listener=http://127.0.0.1:0")
	defer n.stop()
	for range 50 {
		defer n.raw().c.Close()
	}
	waittest.Until(t, "the limit is reported", func() bool { return n.Health().Find(health.MemoryLimit) != nil })
	mustBeOneLine(t, n.Health().Find(health.MemoryLimit).Cause, clientMemoryKey)
	mustBeOneLine(t, n.Health().Find(health.MemoryLimit).Cause, "host 127.0.0.1")
	mustEqual(t, strings.Contains(n.text.String(), clientMemoryRemedy), true)
	_, body := n.get("/metrics")
	mustEqual(t, strings.Contains(body, `brolga_memory_limit_capacity_bytes{limit="clients"} 400000`), true)
}
