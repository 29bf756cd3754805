package daemon

import (
	"bytes"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// running is a node started by a test, together with its console.
type running struct {
	*instance
	t    *testing.T
	text *logText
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
func tryStart(t *testing.T, dir string, more ...string) (*running, error) {
	t.Helper()
	cfg, err := config.Load(config.Standalone(), settings(dir, more...))
	if err != nil {
		t.Fatal(err)
	}
	text := &logText{}
	n, err := startInstance(t.Context(), cfg, node.Options{Space: diskspace.Fake, Log: logging.New(text, logging.Options{})})
	return &running{n, t, text}, err
}

func start(t *testing.T, dir string, more ...string) *running {
	t.Helper()
	r, err := tryStart(t, dir, more...)
	if err != nil {
		t.Fatalf("%v\n%s", err, r.text)
	}
	return r
}

func (r *running) stop() {
	r.t.Helper()
	if err := r.Close(); err != nil {
		r.t.Fatal(err)
	}
}

func (r *running) address() string { return r.Address("PLAINTEXT") }

func (r *running) registryURL() string { return r.URLs[services.RegistryKey] }
func (r *running) proxyURL() string    { return r.URLs[services.ProxyKey] }
func (r *running) catalogURL() string  { return r.URLs[services.CatalogKey] }

// registryAt returns a running that can only call the standalone registry at a URL.
func registryAt(t *testing.T, url string) *running {
	return &running{instance: &instance{&host.Broker{URLs: map[string]string{services.RegistryKey: url}}}, t: t, text: &logText{}}
}

// tryStandalone starts a service on its own in this process, until the end of the test.
func tryStandalone(t *testing.T, service *host.Service, props config.Properties, logTo io.Writer) (*host.Host, error) {
	log := slog.New(slog.NewTextHandler(logTo, nil))
	settings, err := service.Load(log, props)
	if err != nil {
		return nil, err
	}

	h, err := service.Standalone(log, settings)
	if err == nil {
		t.Cleanup(h.Close)
	}
	return h, err
}

// metricsURL returns the address that a standalone service has logged for its metrics.
func metricsURL(log *logText) string {
	return regexp.MustCompile(`http://\S+/metrics`).FindString(log.String())
}

// mustBeOneLine asserts that text is a single line that contains part, with no stack trace.
func mustBeOneLine(t *testing.T, text, part string) {
	t.Helper()
	text = strings.TrimSpace(text)
	if !strings.Contains(text, part) {
		t.Errorf("got %q, want %q in it", text, part)
	}
	if strings.Contains(text, "\n") {
		t.Errorf("got %q, want one line", text)
	}
	if strings.Contains(text, "goroutine") {
		t.Errorf("got %q, want no stack trace", text)
	}
}

func mustEqual[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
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
