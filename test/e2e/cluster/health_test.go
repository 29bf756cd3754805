//go:build integration

package cluster

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// These tests check that health findings appear in the console's API, `brolga doctor` and /metrics. Detection times and
// the remaining faults are tested with simulated time in test/fault/inprocess.

// observedNode is a node with a console and metrics.
type observedNode struct {
	t                *testing.T
	console, metrics string
	doctorArgs       []string
}

func observe(t *testing.T, n *fleet.Node, doctorArgs ...string) *observedNode {
	o := &observedNode{t, fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t)), fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t)),
		append([]string{"doctor", "--json", "--bootstrap-server", n.Address}, doctorArgs...)}
	n.Set("console.listener="+o.console, "metrics.listener="+o.metrics)
	return o
}

func httpGet(url string) ([]byte, error) {
	resp, err := http.Get(url)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// awaitOverview waits for a summary that starts with prefix.
func (o *observedNode) awaitOverview(prefix string) (v view.Overview) {
	o.t.Helper()
	start := time.Now()
	waittest.Eventually(o.t, func() error {
		body, err := httpGet(o.console + "/api/v1/clusters/brolga/overview")
		v = view.Overview{}
		if err == nil && (json.Unmarshal(body, &v) != nil || !strings.HasPrefix(v.Verdict.Sentence, prefix)) {
			err = fmt.Errorf("want %q, got %.1500s", prefix, body)
		}
		return err
	})
	o.t.Logf("after %v: %s", time.Since(start).Round(100*time.Millisecond), v.Verdict.Sentence)
	return v
}

// await waits for the console's summary, and checks that doctor reports the same findings first.
func (o *observedNode) await(prefix string, names ...health.Name) view.Overview {
	o.t.Helper()
	v, start := o.awaitOverview(prefix), time.Now()
	r := harness.BrolgaTools().Run(o.t, "", "brolga", o.doctorArgs...)
	o.t.Logf("doctor took %v", time.Since(start).Round(100*time.Millisecond))
	var report struct {
		Findings []struct {
			Name          health.Name
			Cause, Remedy string
		}
	}
	if err := json.Unmarshal([]byte(r.Stdout), &report); err != nil || strings.Contains(r.Stdout, "advertised.listeners") {
		o.t.Fatalf("doctor: %v\n%s%s", err, r.Stdout, r.Stderr)
	}
	var found []health.Name
	for _, f := range report.Findings {
		// Clients count as failing for a minute after an outage.
		if f.Name != "" && f.Name != health.ClientsFailing && f.Cause != "" && f.Remedy != "" {
			found = append(found, f.Name)
		}
	}
	if len(found) < len(names) || !slices.Equal(found[:len(names)], names) {
		o.t.Errorf("doctor found %v, want %v first\n%s", found, names, r.Stdout)
	}
	if len(names) == 0 && len(found) > 0 {
		o.t.Errorf("doctor found %v, want nothing\n%s", found, r.Stdout)
	}
	return v
}

func (o *observedNode) awaitMetric(name health.Name, value int) {
	o.t.Helper()
	want := fmt.Sprintf("brolga_health_finding{finding=%q,severity=%q} %d\n", name, name.Severity(), value)
	waittest.Eventually(o.t, func() error {
		body, err := httpGet(o.metrics + "/metrics?name[]=brolga_health_finding")
		if err == nil && !strings.Contains(string(body), want) {
			err = fmt.Errorf("want %sgot\n%s", want, body)
		}
		return err
	})
}

func TestHealthThroughOutage(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3)
	o := observe(t, f.Nodes[0])
	for _, n := range f.Nodes {
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	if _, err := f.Admin(t).CreateTopic(limit(t), 3, 3, nil, "t"); err != nil {
		t.Fatal(err)
	}
	o.await("Healthy: 3 brokers, 3 partitions")
	o.awaitMetric(health.NoQuorum, 0)

	f.Nodes[1].Freeze(t)
	f.Nodes[2].Kill()
	v := o.await("Brokers 2, 3 are down; no quorum", health.BrokerDown, health.NoQuorum)
	if v.Verdict.Status != history.LevelBad {
		t.Errorf("the status is %v, want %v", v.Verdict.Status, history.LevelBad)
	}
	if v.Verdict.StaleSince == nil {
		t.Error("the verdict is not marked as stale")
	}
	if v.Stale.Records == nil {
		t.Error("Stale.Records is not set")
	}
	if v.Controller != -1 {
		t.Errorf("the controller is %d, want -1", v.Controller)
	}
	for i, want := range []bool{true, false, false} {
		if v.Brokers[i].Online != want {
			t.Errorf("broker %d: online is %t, want %t", i+1, v.Brokers[i].Online, want)
		}
	}
	var topic manage.Topic
	if body, err := httpGet(o.console + "/api/v1/clusters/brolga/topics/t"); err != nil {
		t.Errorf("getting the topic: %v", err)
	} else if err := json.Unmarshal(body, &topic); err != nil {
		t.Errorf("decoding the topic %s: %v", body, err)
	} else if topic.StaleSince == nil {
		t.Errorf("the topic is not marked as stale: %s", body)
	} else if topic.In != -1 {
		t.Errorf("the topic's write rate is %v, want -1 for unknown", topic.In)
	}
	if body, err := httpGet(o.console + "/api/v1/clusters"); err != nil || !strings.Contains(string(body), `"status":"degraded"`) {
		t.Errorf("the cluster list does not show the outage: %s, %v", body, err)
	}
	o.awaitMetric(health.NoQuorum, 1)

	f.Nodes[1].Signal(syscall.SIGCONT)
	o.awaitMetric(health.BrokerDown, 1)
	f.Nodes[2].Start(t)
	o.await("Healthy: 3 brokers")
	o.awaitMetric(health.BrokerDown, 0)
}

func TestHealthOfExpiredCertificate(t *testing.T) {
	t.Parallel()
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	trust, properties := filepath.Join(dir, "trust.pem"), filepath.Join(dir, "client.properties")
	ca.Trust(trust)
	settings := "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=" + trust
	if err := os.WriteFile(properties, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	f := fleet.New(t, 1, authtest.TLSSettings(dir, "security.inter.broker.protocol=", "inter.broker.listener.name=SSL",
		"listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT")...)
	n := f.Nodes[0]
	n.Set("listeners=SSL://" + n.Address + ",CONTROLLER://" + n.Controller)
	o := observe(t, n, "--command-config", properties)
	f.Format(t, n)
	ca.NotAfter = time.Now().Add(20 * time.Second) // a node on a busy machine must start before then
	ca.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	n.Start(t)
	o.awaitOverview("1 TLS certificate expires soon") // the console connects while the certificate is valid
	o.await("1 TLS certificate has expired", health.ClusterUnreachable, health.CertificateExpired)
	o.awaitMetric(health.CertificateExpired, 1)

	ca.NotAfter = time.Time{}
	ca.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	o.await("Healthy")
	o.awaitMetric(health.CertificateExpired, 0)
}

func TestHealthOfFailedConnectorAndFullDisk(t *testing.T) {
	t.Parallel()
	var state atomic.Value
	state.Store("FAILED")
	connect := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"sink": {"status": {"connector": {"state": "RUNNING"}, "tasks": [{"id": 0, "state": %q}]}}}`, state.Load())
	}))
	defer connect.Close()
	f := fleet.New(t, 1, "console.connect.urls="+connect.URL)
	n := f.Nodes[0]
	o := observe(t, n, "--connect-url", connect.URL)
	f.Format(t, n)
	n.Start(t)
	o.await("Connector sink has failed.", health.ConnectorFailed)
	o.awaitMetric(health.ConnectorFailed, 1)
	state.Store("RUNNING")
	o.await("Healthy")
	o.awaitMetric(health.ConnectorFailed, 0)

	n.Stop(t)
	n.Set(fmt.Sprint("log.dir.reserve.bytes=", int64(1)<<60))
	n.Start(t)
	o.await("Disk full on broker 1.", health.DiskFull)
	o.awaitMetric(health.DiskFull, 1)
}

func TestConsoleAndDoctorRecommendTheSame(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 1)
	o := observe(t, f.Nodes[0])
	f.Format(t, f.Nodes[0])
	f.Nodes[0].Start(t)
	f.AwaitBrokers(t, 1)
	if _, err := f.Admin(t).CreateTopic(limit(t), 1, 1, map[string]*string{"unclean.leader.election.enable": new("true")}, "t"); err != nil {
		t.Fatal(err)
	}
	if v := o.await("Healthy: 1 broker, 1 partition"); v.Verdict.Status != history.LevelGood {
		t.Errorf("the status is %v despite only recommendations, want %v", v.Verdict.Status, history.LevelGood)
	}

	var page view.Recommendations
	body, err := httpGet(o.console + "/api/v1/clusters/brolga/recommendations")
	if err != nil || json.Unmarshal(body, &page) != nil {
		t.Fatalf("the console: %v\n%s", err, body)
	}
	var shown []string
	for _, r := range page.Recommendations {
		shown = append(shown, r.Code)
	}

	var report struct{ Findings []struct{ Check string } }
	doctor := harness.BrolgaTools().Run(t, "", "brolga", o.doctorArgs...)
	if err := json.Unmarshal([]byte(doctor.Stdout), &report); err != nil {
		t.Fatalf("doctor: %v\n%s%s", err, doctor.Stdout, doctor.Stderr)
	}
	var printed []string
	for _, r := range report.Findings {
		if r.Check != "" { // the others concern this machine
			printed = append(printed, r.Check)
		}
	}

	// In a container, only the console takes a mounted /tmp for a volume.
	isTemporary := func(name string) bool { return name == "temporary_directory" }
	shown, printed = slices.DeleteFunc(shown, isTemporary), slices.DeleteFunc(printed, isTemporary)
	if !slices.Equal(shown, printed) {
		t.Errorf("the console recommends %v, but doctor %v", shown, printed)
	}
	if !slices.Contains(shown, "unclean_election_on_topic") {
		t.Errorf("got %v, want unclean_election_on_topic among them", shown)
	}
}
