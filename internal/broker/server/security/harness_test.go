package security_test

import (
	"bytes"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// running is a node whose listeners the tests connect to.
type running struct {
	*node.Node
	t    *testing.T
	text *logText
}

// start starts a standalone node and closes it at the end of the test.
func start(t *testing.T, settings ...string) *running {
	t.Helper()
	settings = append([]string{"log.dirs=" + t.TempDir(), "metrics.listener=none", "console.listener=none"}, settings...)
	cfg := must(config.Load(config.Standalone(), settings))(t)
	text := &logText{}
	n, err := node.Start(t.Context(), cfg, node.Options{Space: diskspace.Fake, Log: logging.New(text, logging.Options{})})
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	return &running{n, t, text}
}

// client returns a client connected to the SSL listener.
func (r *running) client(opts ...kgo.Opt) *kadm.Client {
	c := must(kgo.NewClient(append(opts, kgo.SeedBrokers(r.Address("SSL")))...))(r.t)
	r.t.Cleanup(c.Close)
	return kadm.NewClient(c)
}

// logText collects a log.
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

// must returns a function that fails the test if there is an error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
