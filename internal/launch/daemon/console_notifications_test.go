package daemon

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

const testNotification = ownCluster + "/test-notification"

// startReceiver returns the URL of a webhook that responds with status, and the bodies that it has received.
func startReceiver(t *testing.T, status int) (string, *logText) {
	bodies := &logText{}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(bodies, r.Body)
		w.WriteHeader(status)
	}))
	t.Cleanup(receiver.Close)
	return receiver.URL + "/services/SECRET", bodies
}

// startFailedConnector returns the URL of a Kafka Connect cluster with a failed connector, which is a finding that is sent at once.
func startFailedConnector(t *testing.T) string {
	connect := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"sink": {"status": {"connector": {"state": "FAILED"}}}}`)
	}))
	t.Cleanup(connect.Close)
	return connect.URL
}

func TestSingleNodeReportsItsFailedDiskBeforeItExits(t *testing.T) {
	t.Parallel()
	url, bodies := startReceiver(t, http.StatusOK)
	var broken atomic.Bool
	disk := vfstest.NewErrorFS(vfs.OS, func(op vfstest.Op, name string) error {
		if broken.Load() && op == vfstest.OpWrite && strings.Contains(name, "payroll-0") {
			return syscall.EIO
		}
		return nil
	})
	cfg := must(config.Load(config.Standalone(), settings(t.TempDir(), withConsole, "console.webhook.url="+url)))(t)
	text := &logText{}
	opts := node.Options{FS: disk, Space: diskspace.Fake, Log: logging.New(text, logging.Options{})}
	n := &running{must(startInstance(t.Context(), cfg, opts))(t), t, text}
	client := producePayroll(t, n)

	broken.Store(true)
	client.Produce(t.Context(), &kgo.Record{Topic: "payroll"}, nil)
	<-n.Failed()
	_ = n.Close() // the directory has failed

	mustContain(t, bodies.String(), `"finding":"disk_failed"`)
	mustContain(t, bodies.String(), "input/output error")
}

func TestBuiltInConsoleNotifies(t *testing.T) {
	t.Parallel()
	url, bodies := startReceiver(t, http.StatusOK)
	n := start(t, t.TempDir(), withConsole, withAuthorizer, "super.users=User:ANONYMOUS",
		"console.webhook.url="+url, "console.connect.urls="+startFailedConnector(t),
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw";`)
	defer n.stop()
	admin := producePayroll(t, n)
	b := newBrowser(t, n, "127.0.0.1").login("alice")

	b.expect(http.StatusForbidden, "POST", testNotification, "{}")
	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, allow)
	for range 3 {
		b.expect(http.StatusOK, "POST", testNotification, "{}")
	}
	b.expect(http.StatusTooManyRequests, "POST", testNotification, "{}")
	mustEqual(t, strings.Count(bodies.String(), `"status":"test"`), 3)

	awaitText(t, bodies.String, `"finding":"connector_failed"`)

	// Only other nodes may read the messages, which can name any group.
	notifierSeenBy := func(user ...kgo.Opt) health.Notifier {
		client := must(kgo.NewClient(append(adminapi.ClientOptions(), user...)...))(t)
		defer client.Close()
		status := must(adminapi.Call[adminapi.ReplicaStatus](t.Context(), client, adminapi.ReplicaStatusOperation, nil))(t)
		if len(status.Notifiers) == 0 {
			return health.Notifier{} // the notifier publishes its first status only after it has sent the message
		}
		return status.Notifiers[0]
	}
	waittest.Eventually(t, func() error {
		if len(notifierSeenBy(kgo.SeedBrokers(n.address())).Sent) == 0 {
			return errors.New("the message has not been published")
		}
		return nil
	})
	alice := kgo.SASL(plain.Auth{User: "alice", Pass: "pw"}.AsMechanism())
	mustEqual(t, len(notifierSeenBy(kgo.SeedBrokers(n.Address("SASL_PLAINTEXT")), alice).Sent), 0)
}

