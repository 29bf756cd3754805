package console

import (
	"context"
	"encoding/binary"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// newSecured starts a console for a secured cluster with three users: the super user root, ada, who can read the topic
// orders, and bob, who has no permissions. All have the password pw.
func newSecured(t *testing.T, change ...func(*Options)) *testEnv {
	t.Helper()
	read := kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral,
		Operation: kmsg.ACLOperationRead, Allow: true,
	}
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, "orders", "secret"), kfake.EnableSASL(), kfake.EnableACLs(),
		kfake.Superuser("SCRAM-SHA-256", "root", "pw"), kfake.User("SCRAM-SHA-256", "ada", "pw", read), kfake.User("PLAIN", "bob", "pw"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	return newTestEnv(t, append([]func(*Options){func(o *Options) {
		o.Clusters = []ClusterOptions{
			{Name: "fake", Source: sampler.SourceBuiltIn, Bootstrap: fake.ListenAddrs(), Mechanisms: connpool.LoginMechanisms, Dial: dialRejecting},
		}
	}}, change...)...)
}

func (w *testEnv) topicNames() string {
	w.t.Helper()
	var names []string
	for _, t := range get[view.TopicPage](w, "GET", "topics", nil).Topics {
		names = append(names, t.Name)
	}
	return strings.Join(names, " ")
}

// TestUsersSeeOnlyAuthorizedResources verifies that concurrent users each see the cluster with their own permissions.
func TestUsersSeeOnlyAuthorizedResources(t *testing.T) {
	w := newSecured(t)
	meta := get[view.Meta](w, "GET", "/api/v1/meta", nil)
	if !meta.LoginRequired {
		t.Error("before a login: LoginRequired is false, want true")
	}
	if !meta.ClusterLogin {
		t.Error("before a login: ClusterLogin is false, want true")
	}
	if meta.DefaultCluster != "" {
		t.Errorf("before a login: default cluster is %q, want none", meta.DefaultCluster)
	}
	if meta.Version != "" {
		t.Errorf("before a login: version is %q, want none", meta.Version)
	}
	for _, r := range w.rows() {
		if r.ID != "getMeta" && r.ID != "login" && r.ID != "beginSingleSignOn" {
			w.rejected(r.Method, "/api/v1"+samplePath(r.Path), struct{}{}, 401, "UNAUTHENTICATED")
		}
	}
	cookies := map[string]http.Header{}
	for _, user := range []string{"root", "ada", "bob"} {
		w.extra = http.Header{}
		w.login(user, "pw")
		cookies[user] = w.extra
	}
	for user, want := range map[string]string{"root": "orders secret", "ada": "orders", "bob": ""} {
		w.extra = cookies[user]
		if got := w.topicNames(); got != want {
			t.Errorf("%s sees %q, not %q", user, got, want)
		}
		status, text := w.send("POST", "topics", resources.NewTopic{Name: "of-" + user, Partitions: 1, ReplicationFactor: 1})
		if (status == 200) != (user == "root") {
			t.Errorf("%s creates a topic: %d %s", user, status, text)
		}
	}
	w.extra = cookies["ada"]
	get[view.MessagePage](w, "GET", "topics/orders/messages", nil)
	w.rejected("GET", "topics/secret/messages", nil, 404, "UNKNOWN_TOPIC_OR_PARTITION")
	w.rejected("GET", "topics/secret/searches", nil, 404, "UNKNOWN_TOPIC_OR_PARTITION")
	w.rejected("GET", "acls", nil, 403, "CLUSTER_AUTHORIZATION_FAILED")
	var connections []context.Context
	for _, header := range cookies {
		connections = append(connections, w.s.identify(&http.Request{Header: header}).session.ClusterUser.Views.ctx)
	}
	get[jsontype.Done](w, "POST", "/api/v1/logout", struct{}{})
	w.rejected("GET", "topics", nil, 401, "UNAUTHENTICATED")
	waittest.Until(t, "connections end with the last session", func() bool {
		return len(slices.DeleteFunc(slices.Clone(connections), func(ctx context.Context) bool { return ctx.Err() != nil })) == 2
	})
}

// TestBadClusterLogins verifies that a wrong password and an unknown user are rejected identically, logged without the
// password, and rate-limited.
func TestBadClusterLogins(t *testing.T) {
	w := newSecured(t)
	wrong := w.rejected("POST", "/api/v1/login", view.Credentials{User: "ada", Password: "hunter2"}, 401, "UNAUTHENTICATED")
	for _, c := range []view.Credentials{
		{User: "nobody", Password: "pw"}, {User: "ada"}, {Password: "pw"},
		{User: "ada", Password: strings.Repeat("x", manage.MaxPasswordBytes+1)},
	} {
		if got := w.rejected("POST", "/api/v1/login", c, 401, "UNAUTHENTICATED"); got.Message != wrong.Message {
			t.Errorf("%s: %q, not %q", c.User, got.Message, wrong.Message)
		}
	}
	for range auth.MaxLoginAttempts - 5 {
		w.rejected("POST", "/api/v1/login", view.Credentials{User: "ada", Password: "wrong"}, 401, "UNAUTHENTICATED")
	}
	w.rejected("POST", "/api/v1/login", view.Credentials{User: "ada", Password: "pw"}, 429, "TOO_MANY_REQUESTS")
	if log := w.log.String(); !strings.Contains(log, "Console login failed") || strings.Contains(log, "hunter2") {
		t.Errorf("log:\n%s", log)
	}
}

