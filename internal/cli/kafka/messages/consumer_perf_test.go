package messages

import (
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestConsumerPerfReport(t *testing.T) {
	var out strings.Builder
	now := time.Date(2026, 11, 23, 1, 0, 0, 0, time.UTC)
	env := &process.Env{Stdout: &out, Now: func() time.Time { return now }}
	dates, err := java.ParseDateFormat("HH:mm:ss")
	if err != nil {
		t.Fatal(err)
	}
	joining := newJoinClock(env)
	now = now.Add(time.Second)
	joining.assigned(map[string][]int32{"t": {0, 1}})
	report := newConsumerPerfReport(env, &consumerPerfPlan{
		numRecords: 4, timeoutMs: 10, intervalMs: 1000, details: true, dates: dates,
	}, joining)
	report.lastReport = joining.start
	for range 4 {
		now = now.Add(time.Second)
		report.record(1<<20, now)
	}
	report.printTotal(now)
	report.warnAboutTimeout()
	want := `01:00:02, 0, 1.0000, 0.5000, 1, 0.5000, 1000, 1000, 1.0000, 1.0000
01:00:03, 0, 2.0000, 1.0000, 2, 1.0000, 0, 1000, 1.0000, 1.0000
01:00:04, 0, 3.0000, 1.0000, 3, 1.0000, 0, 1000, 1.0000, 1.0000
01:00:05, 0, 4.0000, 1.0000, 4, 1.0000, 0, 1000, 1.0000, 1.0000
01:00:00, 01:00:05, 4.0000, 0.8000, 4, 0.8000, 1000, 4000, 1.0000, 1.0000
WARNING: Exiting before consuming the expected number of records: timeout (10 ms) exceeded. You can use the --timeout ` +
		`option to increase the timeout.
`
	if got := out.String(); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

// TestJoinClock verifies that only the time without any assigned partitions counts as rebalance time.
func TestJoinClock(t *testing.T) {
	now := time.UnixMilli(0)
	j := newJoinClock(&process.Env{Now: func() time.Time { return now }})
	at := func(ms int64) { now = time.UnixMilli(ms) }
	at(100)
	j.assigned(map[string][]int32{"t": {0}})
	at(200)
	j.assigned(map[string][]int32{"t": {1}})
	at(300)
	j.revoked(map[string][]int32{"t": {1}})
	at(400)
	j.assigned(map[string][]int32{"t": {1}})
	if got := j.total(); got != 100 {
		t.Errorf("total %d ms, want 100", got)
	}
	for i, want := range []int64{100, 0} {
		if got := j.takeWindowMs(); got != want {
			t.Errorf("call %d: %d ms since the last call, want %d", i+1, got, want)
		}
	}
	j.revoked(map[string][]int32{"t": {0, 1}})
	at(450)
	j.assigned(map[string][]int32{"u": {0}})
	if j.total() != 150 || j.takeWindowMs() != 50 {
		t.Errorf("total %d ms, want 150", j.total())
	}
}

func TestConsumerPerfProps(t *testing.T) {
	env, _, stderr := clitest.Env("")
	o := newConsumerPerfOptions(env)
	err := o.parse(env, strings.Fields("--broker-list a:1 --topic t --messages 5 --threads 3 --num-fetch-threads 2 --timeout -1 "+
		"--command-property max.partition.fetch.bytes=1 --command-property fetch.min.bytes=7 --from-latest"))
	if err != nil {
		t.Fatal(err, stderr)
	}
	props, err := o.props()
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{
		"bootstrap.servers": "a:1", "group.id": "perf-consumer-4711", "max.partition.fetch.bytes": "1048576", "fetch.min.bytes": "7",
		"auto.offset.reset": "latest", "client.id": "perf-consumer-client", "receive.buffer.bytes": "",
	} {
		if props[key] != want {
			t.Errorf("%s is %q, want %q", key, props[key], want)
		}
	}
	plan, err := o.plan()
	if err != nil {
		t.Fatal(err)
	}
	if plan.numRecords != 5 {
		t.Errorf("the plan has %d records, want 5", plan.numRecords)
	}
	if plan.timeoutMs != -1 {
		t.Errorf("the timeout is %d ms, want -1", plan.timeoutMs)
	}
}

// TestConsumerPerfMetrics verifies that --print-metrics prints the client's metrics under their Java names.
func TestConsumerPerfMetrics(t *testing.T) {
	addr := clitest.StartFake(t)
	env, stdout, stderr := clitest.Env("")
	env.Now = time.Now
	env.Interrupts = process.SystemEnv().Interrupts
	setup := []string{"--bootstrap-server", addr, "--topic", "m", "--num-records", "10", "--throughput", "-1", "--record-size", "10"}
	if code := RunProducerPerf(env, setup); code != 0 {
		t.Fatal(stderr)
	}
	stdout.Reset()
	code := RunConsumerPerf(env,
		[]string{"--bootstrap-server", addr, "--topic", "m", "--num-records", "10", "--print-metrics", "--socket-buffer-size", "65536"})
	for _, want := range []string{", 0.0001, ", ", 10, ", "\nMetric Name ",
		"consumer-fetch-manager-metrics:records-consumed-total:{client-id=perf-consumer-client} : 10.000\n"} {
		if !strings.Contains(stdout.String(), want) {
			t.Errorf("exit %d: %q is missing in:\n%s%s", code, want, stdout, stderr)
		}
	}
}
