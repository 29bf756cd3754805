package daemon

import (
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

const (
	withConsole    = "console.listener=http://127.0.0.1:0"
	withAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	payroll        = "/api/v1/clusters/brolga/topics/payroll"
)

// browser is a client of the console with its own address and cookies.
type browser struct {
	t    *testing.T
	url  string
	http *http.Client
}

func newBrowser(t *testing.T, n *running, from string) *browser {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	transport := &http.Transport{DialContext: dialer.DialContext}
	t.Cleanup(transport.CloseIdleConnections)
	return &browser{t, consoleAddress(t, n.text.String()), &http.Client{Transport: transport, Jar: must(cookiejar.New(nil))(t)}}
}

func (b *browser) send(method, path, body string) (status int, text string) {
	b.t.Helper()
	req := must(http.NewRequestWithContext(b.t.Context(), method, b.url+path, strings.NewReader(body)))(b.t)
	req.Header.Set("Content-Type", "application/json")
	resp := must(b.http.Do(req))(b.t)
	defer resp.Body.Close()
	return resp.StatusCode, string(must(io.ReadAll(resp.Body))(b.t))
}

func (b *browser) expect(status int, method, path, body string) string {
	b.t.Helper()
	got, text := b.send(method, path, body)
	if got != status {
		b.t.Errorf("%s %s: status %d, want %d: %.300s", method, path, got, status, text)
	}
	return text
}

func (b *browser) login(user string) *browser {
	b.t.Helper()
	b.expect(http.StatusOK, "POST", "/api/v1/login", `{"user":"`+user+`","password":"pw"}`)
	return b
}

// startWithLogins starts a node with the topic "payroll" and two listeners: a PLAINTEXT listener on which every client
// is a super user, and a SASL listener for the user alice.
func startWithLogins(t *testing.T) (*running, *kgo.Client) {
	n := start(t, t.TempDir(), withConsole, withAuthorizer, "super.users=User:ANONYMOUS",
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw";`)
	t.Cleanup(n.stop)
	return n, producePayroll(t, n)
}

func producePayroll(t *testing.T, n *running) *kgo.Client {
	client := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.AllowAutoTopicCreation()))(t)
	t.Cleanup(client.Close)
	must(client.ProduceSync(t.Context(), &kgo.Record{Topic: "payroll", Value: []byte("confidential")}).First())(t)
	return client
}

// setACL creates an ACL for the topic payroll, or for the cluster if the operation is ALTER.
func setACL(t *testing.T, client *kgo.Client, user, host string, op kmsg.ACLOperation, permission kmsg.ACLPermissionType) {
	t.Helper()
	acl := kmsg.CreateACLsRequestCreation{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "payroll", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:" + user, Host: host, Operation: op, PermissionType: permission,
	}
	if op == kmsg.ACLOperationAlter {
		acl.ResourceType, acl.ResourceName = kmsg.ACLResourceTypeCluster, auth.ClusterName
	}
	req := kmsg.NewPtrCreateACLsRequest()
	req.Creations = append(req.Creations, acl)
	mustEqual(t, must(req.RequestWith(t.Context(), client))(t).Results[0].ErrorCode, 0)
}

const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny

func TestConsoleIsLockedWithoutPasswordLogin(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := authtest.NewAuthority(t)
	a.Store(filepath.Join(dir, "node.pem"), "node", "localhost")
	a.Trust(filepath.Join(dir, "trust.pem"))
	for name, settings := range map[string][]string{
		"authorizer": {withAuthorizer, "super.users=User:ANONYMOUS"},
		"client certificates": authtest.TLSSettings(dir, "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
			"security.inter.broker.protocol=PLAINTEXT", "ssl.client.auth=required"),
	} {
		t.Run(name, func(t *testing.T) {
			n := start(t, t.TempDir(), append(settings, withConsole)...)
			defer n.stop()
			b := newBrowser(t, n, "127.0.0.1")
			b.expect(http.StatusOK, "GET", "/healthz", "")
			b.expect(http.StatusForbidden, "GET", "/api/v1/clusters/brolga/topics", "")
			b.expect(http.StatusForbidden, "POST", "/api/v1/clusters", `{"name":"x","bootstrapServers":["`+n.address()+`"]}`)
			mustEqual(t, strings.Contains(b.expect(http.StatusOK, "GET", "/", ""), "console.allow.anonymous"), true)
		})
	}
}

func TestConsoleAnonymousOptIn(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, withAuthorizer, "super.users=User:ANONYMOUS", "console.allow.anonymous=true")
	defer n.stop()
	newBrowser(t, n, "127.0.0.1").expect(http.StatusOK, "GET", "/api/v1/clusters/brolga/topics", "")
}

func TestOpenConsoleAppliesHostACLs(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, withAuthorizer, "allow.everyone.if.no.acl.found=true")
	defer n.stop()
	client := producePayroll(t, n)
	remote := newBrowser(t, n, "127.0.0.9")
	remote.expect(http.StatusOK, "GET", payroll+"/messages", "")
	setACL(t, client, "ANONYMOUS", "127.0.0.1", kmsg.ACLOperationRead, allow)
	remote.expect(http.StatusNotFound, "GET", payroll, "")
	newBrowser(t, n, "127.0.0.1").expect(http.StatusOK, "GET", payroll+"/messages", "")
}

