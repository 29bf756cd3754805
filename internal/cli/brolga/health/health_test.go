package health

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestHealth(t *testing.T) {
	ready := true
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !ready || r.URL.Path != "/readyz" {
			http.Error(w, "the broker is fenced", http.StatusServiceUnavailable)
		}
	}))
	defer srv.Close()
	health := func(fromEnv string, args ...string) (int, string) {
		var stdout, stderr bytes.Buffer
		env := &process.Env{Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return fromEnv }}
		code := runHealth(env, args)
		return code, stdout.String() + stderr.String()
	}
	for _, args := range [][]string{{srv.URL}, {srv.URL + "/"}} {
		if code, out := health("", args...); code != 0 || out != "" {
			t.Errorf("%v of a ready node: %d %q", args, code, out)
		}
	}
	if code, out := health(strings.Replace(srv.URL, "127.0.0.1", "0.0.0.0", 1)); code != 0 {
		t.Errorf("address of the environment: %d %q", code, out)
	}
	ready = false
	if code, out := health(srv.URL); code != 1 || !strings.Contains(out, "the broker is fenced") {
		t.Errorf("node that is not ready: %d %q", code, out)
	}
	srv.Close()
	for _, args := range [][]string{{"--x"}, {"a", "b"}, {"--watch", "x"}, {"--watch", "0s"}} {
		if code, out := health("", args...); code != native.ExitUsage {
			t.Errorf("%s: %d %q", args, code, out)
		}
	}
	for what, args := range map[string][]string{
		"no node": {srv.URL}, "no address": {"::"},
	} {
		if code, out := health("", args...); code != 1 || strings.Count(out, "\n") != 1 {
			t.Errorf("%s: %d %q", what, code, out)
		}
	}
}

// TestHealthWatches verifies that with --watch, a check that follows a successful one keeps polling until the node
// becomes unready or the duration elapses.
func TestHealthWatches(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	synctest.Test(t, testHealthWatches)
}

// handlerTransport serves requests without a network, which a synctest bubble cannot wait for.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, r)
	return w.Result(), nil
}

func testHealthWatches(t *testing.T) {
	network := healthClient.Transport
	defer func() { healthClient.Transport = network }()
	requests := 0
	readyUntil := 1 << 20
	healthClient.Transport = handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
		if requests++; requests > readyUntil {
			http.Error(w, "the broker is fenced", http.StatusServiceUnavailable)
		}
	})
	health := func() (code, questions int, stayed bool) {
		requests = 0
		var stderr bytes.Buffer
		begin := time.Now()
		const watch = time.Minute
		code = runHealth(&process.Env{Stdout: &stderr, Stderr: &stderr, Getenv: func(string) string { return "" }},
			[]string{"--watch", watch.String(), "http://node"})
		return code, requests, time.Since(begin) >= watch
	}
	if code, questions, _ := health(); code != 0 || questions != 1 {
		t.Errorf("first successful check: exit %d after %d requests", code, questions)
	}
	switch code, questions, stayed := health(); {
	case code != 0:
		t.Errorf("next check: exit code %d, want 0", code)
	case questions < 2:
		t.Errorf("next check: got %d requests, want at least 2", questions)
	case !stayed:
		t.Error("next check: it did not keep watching")
	}
	readyUntil = 2
	if code, questions, _ := health(); code != 1 || questions != 3 {
		t.Errorf("node fenced during the watch: exit %d after %d requests", code, questions)
	}
	readyUntil = 1 << 20
	if code, questions, _ := health(); code != 0 || questions != 1 {
		t.Errorf("first successful check after a failure: exit %d after %d requests", code, questions)
	}
}

// TestHealthOfConsole verifies that the console's readiness is used in a container that runs only the console.
func TestHealthOfConsole(t *testing.T) {
	ready := true
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !ready || strings.TrimPrefix(r.URL.Path, "/ui") != "/readyz" {
			http.Error(w, "not here", http.StatusServiceUnavailable)
		}
	}))
	defer srv.Close()
	_, port, _ := strings.Cut(strings.TrimPrefix(srv.URL, "http://"), ":")
	closedServer := httptest.NewServer(nil)
	closedServer.Close()
	onlyMetrics := httptest.NewServer(http.NotFoundHandler())
	defer onlyMetrics.Close()
	for what, vars := range map[string]map[string]string{
		"as in Kafka UI": {"SERVER_PORT": port, "SERVER_SERVLET_CONTEXT_PATH": "/ui"},
		"by our key":     {"KAFKA_CONSOLE_LISTENER": "http://0.0.0.0:" + port + "/ui"},
	} {
		for _, name := range []string{"SERVER_PORT", "SERVER_SERVLET_CONTEXT_PATH", "KAFKA_CONSOLE_LISTENER"} {
			t.Setenv(name, vars[name])
		}
		vars["KAFKA_METRICS_LISTENER"] = closedServer.URL
		var stderr bytes.Buffer
		env := &process.Env{Stdout: &stderr, Stderr: &stderr, Getenv: func(name string) string { return vars[name] }}
		ready = true
		if code := runHealth(env, nil); code != 0 {
			t.Errorf("%s: %d %s", what, code, stderr.String())
		}
		ready = false
		if code := runHealth(env, nil); code != 1 {
			t.Errorf("%s, not ready: %d", what, code)
		}
		ready = true
		vars["KAFKA_METRICS_LISTENER"] = onlyMetrics.URL
		if code := runHealth(env, nil); code != 0 {
			t.Errorf("%s, with a metrics listener: %d %s", what, code, stderr.String())
		}
	}
}

func runHealth(env *process.Env, args []string) int {
	env.Interrupts = func() (<-chan os.Signal, func()) { return nil, func() {} }
	return native.Run(env, Command(env), args)
}
