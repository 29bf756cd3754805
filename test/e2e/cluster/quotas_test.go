//go:build integration

package cluster

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// TestQuotasInCluster verifies that dedicated controllers enforce the mutation quota for all brokers together, and that a
// prohibitive default quota does not apply to replication, transaction markers or forwarding.
func TestQuotasInCluster(t *testing.T) {
	t.Parallel()
	f := separate(t, 2)
	for _, n := range f.Nodes {
		n.Set("transaction.state.log.replication.factor=2", "transaction.state.log.min.isr=2", "transaction.state.log.num.partitions=2")
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 2)
	ctx := limit(t)
	quotas := func(clientID *string, rate, mutations float64) kadm.AlterClientQuotaEntry {
		return kadm.AlterClientQuotaEntry{Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: clientID}}, Ops: []kadm.AlterClientQuotaOp{
			{Key: "consumer_byte_rate", Value: rate}, {Key: "request_percentage", Value: rate / 1e6},
			{Key: "controller_mutation_rate", Value: mutations},
		}}
	}
	app := f.Client(t, append(adminapi.ClientOptions(), kgo.ClientID("app"), kgo.TransactionalID("x"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	results, err := kadm.NewClient(app).AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{quotas(nil, 1, 1), quotas(new("app"), 1e12, 0.01)})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 2 {
		if results[i].Err != nil {
			t.Fatalf("setting the quotas of %v: %v", results[i].Entity, results[i].Err)
		}
	}
	create := func(client *kgo.Client, broker int, topic string) error {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 2, ReplicationFactor: 2}}
		req.ValidateOnly = topic != "t"
		resp, err := req.RequestWith(ctx, client.Broker(broker))
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	}
	if err := create(app, 4, "t"); err != nil {
		t.Fatal(err)
	}
	waittest.Eventually(t, func() error {
		if err := create(f.Client(t, kgo.ClientID("app")), 5, "u"); err != kerr.ThrottlingQuotaExceeded {
			return fmt.Errorf("creating a topic through the other broker: %v", err)
		}
		return nil
	})
	for range 3 {
		if err := app.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		value := make([]byte, 100_000)
		err := app.ProduceSync(ctx, &kgo.Record{Topic: "t", Value: value}, &kgo.Record{Topic: "t", Partition: 1, Value: value}).FirstErr()
		if err == nil {
			err = app.EndTransaction(ctx, kgo.TryCommit)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, broker := range []int{4, 5} {
		usage, err := adminapi.Call[adminapi.QuotaUsage](ctx, app.Broker(broker), adminapi.QuotaUsageOperation, nil)
		if err != nil || len(usage.Buckets) == 0 {
			t.Fatal(err, usage)
		}
		for _, b := range usage.Buckets {
			if b.ClientID != "app" {
				t.Errorf("broker %d charged another client: %+v", broker, b)
			}
		}
	}
}
