//go:build integration

package helm

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

const (
	chart = "deploy/helm/brolga"
	tools = "bin/tools/helm/bin"
)

func TestMain(m *testing.M) {
	if err := os.Chdir(filepath.Join("..", "..", "..")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	// Nothing in the user's environment may direct a command to another cluster or namespace.
	os.Setenv("KUBECONFIG", os.DevNull)
	os.Setenv("KUBERC", "off")
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "HELM_") || strings.HasPrefix(name, "KUBERNETES_") {
			os.Unsetenv(name)
		}
	}
	proctest.Main(m)
}

// tool returns the path of a program from scripts/deps.sh. HELM selects another release of Helm.
func tool(t *testing.T, name string) string {
	t.Helper()
	if path := os.Getenv("HELM"); path != "" && name == "helm" {
		return path
	}
	path := filepath.Join(tools, name)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%s is not installed; run make deps DEPS=helm", name)
	}
	return path
}

// run runs a command and returns its standard output. The error includes all output.
func run(stdin string, words ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	c := exec.Command(words[0], words[1:]...)
	c.Stdin, c.Stdout, c.Stderr = strings.NewReader(stdin), &stdout, &stderr
	if err := c.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s: %w: %s%s", strings.Join(words[:min(len(words), 8)], " "), err, &stdout, &stderr)
	}
	if strings.Contains(stderr.String(), "PodSecurity") { // a violation in a pod template is only a warning
		return stdout.String(), fmt.Errorf("%s", &stderr)
	}
	return stdout.String(), nil
}

// namespace is a test's namespace in the cluster. The release in it is named brolga.
type namespace struct {
	*testing.T
	dir, name string
	http      *http.Client // for apiURL
}

const (
	// apiURL is the API server behind kubectl proxy, which is far cheaper to poll than kubectl.
	apiURL       = "http://localhost"
	pollInterval = 500 * time.Millisecond
)

// required returns a variable that scripts/kubernetes.sh sets.
func required(t *testing.T, variable string) string {
	t.Helper()
	value := os.Getenv(variable)
	if value == "" {
		t.Fatalf("%s is not set; run make release-check PART=helm, or see Kubernetes in test/README.md", variable)
	}
	return value
}

func newNamespace(t *testing.T) *namespace {
	t.Helper()
	c := &namespace{T: t, dir: t.TempDir(), name: "test-" + strings.ToLower(rand.Text()[:6])}
	cluster := required(t, "BROLGA_TEST_KUBECONFIG")
	config, err := run("", tool(t, "kubectl"), "--kubeconfig", cluster, "config", "view", "--minify", "--flatten")
	c.check(err)
	c.write("kubeconfig", config)
	c.kubectl("config", "set-context", "--current", "--namespace", c.name)
	c.startProxy()
	labels := object{"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}
	c.check(c.call("POST", "/api/v1/namespaces", object{"metadata": object{"name": c.name, "labels": labels}}, nil))
	t.Cleanup(func() {
		c.helm("uninstall", "brolga", "--ignore-not-found") // a release can have objects outside its namespace
		c.check(c.call("DELETE", "/api/v1/namespaces/"+c.name, nil, nil))
	})
	return c
}

func (c *namespace) startProxy() {
	dir, err := os.MkdirTemp("", "") //nolint:usetesting // the test's directory can be too long for a socket
	c.check(err)
	c.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "api")
	command := exec.Command(tool(c.T, "kubectl"), "--kubeconfig", c.file("kubeconfig"), "proxy", "--unix-socket", socket)
	proxy, err := proctest.StartLogged(command, c.file("proxy.log"))
	c.check(err)
	c.Cleanup(func() { proxy.Kill() })
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	c.http = &http.Client{Transport: &http.Transport{DialContext: dial}, Timeout: waittest.Timeout}
	waittest.Eventually(c.T, func() error { return c.call("GET", "/readyz", nil, nil) })
}

// node is a Kubernetes node.
type node struct{ zone, address string }

