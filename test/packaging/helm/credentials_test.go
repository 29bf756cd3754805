//go:build integration

package helm

import (
	"crypto/tls"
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
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestCredentialRotation executes the documented rotation of the passwords and of the authority while an application produces.
func TestCredentialRotation(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("docs/operate/credentials.md")
	_, section, _ := strings.Cut(string(text), "\n## Kubernetes\n")
	blocks := regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(section, -1)
	if len(blocks) != 5 {
		t.Fatalf("found %d blocks of commands: %v", len(blocks), err)
	}
	r := newRelease(t, "--set", "topics[0].name=orders,topics[0].partitions=6,users[0].name=shop,auth.superUsers={shop}")
	r.install()
	r.connectGenerated()
	r.awaitRollout()
	r.awaitProvisioning()
	oldAdmin, oldNode, oldRoots := r.password, string(r.secret("brolga-auth")["node-password"]), r.roots.Load()
	shop := string(r.secret("brolga-user-shop")["password"])
	r.admin = kadm.NewClient(r.client("shop", shop))
	var committed kadm.Offsets
	committed.AddOffset("orders", 0, 1, -1)
	r.check(r.admin.CommitAllOffsets(t.Context(), "readers", committed))
	r.apply(fmt.Sprintf(application, r.pod("brolga-0").Spec.NodeName, required(t, "BROLGA_TEST_IMAGE")))
	r.awaitRollout()
	stopped := r.watchStops("shop", shop)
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
	r.restartApplication()
	authority, _, _ := strings.Cut(blocks[2][1], "\n\n")
	r.shell(blocks[0][1] + authority + "\n" + blocks[3][1])
	if n := r.trustConfigMap(); n != 1 {
		t.Errorf("the ConfigMap has %d authorities", n)
	}
	if names := stopped(); len(names) != 6*3 {
		t.Errorf("six rolling updates stopped %v", names)
	}
	r.awaitRollout()
	r.exec("deployment/shop", "sh", "-c", applicationLogin)
	r.check(r.helmTest())
	secrets := r.kubectl("get", "secrets", "--selector", "owner!=helm", "--output", "jsonpath={..metadata.name}")
	inUse := regexp.MustCompile(`^brolga-auth-2 brolga-ca-3 brolga-console-tls-\w+ brolga-user-brolga-console brolga-user-shop$`)
	if !inUse.MatchString(secrets) {
		t.Errorf("the rotations have left the Secrets %s", secrets)
	}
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

	t.Log("the application's password")
	r.shell(blocks[0][1] + blocks[4][1])
	r.wantLogin(false, "shop", shop, 9092)
	r.restartApplication()

	t.Log("a rollback does not restore retired credentials")
	for revision, reason := range map[string]string{
		"1": "brolga-auth has been deleted",
		"4": "brolga-ca has been deleted",
		"7": "brolga-user-shop has been changed",
	} {
		r.wantRejectedBy("check-secrets", reason, "rollback", "brolga", revision)
	}
	r.shell(regexp.MustCompile("kubectl delete .*").FindString(r.kubectl("logs", "job/brolga-check-secrets")))
	r.helm("upgrade", "brolga", chart, "--reuse-values")
	r.helm("rollback", "brolga", "8")
	r.restartApplication()
}

// application reads its credentials when it starts. It stays on one Kubernetes node, whose kubelet therefore keeps them in its cache.
const application = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      nodeName: %s
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: shop
          image: %s
          command: [sh, -c, "trap 'exit 0' TERM; cp /ca/ca.crt /tmp; sleep 1d & wait"]
          env: [{name: BROLGA_SASL_PASSWORD, valueFrom: {secretKeyRef: {name: brolga-user-shop, key: password}}}]
          resources: {requests: {cpu: 100m}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: ca, mountPath: /ca}]
      volumes: [{name: ca, configMap: {name: brolga-ca}}]
`

const applicationLogin = "brolga topic list --bootstrap-server brolga:9092 --tls-ca /tmp/ca.crt --sasl-user shop"

// restartApplication performs a rolling restart, after which the application must be able to log in.
func (r *release) restartApplication() {
	r.Helper()
	r.kubectl("rollout", "restart", "deployment/shop")
	r.awaitRollout()
	r.exec("deployment/shop", "sh", "-c", applicationLogin)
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
	r.trust([]byte(text))
	return strings.Count(text, "BEGIN CERTIFICATE")
}

// wantLogin checks that every node accepts a login on a port, or that every node rejects it.
func (r *release) wantLogin(accepted bool, user, password string, port int) {
	r.Helper()
	for i := range 3 {
		seed := kgo.SeedBrokers(fmt.Sprintf("%s:%d", r.fqdn(fmt.Sprintf("brolga-%d.brolga-headless", i)), port))
		waittest.EventuallyEvery(r.T, pollInterval, func() error {
			_, err := r.client(user, password, seed).SeedBrokers()[0].Request(r.Context(), kmsg.NewPtrDescribeQuorumRequest())
			if (accepted && err == nil) || (!accepted && errors.Is(err, kerr.SaslAuthenticationFailed)) {
				return nil
			}
			return fmt.Errorf("brolga-%d: login of %s: %v, want accepted=%v", i, user, err, accepted)
		})
	}
}
