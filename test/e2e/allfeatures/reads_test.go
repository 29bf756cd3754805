//go:build integration

package allfeatures

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// cluster has a console, a schema registry, an HTTP proxy, an empty topic named copy, and a topic t whose records are all remote.
type cluster struct {
	*harness.Cluster
	t                 *testing.T
	console, registry string
	proxy             string
	throttled         atomic.Bool // the producer of t was throttled
}

func (c *cluster) OnBrokerThrottle(kgo.BrokerMetadata, time.Duration, bool) { c.throttled.Store(true) }

// start writes the given number of dead letters, of about 1 KB each, to t.
func start(t *testing.T, records int) *cluster {
	url := func() string { return fmt.Sprint("http://127.0.0.1:", harness.FreePort(t)) }
	c := &cluster{t: t, console: url(), registry: url(), proxy: url()}
	c.Cluster = harness.StartEverything(t, "console.listener="+c.console, "schema.registry.listener="+c.registry,
		"http.proxy.listener="+c.proxy)
	harness.CreateTopic(t, c.Address, "t", 1)
	harness.CreateTopic(t, c.Address, "copy", 1)
	var all []*kgo.Record
	for i := range records {
		all = append(all, &kgo.Record{Topic: "t", Value: fmt.Appendf(nil, "record-%d %s", i, strings.Repeat(rand.Text(), 40)),
			Headers: []kgo.RecordHeader{{Key: "__connect.errors.topic", Value: []byte("copy")}}})
	}
	producer := harness.NewFranz(t, c.Address, kgo.WithHooks(c), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(50_000))
	if err := producer.ProduceSync(t.Context(), all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	waittest.Eventually(t, func() error {
		if status, text := c.call(t.Context(), "GET", "/clusters/brolga/topics/copy", ""); status != http.StatusOK {
			return fmt.Errorf("the console is not ready: %s", text)
		}
		if !harness.AwaitEviction(t, c.Address, "t") {
			return errors.New("the records are still local")
		}
		return nil
	})
	return c
}

// call sends a request to the console. The status is 0 if there is no complete response.
func (c *cluster) call(ctx context.Context, method, path, body string) (status int, text string) {
	req, err := http.NewRequestWithContext(ctx, method, c.console+"/api/v1"+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err.Error()
	}
	return resp.StatusCode, string(b)
}

// TestReadsAreComplete reads remote records under a quota, while the store stalls at first.
func TestReadsAreComplete(t *testing.T) {
	t.Parallel()
	const records = 500
	c := start(t, records)
	if !c.throttled.Load() {
		t.Error("the profile's quota did not throttle the producer")
	}
	time.AfterFunc(2*time.Second, c.Store.Stall(t))
	var reads sync.WaitGroup
	for _, r := range []struct {
		method, path, body, want string
		times                    int
	}{
		{"GET", "/messages/export?position=oldest", "", "record-", records},
		{"GET", "/messages/export?position=newest&limit=1", "", "record-499", 1},
		{"POST", "/messages/scan", `{"position":"oldest","q":"record-477"}`, "record-477", 1},
		{"POST", "/messages/copy", `{"position":"oldest","to":"copy"}`, "500 records copied", 1},
		{"POST", "/redrive?dryRun=true", `{}`, "500 records from t will be redriven", 1},
		{"POST", "/statistics", `{}`, `"end":{"records":"500"`, 1},
	} {
		reads.Go(func() {
			if _, text := c.call(t.Context(), r.method, "/clusters/brolga/topics/t"+r.path, r.body); strings.Count(text, r.want) != r.times {
				t.Errorf("%s has %q %d times, and ends with %s", r.path, r.want, strings.Count(text, r.want), text[max(0, len(text)-1200):])
			}
		})
	}
	reads.Wait()

	if r := harness.BrolgaTools().Run(t, "", "brolga", "table", "create", "t", "-b", c.Address); r.Code != 0 {
		t.Fatalf("table create: %+v", r)
	}
	waittest.Eventually(t, func() error {
		r := harness.BrolgaTools().Run(t, "", "brolga", "table", "describe", "t", "--json", "-b", c.Address)
		if !strings.Contains(r.Stdout, fmt.Sprintf(`"rows": %d,`, records)) {
			return fmt.Errorf("the table does not have %d rows: %+v", records, r)
		}
		return nil
	})
}
