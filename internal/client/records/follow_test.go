package records_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/records"
)

// follow follows topics until the test ends. It returns a function that waits for the next record to be flushed, and checks it.
func (f *fixture) follow(topics ...string) (expect func(topic, value string)) {
	f.t.Helper()
	var buffered []string
	flushed := make(chan string, 100)
	flush := func() error {
		for _, line := range buffered {
			flushed <- line
		}
		buffered = nil
		return nil
	}

	var readers []*records.Reader
	for _, topic := range topics {
		readers = append(readers, f.reader(records.Selection{Topic: topic, Flush: flush}))
	}
	ctx, cancel := context.WithTimeout(f.t.Context(), waittest.Timeout)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		flushed <- fmt.Sprint("the end: ", f.Read(ctx, readers, true, func(r *kgo.Record) (bool, error) {
			buffered = append(buffered, r.Topic+" "+string(r.Value))
			return true, nil
		}))
	}()
	f.t.Cleanup(func() {
		cancel()
		<-ended
	})

	return func(topic, value string) {
		f.t.Helper()
		if got, want := <-flushed, topic+" "+value; got != want {
			f.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

func TestFollowingSendsOneWaitingFetchForAllTopicsOfALeader(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const brokers, topicsPerBroker = 3, 4
	var topics []string
	for i := range brokers * topicsPerBroker {
		topics = append(topics, f.topic(fmt.Sprint("t", i), 1).Name)
		f.check(f.fake.MoveTopicPartition(topics[i], 0, int32(i%brokers)))
	}
	f.loadTopics()

	var others atomic.Int64
	f.fake.ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		if fetch := req.(*kmsg.FetchRequest); len(fetch.Topics) != topicsPerBroker || fetch.MaxWaitMillis == 0 {
			others.Add(1)
		}
		return nil, nil, false
	})

	expect := f.follow(topics...)
	for _, topic := range slices.Backward(topics) {
		f.write(topic, &kgo.Record{Value: []byte("new")})
		expect(topic, "new")
	}
	if n := others.Load(); n > 0 {
		t.Errorf("%d fetches did not wait for all topics of their leader", n)
	}
}

func TestFollowingPassesOnEachRecordOnceWhenPartitionsMoveOrAreAdded(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("a", 2)
	f.topic("b", 2)
	expect := f.follow("a", "b")
	roundTrip := func(topic string, partition int32, value string) {
		t.Helper()
		f.write(topic, &kgo.Record{Partition: partition, Value: []byte(value)})
		expect(topic, value)
	}

	for round := range int32(3) {
		for partition := range int32(2) {
			f.check(f.fake.MoveTopicPartition("a", partition, (round+partition)%3))
			roundTrip("a", partition, fmt.Sprint(round, partition))
			roundTrip("b", partition, fmt.Sprint(round, partition))
		}
	}

	_, err := kadm.NewClient(f.client()).UpdatePartitions(t.Context(), 3, "b")
	f.check(err)
	roundTrip("b", 2, "added")
}

func TestThrottledFollowerKeepsItsPartitionsInOneFetch(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const partitions, throttledFetches = 8, 3
	f.topic("t", partitions)
	for partition := range int32(partitions) {
		f.check(f.fake.MoveTopicPartition("t", partition, 0))
	}
	f.loadTopics()

	var fetches, partial atomic.Int64
	f.fake.ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		f.fake.KeepControl()
		if len(req.(*kmsg.FetchRequest).Topics[0].Partitions) != partitions {
			partial.Add(1)
		}
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.ThrottleMillis = 1
		return resp, nil, fetches.Add(1) <= throttledFetches
	})

	expect := f.follow("t")
	f.write("t", &kgo.Record{Partition: partitions - 1, Value: []byte("new")})
	expect("t", "new")
	if n := partial.Load(); n > 0 {
		t.Errorf("%d fetches were for only some of the partitions", n)
	}
}
