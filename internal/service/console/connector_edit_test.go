package console

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// oldWorker is a Connect worker without PATCH. It has the connector db, whose plug-in declares pin as a password and
// rejects a port of 0 with a message that quotes the pin.
type oldWorker struct {
	mu       sync.Mutex
	config   string
	requests int // other than GET, which the health check also sends
}

const (
	storedConfig  = `{"connector.class":"Db","db.password":"stored-password","name":"db","optional":null,"pin":"stored-pin","port":"1"}`
	pinDefinition = `{"name":"pin","type":"PASSWORD"}`
)

func (f *oldWorker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.Method != http.MethodGet {
		f.requests++
	}
	body, _ := io.ReadAll(r.Body)
	switch r.Method + " " + r.URL.Path {
	case "GET /":
		io.WriteString(w, `{}`)
	case "GET /connectors":
		io.WriteString(w, `{"db":{"info":{"config":`+f.config+`},"status":{"connector":{"trace":"failed with stored-pin"}}}}`)
	case "GET /connectors/db/config":
		io.WriteString(w, f.config)
	case "PUT /connectors/db/config":
		f.config = string(body)
	case "GET /connector-plugins/Db/config":
		io.WriteString(w, `[`+pinDefinition+`]`)
	case "PUT /connector-plugins/Db/config/validate":
		var config map[string]string
		_ = json.Unmarshal(body, &config)
		problems := ""
		if config["port"] == "0" {
			problems = `"Cannot connect with ` + config["pin"] + `"`
		}
		io.WriteString(w, `{"configs":[{"definition":`+pinDefinition+`,"value":{"name":"pin","value":"`+config["pin"]+`"}},`+
			`{"definition":null,"value":{"name":"port","errors":[`+problems+`]}}]}`)
	case "POST /connectors":
		w.WriteHeader(http.StatusInternalServerError)
		io.WriteString(w, `{"message":"Failed to store new-pin"}`)
	default:
		w.WriteHeader(http.StatusMethodNotAllowed)
	}
}

func (f *oldWorker) state() (config string, requests int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.config, f.requests
}

func withWorker(t *testing.T) (*oldWorker, func(*Options)) {
	worker := &oldWorker{config: storedConfig}
	s := httptest.NewServer(worker)
	t.Cleanup(s.Close)
	return worker, func(o *Options) { o.Clusters[0].Connect = []connectors.Cluster{{Name: "etl", URL: s.URL}} }
}

func TestConnectorEditKeepsAndHidesSecrets(t *testing.T) {
	t.Parallel()
	worker, option := withWorker(t)
	w := newTestEnv(t, option)
	const db = "connectors/etl/db"
	send := func(status int, method, path string, body any, want string) {
		t.Helper()
		got, text := w.send(method, path, body)
		if got != status {
			t.Errorf("%s %s: status is %v, want %v: %s", method, path, got, status, text)
		}
		if !strings.Contains(text, want) {
			t.Errorf("%s %s: the response lacks %q: %s", method, path, want, text)
		}
		for _, secret := range []string{"stored-", "new-pin"} {
			if strings.Contains(text, secret) {
				t.Errorf("%s %s: the response reveals the secret %q: %s", method, path, secret, text)
			}
		}
	}
	send(200, "GET", "connectors", nil, "failed with hidden")
	send(200, "GET", db, nil, `"secrets":["db.password","pin"]`)
	invalid := view.ConnectorEdit{Set: map[string]string{"port": "0"}}
	send(200, "PATCH", db+"?dryRun=true", invalid, `"errors":["Cannot connect with hidden"]`)
	send(400, "PATCH", db, invalid, `"field":"config.port"`)
	send(400, "PATCH", db, view.ConnectorEdit{Set: map[string]string{"name": "other"}}, "cannot be renamed")
	send(200, "PATCH", db+"?dryRun=true", view.ConnectorEdit{Set: map[string]string{"pin": "new-pin"}}, "curl -X PATCH")
	if config, _ := worker.state(); config != storedConfig {
		t.Fatalf("a rejected edit or a dry run changed the connector: %s", config)
	}

	// A client may send back everything that it was shown.
	shown := get[view.ConnectorConfig](w, "GET", db, nil).Config
	delete(shown, "optional")
	shown["port"] = "2"
	send(200, "PATCH", db, view.ConnectorEdit{Set: shown}, "was updated")
	if config, _ := worker.state(); config != strings.Replace(storedConfig, `"1"`, `"2"`, 1) {
		t.Errorf("after an edit: %s", config)
	}
	send(200, "PATCH", db, view.ConnectorEdit{Set: map[string]string{"pin": "new-pin"}, Remove: []string{"db.password"}}, "was updated")
	if config, _ := worker.state(); !strings.Contains(config, "new-pin") || strings.Contains(config, "db.password") {
		t.Errorf("after changing the secrets: %s", config)
	}
	send(502, "POST", "connectors/etl", view.NewConnector{Name: "b", Config: map[string]string{"connector.class": "Db", "pin": "new-pin"}},
		"Failed to store hidden")
	log := w.log.String()
	if !strings.Contains(log, "Connector db on etl was updated: db.password, pin.") || strings.Contains(log, "new-pin") {
		t.Errorf("log: %s", log)
	}
}

func TestConnectorChangesRequireAlterAndWriteAccess(t *testing.T) {
	t.Parallel()
	worker, option := withWorker(t)
	secured, readOnly := newSecured(t, option), newTestEnv(t, option, func(o *Options) { o.ReadOnly = true })
	secured.login("ada", "pw")
	secured.rejected("GET", "connector-plugins/etl", nil, 403, "FORBIDDEN")
	for w, code := range map[*testEnv]string{secured: "FORBIDDEN", readOnly: "READ_ONLY"} {
		for _, query := range []string{"", "?dryRun=true"} { // validation uses the stored secrets
			w.rejected("POST", "connectors/etl"+query, view.NewConnector{}, 403, code)
			w.rejected("PATCH", "connectors/etl/db"+query, view.ConnectorEdit{}, 403, code)
			w.rejected("DELETE", "connectors/etl/db"+query, nil, 403, code)
		}
	}
	if _, requests := worker.state(); requests != 0 {
		t.Errorf("the worker received %d requests", requests)
	}
}

func TestUsersFromAFileNeedThePermissionForConnectors(t *testing.T) {
	t.Parallel()
	hash, _ := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	file := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(file, fmt.Appendf(nil, "ada:%s\nops:%[1]s:connectors\neve:%[1]s:read-only:connectors", hash), 0o600); err != nil {
		t.Fatal(err)
	}
	_, option := withWorker(t)
	w := newTestEnv(t, option, func(o *Options) { o.UsersFile = file })
	for user, code := range map[string]string{"ada": "FORBIDDEN", "eve": "READ_ONLY"} {
		w.login(user, "pw")
		w.rejected("POST", "connectors/etl", view.NewConnector{}, 403, code)
		w.rejected("PATCH", "connectors/etl/db", view.ConnectorEdit{}, 403, code)
		w.rejected("DELETE", "connectors/etl/db", nil, 403, code)
	}
	w.login("ops", "pw")
	w.rejected("DELETE", "connectors/etl/db", nil, 502, "NOT_AVAILABLE") // by the worker, which cannot delete
}
