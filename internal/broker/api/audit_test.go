package api

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestAuditLog verifies that decisions are logged in the format of Kafka's authorizer and with structured fields.
// Allowed operations are logged at DEBUG, except for changes.
func TestAuditLog(t *testing.T) {
	rule := auth.ACL{
		ResourceType: auth.Topic, PatternType: auth.Prefixed, ResourceName: "ord", Principal: "User:*", Host: "*",
		Operation: auth.Read, Permission: auth.Deny,
	}
	const from = " from host = 10.0.0.7 on resource = Topic:LITERAL:orders for request = Fetch with resourceRefCount = 1 based on rule "
	for _, c := range []struct {
		op    auth.Operation
		v     auth.Decision
		level string
		want  string
	}{
		{auth.Read, auth.Decision{By: &rule}, "INFO", "Principal = User:bob is Denied operation = READ" + from +
			"MatchingAcl(acl=StandardAcl[resourceType=TOPIC, resourceName=ord, patternType=PREFIXED, principal=User:*, " +
			"host=*, operation=READ, permissionType=DENY])"},
		{auth.Read, auth.Decision{}, "INFO", "Principal = User:bob is Denied operation = READ" + from + "DefaultDeny"},
		{auth.Delete, auth.Decision{Allowed: true}, "INFO", "Principal = User:bob is Allowed operation = DELETE" + from + "SuperUser"},
		{auth.Read, auth.Decision{Allowed: true, NoACLs: true},
			"DEBUG", "Principal = User:bob is Allowed operation = READ" + from + "DefaultAllow"},
	} {
		var out bytes.Buffer
		a := &API{}
		a.Audit = slog.New(slog.NewJSONHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))
		q := auth.Request{
			Principal: auth.User("bob"), Host: netip.MustParseAddr("10.0.0.7"), Operation: c.op, Resource: auth.Topic, Name: "orders",
		}
		a.logDecision("SASL", wire.APIKeyFetch, &q, c.v)
		var line struct {
			Level, Msg string
			Audit      map[string]string
		}
		if err := json.Unmarshal(out.Bytes(), &line); err != nil {
			t.Fatal(err)
		}
		if line.Level != c.level || line.Msg != c.want {
			t.Errorf("%s %s\nwant %s %s", line.Level, line.Msg, c.level, c.want)
		}
		for field, want := range map[string]string{"principal": "User:bob", "host": "10.0.0.7", "listener": "SASL", "resourceName": "orders"} {
			expectEqual(t, line.Audit[field], want, "field %s", field)
		}
		if got := line.Audit["rule"]; !strings.HasSuffix(c.want, got) {
			t.Errorf("field rule: got %q, want the end of %q", got, c.want)
		}
		out.Reset()
		a.Audit = slog.New(slog.NewTextHandler(&out, nil)) // level INFO
		a.logDecision("SASL", wire.APIKeyFetch, &q, c.v)
		if (out.Len() > 0) != (c.level == "INFO") {
			t.Errorf("%s is logged at INFO: %s", c.want, out.String())
		}
	}
}
