//go:build integration

package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startWithConsole starts a broker and returns the API URL of its cluster.
func startWithConsole(t testing.TB, overrides ...string) (*harness.Broker, string) {
	t.Helper()
	if harness.Kafka() {
		t.Skip("needs the built-in console")
	}
	url := "http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t)))
	broker := harness.Start(t, append(overrides, "console.listener="+url)...)
	waittest.Eventually(t, func() error {
		resp, err := http.Get(url + "/healthz")
		if err != nil {
			return err
		}
		resp.Body.Close()
		return nil
	})
	return broker, url + "/api/v1/clusters/brolga"
}

func getJSON[T any](t testing.TB, url string) (v T) {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	if err := json.Unmarshal(body, &v); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: %s: %s", url, resp.Status, body)
	}
	return v
}

// numbers maps the name of a figure, such as "records orders", to its value.
type numbers map[string]int64

// toolNumbers collects the figures from the command-line tools.
func toolNumbers(t *testing.T, address string) numbers {
	run := func(tool string, args ...string) []string {
		r := harness.BrolgaTools().Run(t, "", tool, append([]string{"--bootstrap-server", address}, args...)...)
		return strings.Split(strings.TrimSpace(r.Stdout), "\n")
	}
	number := func(text string) int64 {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	n := numbers{"topics": int64(len(run("kafka-topics", "--list", "--exclude-internal")))}
	for _, line := range run("kafka-topics", "--describe", "--exclude-internal") {
		if f := strings.Fields(line); f[2] == "Partition:" {
			n["partitions"]++
			n["partitions "+f[1]]++
		}
	}
	for when, sign := range map[string]int64{"latest": 1, "earliest": -1} {
		for _, line := range run("kafka-get-offsets", "--time", when, "--exclude-internal-topics") {
			f := strings.Split(line, ":")
			for _, name := range []string{"records", "records " + f[0], "records " + f[0] + "-" + f[1]} {
				n[name] += sign * number(f[2])
			}
		}
	}
	n["groups"] = int64(len(run("kafka-consumer-groups", "--list")))
	for _, line := range run("kafka-consumer-groups", "--describe", "--all-groups") {
		if f := strings.Fields(line); len(f) == 9 && f[0] != "GROUP" {
			for _, name := range []string{"lag", "lag " + f[0], "lag " + f[0] + " " + f[1] + "-" + f[2]} {
				n[name] += number(f[5])
			}
		}
	}
	var dirs struct {
		Brokers []struct {
			LogDirs []struct {
				Partitions []struct {
					Partition string
					Size      int64
				}
			}
		}
	}
	output := run("kafka-log-dirs", "--describe")
	if err := json.Unmarshal([]byte(output[len(output)-1]), &dirs); err != nil {
		t.Fatal(err)
	}
	for _, p := range dirs.Brokers[0].LogDirs[0].Partitions {
		n["bytes"] += p.Size
		n["bytes "+p.Partition[:strings.LastIndexByte(p.Partition, '-')]] += p.Size
	}
	return n
}

// disagreements compares every figure on the console's pages with that of the tools.
func disagreements(t *testing.T, api string, want numbers) string {
	var all []string
	compare := func(page, name string, got any) {
		if expected, ok := want[name]; !ok || fmt.Sprint(got) != fmt.Sprint(expected) {
			all = append(all, fmt.Sprintf("%s: %s is %v, but the tools report %d", page, name, got, expected))
		}
	}
	o := getJSON[view.Overview](t, api+"/overview")
	for name, got := range map[string]any{
		"topics": o.Topics, "partitions": o.Partitions, "records": o.Records, "groups": o.Groups, "bytes": o.Bytes,
	} {
		compare("overview", name, got)
	}
	compare("overview", "groups", len(o.LaggingGroups))
	for _, g := range o.LaggingGroups {
		compare("overview", "lag "+g.Group, g.Lag)
	}
	listed := getJSON[view.ClusterList](t, strings.TrimSuffix(api, "/brolga")).Clusters[0]
	compare("clusters", "topics", listed.Topics)
	compare("clusters", "partitions", listed.Partitions)
	compare("broker tile", "bytes", o.Brokers[0].Bytes)
	compare("brokers", "bytes", getJSON[view.BrokerList](t, api+"/brokers").Brokers[0].Bytes)
	last := func(values []float64) int64 { return int64(append([]float64{-1}, values...)[len(values)]) }
	compare("chart", "lag", last(getJSON[history.ClusterHistory](t, api+"/history").Lag))

	topics := getJSON[view.TopicPage](t, api+"/topics")
	compare("topics", "topics", topics.Total)
	for _, row := range topics.Topics {
		topic := getJSON[manage.Topic](t, api+"/topics/"+row.Name)
		for page, r := range map[string]manage.TopicRow{"topics": row, "topic": topic.TopicRow} {
			compare(page, "partitions "+r.Name, r.Partitions)
			compare(page, "records "+r.Name, r.Records)
			compare(page, "bytes "+r.Name, r.Bytes)
			if r.Exact != (r.Name != "transactional") || o.RecordsExact {
				all = append(all, fmt.Sprintf("%s: the count of %s has exact=%t, the total has %t", page, r.Name, r.Exact, o.RecordsExact))
			}
		}
		for _, p := range topic.PartitionList {
			compare("topic", fmt.Sprintf("records %s-%d", row.Name, p.Partition), p.Records)
		}
	}
	groups := getJSON[view.GroupPage](t, api+"/groups")
	compare("groups", "groups", groups.Total)
	for _, row := range groups.Groups {
		group := getJSON[manage.Group](t, api+"/groups/"+row.Name)
		compare("groups", "lag "+row.Name, row.Lag)
		compare("group", "lag "+row.Name, group.Lag)
		compare("group chart", "lag "+row.Name, last(group.History.Values))
		for _, p := range group.Offsets {
			compare("group", fmt.Sprintf("lag %s %s-%d", row.Name, p.Topic, p.Partition), *p.Lag)
		}
	}
	return strings.Join(all, "\n")
}

func TestNumbersAgreeWithTheTools(t *testing.T) {
	harness.NotInProfile(t, "it expects the disk usage of one replica")
	t.Parallel()
	broker, api := startWithConsole(t)
	waittest.Eventually(t, func() error { // the burst must follow a sample
		if !slices.Contains(getJSON[history.ClusterHistory](t, api+"/history").Lag, 0) {
			return errors.New("the charts have no sample")
		}
		return nil
	})
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	produce := func(client *kgo.Client, topic string, partitions, n int) {
		records := make([]*kgo.Record, n)
		for i := range records {
			records[i] = &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: []byte(strconv.Itoa(i))}
		}
		check(client.ProduceSync(t.Context(), records...).FirstErr())
	}
	for topic, partitions := range map[string]int32{"orders": 3, "single": 1, "transactional": 2, "empty": 2} {
		harness.CreateTopic(t, broker.Address, topic, partitions)
	}
	manual := kgo.RecordPartitioner(kgo.ManualPartitioner())
	client := harness.NewFranz(t, broker.Address, manual)
	produce(client, "orders", 3, 1000)
	produce(client, "single", 1, 50_000)
	transactional := harness.NewFranz(t, broker.Address, manual, kgo.TransactionalID("writer"))
	for range 2 {
		check(transactional.BeginTransaction())
		produce(transactional, "transactional", 2, 6)
		check(transactional.EndTransaction(t.Context(), kgo.TryCommit))
	}
	for _, commit := range [][3]string{{"g", "single", "20000"}, {"g", "orders", "100"}, {"h", "orders", "7"}} {
		harness.BrolgaTools().Run(t, "", "kafka-consumer-groups", "--bootstrap-server", broker.Address,
			"--group", commit[0], "--topic", commit[1], "--reset-offsets", "--to-offset", commit[2], "--execute")
	}
	waittest.Eventually(t, func() error {
		want := toolNumbers(t, broker.Address)
		if want["records"] != 51_016 || want["lag"] != 30_000+700+979 {
			return fmt.Errorf("the tools report %v", want)
		}
		if problems := disagreements(t, api, want); problems != "" {
			return errors.New(problems)
		}
		return nil
	})

	// The area under the chart of the rate is the number of records.
	waittest.Eventually(t, func() error {
		h, total := getJSON[history.ClusterHistory](t, api+"/history"), 0.0
		for i := 1; i < len(h.Times); i++ {
			total += max(0, h.RecordsIn[i]) * float64(h.Times[i]-h.Times[i-1]) / 1000
		}
		if total < 0.99*51_016 || total > 1.01*51_016 {
			return fmt.Errorf("the chart accounts for %.0f records: %v", total, h)
		}
		return nil
	})
}
