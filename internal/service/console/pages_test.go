package console

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// labStub is a lab with one broker.
type labStub struct{ done []string }

func (l *labStub) Brokers() []view.LabBroker {
	return []view.LabBroker{{ID: 1, State: view.LabRunning}}
}

func (l *labStub) Control(_ context.Context, _ int32, verb view.LabVerb) error {
	if verb == view.LabKill {
		return errors.New("broker 1 is stopped already")
	}
	l.done = append(l.done, string(verb))
	return nil
}

func (l *labStub) Demo() []view.DemoPart { return []view.DemoPart{{Name: "billing"}} }

func (l *labStub) ControlDemo(_ context.Context, name string, verb view.LabVerb) error {
	l.done = append(l.done, string(verb)+" "+name)
	return nil
}

func (l *labStub) Command(target string, verb view.LabVerb) string {
	return "brolga lab " + string(verb) + " " + target
}

func TestLab(t *testing.T) {
	stub := &labStub{}
	w := newTestEnv(t, func(o *Options) { o.Lab = stub })
	if lab := get[view.Lab](w, "GET", "/api/v1/lab", nil); len(lab.Brokers) != 1 {
		t.Errorf("lab %+v", lab)
	}
	if d := get[jsontype.Done](w, "POST", "/api/v1/lab/brokers/1?dryRun=true",
		view.LabAction{Action: view.LabStop}); d.Command != "brolga lab stop 1" || len(stub.done) != 0 {
		t.Errorf("dry run %+v", d)
	}
	get[jsontype.Done](w, "POST", "/api/v1/lab/brokers/1", view.LabAction{Action: view.LabStop})
	if len(stub.done) != 1 {
		t.Error("no action was performed")
	}
	w.rejected("POST", "/api/v1/lab/brokers/1", view.LabAction{Action: view.LabKill}, 409, "NOT_AVAILABLE")
	w.rejected("POST", "/api/v1/lab/brokers/1", view.LabAction{Action: "burn"}, 400, "INVALID_REQUEST")
	w.rejected("POST", "/api/v1/lab/brokers/7", view.LabAction{Action: view.LabStop}, 404, "NOT_FOUND")
	w.rejected("POST", "/api/v1/lab/demo/billing", view.LabAction{Action: view.LabKill}, 400, "INVALID_REQUEST")
	w.rejected("POST", "/api/v1/lab/demo/nobody", view.LabAction{Action: view.LabStop}, 404, "NOT_FOUND")
	get[jsontype.Done](w, "POST", "/api/v1/lab/demo/billing", view.LabAction{Action: view.LabStop})
	if len(stub.done) != 2 || stub.done[1] != "stop billing" {
		t.Errorf("the lab received the actions %v", stub.done)
	}
	none := newTestEnv(t)
	none.rejected("GET", "/api/v1/lab", nil, 404, "NOT_FOUND")
	if get[view.Meta](none, "GET", "/api/v1/meta", nil).Lab {
		t.Error("the console reports lab mode")
	}
}

