//go:build integration

package cluster

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// nodeLogin returns the setting with which nodes log in to controllers.
func nodeLogin(password string) string {
	return "listener.name.controller.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required " +
		`username="node" password="` + password + `";`
}

// securedControllers returns nodes whose controller listener needs TLS and a login. Each has its key in node.pem in its directory.
func securedControllers(t *testing.T, nodes int, ca *authtest.Authority) *fleet.Fleet {
	trust := filepath.Join(t.TempDir(), "trust.pem")
	ca.Trust(trust)
	f := fleet.New(t, nodes, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_SSL", nodeLogin("right"),
		"console.allow.anonymous=true", "sasl.mechanism.controller.protocol=SCRAM-SHA-512", "sasl.enabled.mechanisms=SCRAM-SHA-512",
		"ssl.keystore.type=PEM", "ssl.truststore.type=PEM", "ssl.truststore.location="+trust)
	byName := strings.NewReplacer("@127.0.0.1", "@localhost") // every test certificate is valid for the address
	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=" + byName.Replace(n.Get("controller.quorum.voters")))
		ca.Store(filepath.Join(n.Dir, "node.pem"), "node", "localhost")
		n.Set("ssl.keystore.location=" + filepath.Join(n.Dir, "node.pem"))
	}
	return f
}

// wantOutput runs brolga, and checks its exit code and that its output contains each text. It returns the output.
// A negative code accepts any exit code.
func wantOutput(t *testing.T, code int, line string, texts ...string) string {
	t.Helper()
	r := harness.BrolgaTools().WithEnv("BROLGA_USER_PASSWORD=the-new-password").Run(t, "", "brolga", strings.Fields(line)...)
	output := r.Stdout + r.Stderr
	if code >= 0 && r.Code != code {
		t.Errorf("brolga %s: got exit code %d, want %d:\n%s", line, r.Code, code, output)
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("brolga %s: the output lacks %q:\n%s", line, text, output)
		}
	}
	return output
}

func TestUsersInTheConfigurationAreRecognized(t *testing.T) {
	t.Parallel()
	f := securedControllers(t, 1, authtest.NewAuthority(t))
	n := f.Nodes[0]
	n.Set("sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN",
		`listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="old";`)
	console := observe(t, n)
	f.Launch(t)
	at, file := " --bootstrap-server "+n.Address, filepath.Join(t.TempDir(), "users.yaml")
	const forNodes, forPlain = "move the nodes to a second user", "PLAIN password in the brokers' configuration"
	if err := os.WriteFile(file, []byte("users: [{name: node, passwordEnv: BROLGA_USER_PASSWORD}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"user set-password node", "user create node", "user delete node --yes", "apply --yes " + file} {
		wantOutput(t, 1, line+at, forNodes, "docs/operate/credentials.md")
	}
	wantOutput(t, 0, "user list"+at, "No user has SCRAM credentials")
	wantOutput(t, 1, "user set-password admin"+at, forPlain)
	wantOutput(t, 1, "user delete admin --yes --if-exists"+at, forPlain)
	wantOutput(t, 1, "user set-password other"+at, "use brolga user create")

	console.awaitOverview("Healthy")
	for user, want := range map[string]string{"node": "400 .*" + forNodes, "admin": "200 .*" + forPlain} {
		body := strings.NewReader(`{"name": "` + user + `", "mechanism": "SCRAM-SHA-512", "password": "new"}`)
		resp, err := http.Post(console.console+"/api/v1/clusters/brolga/users", "application/json", body)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if got := fmt.Sprint(resp.StatusCode, " ", string(text)); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("the console's response for %s is %s, want %s", user, got, want)
		}
	}
	waittest.Eventually(t, func() error {
		if !strings.Contains(wantOutput(t, 0, "user list"+at), "admin") {
			return errors.New("admin has no SCRAM credential")
		}
		return nil
	})
	wantOutput(t, 1, "user create admin"+at, "already exists", "set-password")
	wantOutput(t, 0, "user set-password admin"+at, forPlain)
	wantOutput(t, 0, "user delete admin --yes"+at, forPlain)
}

