//go:build integration

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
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

// franzWorker behaves like python/share_worker.py, and returns its output. It also reports the last attempts that fail.
func franzWorker(t testing.TB, f *fleet.Fleet, group string) *harness.Output {
	out := new(harness.Output)
	member := f.Client(t, kgo.ShareGroup(group), kgo.ConsumeTopics("jobs"))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for t.Context().Err() == nil {
			member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
				outcome, ack := "processed", kgo.AckAccept
				if _, err := os.Stat(strings.TrimPrefix(string(r.Value), "needs ")); err == nil {
					outcome, ack = "released", kgo.AckRelease
				}
				if ack == kgo.AckRelease && r.DeliveryCount() == 5 {
					outcome = "lost"
				}
				fmt.Fprintf(out, "%s\t%d\n", outcome, r.Offset)
				r.Ack(ack)
			})
			_ = member.FlushAcks(t.Context()) // the records are delivered again
		}
	})
	return out
}

// awaitOutcome waits until a worker has reported an outcome for the given number of distinct records.
func awaitOutcome(t *testing.T, name string, out *harness.Output, outcome string, want int) {
	t.Helper()
	line := regexp.MustCompile(`(?m)^` + outcome + `\t\d+$`)
	waittest.Eventually(t, func() error {
		seen := map[string]bool{}
		for _, match := range line.FindAllString(out.String(), -1) {
			seen[match] = true
		}
		if len(seen) < want {
			return fmt.Errorf("%s has %s %d records, want %d", name, outcome, len(seen), want)
		}
		return nil
	})
}

// TestShareConsumersSurviveAnOutage takes the workers' database down for at least two seconds, with the settings of the guide.
func TestShareConsumersSurviveAnOutage(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no retry backoff")
	}
	guide, err := os.ReadFile("../../../docs/use/share-groups.md")
	if err != nil {
		t.Fatal(err)
	}
	backoff := regexp.MustCompile(`share\.retry\.backoff\.ms=\w+`).FindString(string(guide))
	for name, fault := range map[string]func(*testing.T, *fleet.Node){
		"same leader":    func(t *testing.T, _ *fleet.Node) {},
		"leader stops":   func(t *testing.T, n *fleet.Node) { n.Stop(t) },
		"leader crashes": func(t *testing.T, n *fleet.Node) { n.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			if name != "leader stops" {
				harness.FullOnly(t)
			}
			f := fleet.Start(t, 3, "share.coordinator.state.topic.num.partitions=3", "group.share.min.heartbeat.interval.ms=100",
				"group.share.heartbeat.interval.ms=300")
			if _, err := f.Admin(t).CreateTopic(t.Context(), 1, 3, nil, "jobs"); err != nil {
				t.Fatal(err)
			}
			for _, group := range []string{"java", "librdkafka", "franz-go"} {
				alterGroup(t, f.Bootstrap(), group, backoff, "share.delivery.count.limit=10") // the outage lasts longer on a busy machine
			}
			alterGroup(t, f.Bootstrap(), "control", "share.delivery.count.limit=10")
			control := franzWorker(t, f, "control")
			workers := map[string]*harness.Output{
				"java":       harness.JavaProgram(t, "broker", "ShareWorker", f.Bootstrap(), "java", "jobs").Stdout,
				"librdkafka": harness.PythonProgram(t, "share_worker.py", f.Bootstrap(), "librdkafka", "jobs").Stdout,
				"franz-go":   franzWorker(t, f, "franz-go"),
			}
			outage, producer := filepath.Join(t.TempDir(), "outage"), f.Client(t)
			produce := func(n int) {
				records := make([]*kgo.Record, n)
				for i := range records {
					records[i] = &kgo.Record{Topic: "jobs", Value: []byte("needs " + outage)}
				}
				if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			awaitAll := func(outcome string, want int) {
				for name, out := range workers {
					awaitOutcome(t, name, out, outcome, want)
				}
			}
			produce(1)
			awaitAll("processed", 1)
			awaitOutcome(t, "control", control, "processed", 1)
			topics, err := f.Admin(t).ListTopics(t.Context(), "jobs")
			if err != nil {
				t.Fatal(err)
			}

			if err := os.WriteFile(outage, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			recovery := time.After(2 * time.Second)
			produce(100)
			awaitAll("released", 100)
			awaitOutcome(t, "the group without a backoff", control, "lost", 1)
			fault(t, f.Node(topics["jobs"].Partitions[0].Leader))
			<-recovery
			if err := os.Remove(outage); err != nil {
				t.Fatal(err)
			}
			awaitAll("processed", 101)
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
	awaitOutcome(t, "the next member", franzWorker(t, fleet.External(b.Address), "workers"), "processed", 1)
}

// BenchmarkDelayedRecords reports the memory and CPU usage of a broker while a member waits for records that are due in a day.
// Run it with -benchtime 1x.
func BenchmarkDelayedRecords(b *testing.B) {
	f := fleet.Start(b, 1, "offsets.topic.replication.factor=1", "share.coordinator.state.topic.replication.factor=1",
		"share.coordinator.state.topic.min.isr=1", "share.coordinator.state.topic.num.partitions=1")
	harness.CreateTopic(b, f.Bootstrap(), "jobs", 1)
	alterGroup(b, f.Bootstrap(), "later", "share.delivery.delay.ms=1d")
	out := franzWorker(b, f, "later")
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
