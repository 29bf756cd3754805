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

	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func cpuTime(pid int) time.Duration {
	const processClock = 2 // CPUCLOCK_SCHED
	var now unix.Timespec
	must(0, unix.ClockGettime(int32(^pid<<3|processClock), &now))
	return time.Duration(now.Nano())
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
