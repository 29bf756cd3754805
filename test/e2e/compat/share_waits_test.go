//go:build integration

package compat

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// alterGroup sets configs of a share group, which starts at the earliest offset.
func alterGroup(t testing.TB, address, group string, configs ...string) {
	t.Helper()
	args := []string{"group", "alter", group, "-b", address, "--set", "share.auto.offset.reset=earliest"}
	for _, config := range configs {
		args = append(args, "--set", config)
	}
	if r := harness.BrolgaTools().Run(t, "", "brolga", args...); r.Code != 0 {
		t.Fatal(r.Stdout, r.Stderr)
	}
}

// TestShareConsumersSurviveAnOutage takes the workers' database down, with default settings. Another job fails on every attempt.
func TestShareConsumersSurviveAnOutage(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no retry backoff")
	}
	t.Parallel()
	for name, fault := range map[string]func(*testing.T, *fleet.Node){
		"same leader":    func(t *testing.T, _ *fleet.Node) {},
		"leader stops":   func(t *testing.T, n *fleet.Node) { n.Stop(t); n.Start(t) },
		"leader crashes": func(t *testing.T, n *fleet.Node) { n.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			if name != "leader stops" {
				harness.FullOnly(t)
			}
			f := fleet.Start(t, 3, "share.coordinator.state.topic.num.partitions=3", "group.share.min.heartbeat.interval.ms=100",
				"group.share.heartbeat.interval.ms=300")
			queue := f.StartQueue(t)
			poison := queue.Produce(t, 1, "needs "+t.TempDir())[0]

			queue.SurviveOutage(t, func() { fault(t, f.Node(1)) })

			for group, letter := range queue.AwaitDeadLetter(t, poison) {
				if got := fleet.DeadLetterHeader(letter, "delivery.count"); got != "5" {
					t.Errorf("%s gave up after %s attempts, want 5", group, got)
				}
				// The four waits take at least 12 seconds, but a leader change ends one of them and can use up an attempt.
				if waited := letter.Timestamp.Sub(poison.Timestamp); waited < 2*time.Second {
					t.Errorf("%s used up all attempts in %v", group, waited)
				}
			}
		})
	}
}

func TestClosingShareConsumerDoesNotDelayItsRecords(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no retry backoff")
	}
	t.Parallel()
	b := harness.Start(t, "group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300")
	harness.CreateTopic(t, b.Address, "jobs", 1)
	alterGroup(t, b.Address, "workers", "share.retry.backoff.ms=1h")
	sendTexts(t, b, "jobs", "hold")
	java := harness.JavaProgram(t, "broker", "ShareWorker", b.Address, "workers", "jobs")
	awaitLines(t, java, "record\t0\t0\t1\thold")
	java.Stdin.Close()
	java.Wait(t, waittest.Timeout)
	franz := harness.NewFranz(t, b.Address, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	deadline := time.AfterFunc(waittest.Timeout, franz.Close)
	defer deadline.Stop()
	if n := franz.PollFetches(t.Context()).NumRecords(); n != 1 {
		t.Fatalf("got %d records after the Java consumer closed", n)
	}
	franz.Close() // releases the record explicitly
	next := fleet.External(b.Address).ShareWorker(t, "workers")
	waittest.Until(t, "the next member has the record", func() bool { return next.String() != "" })
}

// BenchmarkDelayedRecords reports the memory and CPU usage of a broker while a member waits for records that are due in a day.
// Run it with -benchtime 1x.
func BenchmarkDelayedRecords(b *testing.B) {
	f := fleet.Start(b, 1, "offsets.topic.replication.factor=1", "share.coordinator.state.topic.replication.factor=1",
		"share.coordinator.state.topic.min.isr=1", "share.coordinator.state.topic.num.partitions=1")
	harness.CreateTopic(b, f.Bootstrap(), "jobs", 1)
	alterGroup(b, f.Bootstrap(), "later", "share.delivery.delay.ms=1d")
	out := f.ShareWorker(b, "later")
	producer := f.Client(b, kgo.ProducerBatchMaxBytes(16<<10), kgo.ProducerBatchCompression(kgo.NoCompression()))
	proc := func(file, pattern string) (sum float64) {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", f.Node(1).Pid(), file))
		if err != nil {
			b.Fatal(err)
		}
		for _, field := range regexp.MustCompile(pattern).FindStringSubmatch(string(text))[1:] {
			n, _ := strconv.ParseFloat(field, 64)
			sum += n
		}
		return sum
	}
	cpuSeconds := func() float64 { return proc("stat", `\) (?:\S+ ){11}(\d+) (\d+)`) / 100 }
	const idle = 10 * time.Second
	produced, value := 0, make([]byte, 100)
	for _, records := range []int{1000, 1_000_000, 2_000_000} {
		for ; produced < records; produced++ {
			producer.Produce(b.Context(), &kgo.Record{Topic: "jobs", Value: value}, nil)
		}
		want := regexp.MustCompile(fmt.Sprintf(`"waiting": %d,[^}]+"deadLettered": 0,\s+"dropped": 0,\s+"estimated": false`, records))
		waittest.Eventually(b, func() error {
			r := harness.BrolgaTools().Run(b, "", "brolga", "group", "describe", "later", "--json", "-b", f.Bootstrap())
			if !want.MatchString(r.Stdout) {
				return fmt.Errorf("got %s%s", r.Stdout, r.Stderr)
			}
			return nil
		})
		before := cpuSeconds()
		<-time.After(idle)
		b.ReportMetric((cpuSeconds()-before)/idle.Seconds()*100, fmt.Sprintf("%%CPU@%d", records))
		b.ReportMetric(proc("status", `RssAnon:\s+(\d+)`)/1024, fmt.Sprintf("MiB@%d", records))
	}
	if out.String() != "" {
		b.Error("records were delivered early")
	}
}
