//go:build integration

package console

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestShareGroup tests the display of a share group's acquired, released and archived records, and its dead letters.
func TestShareGroup(t *testing.T) {
	harness.NotInProfile(t, "the worker must keep its locks, which a leader change would release")
	t.Parallel()
	states, archived := `0\s*3\s*1\s*0`, `2\s*0`
	if harness.Kafka() {
		states, archived = `–\s*–\s*–\s*–`, `–\s*–` // Apache Kafka reports only released records
	}
	w := newWorld(t, longLocks...)
	w.queue()
	runBrowser(t, "share.test.mjs", w.env("STATES="+states, "ARCHIVED="+archived)...)
}

func TestBlockedRecordsLinkToTheirBlocker(t *testing.T) {
	harness.NotInProfile(t, "the worker must keep its lock, which a leader change would release")
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	t.Parallel()
	w := newWorld(t, longLocks...)
	harness.CreateTopic(t, w.broker.Address, "jobs", 1)
	worker := harness.NewFranz(t, w.broker.Address)
	setGroup(t, worker, "workers", "share.auto.offset.reset=earliest", "share.delivery.order=key")
	var records []*kgo.Record
	for _, value := range append([]string{"the blocker"}, slices.Repeat([]string{"blocked"}, 60_000)...) { // enough for a finding
		records = append(records, &kgo.Record{Topic: "jobs", Key: []byte("k"), Value: []byte(value)})
	}
	if err := worker.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	harness.NewFranz(t, w.broker.Address, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs")).PollFetches(t.Context())
	runBrowser(t, "share-order.test.mjs", w.env()...)
}

func TestQueueExplainsDeletedAndUncommittedRecords(t *testing.T) {
	harness.NotInProfile(t, "a leader change would reset the count of dropped records")
	if harness.Kafka() {
		t.Skip("Kafka does not count dropped records")
	}
	t.Parallel()
	w := newWorld(t)
	harness.CreateTopic(t, w.broker.Address, "jobs", 1)
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	client := harness.NewFranz(t, w.broker.Address, kgo.DefaultProduceTopic("jobs"))
	setGroup(t, client, "workers", "share.auto.offset.reset=earliest")
	check(client.ProduceSync(t.Context(), kgo.StringRecord("done")).First())
	worker := harness.NewFranz(t, w.broker.Address, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	worker.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckAccept) })
	check(nil, worker.FlushAcks(t.Context()))
	worker.Close()

	for range 3 {
		check(client.ProduceSync(t.Context(), kgo.StringRecord("deleted")).First())
	}
	check(kadm.NewClient(client).DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "jobs", At: 4}}.Offsets()))
	producer := harness.NewFranz(t, w.broker.Address, kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute))
	check(nil, producer.BeginTransaction())
	check(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "jobs"}).First())
	runBrowser(t, "share-held.test.mjs", w.env()...)
}

// TestQueueWithDefaults tests the automatic dead-letter topic, the order of a redrive and the form for a share group's settings.
func TestQueueWithDefaults(t *testing.T) {
	harness.NotInProfile(t, "a leader change would reset the count of dead letters")
	if harness.Kafka() {
		t.Skip("Kafka has no automatic dead-letter topic")
	}
	t.Parallel()
	w := newWorld(t)
	harness.CreateTopic(t, w.broker.Address, "jobs", 1)
	client := harness.NewFranz(t, w.broker.Address, kgo.DefaultProduceTopic("jobs"),
		kgo.ProducerBatchMaxBytes(4<<20), kgo.ProducerBatchCompression(kgo.GzipCompression()))
	setGroup(t, client, "workers", "share.auto.offset.reset=earliest", "share.delivery.count.limit=2")
	for _, key := range []string{"first", "second", "third"} {
		value := strings.Repeat(key, 400_000) // fits into the topic only if it is compressed
		if err := client.ProduceSync(t.Context(), kgo.KeyStringRecord(key, value)).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}

	worker := harness.NewFranz(t, w.broker.Address, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	for deliveries := 0; deliveries < 6; {
		fetches := worker.PollFetches(t.Context())
		fetches.EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckRelease) })
		deliveries += fetches.NumRecords()
		if err := errors.Join(fetches.Err(), worker.FlushAcks(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	worker.Close()
	runBrowser(t, "share-defaults.test.mjs", w.env()...)
}

// queue consumes seven jobs in a share group. It accepts the first, rejects the second and the sixth, releases the
// third and keeps the others acquired.
func (w *world) queue() {
	w.t.Helper()
	harness.CreateTopic(w.t, w.broker.Address, "jobs", 1)
	client := harness.NewFranz(w.t, w.broker.Address)
	setGroup(w.t, client, "workers", "share.auto.offset.reset=earliest", "errors.deadletterqueue.topic.name=dlq.jobs",
		"errors.deadletterqueue.copy.record.enable=true")
	if !harness.Kafka() {
		setGroup(w.t, client, "workers", "share.retry.backoff.ms=3600000")
	}
	for i := range 7 {
		r := &kgo.Record{Topic: "jobs", Key: fmt.Appendf(nil, "key-%d", i), Value: fmt.Appendf(nil, "job-%d", i)}
		if err := client.ProduceSync(w.t.Context(), r).FirstErr(); err != nil {
			w.t.Fatal(err)
		}
	}
	worker := harness.NewFranz(w.t, w.broker.Address, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"),
		kgo.ShareMaxRecordsStrict(), kgo.ConnIdleTimeout(15*time.Minute))
	for got := 0; got < 7; {
		fetches := worker.PollFetches(w.t.Context())
		if err := fetches.Err(); err != nil {
			w.t.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			got++
			if status, ok := map[int64]kgo.AckStatus{0: kgo.AckAccept, 1: kgo.AckReject, 2: kgo.AckRelease, 5: kgo.AckReject}[r.Offset]; ok {
				r.Ack(status)
			}
		})
	}
	if err := worker.FlushAcks(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// longLocks extends acquisition locks to outlast the test.
var longLocks = []string{
	"group.share.max.record.lock.duration.ms=3600000", "group.share.record.lock.duration.ms=3600000",
	"errors.deadletterqueue.auto.create.topics.enable=true",
}

// setGroup sets group configs, given as key=value.
func setGroup(t *testing.T, client *kgo.Client, group string, configs ...string) {
	t.Helper()
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeGroupConfig, group
	for _, c := range configs {
		entry := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		name, value, _ := strings.Cut(c, "=")
		entry.Name, entry.Value = name, &value
		r.Configs = append(r.Configs, entry)
	}
	req.Resources = append(req.Resources, r)
	resp, err := req.RequestWith(t.Context(), client)
	if err != nil || resp.Resources[0].ErrorCode != 0 {
		t.Fatalf("%v %+v", err, resp)
	}
}