// nodes returns the nodes that have a zone, by name.
func (c *namespace) nodes() map[string]node {
	c.Helper()
	const columns = `NAME:.metadata.name,ZONE:.metadata.labels.topology\.kubernetes\.io/zone,IP:.status.addresses[0].address`
	out := c.kubectl("get", "nodes", "--selector", "topology.kubernetes.io/zone", "--no-headers", "--output", "custom-columns="+columns)
	nodes := map[string]node{}
	for line := range strings.Lines(out) {
		fields := strings.Fields(line)
		nodes[fields[0]] = node{zone: fields[1], address: fields[2]}
	}
	if len(nodes) < 3 {
		c.Fatalf("the tests need three nodes with the label topology.kubernetes.io/zone, but found %v", nodes)
	}
	return nodes
}

func (c *namespace) fqdn(service string) string { return service + "." + c.name + ".svc.cluster.local" }

// dial connects as a pod in the namespace would. It waits for a Service, because kube-proxy learns of a ready pod after the test does.
func (c *namespace) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	host, port, _ := net.SplitHostPort(address)
	if !strings.Contains(host, ".") {
		host = c.fqdn(host)
	}
	connect := func() error {
		conn, err = (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, network, net.JoinHostPort(host, port))
		return err
	}
	if connect() != nil && !strings.Contains(host, ".brolga-headless.") {
		err = waittest.Poll(ctx, waittest.Timeout, pollInterval, connect)
	}
	return conn, err
}

// apply creates or updates the objects in a manifest.
func (c *namespace) apply(manifest string) {
	c.Helper()
	_, err := c.tryKubectl(manifest, "apply", "--filename", "-")
	c.check(err)
}

func (c *namespace) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *namespace) file(name string) string { return filepath.Join(c.dir, name) }

func (c *namespace) write(name, text string) string {
	c.check(os.WriteFile(c.file(name), []byte(text), 0o600))
	return c.file(name)
}

// object is a JSON object.
type object = map[string]any

// path returns the API path of a core resource in the release's namespace.
func (c *namespace) path(resource string) string {
	return "/api/v1/namespaces/" + c.name + "/" + resource
}

// call sends a request to the API server. A PATCH is a JSON merge patch.
func (c *namespace) call(method, path string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		json.NewEncoder(&body).Encode(in)
	}
	req, _ := http.NewRequest(method, apiURL+path, &body)
	req.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return err
	case resp.StatusCode >= 300:
		return fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, text)
	case out != nil:
		return json.Unmarshal(text, out)
	}
	return nil
}

// secret returns the data of a Secret.
func (c *namespace) secret(name string) map[string][]byte {
	c.Helper()
	var s struct{ Data map[string][]byte }
	c.check(c.call("GET", c.path("secrets/"+name), nil, &s))
	return s.Data
}

func (c *namespace) tryKubectl(stdin string, args ...string) (string, error) {
	return run(stdin, append([]string{tool(c.T, "kubectl"), "--kubeconfig", c.file("kubeconfig"), "--cache-dir", c.file("cache")}, args...)...)
}

func (c *namespace) kubectl(args ...string) string {
	c.Helper()
	out, err := c.tryKubectl("", args...)
	c.check(err)
	return out
}

func (c *namespace) tryHelm(args ...string) (string, error) {
	helm := []string{"env", "KUBECACHEDIR=" + c.file("cache"), "KUBECONFIG=" + c.file("kubeconfig"), tool(c.T, "helm")}
	return run("", append(helm, args...)...)
}

func (c *namespace) helm(args ...string) string {
	c.Helper()
	out, err := c.tryHelm(args...)
	c.check(err)
	return out
}

// upgrade returns the arguments that change some values of the release.
func upgrade(values ...string) []string {
	return []string{"upgrade", "brolga", chart, "--reuse-values", "--set", strings.Join(values, ",")}
}

// wantError fails the test unless err contains text.
func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v, want %q", err, text)
	}
}
