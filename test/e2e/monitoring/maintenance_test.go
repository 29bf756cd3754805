//go:build integration

package monitoring

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/fleet"
)

// The tests in this file use the rules as they are shipped, so they take several minutes.

// startProduction starts a replicated cluster with a busy topic, and a Prometheus that also scrapes the other targets.
func (s *site) startProduction(others ...object) {
	s.start("offsets.topic.replication.factor=3", "min.insync.replicas=2")
	s.brolga("topics --create --topic t --partitions 4 --replication-factor 3")
	producer := s.Client(s)
	s.every(200*time.Millisecond, func() { producer.Produce(s.Context(), &kgo.Record{Topic: "t"}, nil) })
	s.startPrometheus(readRules(s.T), "10s")
	s.discover(append(others, s.targets("prod"))...)
	s.await(fmt.Sprintf(`count(sum_over_time(up{cluster="prod"}[1m]) > 1) == %d unless on () ALERTS`, len(s.Nodes)), 2*time.Minute)
}

// never fails if there has been an alert with these labels.
func (s *site) never(matchers string) {
	s.Helper()
	alerts, err := s.query("last_over_time(ALERTS{" + matchers + "}[1h])")
	if err != nil || len(alerts) > 0 {
		s.Errorf("unexpected alerts: %s, %v", alerts, err)
	}
}

func upOf(n *fleet.Node) string {
	return fmt.Sprintf("up{instance=%q}", hostPort(n.Get("metrics.listener")))
}

// Together, the nodes are down for longer than any one of them may be.
func TestRollingRestartRaisesNoAlert(t *testing.T) {
	s := alertSite(t, 3)
	s.startProduction()
	admin := s.Admin(t)
	for _, n := range s.Nodes {
		n.Stop(t)
		s.await("max_over_time("+upOf(n)+"[110s]) == 0", 3*time.Minute)
		n.Start(t)
		s.AwaitBrokers(t, 3)
		waittest.Until(s, "all replicas are in sync", func() bool {
			topics, err := admin.ListTopics(t.Context(), "t")
			inSync := 0
			for _, p := range topics["t"].Partitions {
				inSync += len(p.ISR)
			}
			return err == nil && inSync == 12
		})
	}
	s.await(`last_over_time(ALERTS{alertname="KafkaBrokerDown"}[1h]) and on () min(up) == 1 unless on () ALERTS`, 2*time.Minute)
	s.never(`alertstate="firing"`)
}

func TestDecommissionPagesNobody(t *testing.T) {
	s := alertSite(t, 4)
	controller := s.Node(1)
	for _, n := range s.Nodes {
		n.Set(fmt.Sprintf("controller.quorum.voters=%d@%s", controller.ID, controller.Controller))
		if n != controller {
			n.Set("process.roles=broker", "listeners=PLAINTEXT://"+n.Address)
		}
	}
	s.startProduction()
	s.brolga("topics --create --topic large --replica-assignment 4:2:3")
	s.produce("large", 100, 100_000)
	s.brolga("cluster decommission 4 --yes --no-wait --throttle 10K")
	s.await(`min_over_time(brolga_health_finding{finding="replicas_moving"}[70s]) > 0`, 3*time.Minute)
	s.brolga("cluster throttle 100M")
	s.brolga("cluster status --wait")
	s.await(`max(brolga_health_finding{finding="replicas_moving"}) == 0`, time.Minute)
	s.never(`alertname="KafkaPartitionsUnderReplicated"`) // not even pending
	s.never(`alertstate="firing"`)

	s.Node(4).Stop(t)
	s.firesWithin(7*time.Minute, "KafkaNodeUnreachable") // the reminder to remove the target
	s.never(`alertstate="firing", severity="critical"`)
	s.Nodes = s.Nodes[:3]
	s.discover(s.targets("prod"))
	s.await(`count(up) == 3 unless on () ALERTS{alertstate="firing"}`, 2*time.Minute)
	s.never(`alertstate="firing", alertname!="KafkaNodeUnreachable"`)
}

func TestOutageBesideAHealthyCluster(t *testing.T) {
	s, standby := alertSite(t, 3), newSite(t, 1)
	standby.ClusterID = proctest.ClusterID
	standby.start()
	s.startProduction(standby.targets("standby"))
	s.Node(3).Kill()
	s.firesWithin(7*time.Minute, "KafkaBrokerDown", "KafkaNodeUnreachable")
	s.Node(2).Kill()
	s.firesWithin(2*time.Minute, "KafkaNoQuorum")
	s.Node(1).Kill()
	s.firesWithin(2*time.Minute, "KafkaClusterUnreachable")
	s.discover(standby.targets("standby"))
	s.firesWithin(4*time.Minute, "KafkaClusterMissing")
	s.never(`alertstate="firing", cluster!="prod"`)
}