func TestOverviewAndBrokers(t *testing.T) {
	w := newTestEnv(t)
	empty := get[view.Overview](w, "GET", "overview", nil)
	if !empty.FirstRun {
		t.Error("an empty cluster is not reported as a first run")
	}
	if empty.Verdict.Status != history.LevelGood {
		t.Errorf("status is %v, want %v", empty.Verdict.Status, history.LevelGood)
	}
	if !strings.Contains(empty.Verdict.Sentence, "3 brokers") {
		t.Errorf("verdict %q does not mention 3 brokers", empty.Verdict.Sentence)
	}
	w.topic("t", 6)
	w.fill("t", 6, 60, func(int) string { return "x" })
	list := get[view.BrokerList](w, "GET", "brokers", nil)
	leaders := 0
	for _, b := range list.Brokers {
		leaders += b.Leaders
		if want := float64(b.Leaders) / 6; b.LeaderShare != want {
			t.Errorf("broker %d has the leader share %v, want %v", b.ID, b.LeaderShare, want)
		}
		if b.Replicas != 6 || !b.Online {
			t.Errorf("broker %+v", b)
		}
	}
	if leaders != 6 {
		t.Errorf("%d leaders", leaders)
	}
	id := text(list.Brokers[0].ID)
	get[view.Broker](w, "GET", "brokers/"+id, nil)
	if p := get[view.BrokerPartitions](w, "GET", "brokers/"+id+"/partitions?q=T&role=leader", nil); p.Matched != list.Brokers[0].Leaders {
		t.Errorf("leaders %+v", p)
	}
	get[manage.ConfigList](w, "GET", "brokers/"+id+"/configs", nil)
	w.rejected("GET", "brokers/77", nil, 404, "NOT_FOUND")
	w.rejected("GET", "brokers/x", nil, 404, "NOT_FOUND")
	connect := get[view.Connect](w, "GET", "connect", nil)
	if len(connect.Snippets) != 7 {
		t.Errorf("got %d snippets, want 7", len(connect.Snippets))
	} else if !strings.Contains(connect.Snippets[0].Text, connect.Bootstrap) {
		t.Errorf("the first snippet lacks %q: %s", connect.Bootstrap, connect.Snippets[0].Text)
	}
	if len(connect.Advertised) != 3 {
		t.Errorf("got %d advertised addresses, want 3", len(connect.Advertised))
	}
	for _, s := range connect.Snippets {
		if strings.Contains(s.Text, "BOOTSTRAP") || !strings.Contains(s.Text, ":") {
			t.Errorf("snippet %s", s.Text)
		}
	}
	get[view.Reassignments](w, "GET", "reassignments", nil)
	plan := get[view.Plan](w, "POST", "reassignments/plan", view.PlanQuery{Topics: []string{"t"}, ReplicationFactor: 1})
	if len(plan.Partitions) != 6 || !strings.Contains(plan.JSON, `"version":1`) {
		t.Errorf("plan %+v", plan)
	}
	if even := get[view.Plan](w, "POST", "reassignments/plan", view.PlanQuery{Topics: []string{"t"}}); even.MovedBytes != 0 ||
		slices.ContainsFunc(even.Partitions, func(m view.PlannedMove) bool { return len(without(m.After, m.Before)) > 0 }) {
		t.Errorf("plan for an evenly spread topic %+v", even)
	}
	if other := get[view.Balancing](w, "GET", "balancing", nil); other.Unsupported == "" {
		t.Errorf("balancing without a balancer %+v", other)
	}
	w.rejected("POST", "reassignments/plan", view.PlanQuery{Topics: []string{"t"}, ReplicationFactor: 9}, 400, "INVALID_REQUEST")
	move := view.Reassign{Partitions: []view.NewReplicas{{Topic: "t", Partition: 0, Replicas: plan.Partitions[0].After}}}
	dry := get[view.Reassigned](w, "POST", "reassignments?dryRun=true", move)
	if !strings.Contains(dry.Command, "kafka-reassign-partitions") {
		t.Errorf("command %s", dry.Command)
	}
	move.Partitions[0].Replicas = []int32{99}
	w.rejected("POST", "reassignments", move, 400, "INVALID_REQUEST")
}

func TestAddedClustersSurviveRestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "deep", "clusters.json")
	w := newTestEnv(t, func(o *Options) { o.StateFile = file })
	in := view.NewCluster{Name: "Other one", BootstrapServers: w.fake.ListenAddrs()[:1]}
	if d := get[jsontype.Done](w, "POST", "/api/v1/clusters?dryRun=true", in); !strings.Contains(d.Message, "3 brokers") {
		t.Errorf("tried: %+v", d)
	}
	get[jsontype.Done](w, "POST", "/api/v1/clusters", in)
	w.rejected("POST", "/api/v1/clusters", in, 409, "INVALID_REQUEST")
	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file: %v %v", info, err)
	}
	again := newTestEnv(t, func(o *Options) { o.StateFile = file })
	list := get[view.ClusterList](again, "GET", "/api/v1/clusters", nil).Clusters
	if len(list) != 2 {
		t.Fatalf("kept the clusters %+v, want 2", list)
	}
	if list[1].ID != "other-one" {
		t.Fatalf("the added cluster's ID is %q, want other-one", list[1].ID)
	}
	if list[1].Source != sampler.SourceAdded {
		t.Fatalf("the added cluster's source is %v, want %v", list[1].Source, sampler.SourceAdded)
	}
	get[view.TopicPage](again, "GET", "/api/v1/clusters/other-one/topics", nil)
	again.rejected("DELETE", "/api/v1/clusters/fake", nil, 403, "FORBIDDEN")
	get[jsontype.Done](again, "DELETE", "/api/v1/clusters/other-one", nil)
	again.rejected("GET", "/api/v1/clusters/other-one/topics", nil, 404, "NOT_FOUND")
	if b, err := os.ReadFile(file); err != nil || strings.Contains(string(b), "Other") {
		t.Errorf("the file still has %s (%v)", b, err)
	}
	if err := os.WriteFile(file, []byte(`{"version":9}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := New(Options{StateFile: file, Log: w.log.logger()}); err == nil || !strings.Contains(err.Error(), "version 9") {
		t.Errorf("file with a newer version: %v", err)
	}
}

func TestOfflineCluster(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	l.Close()
	w := newTestEnv(t, func(o *Options) {
		o.Clusters = append(o.Clusters, ClusterOptions{Name: "down", Bootstrap: []string{address}})
	})
	p := w.rejected("GET", "/api/v1/clusters/down/overview", nil, 502, "CLUSTER_OFFLINE")
	if !strings.Contains(p.Message, "refused") || p.Hint == "" {
		t.Errorf("problem %+v", p)
	}
	waittest.Until(t, "the list says so", func() bool {
		return get[view.ClusterList](w, "GET", "/api/v1/clusters", nil).Clusters[1].Status == sampler.StatusOffline
	})
}

func TestEnvironment(t *testing.T) {
	got, err := environmentClusters([]string{"KAFKA_CLUSTERS_1_BOOTSTRAP_SERVERS=b:2,c:3", "KAFKA_CLUSTERS_0_NAME=local",
		"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=a:1",
		"KAFKA_CLUSTERS_0_READONLY=true", "KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL=SSL", "KAFKA_BROKER_ID=1",
		"KAFKA_CLUSTERS_0_METRICS_PORT=1"})
	if err != nil || len(got) != 2 {
		t.Fatal(got, err)
	}
	first := got[0]
	if first.Name != "local" {
		t.Errorf("first cluster: name is %q, want local", first.Name)
	}
	if first.Bootstrap[0] != "a:1" {
		t.Errorf("first cluster: bootstrap servers are %q, want a:1 first", first.Bootstrap)
	}
	if !first.ReadOnly {
		t.Error("first cluster: not read-only")
	}
	if protocol := first.Properties["security.protocol"]; protocol != "SSL" {
		t.Errorf("first cluster: security.protocol is %q, want SSL", protocol)
	}
	if b := got[1]; b.Name != "b:2" || len(b.Bootstrap) != 2 {
		t.Errorf("second %+v", b)
	}
	if _, err := environmentClusters([]string{"KAFKA_CLUSTERS_0_NAME=x"}); err == nil {
		t.Error("a cluster without an address is accepted")
	}
}

// TestBasePath verifies that the console can be served under a configured base path or a proxy's path prefix.
func TestBasePath(t *testing.T) {
	pages := t.TempDir()
	if err := os.WriteFile(filepath.Join(pages, "index.html"), []byte("<html><head></head>"), 0o600); err != nil {
		t.Fatal(err)
	}
	w := newTestEnv(t, func(o *Options) { o.BasePath, o.UIDir = "/kafka/", pages })
	status, h, _ := w.raw("GET", "/", "")
	if status != http.StatusFound || h.Get("Location") != "/kafka/" {
		t.Errorf("/: %d %s", status, h.Get("Location"))
	}
	for _, path := range []string{"/kafka/", "/kafka/clusters/x/topics", "/topics"} {
		if _, _, text := w.raw("GET", path, ""); !strings.Contains(text, `<head><base href="/kafka/">`) {
			t.Errorf("%s: %s", path, text)
		}
	}
	for _, path := range []string{"/kafka/api/v1/meta", "/api/v1/meta", "/kafka/actuator/health", "/actuator/health"} {
		if status, _, text := w.raw("GET", path, ""); status != 200 || !strings.HasPrefix(text, "{") {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
	w.extra = http.Header{"X-Forwarded-Prefix": {"/other/place"}}
	if _, _, text := w.raw("GET", "/kafka/", ""); !strings.Contains(text, `<base href="/other/place/">`) {
		t.Errorf("behind a proxy: %s", text)
	}
	w.extra = http.Header{"X-Forwarded-Prefix": {`/"><script>`}}
	if _, _, text := w.raw("GET", "/kafka/", ""); strings.Contains(text, "script") {
		t.Errorf("a request header was injected into the page: %s", text)
	}
}
