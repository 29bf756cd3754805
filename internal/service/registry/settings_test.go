package registry_test

import (
	"fmt"
	"strings"
	"testing"
)

const asJSON, asProtobuf = `"schemaType":"JSON"`, `"schemaType":"PROTOBUF"`

func TestValidateFieldsProtectsReservedNames(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	reserve := func(names string) string { return `"metadata":{"properties":{"confluent:reserved":"` + names + `"}}` }
	r.has("POST /subjects/off/versions", body(record("b"), reserve("b")))
	r.has("PUT /config", `{"validateFields":true,"compatibility":"NONE"}`)
	for typ, format := range map[string]string{
		"AVRO": record("%s"), "JSON": `{"properties":{"%s":{}}}`, "PROTOBUF": `syntax = "proto3"; message A {} message B { int32 %s = 1; }`,
	} {
		with := func(field string, members ...string) string {
			return body(fmt.Sprintf(format, field), append(members, `"schemaType":`+quote(typ))...)
		}
		path := "/subjects/" + typ + "/versions"
		r.fails("POST "+path, with("b", reserve("b")), 409, "reserved field b")
		r.has("POST "+path, with("a", reserve("b, c")))
		r.fails("POST "+path, with("c"), 409, "reserved field c", "validateFields: 'true'")
		r.fails("POST "+path, with("a", reserve("b")), 409, "c was removed")
		r.is("POST /compatibility"+path, with("c"), `{"is_compatible":false}`)
	}
	r.fails("POST /subjects/j/versions", body(`{"properties":{"$$a":{}}}`, asJSON), 42201)
}

func TestValidationCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	for setting, c := range map[string]struct {
		request string
		code    int
	}{
		"validateNewSchemas": {body(`{"type":"record","name":"R","fields":[{"name":"a","type":"string","default":null}]}`), 42201},
		"validateRules":      {body(`"int"`, `"ruleSet":{"domainRules":[{"name":"two words","type":"CEL"}]}`), 42210},
	} {
		path := "POST /subjects/" + setting + "/versions"
		r.fails(path, c.request, c.code)
		r.has("PUT /config", `{"`+setting+`":false}`, setting)
		r.has(path, c.request)
		r.fails(path, body("{"), 42201)
	}
}

func TestLenientPolicyAllowsOptionalProperties(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	nested := func(object string) string {
		return body(`{"oneOf":[{"type":"null"},{"type":"object",`+object+`}]}`, asJSON)
	}
	r.has("POST /subjects/s/versions", nested(`"properties":{"a":{"type":"string"}}`))
	for _, policy := range []string{"STRICT", "LENIENT"} {
		r.has("PUT /config/s", `{"compatibility":"FULL","compatibilityPolicy":"`+policy+`"}`)
		for object, tolerated := range map[string]bool{
			`"properties":{"b":{"type":"string"}}`:                  true,
			`"additionalProperties":false`:                          true,
			`"properties":{"b":{"type":"string"}},"required":["b"]`: false,
			`"properties":{"a":{"type":"number"}}`:                  false,
		} {
			r.is("POST /compatibility/subjects/s/versions", nested(object), fmt.Sprintf(`{"is_compatible":%t}`, tolerated && policy == "LENIENT"))
		}
	}
}

func TestUnsupportedSettingsAreRejected(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	for _, setting := range []string{`"normalise":true`, `"aliasForDeks":"a"`, `"alias":"a"`} {
		r.fails("PUT /config", `{"compatibility":"NONE",`+setting+`}`, 422)
	}
	r.fails("PUT /config", `{"compatibilityPolicy":"LOGICAL"}`, 42203)
	r.is("GET /config", "", `{"compatibilityLevel":"BACKWARD"}`)
	r.is("PUT /config", `{"compatibility":null,"compatibilityLevel":"FULL","future":null}`, `{"compatibility":"FULL"}`)
	r.fails("POST /subjects/s/versions?format=logical", avro("a"), 422)
	r.fails("GET /schemas/ids/1?findTags=PII", "", 422)
	r.fails("GET /schemas?resourceType=topic", "", 422)
	r.fails("GET /subjects?limit=ten", "", 400)
}