// TestPasswordChangeEndsSessions verifies that changing a password ends the sessions that use the old one.
func TestPasswordChangeEndsSessions(t *testing.T) {
	w := newSecured(t)
	w.login("ada", "pw")
	ada := w.extra
	w.extra = http.Header{}
	w.login("root", "pw")
	root := w.extra
	trial := get[jsontype.Done](w, "PATCH", "users?dryRun=true", manage.NewPassword{Name: "ada", Password: "n3w"})
	if want := "brolga user set-password ada"; !strings.HasPrefix(trial.Command, want) {
		t.Errorf("command %q does not start with %q", trial.Command, want)
	}
	if want := "--command-config client.properties"; !strings.HasSuffix(trial.Command, want) {
		t.Errorf("command %q does not end with %q", trial.Command, want)
	}
	if strings.Contains(trial.Command, "n3w") {
		t.Errorf("command %q reveals the password", trial.Command)
	}
	w.rejected("POST", "users", manage.NewPassword{Name: "ada", Mechanism: "SCRAM-SHA-512", Password: "n3w"}, 400, "INVALID_REQUEST")
	w.rejected("PATCH", "users", manage.NewPassword{Name: "nobody", Password: "n3w"}, 404, "NOT_FOUND")
	get[jsontype.Done](w, "PATCH", "users", manage.NewPassword{Name: "ada", Password: "n3w"})
	waittest.Until(t, "ada is asked for her new password", func() bool {
		w.extra = ada
		status, _ := w.send("GET", "topics", nil)
		return status == 401
	})
	w.extra = http.Header{}
	w.rejected("POST", "/api/v1/login", view.Credentials{User: "ada", Password: "pw"}, 401, "UNAUTHENTICATED")
	w.login("ada", "n3w")
	if got := w.topicNames(); got != "orders" {
		t.Errorf("ada sees %q", got)
	}
	w.extra = root
	if users := get[manage.UserList](w, "GET", "users", nil).Users; len(users) < 2 {
		t.Errorf("got the users %+v, want at least 2", users)
	} else if users[0].Name != "ada" {
		t.Errorf("the first user is %q, want ada", users[0].Name)
	} else if got := users[0].Credentials[0].Mechanism; got != "SCRAM-SHA-256" {
		t.Errorf("ada's mechanism is %q, want SCRAM-SHA-256", got)
	}
	get[jsontype.Done](w, "DELETE", "users/ada", nil)
	w.rejected("DELETE", "users/ada", nil, 404, "RESOURCE_NOT_FOUND")
}

// TestAddedClustersArePrivate verifies that a cluster added by one user is not available to other users.
func TestAddedClustersArePrivate(t *testing.T) {
	file := t.TempDir() + "/clusters.json"
	w := newSecured(t, func(o *Options) { o.StateFile = file })
	w.login("root", "pw")
	get[jsontype.Done](w, "POST", "/api/v1/clusters", view.NewCluster{Name: "mine", BootstrapServers: []string{"localhost:1"}})
	if all := get[view.ClusterList](w, "GET", "/api/v1/clusters", nil).Clusters; len(all) != 2 {
		t.Errorf("root sees %+v", all)
	}
	w.extra = http.Header{}
	w.login("bob", "pw")
	if all := get[view.ClusterList](w, "GET", "/api/v1/clusters", nil).Clusters; len(all) != 1 {
		t.Errorf("bob sees %+v", all)
	}
	w.rejected("GET", "/api/v1/clusters/mine/topics", nil, 404, "NOT_FOUND")
	w.rejected("DELETE", "/api/v1/clusters/mine", nil, 404, "NOT_FOUND")
	// bob may not add clusters, because the console's host could reach addresses that he cannot.
	w.rejected("POST", "/api/v1/clusters", view.NewCluster{Name: "his", BootstrapServers: []string{"localhost:1"}}, 403, "FORBIDDEN")
	again := newSecured(t, func(o *Options) { o.StateFile = file })
	if k := again.s.clusters.find("mine"); k == nil || k.Owner != "root" {
		t.Errorf("after a restart the cluster is %+v", k)
	}
}

