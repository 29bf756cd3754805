//go:build integration

package tiering

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// writeTransactions writes six transactions that each span segments, and aborts every other one. Record i has the
// timestamp start + i seconds. It returns the committed records.
func (c cluster) writeTransactions(topic string, start time.Time) (committed []*kgo.Record) {
	client := c.producer(kgo.TransactionalID(topic))
	for txn := range 6 {
		var records []*kgo.Record
		for i := txn * 30; i < txn*30+30; i++ {
			key := fmt.Sprint("key-", i, "-")
			records = append(records, &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(key + strings.Repeat("x", recordBytes)),
				Timestamp: start.Add(time.Duration(i) * time.Second)})
		}
		err := client.BeginTransaction()
		if err == nil {
			err = client.ProduceSync(c.Context(), records...).FirstErr()
		}
		if err == nil {
			err = client.EndTransaction(c.Context(), txn%2 == 1)
		}
		if err != nil {
			c.Fatal(err)
		}
		if txn%2 == 1 {
			committed = append(committed, records...)
		}
	}
	return committed
}

// poll returns the offsets of the next n records.
func poll(t *testing.T, client *kgo.Client, n int) (offsets []int64) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	for len(offsets) < n {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("after offsets %v: %v", offsets, err)
		}
		fetches.EachRecord(func(r *kgo.Record) { offsets = append(offsets, r.Offset) })
	}
	return offsets
}

// batchSource records the broker that returned the most recent batch.
type batchSource struct{ atomic.Int32 }

func (s *batchSource) OnFetchBatchRead(b kgo.BrokerMetadata, _ string, _ int32, _ kgo.FetchBatchMetrics) {
	s.Store(b.NodeID)
}

func TestConsumersCannotTellWhereRecordsAreStored(t *testing.T) {
	t.Parallel()
	const topic = "t"
	console := fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))
	f := fleet.New(t, 3, quickly(append(fleet.StartS3(t).Properties(),
		"transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1",
		"share.coordinator.state.topic.num.partitions=1",
		"replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector")...)...)
	f.Nodes[0].Set("console.listener=" + console)
	for _, n := range f.Nodes {
		n.Set(fmt.Sprint("broker.rack=rack", n.ID))
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	c := newCluster(t, f)
	c.await(0, "Broker 3: s3://brolga/test: OK", "storage", "check")
	c.create(topic, 3)
	// The timestamps are later than those of the transaction markers, which lookups would otherwise find first.
	committed := c.writeTransactions(topic, time.Now().Add(30*time.Minute).Truncate(time.Second))
	var want []int64
	for _, r := range committed {
		want = append(want, r.Offset)
	}
	c.awaitEviction(topic, 150, f.Nodes...)
	c.await(0, "UPLOAD LAG|none", "storage", "status")
	c.await(0, "leader|follower", "storage", "status", "--topic", topic)

	for _, client := range []harness.Client{harness.Java(), harness.Librdkafka()} {
		t.Run("read_committed with "+client.Name(), func(t *testing.T) {
			var got []int64
			for _, r := range client.Consume(t, f.Nodes[0].Address, "", []string{topic}, len(want), "isolation.level=read_committed") {
				got = append(got, r.Offset)
			}
			if !slices.Equal(got, want) {
				t.Errorf("got offsets %v, want %v", got, want)
			}
		})
	}
	t.Run("read_committed from each replica with franz-go", func(t *testing.T) {
		for _, n := range f.Nodes {
			var source batchSource
			client := f.Client(t, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.Rack(n.Get("broker.rack")),
				kgo.WithHooks(&source))
			if got := poll(t, client, len(want)); !slices.Equal(got, want) || source.Load() != int32(n.ID) {
				t.Errorf("got offsets %v from broker %d, want %v from %d", got, source.Load(), want, n.ID)
			}
			client.Close()
		}
	})
	t.Run("share group", func(t *testing.T) {
		c.await(0, "Completed", "configs", "--alter", "--entity-type", "groups", "--entity-name", "queue", "--add-config",
			"share.auto.offset.reset=earliest,share.isolation.level=read_committed")
		client := f.Client(t, kgo.ShareGroup("queue"), kgo.ConsumeTopics(topic))
		defer client.Close()
		if got := poll(t, client, len(want)); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("got offsets %v, want %v", got, want)
		}
	})
	t.Run("delay queue", func(t *testing.T) {
		c.await(0, "changed", "group", "alter", "later", "--set", "share.auto.offset.reset=earliest",
			"--set", "share.isolation.level=read_committed", "--set", "share.delivery.delay.ms=365d")
		client := f.Client(t, kgo.ShareGroup("later"), kgo.ConsumeTopics(topic))
		defer client.Close()
		c.await(0, `"estimated": false`, "group", "describe", "later", "--json")
		if n := client.BufferedFetchRecords(); n > 0 {
			t.Errorf("got %d records that are not due", n)
		}
		c.await(0, "changed", "group", "alter", "later", "--set", "share.delivery.delay.ms=1")
		if got := poll(t, client, len(want)); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("got offsets %v, want %v", got, want)
		}
	})
	t.Run("timestamps", func(t *testing.T) {
		for _, r := range []*kgo.Record{committed[0], committed[44], committed[len(committed)-1]} {
			listed, err := c.admin.ListOffsetsAfterMilli(t.Context(), r.Timestamp.UnixMilli()-1, topic)
			if got := listed[topic][0]; err != nil || got.Offset != r.Offset {
				t.Errorf("got %+v, %v, want offset %d", got, err, r.Offset)
			}
		}
	})
	t.Run("console search", func(t *testing.T) {
		resp, err := http.Post(console+"/api/v1/clusters/brolga/topics/t/messages/scan", "application/json",
			strings.NewReader(`{"q":"key-35-"}`))
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		if !strings.Contains(string(body), fmt.Sprintf(`"offset":"%d"`, committed[5].Offset)) {
			t.Errorf("%s: %.1000s", resp.Status, body)
		}
	})
	t.Run("DeleteRecords and failover", func(t *testing.T) {
		var before kadm.Offsets
		before.AddOffset(topic, 0, want[10], -1)
		if deleted, err := c.admin.DeleteRecords(t.Context(), before); err != nil || deleted.Error() != nil {
			t.Fatal(deleted, err)
		}
		topics, err := c.admin.ListTopics(t.Context(), topic)
		if err != nil {
			t.Fatal(err)
		}
		f.Node(topics[topic].Partitions[0].Leader).Kill()
		client := f.Client(t, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(100*time.Millisecond))
		if got := poll(t, client, len(want)-10); !slices.Equal(got, want[10:]) {
			t.Errorf("got offsets %v, want %v", got, want[10:])
		}
	})
}
