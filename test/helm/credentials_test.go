//go:build integration

package helm

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/harness"
)

// TestCredentialRotation executes the documented rotation of both passwords and of the authority while an application produces.
func TestCredentialRotation(t *testing.T) {
	text, err := os.ReadFile("docs/operate/credentials.md")
	_, section, _ := strings.Cut(string(text), "\n## Kubernetes\n")
	blocks := regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(section, -1)
	if len(blocks) != 4 {
		t.Fatalf("found %d blocks of commands: %v", len(blocks), err)
	}
	r := newRelease(t, "--set", "topics[0].name=orders,topics[0].partitions=6,users[0].name=shop,auth.superUsers={shop}")
	r.install()
	r.connectGenerated()
	r.awaitRollout()
	r.awaitProvisioning()
	oldAdmin, oldNode, oldRoots := r.password, string(r.secret("brolga-auth")["node-password"]), r.roots
	shop := string(r.secret("brolga-user-shop")["password"])
	r.admin = kadm.NewClient(r.client("shop", shop))
	var committed kadm.Offsets
	committed.AddOffset("orders", 0, 1, -1)
	r.check(r.admin.CommitAllOffsets(t.Context(), "readers", committed))
	r.locked(func() {
		r.beforeEnd = func(pod string) {
			if !regexp.MustCompile(`^brolga-\d$`).MatchString(pod) {
				return
			}
			if err := r.inSync(); err != nil {
				t.Errorf("%s is stopped while the cluster is degraded: %v", pod, err)
			}
		}
	})
	verify := r.loadAs("shop", shop)

	_, err = r.tryExec("brolga-0", slices.Concat([]string{"brolga", "user", "set-password", "admin", "--password-file", "/etc/hostname"},
		asAdmin)...)
	wantError(t, err, "in the Helm release's Secret")
	_, err = r.tryHelm(upgrade("auth.existingSecret=other,auth.nodeUsers={node2}")...)
	wantError(t, err, "the nodes would reject each other")

	r.shell(blocks[0][1] + blocks[1][1])
	secret := r.secret("brolga-auth-2")
	newAdmin := strings.TrimSpace(string(secret["admin-password"]))
	r.wantLogin(true, "admin", newAdmin, 9092)
	r.wantLogin(false, "admin", oldAdmin, 9092)
	r.wantLogin(true, "node2", strings.TrimSpace(string(secret["node2-password"])), 9093)
	r.wantLogin(false, "node", oldNode, 9093)

	r.shell(blocks[0][1] + blocks[2][1])
	r.trustConfigMap()
	authority, _, _ := strings.Cut(blocks[2][1], "\n\n")
	r.shell(blocks[0][1] + authority + "\n" + blocks[3][1])
	if n := r.trustConfigMap(); n != 1 {
		t.Errorf("the ConfigMap has %d authorities", n)
	}
	r.locked(func() { r.beforeEnd = nil })
	r.awaitRollout()
	r.wantLogin(true, "admin", newAdmin, 9092)
	conn, err := r.dial(t.Context(), "tcp", "brolga:9092")
	r.check(err)
	defer conn.Close()
	wantError(t, tls.Client(conn, &tls.Config{RootCAs: oldRoots, ServerName: "brolga"}).HandshakeContext(t.Context()), "unknown authority")
	r.check(r.post("https://"+r.fqdn("brolga-console")+":8080/api/v1/login", object{"user": "admin", "password": newAdmin}))
	verify()
	// The earlier client still has connections to pods that have stopped, and franz-go does not retry FindCoordinator on those.
	offsets, err := kadm.NewClient(r.client("shop", shop)).FetchOffsets(t.Context(), "readers")
	if o, _ := offsets.Lookup("orders", 0); err != nil || o.At != 1 {
		t.Errorf("the group's offset is %d: %v", o.At, err)
	}
}

// shell runs commands in the test's directory.
func (r *release) shell(commands string) {
	r.Helper()
	root, err := os.Getwd()
	r.check(err)
	prelude := fmt.Sprintf("set -eo pipefail\ncd %q\nln -sfn %q deploy\n", r.dir, filepath.Join(root, "deploy"))
	path := strings.Join([]string{filepath.Join(root, tools), filepath.Dir(harness.Binary(r.T)), os.Getenv("PATH")}, ":")
	_, err = run("", "env", "KUBECACHEDIR="+r.file("cache"), "KUBECONFIG="+r.file("kubeconfig"), "PATH="+path, "bash", "-c", prelude+commands)
	r.check(err)
}

// trustConfigMap makes all clients trust the authorities in the ConfigMap, and returns their number.
func (r *release) trustConfigMap() int {
	text := r.kubectl("get", "configmap", "brolga-ca", "--output", `jsonpath={.data.ca\.crt}`)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(text))
	r.locked(func() { r.roots = roots })
	return strings.Count(text, "BEGIN CERTIFICATE")
}

// wantLogin checks that every node accepts a login on a port, or that every node rejects it.
func (r *release) wantLogin(accepted bool, user, password string, port int) {
	r.Helper()
	for i := range 3 {
		seed := kgo.SeedBrokers(fmt.Sprintf("%s:%d", r.fqdn(fmt.Sprintf("brolga-%d.brolga-headless", i)), port))
		waittest.EventuallyEvery(r.T, pollInterval, func() error {
			_, err := r.client(user, password, seed).SeedBrokers()[0].Request(r.Context(), kmsg.NewPtrDescribeQuorumRequest())
			if accepted && err == nil || !accepted && errors.Is(err, kerr.SaslAuthenticationFailed) {
				return nil
			}
			return fmt.Errorf("brolga-%d: login of %s: %v, want accepted=%v", i, user, err, accepted)
		})
	}
}
