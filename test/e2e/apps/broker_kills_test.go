//go:build integration

package apps

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startThree starts three brokers whose topics have three replicas and min.insync.replicas=2.
func startThree(t *testing.T, settings ...string) *fleet.Fleet {
	t.Helper()
	common := []string{"default.replication.factor=3", "min.insync.replicas=2", "transaction.state.log.num.partitions=5"}
	return fleet.Start(t, 3, append(common, settings...)...)
}

// createTopics creates topics with three partitions.
func createTopics(t *testing.T, f *fleet.Fleet, replicas int16, topics ...string) {
	t.Helper()
	made, err := f.Admin(t).CreateTopics(t.Context(), 3, replicas, nil, topics...)
	if err := errors.Join(err, made.Error()); err != nil {
		t.Fatal(err)
	}
}

// logOnFailure prints the end of a program's output if the test fails.
func logOnFailure(t *testing.T, p *harness.Process) *harness.Process {
	t.Cleanup(func() {
		if t.Failed() {
			output := p.Stdout.String() + p.Stderr.String()
			t.Logf("process %d said:\n%s", p.Pid(), output[max(0, len(output)-16<<10):])
		}
	})
	return p
}

// repeatCalls calls do with 0, 1, 2… until stop is called. stop returns the number of calls.
func repeatCalls(do func(i int)) (stop func() int) {
	done, ended := make(chan struct{}), make(chan struct{})
	n := 0
	go func() {
		defer close(ended)
		pace := time.NewTicker(5 * time.Millisecond)
		defer pace.Stop()
		for ; ; n++ {
			select {
			case <-done:
				return
			case <-pace.C:
				do(n)
			}
		}
	}()
	return func() int {
		close(done)
		<-ended
		return n
	}
}

// numbers returns a generator of numbered records for feed.
func numbers(topic string) func(i int) *kgo.Record {
	return func(i int) *kgo.Record { return &kgo.Record{Topic: topic, Value: strconv.AppendInt(nil, int64(i), 10)} }
}

