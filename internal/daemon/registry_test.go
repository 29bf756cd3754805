package daemon

import (
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const anyRegistryPort = registryKey + "=http://127.0.0.1:0"

// callRegistry sends a request such as "GET /subjects" as user:password, which may be empty. The body is a schema.
func (r *running) callRegistry(login, request string) (status int, body string) {
	r.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	req := must(http.NewRequest(method, r.registryURL+path, strings.NewReader(`{"schema":"\"int\""}`)))(r.t)
	if user, password, ok := strings.Cut(login, ":"); ok {
		req.SetBasicAuth(user, password)
	}
	resp := must(http.DefaultClient.Do(req))(r.t)
	defer resp.Body.Close()
	return resp.StatusCode, string(must(io.ReadAll(resp.Body))(r.t))
}

func (r *running) expectRegistry(login, request string, status int, part string) {
	r.t.Helper()
	if got, body := r.callRegistry(login, request); got != status || !strings.Contains(body, part) {
		r.t.Errorf("%s as %q: got %d %s, want %d with %s", request, login, got, body, status, part)
	}
}

func TestRegistryListener(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, anyRegistryPort)
	n.expectRegistry("", "POST /subjects/s/versions", 200, `"id":1`)
	n.stop()
	n = start(t, dir, anyRegistryPort)
	n.expectRegistry("", "GET /subjects", 200, `["s"]`)
	n.stop()

	n = start(t, dir)
	mustEqual(t, n.registry == nil, true)
	n.stop()
	_, err := tryStart(t, dir, registryKey+"=localhost:8081")
	mustBeOneLine(t, err.Error(), "expected http[s]://host:port or none")
}

func TestRegistryIsOnByDefaultOnlyWithoutAConfigurationFile(t *testing.T) {
	mustEqual(t, must(Load(nil))(t).String(registryKey), "http://localhost:8081")
	file := filepath.Join(t.TempDir(), "server.properties")
	must(0, os.WriteFile(file, []byte("process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://:9092\n"), 0o600))(t)
	mustEqual(t, must(Load([]string{file}))(t).String(registryKey), "none")
}

func TestABusyRegistryPortIsAWarning(t *testing.T) {
	t.Parallel()
	busy := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer busy.Close()
	n := start(t, t.TempDir(), registryKey+"=http://"+busy.Addr().String())
	defer n.stop()
	mustEqual(t, strings.Contains(n.text.String(), "WARN The schema registry is not available to clients"), true)
}
