package daemon

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
)

func TestHealthIsFilteredByPermissions(t *testing.T) {
	t.Parallel()
	connect := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"salaries": {"status": {"connector": {"state": "FAILED"}}}}`)
	}))
	defer connect.Close()
	n := start(t, t.TempDir(), withConsole, withAuthorizer, "super.users=User:ANONYMOUS", "console.connect.urls="+connect.URL,
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw";`)
	defer n.stop()
	client := producePayroll(t, n)
	setACL(t, client, "alice", "*", kmsg.ACLOperationRead, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	awaitWithoutConnector := func(part string) {
		b.await(ownCluster+"/overview", func(text string) bool {
			if strings.Contains(text, "salaries") || strings.Contains(text, "Healthy") {
				t.Fatalf("overview: %s", text)
			}
			return strings.Contains(text, part)
		})
	}
	awaitWithoutConnector("Not authorized to check controllers, log directories and connectors.")

	setACL(t, client, "alice", "*", kmsg.ACLOperationAlter, allow)
	b.await(ownCluster+"/overview", containing(`"code":"connector_failed"`))

	setACL(t, client, "alice", "*", kmsg.ACLOperationAlter, deny) // the existing ALLOW for ALTER still implies DESCRIBE
	awaitWithoutConnector(`"verdict"`)
}