func TestConsoleUsesTheClientAddress(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	setACL(t, client, "alice", "127.0.0.9", kmsg.ACLOperationAll, deny)
	local := newBrowser(t, n, "127.0.0.1").login("alice")
	mustEqual(t, strings.Contains(local.expect(http.StatusOK, "GET", payroll+"/messages", ""), "confidential"), true)
	remote := newBrowser(t, n, "127.0.0.9").login("alice")
	remote.expect(http.StatusNotFound, "GET", payroll+"/messages", "")
	remote.http.Jar = local.http.Jar // a session is not tied to the address that logged in
	remote.expect(http.StatusNotFound, "GET", payroll+"/messages", "")
}

func TestConsoleCachesNoPermission(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	setACL(t, client, "alice", "*", kmsg.ACLOperationAlter, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	const connectors = "/api/v1/clusters/brolga/connectors"
	b.expect(http.StatusOK, "GET", connectors, "")
	b.expect(http.StatusOK, "GET", payroll, "")
	b.expect(http.StatusOK, "POST", "/api/v1/clusters", `{"name":"x","bootstrapServers":["127.0.0.1:1"]}`)
	b.expect(http.StatusOK, "GET", "/api/v1/clusters/x/events", "")
	setACL(t, client, "alice", "*", kmsg.ACLOperationAll, deny)
	b.expect(http.StatusNotFound, "GET", payroll, "")
	setACL(t, client, "alice", "*", kmsg.ACLOperationAlter, deny)
	b.expect(http.StatusForbidden, "GET", connectors, "")
	b.expect(http.StatusForbidden, "GET", "/api/v1/clusters/x/events", "")
}

func TestAddedClusterCannotReachOwnListeners(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	setACL(t, client, "alice", "*", kmsg.ACLOperationAlter, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	for _, host := range []string{"127.0.0.1", "localhost", "0.0.0.0"} {
		address := strings.Replace(n.address(), "127.0.0.1", host, 1)
		b.expect(http.StatusForbidden, "POST", "/api/v1/clusters?dryRun=true", `{"name":"x","bootstrapServers":["`+address+`"]}`)
	}
}

func TestOtherBrokersAreNotUsedIfTheAddressMatters(t *testing.T) {
	t.Parallel()
	n, client := startWithLogins(t)
	otherBroker := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer otherBroker.Close()
	dial := func(from string) (net.Conn, error) {
		dialer := n.UserDialers("SASL_PLAINTEXT")(auth.User("alice"), netip.MustParseAddr(from))
		nc, err := dialer.Dial(t.Context(), "tcp", otherBroker.Addr().String())
		if err == nil {
			t.Cleanup(func() { nc.Close() })
		}
		return nc, err
	}
	open := must(dial("192.0.2.9"))(t)
	setACL(t, client, "alice", "192.0.2.9", kmsg.ACLOperationAll, deny)
	if _, err := open.Write([]byte{0}); err == nil {
		t.Error("an open connection can still be used by a denied host")
	}
	if _, err := dial("192.0.2.9"); err == nil {
		t.Error("a denied host connects with the node's address")
	}
	setACL(t, client, "alice", "::ffff:198.51.100.0/120", kmsg.ACLOperationAll, deny)
	if _, err := dial("198.51.100.7"); err == nil {
		t.Error("a host in a denied range of IPv4-mapped addresses connects with the node's address")
	}
	must(dial("192.0.2.10"))(t)
	setACL(t, client, "*", "127.0.0.1", kmsg.ACLOperationRead, allow)
	if _, err := dial("192.0.2.10"); err == nil {
		t.Error("a host borrows the address that an ACL allows")
	}
	mustEqual(t, strings.HasPrefix(must(dial("127.0.0.9"))(t).LocalAddr().String(), "127.0.0.9:"), true)
}

func TestConsoleRejectsNodeCredential(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "inter.broker.listener.name=SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256",
		"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config="+auth.ScramModule+` required username="node" password="pw";`)
	defer n.stop()
	credential := scram.Auth{User: "node", Pass: "pw"}
	client := must(kgo.NewClient(kgo.SeedBrokers(n.Address("SASL_PLAINTEXT")), kgo.SASL(credential.AsSha256Mechanism())))(t)
	defer client.Close()
	alice := []kadm.UpsertSCRAM{{User: "alice", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "pw"}}
	must(kadm.NewClient(client).AlterUserSCRAMs(t.Context(), nil, alice))(t)
	b := newBrowser(t, n, "127.0.0.1")
	b.expect(http.StatusUnauthorized, "POST", "/api/v1/login", `{"user":"node","password":"pw"}`)
	b.login("alice")
}

func TestConsoleIsLockedIfItCannotCheckPasswords(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, "listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
		"advertised.listeners=PLAINTEXT://127.0.0.1:9", "sasl.enabled.mechanisms=SCRAM-SHA-256")
	defer n.stop()
	newBrowser(t, n, "127.0.0.1").expect(http.StatusForbidden, "POST", "/api/v1/clusters", `{"name":"x","bootstrapServers":["127.0.0.1:1"]}`)
}
