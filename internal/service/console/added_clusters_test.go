package console

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const clustersPath = "/api/v1/clusters"

func startFake(t *testing.T, opts ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	fake, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	return fake
}

// startWithUsers starts a cluster with ACLs, the super user root, and bob, who has no permissions.
func startWithUsers(t *testing.T) *kfake.Cluster {
	t.Helper()
	return startFake(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.Superuser("PLAIN", "root", "pw"), kfake.User("PLAIN", "bob", "pw"))
}

// connectedAs returns a configured cluster that is named after the user whose password the console has.
func connectedAs(fake *kfake.Cluster, user string) ClusterOptions {
	return ClusterOptions{Name: user, Source: sampler.SourceCommandLine, Bootstrap: fake.ListenAddrs(), Properties: map[string]string{
		"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
		"sasl.jaas.config": auth.PlainModule + ` required username="` + user + `" password="pw";`,
	}}
}

// answerPermissions lets change edit the cluster's responses to DescribeCluster, which initially allow nothing.
func answerPermissions(fake *kfake.Cluster, change func(*kmsg.DescribeClusterResponse)) {
	fake.ControlKey(kmsg.DescribeCluster.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
		resp.ClusterAuthorizedOperations = 0
		change(resp)
		return resp, nil, true
	})
}

// countConnections counts the ApiVersions requests, with which every connection begins.
func countConnections(fake *kfake.Cluster) *atomic.Int32 {
	var n atomic.Int32
	fake.ControlKey(kmsg.ApiVersions.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		n.Add(1)
		return nil, nil, false
	})
	return &n
}

func TestAddingClustersRequiresAlterForCredentials(t *testing.T) {
	t.Parallel()
	secured := startWithUsers(t)
	root, bob := connectedAs(secured, "root"), connectedAs(secured, "bob")
	noAuthorizer := connectedAs(startFake(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "ada", "pw")), "ada")
	open := ClusterOptions{Name: "open", Bootstrap: startFake(t).ListenAddrs()}
	openButDown := ClusterOptions{Name: "down", Bootstrap: []string{"127.0.0.1:1"}}
	rootButDown := root
	rootButDown.Bootstrap = openButDown.Bootstrap
	logins := connectedAs(secured, "logins")
	UseClusterLogin(&logins)

	failing := startWithUsers(t)
	answerPermissions(failing, func(r *kmsg.DescribeClusterResponse) {
		r.ErrorCode, r.ClusterAuthorizedOperations = kerr.UnknownServerError.Code, -1
	})

	authority, dir := authtest.NewAuthority(t), t.TempDir()
	trust, key := filepath.Join(dir, "trust.pem"), filepath.Join(dir, "bob.pem")
	authority.Store(key, "bob")
	encrypted := startFake(t, kfake.TLS(&tls.Config{
		Certificates: []tls.Certificate{authority.Store(filepath.Join(dir, "node.pem"), "node", "127.0.0.1")},
		ClientCAs:    authority.Trust(trust), ClientAuth: tls.VerifyClientCertIfGiven,
	}))
	answerPermissions(encrypted, func(*kmsg.DescribeClusterResponse) {})
	certificate := ClusterOptions{Name: "tls", Bootstrap: encrypted.ListenAddrs(), Properties: map[string]string{
		"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": trust,
		"ssl.keystore.type": "PEM", "ssl.keystore.location": key,
	}}

	const enabled = "DYNAMIC_CONFIG_ENABLED=true"
	for name, c := range map[string]struct {
		clusters       []ClusterOptions
		variable, user string
		status         int
		message        string
	}{
		"no cluster":               {status: 200},
		"no credentials, and down": {clusters: []ClusterOptions{openButDown}, status: 200},
		"administrator":            {clusters: []ClusterOptions{root}, status: 200},
		"no authorizer":            {clusters: []ClusterOptions{noAuthorizer}, status: 200},
		"restricted":               {clusters: []ClusterOptions{bob}, status: 403, message: "ALTER on cluster bob"},
		"restricted, but enabled":  {clusters: []ClusterOptions{bob}, variable: enabled, status: 200},
		"restricted on the last":   {clusters: []ClusterOptions{open, root, bob}, status: 403, message: "ALTER on cluster bob"},
		"restricted certificate":   {clusters: []ClusterOptions{certificate}, status: 403, message: "ALTER on cluster tls"},
		"down":                     {clusters: []ClusterOptions{rootButDown}, status: 502, message: "unreachable"},
		"down, but enabled":        {clusters: []ClusterOptions{rootButDown}, variable: enabled, status: 200},
		"the check fails":          {clusters: []ClusterOptions{connectedAs(failing, "root")}, status: 403, message: "ALTER on cluster root"},
		"login":                    {clusters: []ClusterOptions{logins}, user: "root", status: 200},
		"login beside restricted":  {clusters: []ClusterOptions{logins, bob}, user: "root", status: 403, message: "ALTER on cluster bob"},
		"restricted login":         {clusters: []ClusterOptions{logins}, variable: enabled, user: "bob", status: 403, message: "You need ALTER"},
		"disabled":                 {variable: "DYNAMIC_CONFIG_ENABLED=false", status: 403, message: "disabled"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestEnv(t, func(o *Options) {
				o.Clusters = c.clusters
				settings, err := kafkaui.Load(strings.Fields(c.variable))
				if err != nil {
					t.Fatal(err)
				}
				if err := o.ApplyKafkaUI(settings); err != nil {
					t.Fatal(err)
				}
			})
			if c.user != "" {
				w.login(c.user, "pw")
			}

			connections := countConnections(w.fake)
			for _, path := range []string{clustersPath + "?dryRun=true", clustersPath} {
				status, text := w.send("POST", path, view.NewCluster{Name: "internal", BootstrapServers: w.fake.ListenAddrs()})
				if status != c.status || !strings.Contains(text, c.message) {
					t.Errorf("POST %s: got %d %s, want %d %s", path, status, text, c.status, c.message)
				}
			}

			allowed := c.status == http.StatusOK
			if n := connections.Load(); (n > 0) != allowed {
				t.Errorf("the console made %d connections to the visitor's address", n)
			}
			if got := get[view.ConsolePermissions](w, "GET", "/api/v1/permissions", nil); got.AddCluster != allowed {
				t.Errorf("the permissions are %+v, want AddCluster=%v", got, allowed)
			}
		})
	}
}

