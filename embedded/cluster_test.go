package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func limit(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	t.Cleanup(cancel)
	return ctx
}

func newClient(t *testing.T, addrs []string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(addrs...), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("t"), kgo.FetchMaxWait(50 * time.Millisecond),
		kgo.MetadataMinAge(20 * time.Millisecond), kgo.UnknownTopicRetries(-1),
	}, opts...)...)
	check(t, err)
	t.Cleanup(client.Close)
	return client
}

func produce(t *testing.T, c *embedded.Cluster, value string, opts ...kgo.Opt) {
	t.Helper()
	check(t, newClient(t, c.Addrs(), opts...).ProduceSync(limit(t), kgo.StringRecord(value)).FirstErr())
}

// expect consumes the topic from the start and compares the values.
func expect(t *testing.T, c *embedded.Cluster, want []string, opts ...kgo.Opt) {
	t.Helper()
	client, ctx := newClient(t, c.Addrs(), append(opts, kgo.ConsumeTopics("t"))...), limit(t)
	defer client.Close()
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if !slices.Equal(got, want) {
		t.Errorf("consumed %q, want %q", got, want)
	}
}

// brokers returns the brokers that the node at an address lists.
func brokers(t *testing.T, address string) kadm.BrokerDetails {
	t.Helper()
	list, err := kadm.NewClient(newClient(t, []string{address})).ListBrokers(limit(t))
	check(t, err)
	return list
}

func TestEveryBrokerListsTheWholeClusterAtOnce(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 2, 4} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			t.Parallel()
			c := embedded.New(t, embedded.WithNodes(nodes), embedded.WithConfig("broker.rack", "a"),
				embedded.WithNodeConfig(nodes, "broker.rack", "b"))
			for _, address := range c.Addrs() {
				var addrs []string
				racks := ""
				for _, b := range brokers(t, address) {
					addrs, racks = append(addrs, fmt.Sprintf("%s:%d", b.Host, b.Port)), racks+*b.Rack
				}
				if strings.Join(addrs, ",") != c.BootstrapServers() || racks != strings.Repeat("a", nodes-1)+"b" {
					t.Errorf("%s lists %v in racks %s, want %s", address, addrs, racks, c.BootstrapServers())
				}
			}
			producer := newClient(t, c.Addrs(), kgo.TransactionalID("x"))
			check(t, producer.BeginTransaction())
			check(t, producer.ProduceSync(limit(t), kgo.StringRecord("a")).FirstErr())
			check(t, producer.EndTransaction(limit(t), kgo.TryCommit))
			expect(t, c, []string{"a"}, kgo.ConsumerGroup("g"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		})
	}
}

func TestWritesDoNotWaitForTheDiskUnlessConfigured(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]*embedded.Cluster{
		"os": embedded.New(t), "fsync": embedded.New(t, embedded.WithConfig("log.durability", "fsync")),
	} {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...))
		check(t, err)
		t.Cleanup(client.Close)
		described, err := kadm.NewClient(client).DescribeBrokerConfigs(limit(t), 1)
		check(t, err)
		if !slices.ContainsFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == "log.durability" && c.MaybeValue() == want }) {
			t.Errorf("log.durability is not %s", want)
		}
	}
}

func TestStoppedNodeKeepsItsPortAndData(t *testing.T) {
	t.Parallel()
	c := embedded.New(t)
	produce(t, c, "a")
	for range 2 {
		check(t, c.StopNode(1))
	}
	if _, err := net.Dial("tcp", c.BootstrapServers()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dialing a stopped node: %v", err)
	}
	// Without SO_REUSEADDR, a socket conflicts with the same sockets as the kernel's search for a free port.
	address, err := net.ResolveTCPAddr("tcp", c.BootstrapServers())
	check(t, err)
	if _, err := (&net.Dialer{LocalAddr: address}).Dial("tcp", "127.0.0.1:1"); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("binding the port of a stopped node: %v", err)
	}
	for range 2 {
		check(t, c.StartNode(limit(t), 1))
	}
	produce(t, c, "b")
	check(t, c.RestartNode(limit(t), 1))
	expect(t, c, []string{"a", "b"})
}

