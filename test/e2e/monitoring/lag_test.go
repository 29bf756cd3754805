//go:build integration

package monitoring

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// leaveBehind creates a group without members for which seven records wait, and that is late after a second.
func (s *site) leaveBehind() {
	s.brolga("topics --create --topic orders --replication-factor " + s.Node(1).Get("offsets.topic.replication.factor"))
	s.brolga("consumer-groups --reset-offsets --to-earliest --execute --group billing --topic orders")
	s.brolga("group alter billing --set lag.warning.ms=1000")
	s.produce("orders", 7, 1)
}

func hasLag(m harness.Metrics) bool {
	return m.Sum("kafka_consumergroup_lag_sum", `consumergroup="billing"`, `topic="orders"`) == 7
}

// lagExporter waits until one of the nodes exports the lag, and fails if several do.
func (s *site) lagExporter(nodes ...*fleet.Node) (exporter *fleet.Node) {
	s.Helper()
	waittest.Until(s, "a node exports the lag", func() bool {
		var exporters []*fleet.Node
		for _, n := range nodes {
			if hasLag(harness.Scrape(s, n.Get("metrics.listener"))) {
				exporters = append(exporters, n)
				exporter = n
			}
		}
		return len(exporters) == 1
	})
	for _, n := range nodes {
		if n != exporter && hasLag(harness.Scrape(s, n.Get("metrics.listener"))) {
			s.Fatalf("nodes %d and %d both export the lag", exporter.ID, n.ID)
		}
	}
	return exporter
}

// As in the Compose file, the first node has no console.
func TestOneNodeExportsTheLag(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3)
	for _, n := range s.Nodes[1:] {
		n.Set("console.listener=" + s.newURL())
	}
	s.start()
	s.leaveBehind()
	first := s.lagExporter(s.Nodes...)
	if !harness.Full() {
		return
	}
	other := s.Node(int32(5 - first.ID))
	first.Kill()
	s.lagExporter(s.Node(1), other)
	first.Start(t)
	s.AwaitBrokers(t, 3)
	waittest.Until(s, "the metrics port is open again", func() bool { return strings.Count(first.Log(), "Metrics are available") == 2 })
	waittest.Until(s, "the restarted node watches the groups", func() bool { return s.watchesGroups(first) })
	if now := s.lagExporter(s.Nodes...); now != other {
		t.Errorf("node %d has taken over the export after its restart", now.ID)
	}
}

func (s *site) watchesGroups(n *fleet.Node) bool {
	_, ok := harness.Scrape(s, n.Get("metrics.listener"))[`brolga_health_finding{finding="group_late",severity="warning"}`]
	return ok
}

func TestStandaloneConsoleExportsLagAndFindings(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1)
	s.start()
	s.leaveBehind()
	url := s.newURL()
	p := harness.BrolgaTools().Start(t, filepath.Base(harness.Binary(t)), "console", "--bootstrap-server", s.Bootstrap(), "--name", "prod",
		"--listener", s.newURL(), "--metrics-listener", url, "--state-file", "")
	p.Stdout.Until(t, waittest.Timeout, "the console is available", func(text string) bool { return strings.Contains(text, "available") })
	waittest.Until(s, "the console reports the group", func() bool {
		m := harness.Scrape(t, url)
		return hasLag(m) && m.Sum("brolga_consumergroup_wait_seconds", `cluster="prod"`) > 0 &&
			m.Sum("brolga_health_finding", `cluster="prod"`, `finding="group_late_without_members"`) == 1
	})
	if hasLag(harness.Scrape(t, s.Node(1).Get("metrics.listener"))) {
		t.Error("a node without a console exports the lag too")
	}
}