// feed produces the records that next returns for 0, 1, 2… until stop is called. stop returns the number of records,
// each of which is stored exactly once.
func feed(t *testing.T, f *fleet.Fleet, next func(i int) *kgo.Record) (stop func() int) {
	t.Helper()
	client := f.Client(t, kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	var refused atomic.Int64
	halt := repeatCalls(func(i int) {
		client.Produce(context.Background(), next(i), func(_ *kgo.Record, err error) {
			if err != nil {
				refused.Add(1)
			}
		})
	})
	return func() int {
		t.Helper()
		n := halt()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := client.Flush(ctx); err != nil || refused.Load() > 0 {
			t.Fatalf("%d records refused, %v", refused.Load(), err)
		}
		return n
	}
}

// killEach kills and restarts each broker in turn. Committed records must keep arriving in the topic, both before each
// kill and while the broker is down.
func killEach(t *testing.T, f *fleet.Fleet, topic string) {
	t.Helper()
	killEachWhile(t, f, func(when string) {
		t.Helper()
		awaitGrowth(t, f, topic, when)
	})
}

// killEachWhile is like killEach, but with a custom check of the application's progress.
func killEachWhile(t *testing.T, f *fleet.Fleet, checkProgress func(when string)) {
	t.Helper()
	for _, n := range f.Nodes {
		checkProgress("before the kill")
		n.Kill()
		begin := time.Now()
		checkProgress(fmt.Sprintf("while broker %d is down", n.ID))
		t.Logf("broker %d killed: more was committed after %s", n.ID, time.Since(begin).Round(time.Millisecond))
		n.Start(t)
		f.AwaitBrokers(t, len(f.Nodes))
		awaitInSync(t, f)
	}
	checkProgress("at the end")
}

// growthTimeout is long, because a JVM may need minutes to start on a busy machine.
const growthTimeout = 4 * time.Minute

// awaitGrowth waits until each non-empty partition of a topic has more committed records.
func awaitGrowth(t *testing.T, f *fleet.Fleet, topic, when string) {
	t.Helper()
	awaitGrowthWith(t, f, topic, when, func() {})
}

// awaitGrowthWith is like awaitGrowth, but calls supervise before each check.
func awaitGrowthWith(t *testing.T, f *fleet.Fleet, topic, when string, supervise func()) {
	t.Helper()
	admin := f.Admin(t)
	defer admin.Close()
	var first map[int32]int64
	waittest.Within(t, growthTimeout, func() error {
		supervise()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		offsets, err := admin.ListCommittedOffsets(ctx, topic)
		if err := errors.Join(err, offsets.Error()); err != nil {
			return err
		}
		now := map[int32]int64{}
		offsets.Each(func(o kadm.ListedOffset) {
			if o.Offset > 0 {
				now[o.Partition] = o.Offset
			}
		})
		if len(first) == 0 {
			first = now
		}
		for partition, offset := range first {
			if now[partition] <= offset {
				return fmt.Errorf("%s: %s-%d stays at %d", when, topic, partition, offset)
			}
		}
		if len(first) == 0 {
			return fmt.Errorf("%s: nothing is committed in %s", when, topic)
		}
		return nil
	})
}

// awaitInSync waits until all replicas are in sync, so that the next kill leaves two replicas in the ISR.
func awaitInSync(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	awaitPartitions(t, f, func(p kadm.PartitionDetail) bool { return len(p.ISR) == len(p.Replicas) })
}

// awaitPreferredLeaders waits until leadership has moved back to the brokers that were restarted.
func awaitPreferredLeaders(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	awaitPartitions(t, f, func(p kadm.PartitionDetail) bool { return p.Leader == p.Replicas[0] })
}

// awaitPartitions waits until every partition, including those of internal topics, meets a condition.
func awaitPartitions(t *testing.T, f *fleet.Fleet, ready func(kadm.PartitionDetail) bool) {
	t.Helper()
	admin := f.Admin(t)
	defer admin.Close()
	waittest.Eventually(t, func() error {
		topics, err := admin.ListTopicsWithInternal(t.Context())
		if err != nil {
			return err
		}
		for _, topic := range topics.Sorted() {
			for _, p := range topic.Partitions.Sorted() {
				if !ready(p) {
					return fmt.Errorf("%s-%d: leader is %d, ISR is %v, replicas are %v", topic.Topic, p.Partition, p.Leader, p.ISR, p.Replicas)
				}
			}
		}
		return nil
	})
}

// committed returns all records of a topic that a read_committed consumer sees, each partition
// in order.
func committed(t *testing.T, f *fleet.Fleet, topic string) []*kgo.Record {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	admin := f.Admin(t)
	defer admin.Close()
	ends, err := admin.ListCommittedOffsets(ctx, topic)
	if err := errors.Join(err, ends.Error()); err != nil {
		t.Fatal(err)
	}
	from, open := map[int32]kgo.Offset{}, map[int32]int64{}
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			from[o.Partition], open[o.Partition] = kgo.NewOffset().AtStart(), o.Offset
		}
	})
	client := f.Client(t, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: from}), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepControlRecords(), kgo.FetchMaxWait(100*time.Millisecond))
	defer client.Close()
	var records []*kgo.Record
	for len(open) > 0 {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("%s was not fully read: %v left after %d records", topic, open, len(records))
		}
		fetches.EachRecord(func(r *kgo.Record) {
			stable, reading := open[r.Partition]
			if reading && r.Offset < stable && !r.Attrs.IsControl() {
				records = append(records, r)
			}
			if r.Offset >= stable-1 {
				delete(open, r.Partition)
			}
		})
	}
	return records
}

// end is the value of a record whose only purpose is to make an application commit its current transaction.
const end = "end"

// checkOnceEach returns nil if a topic contains each number below n exactly once. It fails the test if the topic
// already violates this.
func checkOnceEach(t *testing.T, f *fleet.Fleet, topic string, n int) error {
	t.Helper()
	seen := map[int]*kgo.Record{}
	for _, r := range committed(t, f, topic) {
		if string(r.Value) == end {
			continue
		}
		i, err := strconv.Atoi(string(r.Value))
		if err != nil || i < 0 || i >= n {
			t.Fatalf("%s-%d holds %q at %d, not one of %d numbers", topic, r.Partition, r.Value, r.Offset, n)
		}
		if before := seen[i]; before != nil {
			t.Fatalf("%s holds %d twice: at %d-%d and %d-%d", topic, i, before.Partition, before.Offset, r.Partition, r.Offset)
		}
		seen[i] = r
	}
	if len(seen) != n {
		return fmt.Errorf("%s holds %d of %d numbers", topic, len(seen), n)
	}
	return nil
}
