//go:build integration

package compat

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	keyOrder = "share.delivery.order=key"
	// The group and the topic of orderedWorkers.
	orderedGroup, orderedTopic = "ordered", "jobs"
)

// orderedWorkers describes members of a share group that have their client's default settings, apart from explicit acknowledgements.
// For each record they print "received WORKER OFFSET MICROSECONDS", and then the same with "accepting" before they accept it.
type orderedWorkers struct {
	client                       string
	count, jobMs, releasePercent int
	javaSettings                 []string
}

// start starts the workers. kill ends a process with SIGKILL, and closes the clients of franz-go.
func (w orderedWorkers) start(t testing.TB, f *fleet.Fleet) (out *harness.Output, kill func()) {
	args := []string{f.Bootstrap(), orderedGroup, orderedTopic, strconv.Itoa(w.count), strconv.Itoa(w.jobMs), strconv.Itoa(w.releasePercent)}
	var process *harness.Process
	switch w.client {
	case "java":
		source, err := os.ReadFile("testdata/OrderedWorkers.java")
		if err != nil {
			t.Fatal(err)
		}
		process = harness.JavaSource(t, "broker", string(source), append(args, w.javaSettings...)...)
	case "librdkafka":
		process = harness.PythonProgram(t, "ordered_workers.py", args...)
	default:
		return w.startFranz(t, f)
	}
	return process.Stdout, func() { _ = syscall.Kill(process.Pid(), syscall.SIGKILL) }
}

func (w orderedWorkers) startFranz(t testing.TB, f *fleet.Fleet) (out *harness.Output, stop func()) {
	out = new(harness.Output)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)

	for worker := range w.count {
		member := f.Client(t, kgo.ShareGroup(orderedGroup), kgo.ConsumeTopics(orderedTopic))
		report := func(event string, r *kgo.Record) { fmt.Fprintln(out, event, worker, r.Offset, time.Now().UnixMicro()) }
		running.Go(func() {
			defer member.Close()
			for ctx.Err() == nil {
				records := member.PollFetches(ctx).Records()
				for _, r := range records {
					report("received", r)
				}
				for _, r := range records {
					doJob(w.jobMs)
					if rand.IntN(100) < w.releasePercent {
						r.Ack(kgo.AckRelease)
						continue
					}
					report("accepting", r)
					r.Ack(kgo.AckAccept)
				}
				_ = member.FlushAcks(ctx) // the records are delivered again
			}
		})
	}
	return out, stop
}

func doJob(ms int) { time.Sleep(time.Duration(ms) * time.Millisecond) }

// jobLog is what workers have reported. Times are in microseconds.
type jobLog struct {
	received, accepting map[int64]int64 // the earliest time for each offset
	jobs                map[int64]int   // the number of accepted records for each worker
	deliveries          int
}

var jobLine = regexp.MustCompile(`(?m)^(received|accepting) (\d+) (\d+) (\d+)\n`)

// readJobs returns the reports about the offsets from first on.
func readJobs(first int64, outputs ...*harness.Output) jobLog {
	log := jobLog{received: map[int64]int64{}, accepting: map[int64]int64{}, jobs: map[int64]int{}}
	for _, out := range outputs {
		for _, match := range jobLine.FindAllStringSubmatch(out.String(), -1) {
			number := func(i int) int64 {
				n, _ := strconv.ParseInt(match[i], 10, 64)
				return n
			}
			offset, at := number(3), number(4)
			if offset < first {
				continue
			}

			times := log.received
			if match[1] == "accepting" {
				times = log.accepting
				log.jobs[number(2)]++
			} else {
				log.deliveries++
			}
			if earliest, known := times[offset]; !known || at < earliest {
				times[offset] = at
			}
		}
	}
	return log
}

// awaitOrder waits until all records were accepted, and checks that none was received before its predecessor was being accepted.
func awaitOrder(t testing.TB, records []*kgo.Record, outputs ...*harness.Output) (log jobLog) {
	t.Helper()
	waittest.EventuallyEvery(t, time.Second, func() error {
		log = readJobs(records[0].Offset, outputs...)
		for _, r := range records {
			if log.accepting[r.Offset] == 0 {
				return fmt.Errorf("key %s is stuck at offset %d; %d records were accepted", r.Key, r.Offset, len(log.accepting))
			}
		}
		return nil
	})

	previous := map[string]int64{}
	for _, r := range records {
		if before, known := previous[string(r.Key)]; known && log.received[r.Offset] < log.accepting[before] {
			t.Fatalf("offset %d of key %s was received before %d was accepted", r.Offset, r.Key, before)
		}
		previous[string(r.Key)] = r.Offset
	}
	return log
}

// produceJobs writes records of about 200 bytes with random keys, in LZ4 batches of up to 1 MB.
func produceJobs(t testing.TB, producer *kgo.Client, count, keys int) []*kgo.Record {
	records := make([]*kgo.Record, count)
	for i := range records {
		value := fmt.Appendf(nil, `{"id":"%x","amount":%d,"note":"%s"}`, rand.Uint64(), rand.IntN(1e6), strings.Repeat("payment ", 19))
		records[i] = &kgo.Record{Topic: orderedTopic, Key: fmt.Append(nil, "account-", rand.IntN(keys)), Value: value}
	}
	if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return records
}

