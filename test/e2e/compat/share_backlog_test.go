//go:build integration

package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	stuckKey    = "stuck"
	healthyKeys = 200
)

// backlogQueue is an ordered queue on one node, in which the key stuckKey waits an hour for its retry.
type backlogQueue struct {
	*fleet.Fleet
	producer *kgo.Client
	metrics  string
	profiler string
	done     atomic.Int64 // healthy jobs
}

func startBacklogQueue(t testing.TB) *backlogQueue {
	q := &backlogQueue{}
	q.metrics, q.profiler = fmt.Sprint("http://127.0.0.1:", harness.FreePort(t)), fmt.Sprint("http://127.0.0.1:", harness.FreePort(t))
	q.Fleet, q.producer = startOrdered(t, 1, "metrics.listener="+q.metrics, "profiler.listener="+q.profiler)
	alterGroup(t, q.Bootstrap(), orderedGroup, "share.auto.offset.reset=earliest", "share.retry.backoff.ms=1h",
		"share.retry.backoff.max.ms=1h")
	return q
}

// produce writes healthy jobs of 100 bytes. With scattered, each follows a job of the stuck key.
func (q *backlogQueue) produce(t testing.TB, jobs int, scattered bool) {
	var records []*kgo.Record
	value := []byte(strings.Repeat("payment ", 12))
	for i := range jobs {
		if scattered {
			records = append(records, &kgo.Record{Topic: orderedTopic, Key: []byte(stuckKey), Value: value})
		}
		records = append(records, &kgo.Record{Topic: orderedTopic, Key: fmt.Append(nil, "account-", i%healthyKeys), Value: value})
	}
	if err := q.producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// prepare completes a number of healthy jobs with one client, and leaves as many blocked ones between them if scattered is set.
func (q *backlogQueue) prepare(t testing.TB, jobs int, scattered bool) {
	q.produce(t, jobs, scattered)
	member := q.Client(t, kgo.ShareGroup(orderedGroup), kgo.ConsumeTopics(orderedTopic))
	defer member.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()

	for left := jobs; left > 0; {
		member.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if string(r.Key) == stuckKey {
				r.Ack(kgo.AckRelease)
				return
			}
			r.Ack(kgo.AckAccept)
			left--
		})
		if err := member.FlushAcks(ctx); err != nil {
			t.Fatalf("%d jobs are left: %v", left, err)
		}
	}
}

// startWorkers starts brolga work with a handler that fails only for the stuck key.
func (q *backlogQueue) startWorkers(t testing.TB) {
	handler := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var job struct{ Key string }
		if json.NewDecoder(r.Body).Decode(&job) != nil || job.Key == stuckKey {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		q.done.Add(1)
	}))
	t.Cleanup(handler.Close)
	startWorkCommand(t, q.Fleet, handler.URL, 16)
}

// complete produces healthy jobs, and waits until the workers have completed them.
func (q *backlogQueue) complete(t testing.TB, jobs int) {
	want := q.done.Load() + int64(jobs)
	q.produce(t, jobs, false)
	waittest.Until(t, "the healthy jobs are done", func() bool { return q.done.Load() >= want })
}

// run returns the time and the broker's CPU time that complete takes.
func (q *backlogQueue) run(t testing.TB, jobs int) (seconds, cpuSeconds float64) {
	const cpu = "process_cpu_seconds_total"
	before, began := harness.Scrape(t, q.metrics)[cpu], time.Now()
	q.complete(t, jobs)
	return time.Since(began).Seconds(), harness.Scrape(t, q.metrics)[cpu] - before
}

// liveHeap returns the bytes of the broker's heap after garbage collections, of which the second empties the pools.
func (q *backlogQueue) liveHeap(t testing.TB) float64 {
	for range 2 {
		resp, err := http.Get(q.profiler + "/debug/pprof/heap?gc=1")
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	return harness.Scrape(t, q.metrics)["go_memstats_heap_alloc_bytes"]
}

// TestClientsPassAStuckKey has each client's workers complete jobs behind far more blocked records than the window has room for.
func TestClientsPassAStuckKey(t *testing.T) {
	t.Parallel()
	for _, client := range []string{"java", "librdkafka", "franz-go"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			q := startBacklogQueue(t)
			q.prepare(t, 10_000, true)
			out, _ := orderedWorkers{client: client, count: 2}.start(t, q.Fleet)
			awaitOrder(t, produceJobs(t, q.producer, 200, 20), out)
		})
	}
}

// BenchmarkKeyOrderBacklog compares 16 workers of brolga work behind 250,000 scattered blocked records with the same on another node
// without them. The two take turns, and each ratio is the median of seven. Run it with -benchtime 1x. It reports:
//
//   - cpu-ratio, of the broker's CPU time for each healthy job
//   - rate-ratio, of the healthy jobs per second
//   - heap-B/blocked, the additional live heap of the leader and the coordinator
//   - resume-s, the time from the start of a killed broker until its workers have completed a new healthy job
func BenchmarkKeyOrderBacklog(b *testing.B) {
	const blocked, jobsPerRun, runs = 250_000, 5000, 7
	control, stuck := startBacklogQueue(b), startBacklogQueue(b)
	for _, q := range []*backlogQueue{control, stuck} {
		q.prepare(b, blocked, q == stuck)
		q.startWorkers(b)
		q.complete(b, jobsPerRun) // joining is not measured
	}

	var cpu, rate, heap []float64
	for range runs {
		controlSeconds, controlCPU := control.run(b, jobsPerRun)
		seconds, cpuSeconds := stuck.run(b, jobsPerRun)
		cpu, rate = append(cpu, cpuSeconds/controlCPU), append(rate, controlSeconds/seconds)
	}
	for range runs {
		heap = append(heap, (stuck.liveHeap(b)-control.liveHeap(b))/blocked)
	}

	stuck.Node(1).Kill()
	restarted := time.Now()
	stuck.Node(1).Start(b)
	stuck.complete(b, 1)

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(time.Since(restarted).Seconds(), "resume-s")
	for unit, values := range map[string][]float64{"cpu-ratio": cpu, "rate-ratio": rate, "heap-B/blocked": heap} {
		b.ReportMetric(slices.Sorted(slices.Values(values))[runs/2], unit)
	}
}
