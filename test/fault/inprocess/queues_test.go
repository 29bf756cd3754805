package inprocess

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/health"
)

var smallShareState = []string{"share.coordinator.state.topic.num.partitions=1"}

// configureQueue sets configs of a share group, which starts at the earliest offset.
func (c *Cluster) configureQueue(group string, configs ...string) {
	change := resources.ConfigChange{Kind: kmsg.ConfigResourceTypeGroupConfig, Name: group, Set: map[string]string{}}
	for _, config := range append(configs, "share.auto.offset.reset=earliest") {
		name, value, _ := strings.Cut(config, "=")
		change.Set[name] = value
	}
	_, err := resources.Admin{Kafka: c.Client(), Timeout: time.Minute}.AlterConfigs(context.Background(), change, false)
	c.noError(err)
}

// runWorker runs a member of a share group, which accepts the records for which succeeds returns true and releases the others.
func (c *Cluster) runWorker(group, topic string, succeeds func(*kgo.Record) bool) (stop func()) {
	member := c.Client(kgo.ShareGroup(group), kgo.ConsumeTopics(topic))
	return repeat(time.Millisecond, func(ctx context.Context) {
		member.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if succeeds(r) {
				r.Ack(kgo.AckAccept)
			} else {
				r.Ack(kgo.AckRelease)
			}
		})
		_ = member.FlushAcks(ctx) // the records are delivered again
	})
}

func (c *Cluster) fill(topic string, records int) {
	batch := make([]*kgo.Record, records)
	for i := range batch {
		batch[i] = &kgo.Record{Topic: topic}
	}
	c.noError(c.Client().ProduceSync(context.Background(), batch...).FirstErr())
}

func TestQueueFindings(t *testing.T) {
	runObserved(t, smallShareState, func(c *Cluster, h *healthObserver) {
		c.CreateTopic("jobs", 1, "retention.ms=3600000")
		c.fill("jobs", 150)
		c.configureQueue("hasty", "share.retry.backoff.ms=0", "share.failed.records=drop")
		c.configureQueue("failing")
		c.configureQueue("full", "share.retry.backoff.ms=3600000", "share.partition.max.record.locks=100")
		c.configureQueue("late", "share.delivery.delay.ms=7200000")
		defer c.runWorker("full", "jobs", func(*kgo.Record) bool { return false })()
		defer c.runWorker("late", "jobs", func(*kgo.Record) bool { return true })()
		time.Sleep(15 * time.Second)
		h.await(health.QueueWindowFull, "share group full ")
		h.await(health.QueueRetentionShort, "share group late ")
		c.configureQueue("full", "share.partition.max.record.locks=200")
		c.configureQueue("late", "share.delivery.delay.ms=60000")
		h.awaitHealthy()
		defer c.runWorker("hasty", "jobs", func(*kgo.Record) bool { return false })()
		time.Sleep(15 * time.Second)
		h.await(health.QueueRecordsDropped, "share group hasty ")
		defer c.runWorker("failing", "jobs", func(*kgo.Record) bool { return false })()
		time.Sleep(45 * time.Second)
		h.await(health.QueueDeadLetters, "share group failing ")
	})
}

func TestEmptiedQueueHasNoLag(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, smallShareState, func(c *Cluster) {
		c.CreateTopic("jobs", 1)
		c.configureQueue("workers")
		admin := c.Admin()
		awaitOffsets := func(start, lag int64) {
			c.Within(time.Minute, "the group's offsets", func() error {
				groups, err := admin.DescribeShareGroupOffsets(context.Background(), "workers")
				if got := groups["workers"].Offsets["jobs"][0]; err == nil && (got.StartOffset != start || got.Lag != lag) {
					return fmt.Errorf("got start offset %d and lag %d, want %d and %d", got.StartOffset, got.Lag, start, lag)
				}
				return err
			})
		}
		deleteBefore := func(offset int64) {
			_, err := admin.DeleteRecords(context.Background(), kadm.OffsetsList{{Topic: "jobs", At: offset}}.Offsets())
			c.noError(err)
		}

		c.fill("jobs", 10)
		member := c.Client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
		for accepted := 0; accepted < 10; {
			accepted += member.PollFetches(context.Background()).NumRecords()
			member.MarkAcks(kgo.AckAccept)
		}
		member.Close()

		c.fill("jobs", 500)
		awaitOffsets(10, 500)
		deleteBefore(310)
		awaitOffsets(10, 200)
		deleteBefore(510)
		awaitOffsets(10, 0)

		defer c.runWorker("workers", "jobs", func(*kgo.Record) bool { return true })()
		awaitOffsets(510, 0)
	})
}