// TestRejectedNodeSaysWhy breaks one setting of a node, follows the advice, and checks the records.
func TestRejectedNodeSaysWhy(t *testing.T) {
	t.Parallel()
	for name, reason := range map[string]string{
		"password": "authentication failed", "password and empty disk": "authentication failed",
		"certificate name": "x509: certificate is valid for other",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ca := authtest.NewAuthority(t)
			f := securedControllers(t, 3, ca).Launch(t)
			produceOneRecord(t, f)
			n, rejecting := f.Nodes[2], f.Nodes[:2]
			n.Stop(t)
			if name == "certificate name" {
				rejecting = f.Nodes[2:]
				ca.Store(filepath.Join(n.Dir, "other.pem"), "node", "other.example.com")
				n.Set("ssl.keystore.location=" + filepath.Join(n.Dir, "other.pem"))
			} else {
				n.Set(nodeLogin("wrong"))
			}
			if name == "password and empty disk" {
				if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
					t.Fatal(err)
				}
			}
			n.Start(t)
			mustLog(t, n, "A login or a certificate was rejected")
			report := wantOutput(t, 1, "doctor "+n.Config(t), "do not accept each other")
			for _, text := range []string{n.Log(), report} {
				for _, other := range rejecting {
					if !regexp.MustCompile(strings.TrimPrefix(other.Controller, "127.0.0.1") + ": [^;]*" + reason).MatchString(text) {
						t.Errorf("want %s with %q in:\n%s", other.Controller, reason, text)
					}
				}
				if strings.Contains(text, "quorum recover") || strings.Contains(text, "Cannot bind") {
					t.Errorf("misleading advice:\n%s", text)
				}
			}
			n.Kill()
			if name == "password" {
				wantOutput(t, 1, "quorum recover --other-voters-stopped "+n.Config(t), "is running at", "Nothing was changed")
			}

			n.Set(nodeLogin("right"), "ssl.keystore.location="+filepath.Join(n.Dir, "node.pem"))
			n.Start(t)
			checkOneRecord(t, f)
		})
	}
}

// TestStoredNodePasswordIsExplained follows doctor's advice after kafka-configs has overridden the nodes' password.
func TestStoredNodePasswordIsExplained(t *testing.T) {
	t.Parallel()
	f := securedControllers(t, 1, authtest.NewAuthority(t)).Launch(t)
	n := f.Nodes[0]
	awaitAdvice := func(want bool) {
		waittest.Eventually(t, func() error {
			if report := wantOutput(t, -1, "doctor "+n.Config(t)); strings.Contains(report, "kafka-configs,") != want {
				return errors.New(report)
			}
			return nil
		})
	}
	at := " --bootstrap-server " + n.Address
	const store = "configs --alter --user node --add-config SCRAM-SHA-512="
	for _, remedy := range []string{store + "[password=right]", "user delete node --yes"} {
		wantOutput(t, 0, store+"[password=other]"+at, "Completed")
		awaitAdvice(true)
		wantOutput(t, 0, remedy+at, "node")
		awaitAdvice(false)
	}
}

// TestNodeThatRejectsTheLeaderSaysWhy skips a step of the rotation. The others accept the node, but it does not accept them.
func TestNodeThatRejectsTheLeaderSaysWhy(t *testing.T) {
	t.Parallel()
	f := securedControllers(t, 3, authtest.NewAuthority(t))
	for _, n := range f.Nodes {
		n.Set(strings.TrimSuffix(nodeLogin("right"), ";") + ` secondUsername="node2" secondPassword="new";`)
	}
	f.Launch(t)
	n := f.Nodes[2]
	n.Stop(t)
	n.Set(strings.Replace(nodeLogin("new"), `"node"`, `"node2"`, 1))
	n.Start(t)
	const advice = "Another controller knows a leader"
	mustLog(t, n, advice)
	wantOutput(t, -1, "doctor "+n.Config(t), advice)
}

