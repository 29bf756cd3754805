package registry_test

import (
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

func newRegistry(t *testing.T) *instance {
	t.Parallel()
	return startCluster(t).registry()
}

func TestRegisterAndRead(t *testing.T) {
	r := newRegistry(t)
	r.is("GET /", "", "{}")
	r.is("GET /subjects", "", "[]")
	r.is("GET /schemas", "", "[]")
	r.register("a-value", avro("x"), 1, 1)
	r.register("a-value", avro("x"), 1, 1)
	r.register("a-value", avro("x", "y?"), 2, 2)
	r.register("b%2Fc", avro("x"), 1, 1)
	r.is("GET /subjects/", "", `["a-value","b/c"]`)
	r.is("GET /subjects?offset=1&limit=1", "", `["b/c"]`)
	r.is("GET /subjects?subjectPrefix=a", "", `["a-value"]`)
	r.is("GET /subjects/a-value/versions", "", "[1,2]")
	r.has("GET /subjects/a-value/versions/latest", "", `"version":2,"id":2`, quote(record("x", "y?")))
	r.has("GET /subjects/a-value/versions/-1", "", `"version":2`)
	r.is("GET /subjects/a-value/versions/1/schema", "", record("x"))
	r.is("GET /schemas/ids/1/schema", "", record("x"))
	r.is("GET /schemas/ids/1/subjects", "", `["a-value","b/c"]`)
	r.is("GET /schemas/ids/1/versions", "", `[{"subject":"a-value","version":1},{"subject":"b/c","version":1}]`)
	r.has("GET /schemas/ids/1?subject=b/c&fetchMaxId=true", "", `"subject":"b/c"`, `"maxId":2`)
	r.has("POST /subjects/a-value", avro("x"), `"version":1,"id":1`)
	if got := r.has("GET /schemas?latestOnly=true", "", `"id":2`); strings.Count(got, `"subject"`) != 2 {
		t.Errorf("latest schemas: %s", got)
	}
	guid := store.GUID(md5.Sum([]byte(record("x")))).String()
	r.has("GET /schemas/ids/1", "", `"guid":"`+guid)
	r.has("GET /schemas/guids/"+guid, "", quote(record("x")))
	r.is("GET /schemas/guids/"+guid+"/ids", "", `[{"context":".","id":1}]`)

	r.fails("GET /subjects/z/versions", "", 40401, "Subject 'z' not found.")
	r.fails("GET /subjects/z/versions/1", "", 40401)
	r.fails("GET /subjects/a-value/versions/3", "", 40402)
	r.fails("GET /subjects/a-value/versions/0", "", 42202)
	r.fails("GET /schemas/ids/3", "", 40403)
	r.fails("GET /schemas/guids/nonsense", "", 40403)
	r.fails("POST /subjects/a-value", avro("q"), 40403)
	r.fails("POST /subjects/z", avro("q"), 40401)
	r.fails("POST /subjects/z/versions", body("{"), 42201)
	r.fails("POST /subjects/z/versions", "{}", 42201, "Empty schema")
	r.fails("POST /subjects/z/versions", body(`"int"`, `"schemaType":"XML"`), 42201)
	r.fails("POST /subjects/z/versions", "", 422)
	r.fails("POST /subjects/z/versions", "{", 400)
	r.fails("POST /subjects/a%0Ab/versions", avro("x"), 42208)
	r.fails("POST /subjects/:.:/versions", avro("x"), 42208)
	r.fails("POST /subjects/a-value/versions", body(record("x", "z?"), `"version":7`), 42201, "one more")
	r.fails("PUT /subjects", "", 405)
	r.fails("GET /nothing", "", 404)
}

// Redpanda 4970, Karapace 89 and 442.
func TestFormattingDoesNotMakeANewSchema(t *testing.T) {
	r := newRegistry(t)
	r.register("p", body(`{"type": "string"}`), 1, 1)
	r.register("p", body(`"string"`), 1, 1)
	r.has("GET /schemas/ids/1", "", `"schema":"\"string\""`)
	spaced := body("{ \"name\": \"R\",\n \"fields\": [ {\"type\": \"int\", \"name\": \"x\"} ], \"type\": \"record\" }")
	r.register("r", avro("x"), 1, 2)
	r.register("r", spaced, 1, 2)
	r.register("other", spaced, 1, 2)
	r.has("POST /subjects/r", spaced, `"id":2`)

	ab, ba := body(`{"type":"int","a":1,"b":2}`), body(`{"type":"int","b":2,"a":1}`)
	r.has("POST /subjects/n/versions?normalize=true", ba, `"id":3`, `\"a\":1,\"b\":2`)
	r.has("POST /subjects/n", ab, `"id":3`)
	r.has("POST /subjects/n?normalize=True", ba, `"id":3`)
	r.has("PUT /config/n", `{"normalize":true}`)
	r.register("n", ba, 1, 3)
}

func TestCompatibilityLevels(t *testing.T) {
	r := newRegistry(t)
	// Each history is registered without checks; the levels listed are those that accept the new schema.
	for i, tt := range []struct {
		history  []string
		new      string
		accepted string
	}{
		{[]string{avro("a")}, avro("a", "b"), "NONE FORWARD FORWARD_TRANSITIVE"},
		{[]string{avro("a", "b")}, avro("a"), "NONE BACKWARD BACKWARD_TRANSITIVE"},
		{[]string{avro("a"), avro("a", "b?")}, avro("a", "b"), "NONE BACKWARD FORWARD FORWARD_TRANSITIVE FULL"},
		{[]string{avro("a", "b"), avro("a", "b?")}, avro("a"), "NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FULL"},
		{[]string{avro("a")}, avro("a", "b?"), "NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE"},
	} {
		for level := range strings.FieldsSeq("NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE") {
			subject := fmt.Sprint(level, i)
			for _, old := range tt.history {
				r.has("POST /subjects/"+subject+"/versions?force=true", old)
			}
			r.is("PUT /config/"+subject, `{"compatibility":"`+strings.ToLower(level)+`"}`, `{"compatibility":"`+level+`"}`)
			accepted := strings.Contains(" "+tt.accepted+" ", " "+level+" ")
			r.is("POST /compatibility/subjects/"+subject+"/versions", tt.new, fmt.Sprintf(`{"is_compatible":%v}`, accepted))
			if accepted {
				r.has("POST /subjects/"+subject+"/versions", tt.new)
			} else {
				r.fails("POST /subjects/"+subject+"/versions", tt.new, 409, "oldSchemaVersion", level)
			}
		}
	}
	r.has("POST /compatibility/subjects/BACKWARD0/versions/1?verbose=true", avro("a", "b"), "false", "READER_FIELD_MISSING_DEFAULT_VALUE")
	r.is("POST /compatibility/subjects/new/versions/latest?verbose=true", avro("a"), `{"is_compatible":true,"messages":[]}`)
	r.fails("POST /compatibility/subjects/new/versions/1", avro("a"), 40402)
	r.fails("POST /compatibility/subjects/new/versions", body("{"), 42201)
}

func TestConfig(t *testing.T) {
	r := newRegistry(t)
	r.is("GET /config", "", `{"compatibilityLevel":"BACKWARD"}`)
	r.fails("GET /config/s", "", 40408)
	r.fails("DELETE /config/s", "", 40401)
	r.fails("PUT /config", `{"compatibility":"SIDEWAYS"}`, 42203)
	r.fails("PUT /config", `{"compatibilty":"FULL"}`, 42203)
	r.has("PUT /config", `{"compatibility":"FULL"}`)
	r.is("GET /config/s?defaultToGlobal=true", "", `{"compatibilityLevel":"FULL"}`)
	r.has("PUT /config/s", `{"normalize":true}`)
	r.is("PUT /config/s", `{"compatibility":"NONE"}`, `{"normalize":true,"compatibility":"NONE"}`)
	r.is("PUT /config/s", `{"normalize":null}`, `{"compatibility":"NONE"}`)
	r.is("DELETE /config/s", "", `{"compatibilityLevel":"NONE"}`)
	r.is("DELETE /config", "", `{"compatibilityLevel":"FULL"}`)
	r.has("PUT /config/:.__GLOBAL:", `{"compatibility":"FORWARD"}`)
	r.is("GET /config/:.dev:s?defaultToGlobal=true", "", `{"compatibilityLevel":"FORWARD"}`)

	r.has("PUT /config/short", `{"alias":"long"}`)
	r.register("short", avro("x"), 1, 1)
	r.is("GET /subjects", "", `["long"]`)
	r.has("GET /subjects/short/versions/1", "", `"subject":"long"`)
	r.has("GET /schemas?aliases=true&subjectPrefix=sh", "", `"aliases":["short"]`)
}

func TestDeletion(t *testing.T) {
	r := newRegistry(t)
	r.register("s", avro("a"), 1, 1)
	r.register("s", avro("a", "b?"), 2, 2)
	r.has("PUT /config/s", `{"compatibility":"NONE"}`)
	r.fails("DELETE /subjects/s/versions/2?permanent=true", "", 40407)
	r.fails("DELETE /subjects/s?permanent=true", "", 40405)
	r.is("DELETE /subjects/s/versions/latest", "", "2")
	r.fails("DELETE /subjects/s/versions/2", "", 40406)
	r.is("GET /subjects/s/versions", "", "[1]")
	r.is("GET /subjects/s/versions?deleted=true", "", "[1,2]")
	r.is("GET /subjects/s/versions?deletedOnly=true", "", "[2]")
	r.is("GET /subjects/s/versions?deletedAsNegative=true", "", "[1,-2]")
	r.fails("GET /subjects/s/versions/2", "", 40402)
	r.has("GET /subjects/s/versions/2?deleted=true", "", `"deleted":true`)
	r.has("GET /schemas/ids/2", "")
	r.fails("POST /subjects/s", avro("a", "b?"), 40403)
	r.has("POST /subjects/s?deleted=true", avro("a", "b?"), `"version":2`)
	r.register("s", avro("a", "b?"), 3, 2)
	r.is("DELETE /subjects/s", "", "[1,3]")
	r.fails("DELETE /subjects/s", "", 40404)
	r.is("GET /subjects", "", "[]")
	r.is("GET /subjects?deleted=true", "", `["s"]`)
	r.is("DELETE /subjects/s/versions/1?permanent=true", "", "1")
	r.fails("GET /schemas/ids/1", "", 40403)
	r.is("DELETE /subjects/s?permanent=true", "", "[3]")
	r.fails("DELETE /subjects/s", "", 40401)
	r.fails("GET /config/s", "", 40408)
	r.register("s", avro("c"), 1, 3)
}

func TestReferences(t *testing.T) {
	r := newRegistry(t)
	using := func(name, used, subject string, version int) string {
		return body(`{"type":"record","name":"`+name+`","fields":[{"name":"f","type":"`+used+`"}]}`,
			fmt.Sprintf(`"references":[{"name":%q,"subject":%q,"version":%d}]`, used, subject, version))
	}
	r.fails("POST /subjects/mid/versions", using("Mid", "R", "base", 1), 42201, `No schema reference found for subject "base"`)
	r.register("base", avro("x"), 1, 1)
	r.register("mid", using("Mid", "R", "base", -1), 1, 2)
	r.register("mid", using("Mid", "R", "base", 1), 1, 2)
	r.register("top", using("Top", "Mid", "mid", 1), 1, 3)
	r.has("GET /schemas/ids/2", "", `"references":[{"name":"R","subject":"base","version":1}]`)
	r.has("GET /schemas/ids/3/schema?format=resolved", "", `"name":"x"`)
	r.is("GET /subjects/base/versions/1/referencedby", "", "[2]")
	r.fails("DELETE /subjects/base", "", 42206)
	r.fails("DELETE /subjects/mid/versions/1", "", 42206)
	r.has("DELETE /subjects/top", "")
	r.has("DELETE /subjects/mid", "")
	r.fails("POST /subjects/new/versions", using("Top", "Mid", "mid", 1), 42201)
	r.fails("DELETE /subjects/mid?permanent=true", "", 42206) // id 3 can still be read, and needs it
	r.has("DELETE /subjects/top?permanent=true", "")
	r.has("DELETE /subjects/mid?permanent=true", "")
	r.is("GET /subjects/base/versions/1/referencedby", "", "[]")
}

func TestContexts(t *testing.T) {
	r := newRegistry(t)
	r.register("s", avro("a"), 1, 1)
	r.register(":.dev:s", avro("b"), 1, 1)
	r.has("POST /contexts/.dev/subjects/t/versions", avro("c"), `"subject":":.dev:t","version":1,"id":2`)
	r.register(":.:s", avro("a"), 1, 1)
	r.is("GET /contexts", "", `[".",".dev"]`)
	r.is("GET /subjects", "", `[":.dev:s",":.dev:t","s"]`)
	r.is("GET /subjects?subjectPrefix=:.:", "", `["s"]`)
	r.is("GET /subjects?subjectPrefix=:*:s", "", `[":.dev:s","s"]`)
	r.is("GET /contexts/dev/subjects", "", `[":.dev:s",":.dev:t"]`)
	r.is("GET /schemas/ids/1/schema", "", record("a"))
	r.is("GET /schemas/ids/1/schema?subject=:.dev:", "", record("b"))
	r.is("GET /contexts/.dev/schemas/ids/1/schema", "", record("b"))
	r.fails("GET /schemas/ids/2", "", 40403)
	r.is("GET /schemas/ids/2/schema?subject=t", "", record("c"))
	r.has("GET /subjects/t/versions/1", "", ":.dev:t")
	r.has("PUT /contexts/.dev/config", `{"compatibility":"NONE"}`)
	r.register(":.dev:s", avro("z"), 2, 3)
	r.fails("POST /subjects/s/versions", avro("z"), 409)
	r.fails("DELETE /contexts/.dev", "", 42211)
	r.purge(":.dev:s")
	r.purge(":.dev:t")
	r.is("DELETE /contexts/.dev", "", "")
	r.is("GET /contexts", "", `["."]`)
	r.register(":.dev:s", avro("y"), 1, 4)
}

func TestModes(t *testing.T) {
	r := newRegistry(t)
	imported := func(id, version int, fields ...string) string {
		return body(record(fields...), fmt.Sprintf(`"id":%d,"version":%d`, id, version))
	}
	r.is("GET /mode", "", `{"mode":"READWRITE"}`)
	r.fails("GET /mode/s", "", 40409)
	r.fails("PUT /mode", `{"mode":"WRITEONLY"}`, 42204)
	r.register("s", avro("a"), 1, 1)
	r.fails("POST /subjects/i/versions", imported(50, 5, "b"), 42205, "not in import mode")
	r.has("PUT /mode", `{"mode":"READONLY"}`)
	r.register("s", avro("a"), 1, 1)
	r.fails("POST /subjects/s/versions", avro("a", "b?"), 42205, "read-only")
	r.fails("DELETE /subjects/s", "", 42205)
	r.fails("DELETE /subjects/s/versions/1", "", 42205)
	r.fails("PUT /config/s", `{"compatibility":"NONE"}`, 42205)
	r.has("PUT /mode/gone", `{"mode":"READWRITE"}`)
	r.register("gone", avro("g"), 1, 2)
	r.purge("gone")

	r.fails("PUT /mode", `{"mode":"IMPORT"}`, 42205, "existing subjects")
	r.is("PUT /mode?force=true", `{"mode":"IMPORT"}`, `{"mode":"IMPORT"}`)
	r.register("i", imported(50, 5, "b"), 5, 50)
	r.register("i", imported(50, 5, "b"), 5, 50)
	r.register("i", imported(40, 2, "incompatible"), 2, 40)
	r.fails("POST /subjects/j/versions", avro("c"), 42205)
	r.fails("POST /subjects/j/versions", imported(50, 1, "c"), 42205, "Overwrite")
	r.fails("POST /subjects/i/versions", imported(60, 5, "c"), 42205, "already exists")
	r.fails("POST /subjects/j/versions", imported(2, 1, "c"), 42205, "permanently deleted")
	r.register("j", imported(2, 1, "g"), 1, 2)
	r.is("DELETE /mode", "", `{"mode":"IMPORT"}`)
	r.register("i", avro("b", "c?"), 6, 51)

	r.has("PUT /mode/i", `{"mode":"READWRITE"}`)
	r.has("PUT /mode", `{"mode":"READONLY_OVERRIDE"}`)
	r.fails("DELETE /subjects/i", "", 42205)
	r.has("DELETE /mode?recursive=true", "")
	r.fails("GET /mode/i", "", 40409)
}

func TestMetadataAndRules(t *testing.T) {
	r := newRegistry(t)
	const rules = `"ruleSet":{"domainRules":[{"name":"pii","kind":"CONDITION","mode":"WRITE","type":"CEL","expr":"a < 1","disabled":false}]}`
	major := func(n string) string { return `"metadata":{"properties":{"major":"` + n + `"}}` }
	r.register("s", body(record("a"), major("1"), rules), 1, 1)
	r.has("GET /schemas/ids/1", "", major("1"), rules)
	r.register("s", avro("a"), 1, 1)
	r.has("POST /subjects/s", avro("a"), `"id":1`)
	r.register("plain", avro("a"), 1, 2)
	r.has("POST /subjects/s/versions", avro("a", "b?"), `"version":2`, major("1"), rules)
	r.fails("POST /subjects/s/versions", body(record("z"), major("2")), 409)
	r.has("PUT /config/s", `{"compatibilityGroup":"major"}`)
	r.register("s", body(record("z"), major("2")), 3, 4)
	r.has("GET /subjects/s/metadata?key=major&value=1", "", `"version":2`)
	r.fails("GET /subjects/s/metadata?key=major&value=3", "", 40403)
	r.has("POST /subjects/s/versions", "{"+major("3")+"}", `"version":4`, quote(record("z")))
	r.has("PUT /config/d", `{"defaultMetadata":{"properties":{"a":"1","b":"1"}},"overrideMetadata":{"properties":{"c":"3"}}}`)
	own := body(record("a"), `"metadata":{"properties":{"b":"2","c":"2"}}`)
	r.has("POST /subjects/d/versions", own, `{"a":"1","b":"2","c":"3"}`)
	r.register("d", own, 1, 6)
	r.has("POST /subjects/v/versions", body(record("a"), `"version":1`), `"confluent:version":"1"`)
	r.register("v", avro("a"), 1, 7)
	r.has("POST /subjects/v/versions", body(record("a"), `"version":2`), `"version":2,"id":8`)
	r.fails("POST /subjects/s/versions", body(record("a"), `"ruleSet":{"migrationRules":[{"name":"m","type":"X","mode":"READ"}]}`), 42210)
}

func TestLookupAndGeneration(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	writer, reader := k.registry(), k.registry()
	check := func(id schema.ID, subject string, want error) {
		t.Helper()
		if _, err := reader.Lookup(t.Context(), id, func(*schema.Schema) string { return subject }); !errors.Is(err, want) {
			t.Errorf("%v under %s: got %v, want %v", id, subject, err, want)
		}
	}
	check(schema.ID{Number: 1}, "s", registry.ErrNotFound)
	writer.register("s", avro("a"), 1, 1)
	check(schema.ID{Number: 1}, "s", nil)
	check(schema.ID{GUID: md5.Sum([]byte(record("a")))}, "s", nil)
	check(schema.ID{Number: 1}, "other", registry.ErrNotFound)
	before := reader.Generation()
	writer.has("DELETE /subjects/s", "")
	waittest.Until(t, "the deletion reaches the other node without a request", func() bool { return reader.Generation() != before })
	check(schema.ID{Number: 1}, "s", registry.ErrNotFound)
}

func TestTransportActsAsThePrincipal(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry(func(o *registry.Options) {
		o.Locked, o.Authorize = "locked", func(q auth.Request) bool { return q.Principal.Name == "alice" }
	})
	for user, want := range map[string]string{"alice": `"id":1`, "bob": "40301"} {
		client := http.Client{Transport: r.Transport(auth.User(user), netip.IPv6Loopback())}
		resp := must(client.Post("http://any.example/subjects/s/versions", "application/json", strings.NewReader(avro("a"))))
		if got := string(must(io.ReadAll(resp.Body))); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", user, got, want)
		}
		resp.Body.Close()
	}
}