// startOrdered starts a cluster with an ordered group and its topic, and returns a producer.
func startOrdered(t testing.TB, nodes int, settings ...string) (*fleet.Fleet, *kgo.Client) {
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	f := fleet.Start(t, nodes, append(settings, "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		fmt.Sprint("offsets.topic.replication.factor=", nodes), fmt.Sprint("share.coordinator.state.topic.replication.factor=", nodes),
		fmt.Sprint("share.coordinator.state.topic.min.isr=", min(nodes, 2)), "group.share.min.heartbeat.interval.ms=100",
		"group.share.heartbeat.interval.ms=1000")...)
	if _, err := f.Admin(t).CreateTopic(t.Context(), 1, int16(nodes), nil, orderedTopic); err != nil {
		t.Fatal(err)
	}
	alterGroup(t, f.Bootstrap(), orderedGroup, keyOrder)
	return f, f.Client(t, kgo.ProducerBatchCompression(kgo.Lz4Compression()), kgo.ProducerLinger(20*time.Millisecond))
}

// awaitWorkers produces records until each worker has had one, and waits until they are done.
func awaitWorkers(t testing.TB, producer *kgo.Client, out *harness.Output, workers int) {
	waittest.Until(t, "each worker has had a record", func() bool {
		records := produceJobs(t, producer, 2*workers, 1e9)
		waittest.Until(t, "the records were accepted", func() bool { return len(readJobs(records[0].Offset, out).accepting) == len(records) })
		return len(readJobs(0, out).jobs) == workers
	})
}

func TestWorkersShareKeysInOrder(t *testing.T) {
	t.Parallel()
	for _, client := range []string{"java", "librdkafka", "franz-go"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			const workers = 4
			f, producer := startOrdered(t, 1, "group.share.delivery.count.limit=10", "group.share.retry.backoff.ms=20")
			out, _ := orderedWorkers{client: client, count: workers, jobMs: 2, releasePercent: 5}.start(t, f)
			awaitWorkers(t, producer, out, workers)

			log := awaitOrder(t, produceJobs(t, producer, 600, 40), out)
			if len(log.jobs) != workers {
				t.Errorf("the workers' numbers of jobs are %v", log.jobs)
			}
		})
	}
}

// TestKeyOrderUnderTorture kills workers and brokers with SIGKILL, and freezes brokers, while all three clients work in one group.
// BROLGA_ORDER_ROUNDS sets the number of rounds.
func TestKeyOrderUnderTorture(t *testing.T) {
	harness.FullOnly(t)
	rounds, err := strconv.Atoi(os.Getenv("BROLGA_ORDER_ROUNDS"))
	if err != nil {
		rounds = 6
	}
	// The limit is so high that no record is dropped, which would look like a stuck key.
	f, producer := startOrdered(t, 3, "group.share.min.record.lock.duration.ms=1000", "group.share.max.delivery.count.limit=25")
	alterGroup(t, f.Bootstrap(), orderedGroup, "share.record.lock.duration.ms=2s", "share.delivery.count.limit=25",
		"share.retry.backoff.ms=20", "share.retry.backoff.max.ms=200")

	var outputs []*harness.Output
	clients, kills := []string{"java", "librdkafka", "franz-go"}, map[string]func(){}
	start := func(client string) {
		out, kill := orderedWorkers{client: client, count: 3, jobMs: 10, releasePercent: 10}.start(t, f)
		outputs, kills[client] = append(outputs, out), kill
	}
	for _, client := range clients {
		start(client)
	}

	// work adds a backlog and waits for a part of it, so that each fault hits busy workers.
	var records []*kgo.Record
	work := func() {
		const batch = 600
		records = append(records, produceJobs(t, producer, batch, 60)...)
		waittest.EventuallyEvery(t, 200*time.Millisecond, func() error {
			if n := len(readJobs(0, outputs...).accepting); n < len(records)-batch*3/4 {
				return fmt.Errorf("only %d of %d records were accepted", n, len(records))
			}
			return nil
		})
	}
	leader := func(topic string) (id int32) {
		waittest.Until(t, topic+" has a leader", func() bool {
			topics, err := f.Admin(t).ListTopicsWithInternal(t.Context(), topic)
			id = topics[topic].Partitions[0].Leader
			return err == nil && id > 0
		})
		return id
	}

	for round := range rounds {
		work()
		client := clients[round%len(clients)]
		kills[client]()
		start(client)

		work()
		victim := f.Node(leader([]string{orderedTopic, "__share_group_state"}[round%2]))
		if round%5 == 4 {
			victim.Freeze(t)
			<-time.After(3 * time.Second) // the locks expire meanwhile
			victim.Signal(syscall.SIGCONT)
			continue
		}
		victim.Kill()
		work()
		victim.Start(t)
		f.AwaitBrokers(t, 3)
	}

	log := awaitOrder(t, records, outputs...)
	done := fmt.Sprintf(`"committedOffset": %d,`, records[len(records)-1].Offset+1)
	waittest.Until(t, "the group has stored all completions", func() bool {
		r := harness.BrolgaTools().Run(t, "", "brolga", "group", "describe", orderedGroup, "--json", "-b", f.Bootstrap())
		return strings.Contains(r.Stdout, done)
	})
	t.Logf("%d records, %d deliveries, %d rounds", len(records), log.deliveries, rounds)
}