func TestFailingWebhookIsReportedWithoutItsURL(t *testing.T) {
	t.Parallel()
	url, _ := startReceiver(t, http.StatusNotFound)
	n := start(t, t.TempDir(), withConsole, "console.webhook.url="+url, "console.connect.urls="+startFailedConnector(t))
	defer n.stop()
	b := newBrowser(t, n, "127.0.0.1")

	b.await(ownCluster+"/overview", containing(`"code":"notifications_failing"`))
	mustEqual(t, n.Health().Find(health.NotificationsFailing) != nil, true)

	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}
	configs := must(json.Marshal(must(req.RequestWith(t.Context(), producePayroll(t, n)))(t)))(t)
	for _, text := range []string{
		b.expect(http.StatusBadGateway, "POST", testNotification, "{}"), b.expect(http.StatusOK, "GET", ownCluster+"/overview", ""),
		b.expect(http.StatusOK, "GET", "/api/v1/clusters", ""), string(configs), n.text.String(),
	} {
		if strings.Contains(text, "SECRET") {
			t.Errorf("the URL is in %s", text)
		}
	}

	// A cluster that a visitor adds has no webhook.
	b.expect(http.StatusOK, "POST", "/api/v1/clusters", `{"name":"added","bootstrapServers":["`+n.address()+`"]}`)
	b.expect(http.StatusNotFound, "POST", "/api/v1/clusters/added/test-notification", "{}")
}

func TestConsoleNotifiesIfItsPortIsTaken(t *testing.T) {
	t.Parallel()
	taken := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer taken.Close()
	url, bodies := startReceiver(t, http.StatusOK)
	n := start(t, t.TempDir(), "console.listener=http://"+taken.Addr().String(), "console.webhook.url="+url,
		"console.connect.urls="+startFailedConnector(t))
	defer n.stop()
	awaitText(t, bodies.String, `"finding":"connector_failed"`)
}

func TestStandaloneConsoleNotifies(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	url, bodies := startReceiver(t, http.StatusOK)
	console := must(tryStandalone(t, services.Console(), config.Properties{
		"bootstrap.servers": n.address(), "cluster.name": "prod", "listeners": "http://127.0.0.1:0", "state.file": "",
		"webhook.url": url, "connect.urls": startFailedConnector(t),
	}, io.Discard))(t)
	defer console.Close()
	awaitText(t, bodies.String, `"cluster":"prod","clusterId":"`)
}

func TestWebhookFormatOverridesTheHost(t *testing.T) {
	t.Parallel()
	url, bodies := startReceiver(t, http.StatusOK)
	connect := startFailedConnector(t)
	n := start(t, t.TempDir(), withConsole, "console.webhook.url="+url, "console.webhook.format=discord", "console.connect.urls="+connect)
	defer n.stop()
	awaitText(t, bodies.String, `{"content":"`)

	console := must(tryStandalone(t, services.Console(), config.Properties{
		"bootstrap.servers": n.address(), "listeners": "http://127.0.0.1:0", "state.file": "",
		"webhook.url": url, "KAFKA_CONSOLE_WEBHOOK_FORMAT": "teams", "connect.urls": connect,
	}, io.Discard))(t)
	defer console.Close()
	awaitText(t, bodies.String, `"type":"AdaptiveCard"`)
}

func TestWebhookThatCouldNotWorkIsRejected(t *testing.T) {
	t.Parallel()
	const webhook = "console.webhook.url=http://localhost/SECRET"
	_, disabled := config.Load(config.Standalone(), settings(t.TempDir(), webhook))
	_, malformed := tryStart(t, t.TempDir(), withConsole, "console.webhook.url=localhost/SECRET")
	_, locked := tryStart(t, t.TempDir(), withConsole, withAuthorizer, "super.users=User:ANONYMOUS", webhook)
	standalone := config.Properties{"listeners": "http://127.0.0.1:0", "state.file": "", "webhook.url": "http://localhost/SECRET"}
	_, noCluster := tryStandalone(t, services.Console(), standalone, io.Discard)
	standalone["bootstrap.servers"], standalone["client.security.protocol"] = "localhost:1", "SASL_PLAINTEXT"
	_, noIdentity := tryStandalone(t, services.Console(), standalone, io.Discard)

	for want, err := range map[string]error{
		"console.listener=none": disabled, "expected http[s]://": malformed, "is locked": locked,
		"needs bootstrap.servers": noCluster, "needs --history-config": noIdentity,
	} {
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("got %v, want %q without the URL", err, want)
		}
	}
}