func TestAnEarlierReleasesClusterWithCredentialsCanOnlyBeRemoved(t *testing.T) {
	file := t.TempDir() + "/clusters.json"
	const state = `{"version":1,"clusters":[{"name":"open","bootstrapServers":["localhost:1"],"owner":"root"},
		{"name":"prod","bootstrapServers":["localhost:1"],"owner":"root","schemaRegistry":{"url":"http://localhost:1","password":"pw"}}]}`
	if err := os.WriteFile(file, []byte(state), 0o600); err != nil {
		t.Fatal(err)
	}
	w := newSecured(t, func(o *Options) { o.StateFile = file })
	others := func() []view.OthersCluster {
		return get[view.ConsolePermissions](w, "GET", "/api/v1/permissions", nil).Others
	}

	w.login("bob", "pw")
	if got := others(); len(got) != 0 {
		t.Errorf("bob sees %+v", got)
	}
	w.rejected("DELETE", "/api/v1/added-clusters/prod", nil, 404, "NOT_FOUND")

	w.extra = http.Header{}
	w.login("root", "pw")
	if all := get[view.ClusterList](w, "GET", "/api/v1/clusters", nil).Clusters; len(all) != 2 || all[1].Name != "open" {
		t.Errorf("root can use %+v", all)
	}
	if got := others(); len(got) != 1 || got[0].Name != "prod" {
		t.Errorf("root can remove %+v", got)
	}
	get[jsontype.Done](w, "DELETE", "/api/v1/added-clusters/prod", nil)
	if got := others(); len(got) != 0 {
		t.Errorf("after the removal: %+v", got)
	}
}

func TestTwoConsolesUseDifferentCookies(t *testing.T) {
	var names []string
	for range 2 {
		w := newSecured(t)
		w.login("root", "pw")
		name, _, _ := strings.Cut(w.extra.Get("Cookie"), "=")
		names = append(names, name)
	}
	if names[0] == names[1] {
		t.Errorf("both use the cookie %s", names[0])
	}
}

// rejectingConn responds to a wrong password as a real broker does, whereas kfake closes the connection.
type rejectingConn struct {
	net.Conn
	mu      sync.Mutex
	request []byte // header of the last request
	answer  []byte
}

func (c *rejectingConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	c.request = slices.Clone(b[4:12])
	c.mu.Unlock()
	return c.Conn.Write(b)
}

func (c *rejectingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.mu.Lock()
	defer c.mu.Unlock()
	if n > 0 || err == nil {
		return n, err
	}
	if c.answer == nil && kmsg.Key(binary.BigEndian.Uint16(c.request)) == kmsg.SASLAuthenticate {
		resp := kmsg.NewPtrSASLAuthenticateResponse()
		resp.Version = int16(binary.BigEndian.Uint16(c.request[2:]))
		resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		body := slices.Clone(c.request[4:8])
		if resp.IsFlexible() {
			body = append(body, 0) // no tags
		}
		body = resp.AppendTo(body)
		c.answer = append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
	}
	if len(c.answer) == 0 {
		return 0, err
	}
	n = copy(b, c.answer)
	c.answer = c.answer[n:]
	return n, nil
}

func dialRejecting(ctx context.Context, network, address string) (net.Conn, error) {
	nc, err := (&net.Dialer{}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &rejectingConn{Conn: nc}, nil
}

// TestEnvironmentLogins verifies that a SASL cluster defined in the environment without credentials requires users to
// log in. Only one such cluster is allowed, because a password applies to a single cluster.
func TestEnvironmentLogins(t *testing.T) {
	at := func(n, more string) []string {
		return []string{
			"KAFKA_CLUSTERS_" + n + "_BOOTSTRAPSERVERS=a:1", "KAFKA_CLUSTERS_" + n + "_PROPERTIES_SECURITY_PROTOCOL=SASL_SSL",
			"KAFKA_CLUSTERS_" + n + "_PROPERTIES_" + more,
		}
	}
	all, err := environmentClusters(append(at("0", "SASL_MECHANISM=PLAIN"),
		at("1", `SASL_JAAS_CONFIG=x required username="a" password="b";`)...))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(all[0].Mechanisms, []string{"PLAIN"}) {
		t.Errorf("the first cluster has the mechanisms %q, want only PLAIN", all[0].Mechanisms)
	}
	if got := all[0].Properties["security.protocol"]; got != "SSL" {
		t.Errorf("the first cluster's security.protocol is %q, want SSL", got)
	}
	if all[1].Mechanisms != nil {
		t.Errorf("the second cluster has the mechanisms %q, want nil", all[1].Mechanisms)
	}
	_, err = New(Options{Log: slog.New(slog.DiscardHandler), Clusters: []ClusterOptions{all[0], all[0]}})
	if err == nil || !strings.Contains(err.Error(), "requires sasl.jaas.config") {
		t.Error(err)
	}
}

// TestLabControlRequiresClusterAlter verifies that controlling the brokers of a secured lab requires ALTER on the cluster.
func TestLabControlRequiresClusterAlter(t *testing.T) {
	lab := &labStub{}
	w := newSecured(t, func(o *Options) { o.Lab = lab })
	stop := view.LabAction{Action: view.LabStop}
	w.login("ada", "pw")
	w.rejected("POST", "/api/v1/lab/brokers/1", stop, 403, "FORBIDDEN")
	w.rejected("POST", "/api/v1/lab/demo/billing", stop, 403, "FORBIDDEN")
	w.extra = http.Header{}
	w.login("root", "pw")
	get[jsontype.Done](w, "POST", "/api/v1/lab/brokers/1", stop)
	if len(lab.done) != 1 {
		t.Errorf("the lab received the actions %v", lab.done)
	}
}
