//go:build integration

package httpproxy

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func cpuTime(pid int) time.Duration {
	const processClock = 2 // CPUCLOCK_SCHED
	var now unix.Timespec
	must(0, unix.ClockGettime(int32(^pid<<3|processClock), &now))
	return time.Duration(now.Nano())
}

// BenchmarkProduce compares the CPU time of a proxy process with that of a franz-go producer, for batches of 100 JSON records of about
// 200 bytes. The producer has its default settings, except that it does not compress, and starts with serialized records. Each iteration
// sends 100 batches each way.
func BenchmarkProduce(b *testing.B) {
	broker := harness.Start(b)
	harness.CreateTopic(b, broker.Address, "t", 1, "retention.bytes=100000000", "segment.bytes=50000000")
	p := startProxy(b, broker.Address)
	client := must(kgo.NewClient(kgo.SeedBrokers(broker.Address), kgo.ProducerBatchCompression(kgo.NoCompression())))
	defer client.Close()
	var values [][]byte
	var elements []string
	for i := range 100 {
		values = append(values, fmt.Appendf(nil, `{"id":%d,"customer":"customer-%[1]d@example.com","status":"shipped","total":129.95,`+
			`"items":[{"sku":"A-1001","quantity":2},{"sku":"B-2002","quantity":1}],"note":"leave it at the front door"}`, 100_000+i))
		elements = append(elements, fmt.Sprintf(`{"value":%s}`, values[i]))
	}
	body := `{"records":[` + strings.Join(elements, ",") + `]}`
	measure := func(pid int, send func()) time.Duration {
		before := cpuTime(pid)
		for range 100 {
			send()
		}
		return cpuTime(pid) - before
	}
	var direct, proxied time.Duration
	for b.Loop() {
		direct += measure(os.Getpid(), func() {
			records := make([]*kgo.Record, len(values))
			for i, value := range values {
				records[i] = &kgo.Record{Topic: "t", Value: value}
			}
			must(0, client.ProduceSync(b.Context(), records...).FirstErr())
		})
		proxied += measure(p.Pid(), func() {
			if got := p.call("", "POST /topics/t", body); strings.Count(got, `"error_code":null`) != len(values) {
				b.Fatal(got)
			}
		})
	}
	records := float64(b.N * 100 * len(values))
	b.ReportMetric(float64(direct)/records, "franz-cpu-ns/record")
	b.ReportMetric(float64(proxied)/records, "proxy-cpu-ns/record")
	b.ReportMetric(float64(proxied)/float64(direct), "ratio")
}

// BenchmarkIdleStreams reports the peak resident memory of a proxy process with 1,000 streams of a topic of 12 partitions, each of which
// has received a record, and its CPU usage while they are idle. The target is at most 200 MiB. Each iteration waits for a heartbeat.
func BenchmarkIdleStreams(b *testing.B) {
	broker := harness.Start(b)
	harness.CreateTopic(b, broker.Address, "t", 12)
	p := startProxy(b, broker.Address)
	streams := make([]*bufio.Reader, 1000)
	for i := range streams {
		resp := must(http.Get(p.url() + "/topics/t/records"))
		b.Cleanup(func() { resp.Body.Close() })
		streams[i] = bufio.NewReader(resp.Body)
	}
	await := func(prefix string) {
		for _, in := range streams {
			for line := ""; !strings.HasPrefix(line, prefix); {
				line = must(in.ReadString('\n'))
			}
		}
	}
	p.call("", "POST /topics/t/records", "hello")
	await("data:")
	began, before := time.Now(), cpuTime(p.Pid())
	for b.Loop() {
		await(":")
	}
	b.ReportMetric(100*float64(cpuTime(p.Pid())-before)/float64(time.Since(began)), "cpu-%")
	_, peak, _ := strings.Cut(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid())))), "VmHWM:")
	b.ReportMetric(must(strconv.ParseFloat(strings.Fields(peak)[0], 64))/1024, "MiB")
}