func TestClusterSurvivesTheRestartOfEachNode(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithNodes(3))
	produce(t, c, "0")
	for id := 1; id <= 3; id++ {
		check(t, c.StopNode(id))
		produce(t, c, fmt.Sprint(id))
		check(t, c.StartNode(limit(t), id))
		for _, address := range c.Addrs() {
			if got := brokers(t, address); len(got) != 3 {
				t.Errorf("after the start of node %d, %s lists %v", id, address, got.NodeIDs())
			}
		}
		admin := kadm.NewClient(newClient(t, c.Addrs()))
		waittest.Eventually(t, func() error {
			m, err := admin.Metadata(limit(t), "t")
			if isr := m.Topics["t"].Partitions[0].ISR; err == nil && len(isr) != 3 {
				return fmt.Errorf("the ISR is %v", isr)
			}
			return err
		})
	}
	expect(t, c, []string{"0", "1", "2", "3"})
}

func TestStoppedClusterStartsOneNodeAtATime(t *testing.T) {
	t.Parallel()
	c := embedded.New(t, embedded.WithNodes(3))
	produce(t, c, "a")
	for id := 1; id <= 3; id++ {
		check(t, c.StopNode(id))
	}
	check(t, c.StartNode(limit(t), 2))
	check(t, c.StopNode(2)) // while it waits for a quorum
	for id := 3; id >= 1; id-- {
		check(t, c.StartNode(limit(t), id))
	}
	expect(t, c, []string{"a"})
}

func TestClientsCanBeRequiredToAuthenticate(t *testing.T) {
	t.Parallel()
	c := embedded.New(t,
		embedded.WithConfig("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"),
		embedded.WithConfig("sasl.enabled.mechanisms", "PLAIN"),
		embedded.WithConfig("sasl.mechanism.inter.broker.protocol", "PLAIN"),
		embedded.WithConfig("listener.name.client.plain.sasl.jaas.config",
			`org.apache.kafka.common.security.plain.PlainLoginModule required username="ann" password="secret" user_ann="secret";`))
	produce(t, c, "a", kgo.SASL(plain.Auth{User: "ann", Pass: "secret"}.AsMechanism()))
	if err := newClient(t, c.Addrs(), kgo.SASL(plain.Auth{User: "ann", Pass: "wrong"}.AsMechanism())).Ping(limit(t)); err == nil {
		t.Error("a wrong password was accepted")
	}
}

func TestMisuseIsAnError(t *testing.T) {
	t.Parallel()
	c := embedded.New(t)
	for _, id := range []int{0, 2} {
		if err := c.StopNode(id); err == nil || !strings.Contains(err.Error(), "the nodes are 1 to 1") {
			t.Errorf("StopNode(%d): %v", id, err)
		}
	}
	check(t, c.Close())
	if err := c.StartNode(limit(t), 1); !errors.Is(err, embedded.ErrClosed) {
		t.Errorf("StartNode after Close: %v", err)
	}
}

// recorder is a test whose outcome is only recorded.
type recorder struct {
	testing.TB
	failed   bool
	output   string
	cleanups []func()
}

func (r *recorder) Cleanup(f func())                { r.cleanups = append(r.cleanups, f) }
func (r *recorder) Failed() bool                    { return r.failed }
func (r *recorder) Logf(format string, args ...any) { r.output += fmt.Sprintf(format, args...) }

func TestLogIsShownOnlyAfterAFailure(t *testing.T) {
	t.Parallel()
	for _, failed := range []bool{false, true} {
		r := &recorder{TB: t, failed: failed}
		embedded.New(r)
		for _, f := range slices.Backward(r.cleanups) {
			f()
		}
		if failed && !strings.Contains(r.output, "Kafka Server started") {
			t.Errorf("a failed test printed %q, want the log of the broker", r.output)
		}
		if !failed && r.output != "" {
			t.Errorf("a passed test printed %q, want nothing", r.output)
		}
	}
}

