package node

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// logText collects a node's log.
type logText struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// testNode is a running node.
type testNode struct {
	*Node
	t    *testing.T
	dir  string
	text *logText
	// Close closes the node once.
	Close func() error
}

// newTestNode wraps a node, which is nil if it has failed to start. A node that the test leaves running is closed before the test's
// directories are removed.
func newTestNode(t *testing.T, n *Node, dir string, text *logText) *testNode {
	r := &testNode{Node: n, t: t, dir: dir, text: text, Close: sync.OnceValue(n.Close)}
	if n != nil {
		t.Cleanup(func() { _ = r.Close() }) // a test that cares about the error calls stop
	}
	return r
}

// settings returns the settings of a small node on a free port. Later ones override earlier
// ones.
func settings(dir string, more ...string) []string {
	return append([]string{
		"listeners=PLAINTEXT://127.0.0.1:0", "log.dirs=" + dir, "metrics.listener=none", "console.listener=none",
		"offsets.topic.num.partitions=2", "group.initial.rebalance.delay.ms=0",
	}, more...)
}

// tryStart starts a node in this process and returns the error.
func tryStart(t *testing.T, dir string, more ...string) (*testNode, error) {
	t.Helper()
	cfg, err := config.Load(config.Standalone(), settings(dir, more...))
	if err != nil {
		t.Fatal(err)
	}
	text := &logText{}
	n, err := Start(t.Context(), cfg, Options{Space: diskspace.Fake, Log: logging.New(text, logging.Options{})})
	return newTestNode(t, n, dir, text), err
}

func start(t *testing.T, dir string, more ...string) *testNode {
	t.Helper()
	r, err := tryStart(t, dir, more...)
	if err != nil {
		t.Fatalf("%v\n%s", err, r.text)
	}
	return r
}

// stop closes the node, which must not return an error.
func (r *testNode) stop() {
	r.t.Helper()
	if err := r.Close(); err != nil {
		r.t.Fatal(err)
	}
}

func (r *testNode) address() string { return fmt.Sprintf("127.0.0.1:%d", r.listeners[0].port()) }

// client returns a client of the node. It is closed at the end of the test.
func (r *testNode) client(opts ...kgo.Opt) *kadm.Client {
	r.t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(r.address()), kgo.AllowAutoTopicCreation())...)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(c.Close)
	return kadm.NewClient(c)
}

// timeoutMs is the value of request and session timeouts that must not expire.
const timeoutMs = int32(waittest.Timeout / time.Millisecond)

// limit returns a context with the standard test timeout.
func limit(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	t.Cleanup(cancel)
	return ctx
}

// mustBeOneLine asserts that text is a single line that contains part, with no stack trace.
func mustBeOneLine(t *testing.T, text, part string) {
	t.Helper()
	text = strings.TrimSpace(text)
	if !strings.Contains(text, part) {
		t.Errorf("told %q, want it to contain %q", text, part)
	}
	if strings.Contains(text, "\n") || strings.Contains(text, "goroutine") {
		t.Errorf("told %q, want one line without a stack trace", text)
	}
}

// metadataLogName is the directory of the metadata log.
const metadataLogName = "__cluster_metadata-0"

// scaled returns the size of a load test: full with BROLGA_TEST_FULL=1, otherwise a tenth.
func scaled(full int) int {
	if os.Getenv("BROLGA_TEST_FULL") == "1" {
		return full
	}
	return full / 10
}