// TestDoctorDoesNotTryToJoinApacheKafka checks a configuration before a migration. Kafka's controllers do not answer brolga's query.
func TestDoctorDoesNotTryToJoinApacheKafka(t *testing.T) {
	t.Parallel()
	n := fleet.New(t, 3).Nodes[0]
	log := filepath.Join(n.Dir, "data", "__cluster_metadata-0")
	if err := errors.Join(os.MkdirAll(log, 0o700), os.WriteFile(filepath.Join(log, "quorum-state"), []byte("{}"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if report := wantOutput(t, -1, "doctor "+n.Config(t), "Node 1"); strings.Contains(report, "no active controller") {
		t.Errorf("false finding:\n%s", report)
	}
}

func TestRejectedBrokerSaysWhy(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	f := securedControllers(t, 2, authtest.NewAuthority(t))
	controller, broker := f.Nodes[0], f.Nodes[1]
	for _, n := range f.Nodes {
		n.Set("controller.quorum.voters=1@" + controller.Controller)
	}
	broker.Set("process.roles=broker", "listeners=PLAINTEXT://"+broker.Address, nodeLogin("wrong"))
	f.Format(t, controller)
	controller.Start(t)
	f.AwaitBrokers(t, 1)
	want := controller.Controller + ": failed to connect to " + controller.Controller + ": authentication failed"
	broker.Start(t)
	mustExit(t, broker, want) // it cannot learn the cluster ID
	f.Format(t, broker)
	broker.Start(t)
	mustLog(t, broker, "This node has no active controller. A login or a certificate was rejected")
	wantOutput(t, 1, "doctor "+broker.Config(t), want)
}

func TestRecoveryIsNotSuggestedIfAControllerAnswers(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 4)
	for _, n := range f.Nodes[:2] {
		f.Format(t, n)
		n.Start(t)
	}
	n := f.Nodes[0]
	mustLog(t, n, "Start a majority of the controllers")
	report := wantOutput(t, -1, "doctor "+n.Config(t), f.Nodes[1].Controller+": answers", f.Nodes[2].Controller+": failed to connect")
	if strings.Contains(n.Log()+report, "quorum recover") {
		t.Errorf("recovery is suggested:\n%s%s", n.Log(), report)
	}
}

// TestRecoveryIsSuggestedIfNoControllerAnswers also follows the advice, and checks the records.
func TestRecoveryIsSuggestedIfNoControllerAnswers(t *testing.T) {
	t.Parallel()
	f := fleet.Start(t, 3)
	produceOneRecord(t, f)
	survivor := f.Nodes[0]
	for _, n := range f.Nodes[1:] {
		n.Kill()
		if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
			t.Fatal(err)
		}
	}
	const advice = "Only if a majority of the controllers have lost their disks permanently, stop all controllers and see " +
		"brolga quorum recover"
	waittest.Eventually(t, func() error {
		if !strings.Contains(survivor.Log(), advice) {
			return errors.New("node 1 has not reported the outage")
		}
		return nil
	})
	for _, text := range []string{advice, f.Nodes[1].Controller + ": failed to connect", f.Nodes[2].Controller + ": failed to connect"} {
		mustLog(t, survivor, text)
		wantOutput(t, -1, "doctor "+survivor.Config(t), text)
	}
	survivor.Stop(t)
	wantOutput(t, 0, "quorum recover --other-voters-stopped "+survivor.Config(t), "Recovered")
	for _, n := range f.Nodes {
		n.Start(t)
	}
	checkOneRecord(t, f)
}

func produceOneRecord(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	oneTopic(t, f, "t")
	if err := f.Client(t).ProduceSync(limit(t), &kgo.Record{Topic: "t", Value: []byte("before")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// checkOneRecord waits until all three nodes are in sync, and reads the record of produceOneRecord.
func checkOneRecord(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	f.AwaitBrokers(t, 3)
	leader := leaderOf(t, f, "t", 3)
	switch got := harness.AllRecords(t, leader.Address, "t"); {
	case len(got) != 1:
		t.Errorf("got the records %v, want one", got)
	case string(got[0].Value) != "before":
		t.Errorf(`the record is %q, want "before"`, got[0].Value)
	case got[0].Offset != 0:
		t.Errorf("the record is at offset %d, want 0", got[0].Offset)
	}
}

// TestAuthorityThatExpiresIsReported uses an authority that only the trust store of the controller listener has.
func TestAuthorityThatExpiresIsReported(t *testing.T) {
	t.Parallel()
	f := securedControllers(t, 1, authtest.NewAuthorityUntil(t, time.Now().Add(24*time.Hour)))
	o := observe(t, f.Nodes[0])
	f.Launch(t)
	o.await("1 TLS certificate expires soon", health.CertificateExpiring)
	o.awaitMetric(health.CertificateExpiring, 1)
	for _, target := range []string{"--bootstrap-server " + f.Bootstrap(), f.Nodes[0].Config(t)} {
		wantOutput(t, -1, "doctor "+target, "the authority for listener CONTROLLER", "Replace the certificate authority")
	}
}