// expectNoLeaks fails the test if it ends with more goroutines, file descriptors or temporary files than it has now. The
// test must not be parallel.
func expectNoLeaks(t *testing.T) (verify func()) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	descriptors := func() int {
		open, err := os.ReadDir("/dev/fd")
		check(t, err)
		return len(open)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0") // makes the runtime open its poller
	check(t, err)
	l.Close()
	goroutines, files := runtime.NumGoroutine(), descriptors()
	return func() {
		t.Helper()
		if left, _ := filepath.Glob(filepath.Join(tmp, "*")); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
		waittest.Eventually(t, func() error {
			if g, f := runtime.NumGoroutine(), descriptors(); g > goroutines || f > files {
				stacks := make([]byte, 1<<16)
				return fmt.Errorf("%d goroutines and %d descriptors, previously %d and %d\n%s",
					g, f, goroutines, files, stacks[:runtime.Stack(stacks, true)])
			}
			return nil
		})
	}
}

// TestFiftyInParallel runs 50 clusters at the same time, whatever the value of -parallel. Each has its own data under the
// same topic name.
func TestFiftyInParallel(t *testing.T) {
	verify := expectNoLeaks(t)
	clusters := 50
	if testing.Short() {
		clusters = 10
	}
	var started, finished sync.WaitGroup
	started.Add(clusters)
	for i := range clusters {
		finished.Go(func() {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				done := sync.OnceFunc(started.Done)
				defer done()
				nodes := 1
				if i%25 == 0 {
					nodes = 3
				}
				c := embedded.New(t, embedded.WithNodes(nodes))
				done()
				started.Wait()
				produce(t, c, t.Name())
				check(t, c.RestartNode(limit(t), 1))
				expect(t, c, []string{t.Name()}, kgo.ConsumerGroup("g"))
			})
		})
	}
	finished.Wait()
	verify()
}

func TestFailedStartLeavesNothingBehind(t *testing.T) {
	defer expectNoLeaks(t)()
	for want, opt := range map[string]embedded.Option{
		"invalid number of nodes 0":             embedded.WithNodes(0),
		"invalid node 4":                        embedded.WithNodeConfig(4, "broker.rack", "a"),
		"unknown keys [num.partition]":          embedded.WithConfig("num.partition", "2"),
		"Invalid value many":                    embedded.WithConfig("num.partitions", "many"),
		"log.dirs is set by package embedded":   embedded.WithConfig("log.dirs", "."),
		"missing.yaml":                          embedded.WithApplyFile("missing.yaml"),
		"no console":                            embedded.WithNodeConfig(1, "console.listener", "http://localhost:0"),
		"no HTTP proxy":                         embedded.WithConfig("http.proxy.listener", "http://localhost:0"),
		"node 2 failed: Invalid value nonsense": embedded.WithNodeConfig(2, "metrics.listener", "nonsense"),
	} {
		if _, err := embedded.Start(limit(t), embedded.WithNodes(3), opt); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := embedded.Start(ctx, embedded.WithNodes(3)); !errors.Is(err, context.Canceled) {
		t.Errorf("with a canceled context: %v", err)
	}
}

func TestDoesNotLinkTheConsole(t *testing.T) {
	t.Parallel()
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if .Module}}{{.ImportPath}} {{.EmbedFiles}}{{end}}").Output()
	check(t, err)
	if !strings.Contains(string(out), "/internal/broker/node ") {
		t.Fatalf("go list printed %s", out)
	}
	for line := range strings.Lines(string(out)) {
		for _, unwanted := range []string{"brolga/internal/service/console", ".html", "brolga/internal/cli/"} {
			if strings.Contains(line, unwanted) {
				t.Errorf("package embedded must not depend on %q: %s", unwanted, line)
			}
		}
	}
}
