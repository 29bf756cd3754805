//go:build integration && linux

package console

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// BenchmarkIdleTopics measures the CPU time of a broker with 10,000 idle topics, without and with an open console tab.
// Each iteration takes a minute. The target for an open tab is 5% of a core.
//
//	make test PKG=test/e2e/console TAGS=integration RUN='^$' ARGS='-bench IdleTopics -benchtime 1x'
func BenchmarkIdleTopics(b *testing.B) {
	broker, api := startWithConsole(b)
	names := make([]string, 10_000)
	for i := range names {
		names[i] = fmt.Sprintf("idle-%05d", i)
	}
	admin := kadm.NewClient(harness.NewFranz(b, broker.Address))
	for chunk := range slices.Chunk(names, 500) {
		if created, err := admin.CreateTopics(b.Context(), 1, 1, nil, chunk...); err != nil || created.Error() != nil {
			b.Fatal(err, created.Error())
		}
	}
	for _, page := range []string{"none", "overview", "topics"} {
		b.Run(page, func(b *testing.B) {
			if page != "none" {
				openTab(b, api, page)
			}
			// The overview page loads its charts every five seconds.
			tick := time.NewTicker(5 * time.Second)
			defer tick.Stop()
			wait := func(ticks int) {
				for range ticks {
					if <-tick.C; page == "overview" {
						getJSON[history.ClusterHistory](b, api+"/history")
					}
				}
			}
			wait(2)
			before := cpuTime(b, broker.Pid())
			for b.Loop() {
				wait(12)
			}
			b.ReportMetric(100*(cpuTime(b, broker.Pid())-before).Seconds()/b.Elapsed().Seconds(), "%core")
		})
	}
}

// openTab subscribes to what a page shows, until the benchmark ends. Every page has the cluster list and the health status.
func openTab(b *testing.B, api, page string) {
	root := strings.TrimSuffix(api, "/clusters/brolga")
	stream, err := http.Get(root + "/stream")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { stream.Body.Close() })
	var event view.StreamEvent
	for lines := bufio.NewScanner(stream.Body); event.Hello == nil && lines.Scan(); {
		json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data: ")), &event)
	}
	go io.Copy(io.Discard, stream.Body)
	subscriptions := `{"name":"a","kind":"clusters"},{"name":"b","kind":"overview","cluster":"brolga"}`
	if page == "topics" {
		subscriptions += `,{"name":"c","kind":"topics","cluster":"brolga"}`
	}
	resp, err := http.Post(root+"/stream/"+event.Hello.ID, "application/json", strings.NewReader(`{"add":[`+subscriptions+`]}`))
	if err != nil || resp.StatusCode != http.StatusOK {
		b.Fatal(resp, err)
	}
	resp.Body.Close()
}

// cpuTime returns the user and system time of a process (proc_pid_stat(5)).
func cpuTime(b *testing.B, pid int) time.Duration {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		b.Fatal(err)
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}