// In its closing request, franz-go releases the records that it has prefetched or that were not acknowledged.
func TestClosingWorkerDelaysOnlyItsFailedRecords(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, smallShareState, func(c *Cluster) {
		c.CreateTopic("jobs", 1)
		c.fill("jobs", 3)
		for _, order := range []string{"none", "key"} {
			c.configureQueue(order, "share.retry.backoff.ms=3600000", "share.delivery.order="+order)
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()

			first := c.Client(kgo.ShareGroup(order), kgo.ConsumeTopics("jobs"))
			first.PollRecords(ctx, 1)
			first.MarkAcks(kgo.AckRelease)
			c.noError(first.FlushAcks(ctx))
			first.PollRecords(ctx, 1)
			first.Close()

			var got []string
			next := c.Client(kgo.ShareGroup(order), kgo.ConsumeTopics("jobs"))
			for ctx.Err() == nil {
				next.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, fmt.Sprint(r.Offset, ":", r.DeliveryCount())) })
			}
			if want := []string{"1:2", "2:2"}; !slices.Equal(got, want) {
				t.Errorf("with the order %s, the next worker got the offsets and counts %v, want %v", order, got, want)
			}
		}
	})
}

func TestWaitingIsNotAStall(t *testing.T) {
	runObserved(t, smallShareState, func(c *Cluster, h *healthObserver) {
		c.CreateTopic("jobs", 1)
		c.configureQueue("delayed", "share.delivery.delay.ms=150000", "lag.warning.ms=60000")
		c.configureQueue("poisoned", "share.retry.backoff.ms=200000", "share.partition.max.record.locks=100") // within its limit
		producer := c.Client(kgo.DisableIdempotentWrite())
		defer repeat(time.Second, func(ctx context.Context) { producer.Produce(ctx, &kgo.Record{Topic: "jobs"}, nil) })()
		defer c.runWorker("poisoned", "jobs", func(r *kgo.Record) bool { return r.Offset%50 != 0 })()
		var received atomic.Int64
		hang := c.runWorker("delayed", "jobs", func(r *kgo.Record) bool {
			if age := time.Since(r.Timestamp); age < 150*time.Second || age > 151*time.Second {
				t.Errorf("record %d was delivered after %v", r.Offset, age)
			}
			received.Add(1)
			return true
		})
		hang = sync.OnceFunc(hang)
		defer hang()
		for received.Load() < 10 {
			time.Sleep(5 * time.Second)
			c.noError(h.problems())
		}
		hang()
		c.Within(90*time.Second, "a late group", func() error {
			if r := h.report(); !strings.HasPrefix(r.Summary, "Group delayed is late") {
				time.Sleep(3 * time.Second)
				return fmt.Errorf("got %s", r.Summary)
			}
			return nil
		})
	})
}

