//go:build integration

package compat

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestThrottledConsumersReadAllPartitions checks the progress of each partition while all have a backlog, on the broker's disk or
// in the object store. A response has room for one record.
func TestThrottledConsumersReadAllPartitions(t *testing.T) {
	if harness.Kafka() {
		t.Skip("the object store is specific to brolga")
	}
	t.Parallel()
	const size, backlog, warmUp, measured = 100_000, 45, 8, 32
	url := fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))
	b := harness.Start(t, "quota.window.num=2", "metrics.listener="+url, "storage.url=file://"+t.TempDir(),
		"remote.log.manager.task.interval.ms=200", "log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0",
		fmt.Sprint("fetch.max.bytes=", size*3/2))
	topics := []string{"local", "remote"}
	harness.CreateTopic(t, b.Address, "local", 2)
	harness.CreateTopic(t, b.Address, "remote", 2, "remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1")
	producer := harness.NewFranz(t, b.Address, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	for i := range int32(4 * backlog) {
		record := &kgo.Record{Topic: topics[i%2], Partition: i / 2 % 2, Value: make([]byte, size)}
		if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	waittest.Eventually(t, func() error {
		if local := harness.Scrape(t, url).Sum("kafka_log_log_size", `topic="remote"`); local == 0 || local > 2<<20 {
			return fmt.Errorf("%v bytes are local", local)
		}
		return nil
	})
	setQuota(t, dialRude(t, b.Address, "admin"), "client-id", "consumer_byte_rate", 7*size)
	clients := []harness.Client{harness.Librdkafka()}
	if harness.Full() {
		clients = append(harness.Clients(), harness.Sarama())
		// kafka-go has a connection for each partition, and opens a new one after every throttled response. The broker cannot make
		// those take turns, so the order is random. No partition may have to wait until another has been read to its end.
		t.Run("kafka-go", func(t *testing.T) {
			member := harness.Join(t, harness.KafkaGo(), b.Address, "kafka-go", topics)
			defer member.Crash()
			waittest.Eventually(t, func() error {
				read := map[string]int{}
				for _, r := range member.Records(t) {
					if read[fmt.Sprint(r.Topic, r.Partition)]++; len(read) == 4 && slices.Min(slices.Collect(maps.Values(read))) == measured/8 {
						return nil
					}
					if read[fmt.Sprint(r.Topic, r.Partition)] == backlog {
						t.Fatalf("the records by partition are %v", read)
					}
				}
				return fmt.Errorf("the records by partition are %v", read)
			})
		})
	}
	for _, client := range clients {
		t.Run(client.Name(), func(t *testing.T) {
			var records []harness.Record
			if _, inProcess := client.(harness.Franz); inProcess {
				records = client.Consume(t, b.Address, client.Name(), topics, warmUp+measured)
			} else {
				member := harness.Join(t, client, b.Address, client.Name(), topics)
				defer member.Crash()
				waittest.Eventually(t, func() error {
					if records = member.Records(t); len(records) < warmUp+measured {
						return fmt.Errorf("%d records", len(records))
					}
					return nil
				})
			}
			read := map[string]int{}
			for _, r := range records[warmUp : warmUp+measured] {
				read[fmt.Sprint(r.Topic, r.Partition)]++
			}
			if len(read) < 4 || slices.Min(slices.Collect(maps.Values(read))) < measured/8 {
				t.Errorf("the records by partition are %v", read)
			}
		})
	}
}

func TestQuotaValuesAreInKafkasOrder(t *testing.T) {
	t.Parallel()
	admin := dialRude(t, harness.Start(t).Address, "admin")
	for user, want := range map[string][]string{
		"two":       {"request_percentage", "producer_byte_rate"},
		"three":     {"consumer_byte_rate", "request_percentage", "producer_byte_rate"},
		"mutations": {"consumer_byte_rate", "controller_mutation_rate", "producer_byte_rate"},
		"four":      {"producer_byte_rate", "consumer_byte_rate", "controller_mutation_rate", "request_percentage"},
	} {
		entry := quotaEntry("user=" + user)
		for _, key := range slices.Sorted(slices.Values(want)) {
			entry.Ops = append(entry.Ops, quotaOp{Key: key, Value: 1000})
		}
		alter := &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}
		rudeCall[*kmsg.AlterClientQuotasResponse](t, admin, alter, 1)
		describe := &kmsg.DescribeClientQuotasRequest{Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", Match: &user}}}
		waittest.Eventually(t, func() error {
			var got []string
			for _, e := range rudeCall[*kmsg.DescribeClientQuotasResponse](t, admin, describe, 1).Entries {
				for _, v := range e.Values {
					got = append(got, v.Key)
				}
			}
			if !slices.Equal(got, want) {
				return fmt.Errorf("got %v, want %v", got, want)
			}
			return nil
		})
	}
}
