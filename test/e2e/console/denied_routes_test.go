//go:build integration

package console

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/model/auth"
	service "github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/console/spec"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// plausibleFields are values with which most requests pass validation, and so reach the broker.
var plausibleFields = map[string]string{
	"name": `"orders"`, "password": `"secret-password"`, "topic": `"orders"`, "topics": `["orders"]`, "groups": `["Pizza"]`,
	"members": `["User:ada"]`, "principal": `"User:ada"`, "producer": `true`, "set": `{"retention.ms": "1000"}`, "to": `"earliest"`,
	"total": `9`, "kind": `"rebalance"`, "messages": `[{"value": "v"}]`, "metrics": `["*"]`, "action": `"delete"`,
}

// plausibleBody returns a body with those of plausibleFields that fit a route.
func plausibleBody(t *testing.T, route spec.Route) []byte {
	t.Helper()
	if route.Body == nil {
		return nil
	}

	body := map[string]json.RawMessage{}
	for _, field := range reflect.VisibleFields(route.Body) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if value := []byte(plausibleFields[name]); json.Unmarshal(value, reflect.New(field.Type).Interface()) == nil {
			body[name] = value
		}
	}
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// TestMissingPermissionIsNeverAnInternalError requests every route of a cluster as bob, who has no permissions, and as ada, who may only
// describe.
func TestMissingPermissionIsNeverAnInternalError(t *testing.T) {
	t.Parallel()
	sasl := freeAddress(t)
	w := newWorld(t, "listeners=PLAINTEXT://"+freeAddress(t)+",SASL_PLAINTEXT://"+sasl, "inter.broker.listener.name=PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN", withAuthorizer, "super.users=User:ANONYMOUS",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_ada="pw" user_bob="pw";`)
	w.fill()
	createACLs(t, harness.Admin(t, w.broker.Address),
		kadm.NewACLs().Allow("User:ada").AllowHosts().Clusters().Topics("*").Groups("*").Operations(kadm.OpDescribe))

	root, routes := service.Spec()
	names := strings.NewReplacer("{cluster}", "secured", "{topic}", "orders", "{group}", "Pizza", "{broker}", "1", "{partition}", "0",
		"{offset}", "0", "{part}", "value", "{producer}", "0", "{", "", "}", "")
	for _, user := range []string{"ada", "bob"} {
		url := startConsoleAt(t, "http://"+freeAddress(t), "--bootstrap-server", sasl, "--name", "secured",
			"--property", "security.protocol=SASL_PLAINTEXT", "--property", "sasl.mechanism=PLAIN",
			"--property", "sasl.jaas.config="+auth.PlainModule+` required username="`+user+`" password="pw";`)
		for _, route := range routes {
			if !strings.Contains(route.Path, "{cluster}") || route.Form == spec.SSE {
				continue
			}

			status, text := sendToRoute(t, route.Method, url+root+names.Replace(route.Path), plausibleBody(t, route))
			if status == http.StatusInternalServerError || strings.Contains(text, "Internal console error") {
				t.Errorf("%s as %s: %d %s", route.ID, user, status, text)
			}
			if route.ID == "createUser" && (status != http.StatusForbidden || !strings.Contains(text, "ALTER on the cluster")) {
				t.Errorf("creating a user as %s: %d %s", user, status, text)
			}
		}
	}
}

func sendToRoute(t *testing.T, method, url string, body []byte) (status int, text string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}
