package console

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/console/spec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// hostileBodies returns request bodies for type t in which one array has n minimal elements.
func hostileBodies(t reflect.Type, n int) (bodies []string) {
	for _, f := range reflect.VisibleFields(t) {
		if f.Type.Kind() != reflect.Slice {
			continue
		}
		element := map[reflect.Kind]string{reflect.Struct: "{}", reflect.String: `"bomb"`}[f.Type.Elem().Kind()]
		if element == "" {
			element = "0"
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		bodies = append(bodies, `{"`+name+`":[`+strings.Repeat(element+",", n)+element+`]}`)
	}
	return bodies
}

// produceCompressed writes records as one zstd batch to a partition of the topic bomb.
func (w *testEnv) produceCompressed(partition int32, n int, r kgo.Record) {
	c := w.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.ZstdCompression()),
		kgo.ProducerBatchMaxBytes(64<<20), kgo.ManualFlushing(), kgo.MaxBufferedRecords(n))
	r.Topic, r.Partition = "bomb", partition
	for range n {
		one := r
		c.Produce(w.t.Context(), &one, func(_ *kgo.Record, err error) {
			if err != nil {
				w.t.Error(err)
			}
		})
	}
	if err := c.Flush(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// allocated returns the number of bytes that the process allocates until the first bytes of a response arrive.
func (w *testEnv) allocated(method, path, body string) uint64 {
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, w.url+apiRoot+path, strings.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if resp, err := http.DefaultClient.Do(req); err == nil { // the console may close the connection of a large body
		defer resp.Body.Close()
		_, _ = io.CopyN(io.Discard, resp.Body, 1)
	}
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// TestNoRouteAmplifiesMemory verifies the memory use of every route, using bodies that expand when decoded and a topic
// whose few kilobytes decompress to 200 MiB.
func TestNoRouteAmplifiesMemory(t *testing.T) {
	w := newTestEnv(t)
	w.topic("bomb", 2)
	for range 25 {
		w.produceCompressed(0, 1, kgo.Record{Value: make([]byte, 8<<20)})
	}
	w.produceCompressed(1, 20, kgo.Record{Headers: make([]kgo.RecordHeader, 50_000)})
	for _, r := range w.rows() {
		path := samplePath(strings.NewReplacer("{topic}", "bomb", "{partition}", "0", "{part}", "value").Replace(r.Path))
		bodies := []string{""}
		if r.Body != nil {
			bodies = append(hostileBodies(r.Body, 600_000), `{}`)
		}
		if r.Changes {
			path += "?dryRun=true"
		} else if r.Query != nil && r.Form != spec.SSE && strings.Contains(path, "bomb") {
			path += "?limit=2"
		}
		for _, body := range bodies {
			if r.Form == spec.NDJSON && body == `{}` {
				continue // it reads the whole topic; TestLargeBatchIsDecodedIncrementally in package records covers that
			}
			if n := w.allocated(r.Method, path, body); n > 128<<20 {
				t.Errorf("%s with %.40q allocates %d MiB", r.ID, body, n>>20)
			}
		}
	}
	get[view.TopicPage](w, "GET", "topics", nil)
	waittest.Until(t, "all memory is released", func() bool { return w.s.memory.Used() == 0 })
}

func TestLoginBodyIsSmall(t *testing.T) {
	w := newSecured(t)
	w.rejected("POST", "/api/v1/login", view.Credentials{User: strings.Repeat("a", loginBodyBytes)}, 413, "INVALID_REQUEST")
}

func TestUnfinishedRequestsDoNotBlockOthers(t *testing.T) {
	w := newSecured(t, func(o *Options) { o.MaxConns = 8 })
	w.login("root", "pw")
	next := openEvents[view.StreamEvent](w, "/api/v1/stream")
	stream := next().Hello.ID
	for range 40 {
		nc, err := net.DialTimeout("tcp", strings.TrimPrefix(w.url, "http://"), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		fmt.Fprint(nc, "POST /api/v1/login HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 99\r\n\r\n{")
	}
	http.DefaultClient.CloseIdleConnections()
	if status, _, _ := w.raw("GET", "/healthz", ""); status != http.StatusOK {
		t.Errorf("/healthz: %d", status)
	}
	get[view.Subscribed](w, "POST", "/api/v1/stream/"+stream, view.Subscribe{})
}

func TestLargeRegularExpressionIsRejected(t *testing.T) {
	w := newTestEnv(t)
	in := view.FilterCheck{Filter: `value matches "` + strings.Repeat("a{1000}", 400) + `"`}
	if v := get[view.FilterVerdict](w, "POST", "/api/v1/filters/check", in); !strings.Contains(v.Problem, "too large") {
		t.Errorf("verdict: %.200v", v)
	}
}
