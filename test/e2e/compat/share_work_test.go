//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func startWorkCommand(t testing.TB, f *fleet.Fleet, url string, workers int) *harness.Process {
	return harness.BrolgaTools().Start(t, "brolga", "work", orderedGroup, orderedTopic, "-b", f.Bootstrap(), "--post", url,
		"--workers", strconv.Itoa(workers))
}

// startWork starts brolga work with a handler in this process, and waits until each worker has an assignment. The handler cannot tell
// the workers apart, so it reports their numbers in turn.
func (w orderedWorkers) startWork(t testing.TB, f *fleet.Fleet) (*harness.Output, *harness.Process) {
	out := new(harness.Output)
	var calls atomic.Int64
	handler := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var job struct{ Offset int64 }
		if err := json.NewDecoder(r.Body).Decode(&job); err != nil {
			t.Error(err)
		}
		worker := calls.Add(1) % int64(w.count)
		fmt.Fprintln(out, "received", worker, job.Offset, time.Now().UnixMicro())
		doJob(w.jobMs)
		fmt.Fprintln(out, "accepting", worker, job.Offset, time.Now().UnixMicro())
	}))
	t.Cleanup(handler.Close)

	process, admin := startWorkCommand(t, f, handler.URL, w.count), f.Admin(t)
	waittest.Until(t, "each worker has an assignment", func() bool {
		groups, _ := admin.DescribeShareGroups(t.Context(), orderedGroup)
		members := groups[orderedGroup].Members
		unassigned := func(m kadm.ShareGroupMember) bool { return len(m.Assignment) == 0 }
		return len(members) == w.count && !slices.ContainsFunc(members, unassigned)
	})
	return out, process
}

func peakMiB(t testing.TB, pid int) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	var kib float64
	if _, err := fmt.Sscan(peak, &kib); err != nil {
		t.Fatal(err)
	}
	return kib / 1024
}

// unreliableHandler reports like orderedWorkers. It fails one call in twenty, and rejects one job in a hundred, which completes it too.
const unreliableHandler = `
const { json } = require("node:stream/consumers");
const report = (event, job) => require("node:fs").writeSync(1, [event, 0, job.offset, process.hrtime.bigint() / 1000n].join(" ") + "\n");
require("node:http").createServer(async (request, response) => {
  const job = await json(request).catch(() => null);
  if (!job) return;
  report("received", job);
  await new Promise((resolve) => setTimeout(resolve, 20));
  if (Math.random() < 0.05) return response.writeHead(500).end();
  report("accepting", job);
  response.writeHead(job.offset % 100 === 0 ? 422 : 204).end();
}).listen(process.argv[1], "127.0.0.1");`

// TestWorkSurvivesKills kills the handler, brolga work and the partition's leader in turn, with SIGKILL. On Kafka, which does not keep
// keys in order, it checks only that no job is lost.
func TestWorkSurvivesKills(t *testing.T) {
	t.Parallel()
	rounds := 1
	if harness.Full() {
		rounds = 5
	}
	f := fleet.Start(t, 3, "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"group.share.min.record.lock.duration.ms=1000", "group.share.record.lock.duration.ms=15000", "group.share.delivery.count.limit=10",
		"broker.session.timeout.ms=4000", "broker.heartbeat.interval.ms=500")
	admin, producer := f.Admin(t), f.Client(t)
	if _, err := admin.CreateTopic(t.Context(), 1, 3, nil, orderedTopic); err != nil {
		t.Fatal(err)
	}
	if harness.Kafka() {
		alterGroup(t, f.Bootstrap(), orderedGroup)
	} else {
		alterGroup(t, f.Bootstrap(), orderedGroup, keyOrder, "share.retry.backoff.ms=20", "share.record.lock.duration.ms=3s")
	}

	var outputs []*harness.Output
	port := strconv.Itoa(harness.FreePort(t))
	startHandler := func() *harness.Process {
		handler := harness.StartProgram(t, exec.Command("node", "-e", unreliableHandler, port))
		outputs = append(outputs, handler.Stdout)
		return handler
	}
	startCommand := func() *harness.Process { return startWorkCommand(t, f, "http://127.0.0.1:"+port, 8) }
	handler, command := startHandler(), startCommand()

	// work adds a backlog and waits for a part of it, so that each fault hits busy workers.
	var records []*kgo.Record
	awaitJobs := func(count int) {
		waittest.Eventually(t, func() error {
			if n := len(readJobs(0, outputs...).accepting); n < count {
				return fmt.Errorf("only %d of %d jobs were done:\n%s%s", n, count, handler.Stderr, command.Stderr)
			}
			return nil
		})
	}
	work := func() {
		const batch = 300
		records = append(records, produceJobs(t, producer, batch, 30)...)
		awaitJobs(len(records) - batch*3/4)
	}

	for range rounds {
		work()
		handler.Kill()
		handler = startHandler()

		work()
		command.Kill()
		command = startCommand()

		work()
		var leader int32
		waittest.Until(t, "all replicas are in sync", func() bool {
			topics, err := f.Admin(t).ListTopicsWithInternal(t.Context())
			inSync := err == nil
			topics.EachPartition(func(p kadm.PartitionDetail) { inSync = inSync && len(p.ISR) == len(p.Replicas) })
			leader = topics[orderedTopic].Partitions[0].Leader
			return inSync && leader > 0
		})
		f.Node(leader).Kill()
		work()
		f.Node(leader).Start(t)
		f.AwaitBrokers(t, 3)
	}

	awaitJobs(len(records))
	if !harness.Kafka() {
		awaitOrder(t, records, outputs...)
	}
	waittest.Until(t, "the group has stored all completions", func() bool {
		groups, _ := admin.DescribeShareGroupOffsets(t.Context(), orderedGroup)
		offset, ok := groups[orderedGroup].Offsets[orderedTopic][0]
		return ok && offset.Err == nil && offset.Lag == 0
	})
	t.Logf("%d jobs, %d calls, %d rounds", len(records), readJobs(0, outputs...).deliveries, rounds)
}