func TestAddedClusterFollowsThePermissionOfCredentials(t *testing.T) {
	t.Parallel()
	var mayAlter atomic.Bool
	own := startWithUsers(t)
	answerPermissions(own, func(r *kmsg.DescribeClusterResponse) {
		if mayAlter.Load() {
			r.ClusterAuthorizedOperations = 1 << auth.Alter
		}
	})
	file := filepath.Join(t.TempDir(), "console.json")
	configure := func(o *Options) { o.Clusters, o.StateFile = []ClusterOptions{connectedAs(own, "bob")}, file }
	internal := startFake(t, kfake.SeedTopics(1, "salaries"))
	const topics = clustersPath + "/internal/topics"
	expectRefusal := func(w *testEnv) {
		t.Helper()
		w.rejected("GET", topics, nil, 403, "FORBIDDEN")
		w.rejected("GET", topics+"/salaries/messages", nil, 403, "FORBIDDEN")
		if all := get[view.ClusterList](w, "GET", clustersPath, nil).Clusters; len(all) != 1 {
			t.Errorf("the list has %d clusters, want only the configured one", len(all))
		}
	}

	mayAlter.Store(true)
	w := newTestEnv(t, configure)
	get[jsontype.Done](w, "POST", clustersPath, view.NewCluster{Name: "internal", BootstrapServers: internal.ListenAddrs()})
	get[view.TopicPage](w, "GET", topics, nil)
	mayAlter.Store(false)
	expectRefusal(w)
	w.s.Close()

	// After a restart, the stored cluster is not even polled.
	w = newTestEnv(t, configure)
	expectRefusal(w)
	stored := w.s.clusters.find("internal")
	waittest.Until(t, "the first poll ends", func() bool { status, _ := stored.Status(); return status != sampler.StatusConnecting })
	if status, problem := stored.Status(); !strings.Contains(problem, "ALTER") {
		t.Errorf("the stored cluster is %s: %s", status, problem)
	}

	mayAlter.Store(true)
	waittest.Until(t, "the stored cluster is usable again", func() bool {
		_, text := w.send("GET", topics, nil)
		return strings.Contains(text, "salaries")
	})

	own.Close()
	w.rejected("GET", topics, nil, 502, "CLUSTER_OFFLINE")
}

// expectIDs checks the names of the listed clusters, by ID.
func (w *testEnv) expectIDs(want map[string]string) {
	w.t.Helper()
	got := map[string]string{}
	for _, cluster := range get[view.ClusterList](w, "GET", clustersPath, nil).Clusters {
		got[cluster.ID] = cluster.Name
	}
	if !maps.Equal(got, want) {
		w.t.Errorf("the clusters are %v, want %v", got, want)
	}
}

