//go:build integration

package console

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// adminSession is a client of one node's console.
type adminSession struct {
	t      *testing.T
	url    string
	client *http.Client
}

func (s *adminSession) send(method, path, body string) (string, error) {
	req, _ := http.NewRequestWithContext(s.t.Context(), method, s.url+"/api/v1"+path, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	resp, err := s.client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, text)
	}
	return string(text), err
}

// await repeats a request until it succeeds with a response that contains all the given parts.
func (s *adminSession) await(method, path, body string, parts ...string) (text string) {
	s.t.Helper()
	waittest.Eventually(s.t, func() (err error) {
		text, err = s.send(method, path, body)
		if err == nil && slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
			err = fmt.Errorf("%s %s: want %q in %s", method, path, parts, text)
		}
		return err
	})
	return text
}

func (s *adminSession) login() {
	s.t.Helper()
	s.await("POST", "/login", `{"user":"admin","password":"pw"}`)
}

// In a secured cluster, an outage is recorded while no user is logged in, even though no quorum is left to fence the failed
// brokers. The history and the saved searches survive kill -9 of all nodes.
func TestHistoryOfASecuredCluster(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("needs the built-in console")
	}
	f := fleet.New(t, 3, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name=PLAINTEXT", "sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"listener.name.plaintext.plain.sasl.jaas.config="+auth.PlainModule+
			` required username="node" password="n" user_node="n" user_admin="pw";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin;User:node;User:ANONYMOUS")
	var consoles []*adminSession
	for _, n := range f.Nodes {
		jar, _ := cookiejar.New(nil)
		consoles = append(consoles, &adminSession{t, fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t)), &http.Client{Jar: jar}})
		n.Set("console.listener=" + consoles[len(consoles)-1].url)
		f.Format(t, n)
		n.Start(t)
	}
	const cluster, search = "/clusters/brolga", `{"name":"mine","query":"q=x"}`
	first, second := consoles[0], consoles[1]
	first.login()
	first.await("POST", cluster+"/topics", `{"name":"t","partitions":3,"replicationFactor":3}`)
	first.await("POST", cluster+"/topics/t/searches", search)
	second.login()
	second.await("GET", cluster+"/topics/t/searches", "", search)
	charts := func() (h history.ClusterHistory) {
		json.Unmarshal([]byte(first.await("GET", cluster+"/history", "")), &h)
		return h
	}
	created := jsontype.Millis(time.Now().UnixMilli())
	waittest.Eventually(t, func() error { // by then, the collector has reached all brokers
		if h := charts(); len(h.Times) == 0 || h.Times[len(h.Times)-1] < created+4000 || h.RecordsIn[len(h.Times)-1] != 0 {
			return fmt.Errorf("no recent sample in %v", h)
		}
		return nil
	})
	before := charts()
	first.await("POST", "/logout", "{}")

	f.Node(2).Kill()
	f.Node(3).Kill()
	outage := []string{"Broker 2 is down or unreachable", "Broker 3 is down or unreachable"}
	waittest.Eventually(t, func() error {
		text, err := os.ReadFile(filepath.Join(f.Node(1).Get("log.dirs"), "console-history.dat"))
		if err == nil && (!strings.Contains(string(text), outage[0]) || !strings.Contains(string(text), outage[1])) {
			err = fmt.Errorf("the outage is missing in %s", text)
		}
		return err
	})
	f.Node(1).Kill()
	for _, n := range f.Nodes {
		n.Start(t)
	}

	first.login()
	first.await("GET", cluster+"/events", "", "Topic t was created", "Broker 1 restarted", `"broker":2`, `"broker":3`)
	first.await("GET", cluster+"/topics/t/searches", "", search)
	after := charts()
	if n := len(before.Times); len(after.Times) < n || !slices.Equal(after.Times[:n], before.Times) {
		t.Errorf("got samples at %v, want them to start with %v", after.Times, before.Times)
	}
}