func TestDefaultsOfListingsAndLookups(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	r.register(":.dev:s", avro("a"), 1, 1)
	r.is("GET /subjects", "", `[":.dev:s"]`)
	r.is("GET /subjects?subjectPrefix=", "", "[]")
	r.is("GET /schemas", "", "[]")
	r.register(":.dev:s", body(record("a"), `"version":2`), 2, 2)
	r.has("POST /subjects/:.dev:s", avro("a"), `"version":1,`)
}

func TestFormatWithoutExtensions(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	r.register("s", body(`syntax = "proto2"; import "google/protobuf/descriptor.proto";
		extend google.protobuf.FieldOptions { optional bool secret = 5000; }
		message M { optional int32 a = 1 [(secret) = true, deprecated = true]; extensions 10 to 20; }`, asProtobuf), 1, 1)
	got := r.has("GET /schemas/ids/1/schema?format=ignore_extensions", "", "a = 1 [deprecated = true]")
	if strings.Contains(got, "exten") {
		t.Error(got)
	}
}

func TestNullClearsAMode(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	r.has("PUT /mode/s", `{"mode":"READONLY"}`)
	for _, invalid := range []string{`{}`, `{"mood":null}`, `{"mode":""}`, `{"mode":"FORWARD"}`} {
		r.fails("PUT /mode/s", invalid, 42204)
	}
	r.fails("POST /subjects/s/versions", avro("a"), 42205)
	for range 2 {
		r.is("PUT /mode/s", `{"mode":null}`, `{"mode":null}`)
	}
	r.fails("GET /mode/s", "", 40409)
	r.register("s", avro("a"), 1, 1)
	r.has("PUT /mode", `{"mode":"READONLY"}`)
	r.has("PUT /mode", `{"mode":null}`)
	r.is("GET /mode", "", `{"mode":"READWRITE"}`)
}

func TestANewVersionCannotHaveADeletedReference(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	const references = `"references":[{"name":"R","subject":"r","version":1}]`
	r.register("r", avro("a"), 1, 1)
	r.register("s", body(`["R"]`, references), 1, 2)
	r.has("DELETE /subjects/s", "")
	r.has("DELETE /subjects/r", "")
	r.fails("POST /subjects/s/versions", body(`["R"]`, references), 42201, "No schema reference")
	r.fails("POST /compatibility/subjects/s/versions", body(`["R"]`, references), 42201, "No schema reference")
	r.has("POST /subjects/s?deleted=true", body(`["R"]`, references), `"id":2`)

	r.has("PUT /mode/s", `{"mode":"IMPORT"}`)
	r.register("s", body(`["R"]`, references, `"id":2`), 2, 2)
	r.has("DELETE /mode/s", "")
	r.fails("POST /subjects/s/versions", body(`["R"]`, references, `"metadata":{"properties":{"a":"b"}}`), 42201, "No schema reference")
}

func TestLookupPrefersTheRequestsOwnAnnotationsToInheritedOnes(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	const rules, metadata = `"ruleSet":{"domainRules":[{"name":"r","type":"CEL"}]}`, `"metadata":{"properties":{"a":"b"}}`
	for subject, c := range map[string]struct {
		first, second string
		want          int
	}{
		"plain":          {`"schemaType":"AVRO"`, rules, 1},
		"numbered":       {`"version":1`, rules, 1},
		"empty-rules":    {`"ruleSet":{"domainRules":[]}`, rules, 2},
		"empty-metadata": {`"metadata":{}`, metadata, 2},
	} {
		path := "POST /subjects/" + subject
		r.has(path+"/versions", body(record("a"), c.first), `"version":1,`)
		r.has(path+"/versions", "{"+c.second+"}", `"version":2,`)
		r.has(path, avro("a"), fmt.Sprintf(`"version":%d,`, c.want))
		r.has(path+"/versions", avro("a"), fmt.Sprintf(`"version":%d,`, c.want))
		r.has(path, body(record("a"), c.first), `"version":1,`)
	}
}

func TestAnExplicitVersionIsRegisteredOnlyOnce(t *testing.T) {
	t.Parallel()
	r := startCluster(t).registry()
	r.register("s", avro("a"), 1, 1)
	r.register("s", body(record("a"), `"version":2`), 2, 2)
	r.fails("POST /subjects/s/versions", body(record("a"), `"version":2`), 42201, "one more")
	r.register("s", body(record("a"), `"version":2,"id":2`), 2, 2)
	r.register("s", body(record("a"), `"version":-1`), 2, 2)
}
