//go:build integration

package monitoring

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// site is a cluster whose nodes have metrics.
type site struct {
	*testing.T
	*fleet.Fleet
	prometheus  string // its URL, if it is running
	targetsFile string
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) newURL() string { return fmt.Sprint("http://127.0.0.1:", harness.FreePort(s)) }

func newSite(t *testing.T, nodes int) *site {
	if harness.Kafka() {
		t.Skip("Apache Kafka has no metrics endpoint")
	}
	s := &site{T: t, Fleet: fleet.New(t, nodes)}
	for _, n := range s.Nodes {
		n.Set("metrics.listener=" + s.newURL())
		for _, topic := range []string{"offsets.topic", "transaction.state.log", "share.coordinator.state.topic"} {
			n.Set(topic+".num.partitions=1", fmt.Sprint(topic, ".replication.factor=", min(nodes, 2)))
		}
		n.Set("transaction.state.log.min.isr=1")
	}
	return s
}

// separateController makes the last node the only controller, and the others brokers.
func (s *site) separateController() *fleet.Node {
	controller := s.Nodes[len(s.Nodes)-1]
	for _, n := range s.Nodes {
		n.Set(fmt.Sprintf("controller.quorum.voters=%d@%s", controller.ID, controller.Controller), "process.roles=broker",
			"listeners=PLAINTEXT://"+n.Address)
	}
	dropBrokerRole(controller)
	return controller
}

func dropBrokerRole(n *fleet.Node) {
	n.Set("process.roles=controller", "listeners=CONTROLLER://"+n.Controller, "inter.broker.listener.name=")
	n.Address = ""
}

func (s *site) start(settings ...string) {
	for _, n := range s.Nodes {
		n.Set(settings...)
		s.Format(s, n)
		n.Start(s)
	}
	s.AwaitBrokers(s, len(s.Addresses()))
}

// brolga runs a command against the first node.
func (s *site) brolga(args string) {
	s.Helper()
	if r := harness.BrolgaTools().Run(s, "", "brolga", strings.Fields(args+" --bootstrap-server "+s.Node(1).Address)...); r.Code != 0 {
		s.Fatalf("%s: %s%s", args, r.Stdout, r.Stderr)
	}
}

// produce writes batches of one record through the first node.
func (s *site) produce(topic string, batches, size int) {
	s.Helper()
	client := s.Client(s, kgo.SeedBrokers(s.Node(1).Address), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite(),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.RecordDeliveryTimeout(waittest.Timeout))
	defer client.Close()
	for range batches {
		s.must(client.ProduceSync(s.Context(), &kgo.Record{Topic: topic, Key: []byte("k"), Value: make([]byte, size)}).FirstErr())
	}
}

// direct returns a connection that does not retry. It uses the last versions that have topic names.
func (s *site) direct(n *fleet.Node, hooks ...kgo.Hook) *kgo.Broker {
	versions := kversion.Stable()
	for key, version := range map[kmsg.Key]int16{
		kmsg.Produce: 12, kmsg.Fetch: 12, kmsg.OffsetCommit: 9, kmsg.TxnOffsetCommit: 3, kmsg.AddPartitionsToTxn: 3, kmsg.JoinGroup: 3,
		kmsg.LeaveGroup: 2,
	} {
		versions.SetMaxKeyVersion(key.Int16(), version)
	}
	return s.Client(s, kgo.SeedBrokers(n.Address), kgo.MaxVersions(versions), kgo.WithHooks(hooks...)).SeedBrokers()[0]
}

func produceRequest(topic string, timeoutMs int32) *kmsg.ProduceRequest {
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(time.Now().UnixMilli(), nil, []byte("v"))
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: b.Build(nil)}}
	return &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: timeoutMs, Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}}}
}
