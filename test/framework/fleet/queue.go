package fleet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// QueueTopic is the topic that share workers read.
const QueueTopic = "jobs"

// Queue is a topic with one partition, whose preferred leader is node 1. Java, librdkafka and franz-go each read it in a share group
// of their own, which has the default settings apart from its start offset.
type Queue struct {
	fleet    *Fleet
	producer *kgo.Client
	workers  map[string]*harness.Output // by group
}

// StartQueue creates the queue on three nodes, and waits until each worker has processed a job.
func (f *Fleet) StartQueue(t testing.TB) *Queue {
	t.Helper()
	q := &Queue{fleet: f, producer: f.Client(t, kgo.AlwaysRetryEOF())}
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: QueueTopic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2, 3}}},
	}}
	if resp, err := create.RequestWith(t.Context(), q.producer); err != nil || resp.Topics[0].ErrorCode != 0 {
		t.Fatalf("failed to create the topic: %+v, %v", resp, err)
	}

	for _, group := range []string{"java", "librdkafka", "franz-go"} {
		r := harness.BrolgaTools().Run(t, "", "brolga", "group", "alter", group, "-b", f.Bootstrap(),
			"--set", "share.auto.offset.reset=earliest")
		if r.Code != 0 {
			t.Fatal(r.Stdout, r.Stderr)
		}
	}
	q.workers = map[string]*harness.Output{
		"java":       harness.JavaProgram(t, "broker", "ShareWorker", f.Bootstrap(), "java", QueueTopic).Stdout,
		"librdkafka": harness.PythonProgram(t, "share_worker.py", f.Bootstrap(), "librdkafka", QueueTopic).Stdout,
		"franz-go":   f.ShareWorker(t, "franz-go"),
	}
	q.Process(t)
	return q
}

// ShareWorker starts a franz-go member that behaves like share_worker.py in test/e2e/compat/python, and returns its output.
func (f *Fleet) ShareWorker(t testing.TB, group string, opts ...kgo.Opt) *harness.Output {
	out := new(harness.Output)
	// With this context, closing the member does not wait for nodes that the cleanup has already ended.
	member := f.Client(t, append([]kgo.Opt{kgo.WithContext(t.Context()), kgo.ShareGroup(group), kgo.ConsumeTopics(QueueTopic)}, opts...)...)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for t.Context().Err() == nil {
			member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
				outcome, ack := "processed", kgo.AckAccept
				if string(r.Value) == "reject" {
					outcome, ack = "rejected", kgo.AckReject
				} else if _, err := os.Stat(strings.TrimPrefix(string(r.Value), "needs ")); err == nil {
					outcome, ack = "released", kgo.AckRelease
				}
				fmt.Fprintf(out, "%s\t%d\n", outcome, r.Offset)
				r.Ack(ack)
			})
			_ = member.FlushAcks(t.Context()) // the records are delivered again
		}
	})
	return out
}

// Produce adds jobs. Workers reject the value "reject", release "needs PATH" while that file exists, and accept any other.
func (q *Queue) Produce(t testing.TB, count int, value string) []*kgo.Record {
	t.Helper()
	jobs := make([]*kgo.Record, count)
	for i := range jobs {
		jobs[i] = &kgo.Record{Topic: QueueTopic, Value: []byte(value)}
	}
	if err := q.producer.ProduceSync(t.Context(), jobs...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return jobs
}

// Process adds a job, and waits until each worker has processed it.
func (q *Queue) Process(t testing.TB) {
	t.Helper()
	q.await(t, q.Produce(t, 1, "needs nothing"), "processed", false)
}

// SurviveOutage makes 100 jobs fail until during has returned, and checks that no group loses any. A job may end as a dead letter,
// because on a busy machine the outage can outlast its attempts.
func (q *Queue) SurviveOutage(t testing.TB, during func()) {
	t.Helper()
	outage := filepath.Join(t.TempDir(), "outage")
	if err := os.WriteFile(outage, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	jobs := q.Produce(t, 100, "needs "+outage)
	q.await(t, jobs, "released", false)

	during()
	if err := os.Remove(outage); err != nil {
		t.Fatal(err)
	}
	q.await(t, jobs, "processed", true)
}

// await waits until each worker has reported an outcome for all the jobs or, if orLetter is set, its group has their dead letters.
func (q *Queue) await(t testing.TB, jobs []*kgo.Record, outcome string, orLetter bool) {
	t.Helper()
	for group, out := range q.workers {
		waittest.Eventually(t, func() error {
			reported := out.String()
			letters := sync.OnceValue(func() map[int64]*kgo.Record { return q.deadLetters(t, group) })
			for _, job := range jobs {
				if strings.Contains(reported, fmt.Sprintf("%s\t%d\n", outcome, job.Offset)) {
					continue
				}
				if !orLetter || letters()[job.Offset] == nil {
					return fmt.Errorf("%s has not %s offset %d", group, outcome, job.Offset)
				}
			}
			return nil
		})
	}
}

// AwaitDeadLetter waits until the automatic dead-letter topic of each group has a copy of the job, and returns those letters by group.
func (q *Queue) AwaitDeadLetter(t testing.TB, job *kgo.Record) map[string]*kgo.Record {
	t.Helper()
	letters := map[string]*kgo.Record{}
	for group := range q.workers {
		waittest.Until(t, fmt.Sprintf("%s has a dead letter of offset %d", group, job.Offset), func() bool {
			letters[group] = q.deadLetters(t, group)[job.Offset]
			return letters[group] != nil
		})
		if got := string(letters[group].Value); got != string(job.Value) {
			t.Errorf("the dead letter of %s has the value %q, want %q", group, got, job.Value)
		}
	}
	return letters
}

// deadLetters returns a group's letters by the offset of their jobs. It returns none while their topic is missing or has no leader.
func (q *Queue) deadLetters(t testing.TB, group string) map[int64]*kgo.Record {
	topic := "dlq." + group
	reader := q.fleet.Client(t, kgo.ConsumeTopics(topic))
	defer reader.Close()
	ends, err := kadm.NewClient(reader).ListEndOffsets(t.Context(), topic)
	if errors.Join(err, ends.Error()) != nil {
		return nil
	}

	var unread int64
	ends.Each(func(end kadm.ListedOffset) { unread += end.Offset })
	letters := map[int64]*kgo.Record{}
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	for unread > 0 && ctx.Err() == nil {
		for _, letter := range reader.PollFetches(ctx).Records() {
			unread--
			offset, err := strconv.ParseInt(DeadLetterHeader(letter, "offset"), 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			letters[offset] = letter
		}
	}
	return letters
}

// DeadLetterHeader returns the value of the header __dlq.errors.NAME, or "" if there is none.
func DeadLetterHeader(letter *kgo.Record, name string) string {
	for _, header := range letter.Headers {
		if header.Key == "__dlq.errors."+name {
			return string(header.Value)
		}
	}
	return ""
}
