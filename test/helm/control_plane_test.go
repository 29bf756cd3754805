//go:build integration

package helm

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/harness"
)

const (
	chart = "deploy/helm/brolga"
	tools = "bin/tools/helm/bin"
)

func TestMain(m *testing.M) {
	if err := os.Chdir(filepath.Join("..", "..")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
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

// controlPlane is etcd and kube-apiserver, with one namespace for the release, which is named brolga.
type controlPlane struct {
	*testing.T
	dir, address, token, namespace string
	http                           *http.Client
}

func startControlPlane(t *testing.T) *controlPlane {
	t.Helper()
	c := &controlPlane{T: t, dir: t.TempDir(), token: rand.Text(), namespace: "test-" + strings.ToLower(rand.Text()[:6])}
	c.address = fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	c.http = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}, Timeout: waittest.Timeout}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	c.check(err)
	der, err := x509.MarshalECPrivateKey(key)
	c.check(err)
	keyFile := c.write("accounts.key", string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))
	c.write("kubeconfig", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"clusters": [{"name": "test", "cluster": {"server": "https://%s", "insecure-skip-tls-verify": true}}],
		"users": [{"name": "test", "user": {"token": %q}}],
		"contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": %q}}]}`, c.address, c.token, c.namespace))

	etcd := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	c.start("etcd", "--data-dir", c.file("etcd"), "--listen-client-urls", etcd, "--advertise-client-urls", etcd,
		"--listen-peer-urls", fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t)), "--unsafe-no-fsync")
	_, port, _ := strings.Cut(c.address, ":")
	c.start("kube-apiserver", "--etcd-servers", etcd, "--bind-address", "127.0.0.1", "--secure-port", port,
		"--advertise-address", "192.0.2.1", "--endpoint-reconciler-type", "none", "--service-cluster-ip-range", "10.96.0.0/24",
		"--cert-dir", c.dir, "--authorization-mode", "RBAC",
		"--token-auth-file", c.write("tokens.csv", c.token+",admin,admin,system:masters\n"),
		"--service-account-issuer", "https://kubernetes.default.svc",
		"--service-account-key-file", keyFile, "--service-account-signing-key-file", keyFile)
	waittest.EventuallyEvery(t, pollInterval, func() error { return c.call("GET", "/readyz", nil, nil) })
	labels := object{"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}
	c.check(c.call("POST", "/api/v1/namespaces", object{"metadata": object{"name": c.namespace, "labels": labels}}, nil))
	return c
}

// startControllers starts the controllers that turn the chart's objects into pods.
func (c *controlPlane) startControllers() {
	c.start("kube-controller-manager", "--kubeconfig", c.file("kubeconfig"), "--secure-port", "0", "--leader-elect=false",
		"--root-ca-file", c.file("apiserver.crt"), "--controllers",
		"statefulset,deployment,replicaset,endpointslice,job,serviceaccount,root-ca-cert-publisher,garbagecollector,pvc-protection,disruption")
	waittest.EventuallyEvery(c.T, pollInterval, func() error { return c.call("GET", c.path("serviceaccounts/default"), nil, nil) })
}

// pollInterval is long because most checks start kubectl or docker.
const pollInterval = 300 * time.Millisecond

// start runs a server until the test ends.
func (c *controlPlane) start(name string, args ...string) {
	log := c.file(name + ".log")
	server, err := proctest.StartLogged(exec.Command(tool(c.T, name), args...), log)
	c.check(err)
	c.Cleanup(func() {
		server.Kill()
		if server.ExitState().Exited() {
			text, _ := os.ReadFile(log)
			c.Errorf("%s exited: %s", name, tail(string(text), 10))
		}
	})
}

func tail(text string, n int) string {
	lines := strings.SplitAfter(text, "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "")
}

func (c *controlPlane) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *controlPlane) file(name string) string { return filepath.Join(c.dir, name) }

func (c *controlPlane) write(name, text string) string {
	c.check(os.WriteFile(c.file(name), []byte(text), 0o600))
	return c.file(name)
}

// object is a JSON object.
type object = map[string]any

// path returns the API path of a core resource in the release's namespace.
func (c *controlPlane) path(resource string) string {
	return "/api/v1/namespaces/" + c.namespace + "/" + resource
}

// call sends a request to the API server. A PATCH is a JSON merge patch.
func (c *controlPlane) call(method, path string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		json.NewEncoder(&body).Encode(in)
	}
	req, _ := http.NewRequest(method, "https://"+c.address+path, &body)
	req.Header.Set("Authorization", "Bearer "+c.token)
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
func (c *controlPlane) secret(name string) map[string][]byte {
	c.Helper()
	var s struct{ Data map[string][]byte }
	c.check(c.call("GET", c.path("secrets/"+name), nil, &s))
	return s.Data
}

func (c *controlPlane) tryKubectl(stdin string, args ...string) (string, error) {
	return run(stdin, append([]string{tool(c.T, "kubectl"), "--kubeconfig", c.file("kubeconfig"), "--cache-dir", c.file("cache")}, args...)...)
}

func (c *controlPlane) kubectl(args ...string) string {
	c.Helper()
	out, err := c.tryKubectl("", args...)
	c.check(err)
	return out
}

func (c *controlPlane) tryHelm(args ...string) (string, error) {
	helm := []string{"env", "KUBECACHEDIR=" + c.file("cache"), "KUBECONFIG=" + c.file("kubeconfig"), tool(c.T, "helm")}
	return run("", append(helm, args...)...)
}

func (c *controlPlane) helm(args ...string) string {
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