// Karapace 1060 and Redpanda 5771.
func TestProtobufAsASerializedDescriptorWithBuiltInImports(t *testing.T) {
	r := newRegistry(t)
	const protobuf = `"schemaType":"PROTOBUF"`
	const text = `syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto"; import "confluent/type/decimal.proto";
		message Order { google.protobuf.Timestamp at = 1; confluent.type.Decimal price = 2; Line line = 3; } message Line { int32 n = 1; }`
	r.register("s", body(text, protobuf), 1, 1)
	r.register("s", body(strings.ReplaceAll(text, "; ", "; // comment\n"), protobuf), 1, 1)
	serialized := r.has("GET /schemas/ids/1/schema?format=serialized", "")
	r.has("GET /subjects/s/versions/1?format=serialized", "", quote(serialized))
	r.has("POST /subjects/s", body(serialized, protobuf), `"id":1`)
	r.register("s", body(serialized, protobuf), 1, 1)
	r.has("POST /subjects/t/versions", body(serialized, protobuf), "message Order")
	r.fails("POST /subjects/s/versions", avro("a"), 409, "different schema type")
}

func TestTheOrderOfAvroPropertiesDoesNotMatter(t *testing.T) {
	r := newRegistry(t)
	r.register("s", body(`{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`), 1, 1)
	reordered := body(`{"scale":2,"precision":4,"logicalType":"decimal","type":"bytes"}`)
	r.has("POST /subjects/s", reordered, `"id":1`)
	r.register("s", reordered, 1, 1)
}
