//go:build integration

package backup

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// cluster is a running cluster.
type cluster struct {
	testing.TB
	*fleet.Fleet
	admin *kadm.Client
}

func withDefaults(settings []string) []string {
	return append([]string{"transaction.state.log.num.partitions=2", "offsets.topic.num.partitions=2",
		"share.coordinator.state.topic.num.partitions=2", "log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0"}, settings...)
}

func start(t testing.TB, brokers int, settings ...string) cluster {
	t.Helper()
	f := fleet.Start(t, brokers, withDefaults(settings)...)
	return cluster{t, f, f.Admin(t, adminapi.ClientOptions()...)}
}

// restore starts a new cluster from a backup. args are those of `brolga restore cluster`.
func restore(t testing.TB, brokers int, settings []string, args ...string) cluster {
	t.Helper()
	f := fleet.New(t, brokers, withDefaults(settings)...)
	f.Restore(t, args...)
	return cluster{t, f, f.Admin(t, adminapi.ClientOptions()...)}
}

func (c cluster) kill() {
	for _, n := range c.Nodes {
		n.Kill()
	}
}

// brolga runs a command that must exit with the code and print all of want, separated by |.
func brolga(t testing.TB, code int, want string, args ...string) string {
	t.Helper()
	out, err := try(t, code, want, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func try(t testing.TB, code int, want string, args ...string) (string, error) {
	r := harness.BrolgaTools().Run(t, "", "brolga", args...)
	ok := r.Code == code
	for part := range strings.SplitSeq(want, "|") {
		ok = ok && strings.Contains(r.Stdout+r.Stderr, part)
	}
	if !ok {
		return "", fmt.Errorf("%v exited with %d, want %d and %q:\n%s%s", args, r.Code, code, want, r.Stdout, r.Stderr)
	}
	return r.Stdout, nil
}

// run runs a brolga command, given as words, that must succeed against the cluster.
func (c cluster) run(command string) string {
	c.Helper()
	return brolga(c, 0, "", c.args(command)...)
}

func (c cluster) args(command string) []string {
	return append(strings.Fields(command), "--bootstrap-server", c.Bootstrap())
}

// await repeats a command until it succeeds and prints all of want.
func (c cluster) await(command, want string) {
	c.Helper()
	waittest.Eventually(c, func() error {
		_, err := try(c, 0, want, c.args(command)...)
		return err
	})
}

func (c cluster) create(topic string, partitions int32, configs ...string) {
	c.Helper()
	all := map[string]*string{}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		all[key] = &value
	}
	if r, err := c.admin.CreateTopic(c.Context(), partitions, int16(len(c.Nodes)), all, topic); err != nil {
		c.Fatal(err, r.ErrMessage)
	}
}

// produce writes n records of the given size, spread over the partitions.
func (c cluster) produce(topic string, n, size int) {
	c.Helper()
	client := c.Client(c, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerLinger(0))
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.Context(), waittest.Timeout)
	defer cancel()
	results := kgo.AbortingFirstErrPromise(client)
	value := bytes.Repeat([]byte("v"), size)
	for i := range n {
		client.Produce(ctx, &kgo.Record{Topic: topic, Key: fmt.Append(nil, i), Value: value}, results.Promise())
	}
	if err := results.Err(); err != nil {
		c.Fatal(err)
	}
}

// poll returns the next n records of a client.
func poll(t testing.TB, client *kgo.Client, n int) (records []*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	for len(records) < n {
		fetches := client.PollRecords(ctx, n-len(records))
		if ctx.Err() != nil {
			t.Fatalf("got %d of %d records", len(records), n)
		}
		records = append(records, fetches.Records()...)
	}
	return records
}

// contents describes the first n committed records of a topic, by partition and offset.
func (c cluster) contents(topic string, n int) map[string]string {
	c.Helper()
	client := c.Client(c, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	all := map[string]string{}
	for _, r := range poll(c, client, n) {
		all[fmt.Sprint(r.Partition, "@", r.Offset)] = fmt.Sprint(r.Timestamp.UnixMilli(), " ", string(r.Key), " ", string(r.Value))
	}
	return all
}

func (c cluster) expect(topic string, want map[string]string) {
	c.Helper()
	if got := c.contents(topic, len(want)); !maps.Equal(got, want) {
		c.Fatalf("%s differs from the original", topic)
	}
}

// awaitDownload waits until the cluster no longer depends on the backup.
func (c cluster) awaitDownload() {
	c.Helper()
	client := c.Client(c, adminapi.ClientOptions()...)
	defer client.Close()
	waittest.Eventually(c, func() error {
		s, err := adminapi.Call[adminapi.RestoreStatus](c.Context(), client.SeedBrokers()[0], adminapi.RestoreStatusOperation, nil)
		if err == nil && (s.Partitions > 0 || s.SourceURL != "") {
			err = fmt.Errorf("the restore is not done: %+v", s)
		}
		return err
	})
}

// proxy counts the requests to an S3 server.
type proxy struct {
	endpoint string

	mu             sync.Mutex
	writes         int
	sent, received int64
}

// startProxy starts a proxy. If readOnly is set, it rejects writes as S3 does for credentials without that permission.
func startProxy(t testing.TB, store *s3.Server, readOnly bool) *proxy {
	p, forward := new(proxy), httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: store.Address})
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	forward.ModifyResponse = func(r *http.Response) error {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.received += max(r.ContentLength, 0)
		return nil
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			p.mu.Lock()
			p.writes, p.sent = p.writes+1, p.sent+r.ContentLength
			p.mu.Unlock()
			if readOnly {
				http.Error(w, "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>", http.StatusForbidden)
				return
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	p.endpoint = "storage.s3.endpoint=" + server.URL
	return p
}

// counts returns the number of writes, and the bytes that were uploaded and downloaded.
func (p *proxy) counts() (writes int, sent, received int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.writes, p.sent, p.received
}
