//go:build integration

package compat

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// sendTexts produces one record per text, each in its own batch.
func sendTexts(t *testing.T, b *harness.Broker, topic string, texts ...string) {
	t.Helper()
	cl := harness.NewFranz(t, b.Address)
	for _, text := range texts {
		if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(text)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitLines waits until the program has printed exactly the given record lines, in any order.
func awaitLines(t *testing.T, p *harness.Process, want ...string) {
	t.Helper()
	slices.Sort(want)
	waittest.Eventually(t, func() error {
		got := strings.Split(strings.TrimSpace(p.Stdout.String()), "\n")
		slices.Sort(got)
		if !slices.Equal(got, want) {
			return fmt.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		return nil
	})
}

// abortText produces a record in an aborted transaction, which takes two offsets that read_committed consumers skip.
// Kafka writes the marker shortly after its response.
func abortText(t *testing.T, b *harness.Broker, topic, text string) {
	t.Helper()
	cl := harness.NewFranz(t, b.Address, kgo.TransactionalID("aborts"))
	if err := cl.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(text)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if err := cl.EndTransaction(t.Context(), kgo.TryAbort); err != nil {
		t.Fatal(err)
	}
	admin := harness.Admin(t, b.Address)
	waittest.Within(t, 20*time.Second, func() error { // before the transaction times out, after 40 s
		stable, err := admin.ListCommittedOffsets(t.Context(), topic)
		end, err2 := admin.ListEndOffsets(t.Context(), topic)
		s, _ := stable.Lookup(topic, 0)
		if e, ok := end.Lookup(topic, 0); !ok || s.Offset != e.Offset {
			return fmt.Errorf("stable to %d of %d: %w", s.Offset, e.Offset, errors.Join(err, err2))
		}
		return nil
	})
}

// TestShareGroupLimits verifies the group configs that limit the number of acquired records per partition, lock
// renewal, and the session timeout of a dead member.
func TestShareGroupLimits(t *testing.T) {
	harness.NotInProfile(t, "the first fetch must reach the limit, but the profile rolls and evicts segments meanwhile")
	t.Parallel()
	b := harness.Start(t, "group.share.min.session.timeout.ms=1000", "group.share.min.heartbeat.interval.ms=100")
	harness.CreateTopic(t, b.Address, "pile", 1)
	mustRun(t, b, "kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", "holders", "--add-config",
		"share.auto.offset.reset=earliest,share.partition.max.record.locks=100,share.renew.acknowledge.enable=false,"+
			"share.session.timeout.ms=10000,share.heartbeat.interval.ms=300")
	sendTexts(t, b, "pile", append([]string{"renew"}, slices.Repeat([]string{"hold"}, 119)...)...)
	worker := harness.JavaProgram(t, "broker", "ShareWorker", b.Address, "holders", "pile")
	waittest.Eventually(t, func() error {
		output := worker.Stdout.String()
		if held := strings.Count(output, "\thold\n"); held != 99 || strings.Count(output, "\t1\trenew\n") != 1 ||
			!strings.Contains(output, "failed\tInvalidRecordStateException\n") {
			return fmt.Errorf("%d records are acquired; member output:\n%s", held, strings.ReplaceAll(output, "\thold\n", " "))
		}
		return nil
	})
	worker.Kill()
	waittest.Within(t, 30*time.Second, func() error { // without the setting it would take 45 s
		req := kmsg.NewPtrShareGroupDescribeRequest()
		req.GroupIDs = []string{"holders"}
		resp, err := req.RequestWith(t.Context(), harness.NewFranz(t, b.Address))
		if err == nil && (len(resp.Groups) != 1 || resp.Groups[0].GroupState != "Empty") {
			err = fmt.Errorf("the group is %+v", resp.Groups)
		}
		return err
	})
}

// TestShareConsumer verifies that a Java share consumer can accept, release, reject and renew records under its group's
// configs, and that archived records are written to the dead letter topic.
func TestShareConsumer(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "errors.deadletterqueue.auto.create.topics.enable=true", "errors.deadletterqueue.topic.name.prefix=dead.",
		"num.partitions=8",
		"group.share.min.heartbeat.interval.ms=100")
	harness.CreateTopic(t, b.Address, "work", 1)
	settings := func(configs string) {
		mustRun(t, b, "kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", "workers", "--add-config", configs)
	}
	settings("share.auto.offset.reset=earliest,share.delivery.count.limit=3,share.isolation.level=read_committed," +
		"share.heartbeat.interval.ms=300," +
		"share.record.lock.duration.ms=20000,errors.deadletterqueue.topic.name=dead.work,errors.deadletterqueue.copy.record.enable=true")
	sendTexts(t, b, "work", "accept", "release", "reject", "renew", "accept")
	abortText(t, b, "work", "aborted")
	sendTexts(t, b, "work", "lock")
	worker := harness.JavaProgram(t, "broker", "ShareWorker", b.Address, "workers", "work")
	lines := []string{
		"record\t0\t0\t1\taccept", "record\t0\t1\t1\trelease", "record\t0\t1\t2\trelease", "record\t0\t1\t3\trelease",
		"record\t0\t2\t1\treject", "record\t0\t3\t1\trenew", "record\t0\t3\t1\trenew", "record\t0\t4\t1\taccept",
		"no record\t0\t6", // the transaction marker
		"record\t0\t7\t1\tlock", "locked for 20000 ms",
	}
	awaitLines(t, worker, lines...)
	settings("share.record.lock.duration.ms=25000")
	sendTexts(t, b, "work", "lock")
	awaitLines(t, worker, append(lines, "record\t0\t8\t1\tlock", "locked for 25000 ms")...)
	dead := harness.Franz{}.Consume(t, b.Address, "", []string{"dead.work"}, 2)
	var letters []string
	for _, r := range dead {
		if r.Partition != 0 {
			t.Errorf("partition %d has a dead letter of partition 0", r.Partition)
		}
		text := string(r.Value)
		for _, h := range r.Headers {
			text += " " + strings.TrimPrefix(h.Key, "__dlq.errors.") + "=" + string(h.Value)
		}
		letters = append(letters, text)
	}
	slices.Sort(letters)
	want := []string{
		"reject topic=work partition=0 offset=2 group=workers delivery.count=1 message=Offset rejected by client.",
		"release topic=work partition=0 offset=1 group=workers delivery.count=3 message=Offset delivery count exceeded the threshold.",
	}
	if !harness.Kafka() {
		want[1] += " last.attempt=released"
	}
	if !slices.Equal(letters, want) {
		t.Errorf("dead letters\n%q\nwant\n%q", letters, want)
	}
}