// BenchmarkKeyOrder measures jobs of 20 ms in one partition. Run it with -benchtime 1x. It reports:
//
//   - speedup, the rate divided by that of one member of a consumer group, on the same broker and records
//   - least-share, the jobs of the least busy worker divided by the average
//   - sent/produced, in bytes
//   - peak-MiB, the resident memory of brolga work, which has no least-share
func BenchmarkKeyOrder(b *testing.B) {
	type load struct {
		workers       orderedWorkers
		keys, records int
	}
	perPoll := func(n int) []string {
		return []string{"share.acquire.mode=record_limit", fmt.Sprint("max.poll.records=", n)}
	}
	loads := map[string]load{
		"java/50-workers":            {orderedWorkers{client: "java", count: 50}, 1000, 30_000},
		"java/50-workers-5-per-poll": {orderedWorkers{client: "java", count: 50, javaSettings: perPoll(5)}, 1000, 30_000},
		"java/50-workers-1-per-poll": {orderedWorkers{client: "java", count: 50, javaSettings: perPoll(1)}, 1000, 10_000},
		"work/16-workers":            {orderedWorkers{client: "work", count: 16}, 1000, 12_000},
		"work/100-workers":           {orderedWorkers{client: "work", count: 100}, 1000, 30_000},
	}
	for _, client := range []string{"java", "librdkafka", "franz-go"} {
		loads[client+"/16-workers"] = load{orderedWorkers{client: client, count: 16}, 1000, 12_000}
		loads[client+"/30-keys"] = load{orderedWorkers{client: client, count: 16}, 30, 4000}
		loads[client+"/1-key"] = load{orderedWorkers{client: client, count: 4}, 1, 200}
	}

	for _, name := range slices.Sorted(maps.Keys(loads)) {
		b.Run(name, func(b *testing.B) {
			load := loads[name]
			load.workers.jobMs = 20
			metrics := fmt.Sprint("http://127.0.0.1:", harness.FreePort(b))
			f, producer := startOrdered(b, 1, "metrics.listener="+metrics)
			var out *harness.Output
			var command *harness.Process
			if load.workers.client == "work" {
				out, command = load.workers.startWork(b, f)
			} else {
				out, _ = load.workers.start(b, f)
			}
			awaitWorkers(b, producer, out, load.workers.count)

			inBefore, outBefore := topicBytes(b, metrics)
			records := produceJobs(b, producer, load.records, load.keys)
			log := awaitOrder(b, records, out)
			in, sent := topicBytes(b, metrics)

			// The last tenth is left out, because the keys run out one by one.
			times := slices.Sorted(maps.Values(log.accepting))
			counted := len(times) * 9 / 10
			rate := float64(counted) * 1e6 / float64(times[counted]-slices.Min(slices.Collect(maps.Values(log.received))))
			least := 0
			if len(log.jobs) == load.workers.count {
				least = slices.Min(slices.Collect(maps.Values(log.jobs)))
			}

			b.ReportMetric(0, "ns/op")
			b.ReportMetric(rate, "records/s")
			b.ReportMetric(rate/ordinaryRate(b, f, load.workers.jobMs), "speedup")
			if command != nil {
				b.ReportMetric(peakMiB(b, command.Pid()), "peak-MiB")
			} else {
				b.ReportMetric(float64(least*load.workers.count)/float64(len(records)), "least-share")
			}
			b.ReportMetric((sent-outBefore)/(in-inBefore), "sent/produced")
		})
	}
}

// topicBytes returns the bytes that a broker has received and sent for orderedTopic.
func topicBytes(t testing.TB, url string) (in, out float64) {
	all := harness.Scrape(t, url)
	const name = `kafka_server_brokertopicmetrics_bytes%s_total{topic="` + orderedTopic + `"}`
	return all[fmt.Sprintf(name, "in")], all[fmt.Sprintf(name, "out")]
}

// ordinaryRate returns the records per second of one member of a consumer group.
func ordinaryRate(t testing.TB, f *fleet.Fleet, jobMs int) float64 {
	const jobs = 100
	consumer := f.Client(t, kgo.ConsumerGroup("ordinary"), kgo.ConsumeTopics(orderedTopic))
	consumer.PollRecords(t.Context(), 1) // joining is not measured

	began := time.Now()
	for range jobs {
		consumer.PollRecords(t.Context(), 1)
		doJob(jobMs)
	}
	return jobs / time.Since(began).Seconds()
}
