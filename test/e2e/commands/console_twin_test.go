//go:build integration

package commands

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// twin is one of two equal clusters, with a console, a schema registry, an object store and a fake Connect worker.
type twin struct {
	shell       // sets up and inspects the cluster
	user  shell // has no default address, so that an offered command must bring its own
	api   string
	admin *kadm.Client
	*fakeWorker
}

// in returns the twin for a subtest.
func (w twin) in(t *testing.T) *twin {
	w.shell.T, w.user.T = t, t
	return &w
}

type fakeWorker struct {
	mu        sync.Mutex
	toConnect []string // the changes that the worker has received
}

func startTwin(t *testing.T) *twin {
	w := &twin{fakeWorker: &fakeWorker{}}
	worker := httptest.NewServer(http.HandlerFunc(w.serveConnect))
	t.Cleanup(worker.Close)
	cmd := exec.Command(harness.Binary(t), "server", "--ephemeral", "--control", "--nodes", "2")
	for _, setting := range []string{authorizer, superUser, "console.allow.anonymous=true", "console.listener=http://127.0.0.1:0",
		"schema.registry.listener=http://127.0.0.1:0", "console.connect.urls=etl=" + worker.URL, "storage.url=file://" + t.TempDir(),
		"log.message.timestamp.after.max.ms=9000000000000"} {
		cmd.Args = append(cmd.Args, "--override", setting)
	}
	var log harness.Output
	cmd.Stderr = &log
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { in.Close(); cmd.Wait() })
	var ready struct{ BootstrapServers, ConsoleURL string }
	if line, _ := bufio.NewReader(out).ReadBytes('\n'); json.Unmarshal(line, &ready) != nil {
		t.Fatalf("the cluster did not start: %s", log.String())
	}
	ready.BootstrapServers, _, _ = strings.Cut(ready.BootstrapServers, ",")
	w.shell, w.user = newShell(t, ready.BootstrapServers), newShell(t, "127.0.0.1:1")
	w.user.env = append(w.user.env, "BROLGA_USER_PASSWORD=secret")
	w.admin = harness.Admin(t, ready.BootstrapServers)
	w.env = append(w.env, "B=--bootstrap-server="+ready.BootstrapServers)
	w.api = ready.ConsoleURL + "/api/v1"
	w.api += "/clusters/" + field(w.send("GET", "/meta", ""), "defaultCluster")
	return w
}

func (w *fakeWorker) serveConnect(response http.ResponseWriter, r *http.Request) {
	const config = `{"connector.class":"Db","name":"db","port":"1"}`
	body, _ := io.ReadAll(r.Body)
	switch {
	case r.URL.Path == "/connectors" && r.Method == http.MethodGet:
		io.WriteString(response, `{"db":{"info":{"config":`+config+`},"status":{"connector":{"state":"RUNNING"}}}}`)
	case r.URL.Path == "/connectors/db/config" && r.Method == http.MethodGet:
		io.WriteString(response, config)
	case r.URL.Path == "/connector-plugins/Db/config":
		io.WriteString(response, `[]`)
	case r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "/validate"):
		w.mu.Lock()
		defer w.mu.Unlock()
		w.toConnect = append(w.toConnect, fmt.Sprint(r.Method, r.URL, strings.TrimSpace(string(body))))
		fallthrough
	default:
		io.WriteString(response, `{}`)
	}
}

// send returns the response to a request. It retries a rejection, because the console sees the changes of commands with a delay.
func (w *twin) send(method, path, body string) (response string) {
	w.Helper()
	waittest.Eventually(w.T, func() error {
		req, _ := http.NewRequestWithContext(w.Context(), method, w.api+path, strings.NewReader(body))
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		b, _ := io.ReadAll(resp.Body)
		if response = string(b); resp.StatusCode != http.StatusOK || strings.HasPrefix(response, `{"error"`) {
			return fmt.Errorf("%s %s: %s", method, path, b)
		}
		return nil
	})
	return response
}

// fields returns the nonempty strings and numbers with a name, at any depth of a sequence of JSON documents.
func fields(documents, name string) (found []string) {
	in := json.NewDecoder(strings.NewReader(documents))
	in.UseNumber()
	var previous json.Token
	for token, err := in.Token(); err == nil; token, err = in.Token() {
		if _, isDelimiter := token.(json.Delim); previous == name && !isDelimiter && token != "" && token != nil {
			found = append(found, fmt.Sprint(token))
		}
		previous = token
	}
	return found
}

func field(documents, name string) string { return append(fields(documents, name), "")[0] }

// inspect runs a script that prints a part of the cluster's state. A failure is part of that state.
func (w *twin) inspect(script string) string {
	out, _ := w.command(script).CombinedOutput()
	w.mu.Lock()
	defer w.mu.Unlock()
	lines := strings.Split(string(out), "\n")
	if strings.Contains(script, "consume") { // the order is defined only within a partition, and the offsets show it
		slices.Sort(lines)
	}
	return strings.Join(append(lines, w.toConnect...), "\n")
}