func TestDelayQueueWithTransactionsAndBrokerTimestamps(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, append(smallShareState, "transaction.state.log.num.partitions=1"), func(c *Cluster) {
		const delay = 20 * time.Second
		c.CreateTopic("jobs", 1, "message.timestamp.type=LogAppendTime")
		c.configureQueue("later", "share.delivery.delay.ms=20000", "share.isolation.level=read_committed")
		var received atomic.Int64
		defer c.runWorker("later", "jobs", func(r *kgo.Record) bool {
			if age := time.Since(r.Timestamp); age < delay || age > delay+time.Second {
				t.Errorf("record %d was delivered after %v, want %v to %v", r.Offset, age, delay, delay+time.Second)
			}
			if string(r.Key) != "true" {
				t.Errorf("record %d with committed=%s was delivered, want only committed records", r.Offset, r.Key)
			}
			received.Add(1)
			return true
		})()
		producer := c.Client(kgo.TransactionalID("jobs"), kgo.ProducerBatchCompression(kgo.GzipCompression()))
		for _, commit := range []bool{true, false, true, false, true} {
			r := &kgo.Record{Topic: "jobs", Key: fmt.Append(nil, commit), Value: make([]byte, 1000), Timestamp: time.Now().Add(-time.Hour)}
			c.noError(producer.BeginTransaction())
			c.noError(producer.ProduceSync(context.Background(), r).FirstErr())
			time.Sleep(3 * time.Second)
			c.noError(producer.EndTransaction(context.Background(), kgo.TransactionEndTry(commit)))
		}
		time.Sleep(delay)
		if n := received.Load(); n != 3 {
			t.Errorf("got %d records, want 3", n)
		}
	})
}

func TestQueueBlockedByTransaction(t *testing.T) {
	runObserved(t, smallShareState, func(c *Cluster, h *healthObserver) {
		c.CreateTopic("jobs", 1)
		c.configureQueue("workers", "lag.warning.ms=60000")
		defer c.runWorker("workers", "jobs", func(*kgo.Record) bool { return true })()
		producer := c.Client(kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute))
		for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
			c.noError(producer.BeginTransaction())
			c.noError(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "jobs"}).FirstErr())
			time.Sleep(45 * time.Second)
			c.noError(h.problems())
			time.Sleep(15 * time.Second)
			h.await(health.GroupBlocked, "Group workers is blocked on jobs-0 by transaction shop of producer")
			c.noError(producer.EndTransaction(context.Background(), end))
			h.awaitHealthy()
		}
	})
}

func TestRetentionDropsTheJobsOfAStoppedQueue(t *testing.T) {
	runObserved(t, append(smallShareState, "log.retention.check.interval.ms=1000"), func(c *Cluster, h *healthObserver) {
		c.CreateTopic("jobs", 1, "retention.ms=120000")
		c.configureQueue("workers")
		c.fill("jobs", 1)
		stop := c.runWorker("workers", "jobs", func(*kgo.Record) bool { return true })
		time.Sleep(15 * time.Second)
		stop()

		c.fill("jobs", 100)
		_, err := c.Admin().DeleteRecords(context.Background(), kadm.OffsetsList{{Topic: "jobs", At: 11}}.Offsets())
		c.noError(err)
		time.Sleep(time.Minute)
		c.noError(h.problems())

		time.Sleep(2 * time.Minute)
		h.await(health.QueueRecordsDropped, "Group workers dropped records of topic jobs, because retention deleted them")
	})
}

// Without a console, doctor's own request for the status is what makes the leader notice the loss.
func TestFirstDoctorReportsJobsThatRetentionHasDropped(t *testing.T) {
	t.Parallel()
	Run(t, 1, 3, append(smallShareState, "log.retention.check.interval.ms=1000"), func(c *Cluster) {
		c.CreateTopic("jobs", 1, "retention.ms=120000")
		c.configureQueue("workers")
		c.fill("jobs", 1)
		stop := c.runWorker("workers", "jobs", func(*kgo.Record) bool { return true })
		time.Sleep(15 * time.Second)
		stop()

		c.fill("jobs", 100)
		time.Sleep(3 * time.Minute)
		if report := (&healthObserver{c: c}).diagnose(); report.Find(health.QueueRecordsDropped) == nil {
			t.Errorf("doctor reports %+v, want the dropped records", report.Findings)
		}
	})
}