// withState returns the options of a console that has a state file, and calls its configured cluster name.
func withState(file, name string) func(*Options) {
	return func(o *Options) { o.StateFile, o.Clusters[0].Name = file, name }
}

func TestAddedClustersKeepTheirURLs(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "console.json")
	w := newTestEnv(t, withState(file, "fake"))
	for _, name := range []string{"EU", "eu!", "Prod"} {
		get[jsontype.Done](w, "POST", clustersPath, view.NewCluster{Name: name, BootstrapServers: w.fake.ListenAddrs()})
	}
	get[jsontype.Done](w, "DELETE", clustersPath+"/eu", nil)
	w.s.Close()

	newTestEnv(t, withState(file, "prod")).expectIDs(map[string]string{"eu-2": "eu!", "prod": "Prod", "prod-2": "prod"})
}

func TestUnrelatedClusterDoesNotGetTheURLOfARemovedOne(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	names := map[string]string{} // by ID
	for _, name := range []string{"生产", "开发", "生产 1", "开发 1", strings.Repeat("生", 20) + "产", strings.Repeat("生", 20) + "发"} {
		get[jsontype.Done](w, "POST", clustersPath, view.NewCluster{Name: name, BootstrapServers: w.fake.ListenAddrs()})
		id := w.s.clusters.list()[1].ID
		if earlier, reused := names[id]; reused {
			t.Errorf("%s and %s both have the ID %s", earlier, name, id)
		}
		names[id] = name
		get[jsontype.Done](w, "DELETE", clustersPath+"/"+id, nil)
	}
}

func TestClustersStoredWithoutIDsKeepTheirURLs(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "console.json")
	state := fmt.Sprintf(`{"version": 1, "clusters": [{"name": "Prod", "bootstrapServers": [%[1]q]},
		{"name": "PROD", "bootstrapServers": [%[1]q]}]}`, startFake(t).ListenAddrs()[0])
	if err := os.WriteFile(file, []byte(state), 0o600); err != nil {
		t.Fatal(err)
	}

	w := newTestEnv(t, withState(file, "prod"))
	w.expectIDs(map[string]string{"prod": "prod", "prod-2": "Prod", "prod-3": "PROD"})
	w.s.Close()
	newTestEnv(t, withState(file, "other")).expectIDs(map[string]string{"other": "other", "prod-2": "Prod", "prod-3": "PROD"})
}

func TestReadOnlyClusterCanBeRemoved(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "console.json")
	w := newTestEnv(t, withState(file, "fake"))
	servers := startFake(t).ListenAddrs()
	get[jsontype.Done](w, "POST", clustersPath, view.NewCluster{Name: "viewed", BootstrapServers: servers, ReadOnly: true})
	get[jsontype.Done](w, "POST", clustersPath, view.NewCluster{Name: "writable", BootstrapServers: servers})
	w.s.Close()

	for _, forbid := range []func(*Options){func(o *Options) { o.FixedClusters = true }, func(o *Options) { o.ReadOnly = true }} {
		w = newTestEnv(t, withState(file, "fake"), forbid)
		w.rejected("DELETE", clustersPath+"/viewed", nil, 403, "READ_ONLY")
		w.s.Close()
	}

	w = newTestEnv(t, withState(file, "fake"))
	w.rejected("DELETE", clustersPath+"/viewed/topics/t", nil, 403, "READ_ONLY")
	get[jsontype.Done](w, "DELETE", clustersPath+"/viewed?dryRun=true", nil)
	get[jsontype.Done](w, "DELETE", clustersPath+"/viewed", nil)
	w.expectIDs(map[string]string{"fake": "fake", "writable": "writable"})
	if w.s.clusters.find("writable").ReadOnly {
		t.Error("a cluster has stayed read-only after a run with fixed clusters")
	}
}

func TestPropertiesThatNameFilesAreRefusedByName(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	cluster := view.NewCluster{Name: "s", BootstrapServers: w.fake.ListenAddrs(), Properties: map[string]string{
		"security.protocol": "SSL", "ssl.key.password": "secret", "ssl.truststore.type": "PEM", "ssl.truststore.location": "ca.pem",
	}}
	problem := w.rejected("POST", clustersPath, cluster, 400, "INVALID_REQUEST")
	if want := "Unsupported property ssl.key.password, ssl.truststore.location. "; !strings.HasPrefix(problem.Message, want) {
		t.Errorf("got %q, want %q", problem.Message, want)
	}
}
