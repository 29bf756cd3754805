//go:build integration

package console

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestOpenTransactions blocks read_committed consumers with an open transaction and a hanging one. The console must
// show and abort both, after which consumers skip the aborted records.
func TestOpenTransactions(t *testing.T) {
	harness.NotInProfile(t, "it sends raw requests to one broker, which must lead all partitions")
	t.Parallel()
	w := newWorld(t, "transaction.partition.verification.enable=false")
	harness.CreateTopic(t, w.broker.Address, "orders", 3)
	harness.CreateTopic(t, w.broker.Address, "ledger", 1)
	readOrders, readLedger := w.readCommitted("Pizza", "orders"), w.readCommitted("audit", "ledger")
	plain := harness.NewFranz(t, w.broker.Address, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if harness.Kafka() {
		w.url = startConsole(t, w.broker.Address, "--group-lag-warning", "10s")
	} else {
		setGroup(t, plain, "Pizza", "lag.warning.ms=10000") // the hanging transaction must not wait for the limit of audit
	}
	write := func(client *kgo.Client, topic, value string, partitions ...int32) {
		t.Helper()
		for _, p := range partitions {
			if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Partition: p, Value: []byte(value)}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(plain, "orders", "before", 0, 1, 2)
	write(plain, "ledger", "before", 0)
	readOrders("before", 3)
	readLedger("before", 1)

	shop := harness.NewFranz(t, w.broker.Address, kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err := shop.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	write(shop, "orders", "undecided", 0, 1)
	w.hang("lost", "ledger")
	write(plain, "orders", "after", 0, 1, 2)
	write(plain, "ledger", "after", 0)

	runBrowser(t, "open_transactions.test.mjs", w.env()...)

	readOrders("after", 3)
	readLedger("after", 1)
	if err := shop.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
		t.Error("the producer of the aborted transaction can still commit")
	}
	var open view.TransactionPage
	w.callAPI("transactions", &open)
	if open.Total != 0 {
		t.Errorf("still open: %+v", open)
	}
}

func TestManyTransactions(t *testing.T) {
	w := newWorld(t)
	const clients, each = 20, 500
	var all sync.WaitGroup
	for n := range clients {
		all.Go(func() {
			client := harness.NewFranz(t, w.broker.Address)
			for i := range each {
				if _, err := initProducer(t.Context(), client, fmt.Sprintf("many-%04d", n*each+i)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	runBrowser(t, "many_transactions.test.mjs", w.env()...)
}

// initProducer initializes a producer with a transactional ID.
func initProducer(ctx context.Context, client *kgo.Client, id string) (*kmsg.InitProducerIDResponse, error) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, 60_000
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	return resp, kerr.ErrorForCode(resp.ErrorCode)
}

// readCommitted consumes a topic in a group. The returned function waits for a number of
// records with one value, and fails if there are any with another.
func (w *world) readCommitted(group, topic string) func(value string, n int) {
	reader := harness.NewFranz(w.t, w.broker.Address, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	return func(value string, n int) {
		w.t.Helper()
		ctx, cancel := context.WithTimeout(w.t.Context(), 30*time.Second)
		defer cancel()
		for n > 0 {
			fetches := reader.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				w.t.Fatalf("%s: %v, and %d records %q are missing", group, err, n, value)
			}
			for _, r := range fetches.Records() {
				if string(r.Value) != value {
					w.t.Errorf("%s read %q instead of %q", group, r.Value, value)
				}
				n--
			}
		}
		if err := reader.CommitUncommittedOffsets(ctx); err != nil {
			w.t.Fatal(err)
		}
	}
}

// hang writes a transactional record without notifying the coordinator. Before brokers
// verified transactions (KIP-890), delayed requests could cause this. The record is an hour
// old, so that it cannot belong to an active transaction.
func (w *world) hang(id, topic string) {
	w.t.Helper()
	client := harness.NewFranz(w.t, w.broker.Address, kgo.MaxVersions(kversion.V3_7_0()))
	producer, err := initProducer(w.t.Context(), client, id)
	if err != nil {
		w.t.Fatal(err)
	}
	b := batch.NewBuilder(batch.BuilderOptions{
		LeaderEpoch: batch.NoLeaderEpoch, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch, Transactional: true,
	})
	b.Append(time.Now().Add(-time.Hour).UnixMilli(), nil, []byte("undecided"))
	req := kmsg.NewPtrProduceRequest()
	req.TransactionID, req.Acks, req.TimeoutMillis = &id, -1, 10_000
	t := kmsg.NewProduceRequestTopic()
	t.Topic = topic
	p := kmsg.NewProduceRequestTopicPartition()
	p.Records = b.Build(nil)
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	resp, err := client.Broker(1).RetriableRequest(w.t.Context(), req)
	if err == nil {
		err = kerr.ErrorForCode(resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// callAPI sends a request for the built-in cluster to the console's API.
func (w *world) callAPI(path string, response any) {
	w.t.Helper()
	var meta view.Meta
	w.fetch("/api/v1/meta", &meta)
	w.fetch("/api/v1/clusters/"+meta.DefaultCluster+"/"+path, response)
}

func (w *world) fetch(path string, response any) {
	w.t.Helper()
	req, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, w.url+path, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		w.t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err == nil {
		err = json.Unmarshal(b, response)
	}
	if err != nil || resp.StatusCode != http.StatusOK {
		w.t.Fatalf("%s: %d %s %v", path, resp.StatusCode, strings.TrimSpace(string(b)), err)
	}
}
