//go:build integration

package console

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// Names as long as those in production. busy.test.mjs has the same ones.
const (
	longTopic  = "prod.eu_central_1.payments.card_transactions.authorization_events.enriched.v2"
	longGroup  = "fraud_detection_realtime_scoring_service.prod.eu_central_1.blue"
	longClient = "fraud-scoring-7f9c6b5d48-x2k4p-3f2a9c1e-77b0-4c55-9d1e-0a8b6c4d2e1f-StreamThread-1-consumer"
)

// TestBusyCluster tests the data flow, the layout of every page and an incident, on three brokers with running clients.
func TestBusyCluster(t *testing.T) {
	if harness.Kafka() {
		t.Skip("it uses features that Apache Kafka lacks")
	}
	chromium(t)
	url, registry, store := "http://"+freeAddress(t), "http://"+freeAddress(t), filepath.Join(t.TempDir(), "store")
	f := fleet.New(t, 3, withAuthorizer, "super.users=User:ANONYMOUS", "storage.url=file://"+store, "remote.log.manager.task.interval.ms=500",
		"share.coordinator.state.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "mirror.config.dir="+t.TempDir())
	f.Node(1).Set(append(withMetrics(t), "console.listener="+url, "console.allow.anonymous=true", "schema.registry.listener="+registry)...)
	f.Launch(t)
	tiered := map[string]*string{"remote.storage.enable": new("true"), "segment.ms": new("5000")}
	topics := map[string]map[string]*string{longTopic: tiered, "orders": nil, "emails": nil, "parked": nil, "deadlines": nil}
	for topic, configs := range topics {
		if _, err := f.Admin(t).CreateTopic(t.Context(), 3, 3, configs, topic); err != nil {
			t.Fatal(err)
		}
	}
	source := fleet.NewSource(t, "", 1, "offsets.topic.replication.factor=1").Launch(t)
	harness.CreateTopic(t, source.Bootstrap(), "us."+longTopic, 1)
	f.ConfigureMirror(t, "us-east", source.Bootstrap())
	f.Mirror(t, 0, "create us-east --topics .* --yes")
	startClients(t, f)
	runBrowser(t, "busy.test.mjs", append(envOf(t, url, f.Bootstrap()), "REGISTRY_URL="+registry, "STORE="+store,
		fmt.Sprint("BROKER_2=", f.Node(2).Pid()), fmt.Sprint("BROKER_3=", f.Node(3).Pid()))...)
}

func startClients(t *testing.T, f *fleet.Fleet) {
	produce := func(id, topic string, perSecond int, opts ...kgo.Opt) {
		client, start := f.Client(t, append(opts, kgo.ClientID(id), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))...), time.Now()
		go func() {
			for tick, sent := time.Tick(500*time.Millisecond), 0; t.Context().Err() == nil; <-tick {
				for ; sent < int(time.Since(start).Seconds()*float64(perSecond)); sent++ {
					client.Produce(t.Context(), &kgo.Record{Topic: topic, Key: fmt.Appendf(nil, "3f2a9c1e-77b0-4c55-9d1e-%012d", sent),
						Value: fmt.Appendf(nil, `{"id":%d,"merchant":"m-%d","currency":"EUR"}`, sent, sent%97)}, nil)
				}
			}
		}()
	}
	consume := func(id, topic string, opts ...kgo.Opt) {
		client := f.Client(t, append(opts, kgo.ClientID(id), kgo.ConsumeTopics(topic), kgo.RetryTimeout(time.Second))...)
		go func() {
			for t.Context().Err() == nil {
				client.PollFetches(t.Context())
			}
		}()
	}
	produce("checkout", "orders", 200, kgo.SoftwareNameAndVersion("shop-sdk", "2.4.1"))
	produce("kiosk", "orders", 50, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
	produce("notifications", "emails", 20)
	produce("card_authorization_gateway.prod.eu_central_1.producer-1", longTopic, 100)
	consume("billing-1", "orders", kgo.ConsumerGroup("billing"))
	consume("search-indexer", "orders")
	consume("mailer-1", "emails", kgo.ShareGroup("mailers"))
	consume("idle-worker", "parked", kgo.ShareGroup("workers"))
	consume(longClient, longTopic, kgo.ConsumerGroup(longGroup))

	letter := &kgo.Record{Topic: "parked", Key: []byte("3f2a9c1e-77b0-4c55-9d1e-0a8b6c4d2e1f"), Value: []byte("{}"),
		Headers: []kgo.RecordHeader{
			{Key: "kafka_dlt-original-topic", Value: []byte(longTopic)},
			{Key: "kafka_dlt-exception-message", Value: []byte("Cannot deserialize value of type java.math.BigDecimal from String \"12,50\"")},
		}}
	if err := f.Client(t).ProduceSync(t.Context(), letter).FirstErr(); err != nil {
		t.Fatal(err)
	}
	open := f.Client(t, kgo.TransactionalID(longGroup+"-3f2a9c1e-77b0-4c55-9d1e"), kgo.TransactionTimeout(15*time.Minute))
	if err := errors.Join(open.BeginTransaction(), open.ProduceSync(t.Context(), &kgo.Record{Topic: longTopic}).FirstErr()); err != nil {
		t.Fatal(err)
	}
}

func TestDataFlowOfABusyTopic(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill()
	runBrowser(t, "flow.test.mjs", w.env()...)
}
