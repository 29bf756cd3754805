//go:build integration

package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func orFatal[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// userSchemas returns the schema of a user in each format, with an id and the given optional strings.
func userSchemas(fields ...string) map[string]sr.Schema {
	avro, properties, protobuf := "", "", ""
	for i, name := range fields {
		avro += fmt.Sprintf(`, {"name": %q, "type": "string", "default": ""}`, name)
		properties += fmt.Sprintf(`, %q: {"type": "string"}`, name)
		protobuf += fmt.Sprintf("string %s = %d; ", name, i+3)
	}
	return map[string]sr.Schema{
		"avro": {Type: sr.TypeAvro, Schema: `{"type": "record", "name": "User", "fields": [{"name": "id", "type": "int"}` + avro + `]}`},
		"json": {Type: sr.TypeJSON, Schema: `{"title": "User", "type": "object", "additionalProperties": false, "properties": ` +
			`{"id": {"type": "integer"}` + properties + `}}`},
		"protobuf": {Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto"; ` +
			`message User { int32 id = 1; google.protobuf.Timestamp seen = 2; ` + protobuf + `}`},
	}
}

func parseSchema(t *testing.T, s sr.Schema) *schema.Schema {
	return orFatal(schema.Parse(schema.Source{Type: schema.Type(s.Type.String()), Text: s.Schema}))(t)
}

// runSerializers runs a driver with the user schemas that have the given fields, and decodes its output into result.
func runSerializers(t *testing.T, language, url, mode string, fields []string, records map[string][][]byte, result any) {
	t.Helper()
	texts := map[string]string{}
	for format, s := range userSchemas(fields...) {
		texts[format] = parseSchema(t, s).Serialized() // the drivers build their Protobuf classes from a descriptor
	}
	input := orFatal(json.Marshal(map[string]any{"schemas": texts, "records": records}))(t)
	out := harness.Serializers(t, language, string(input), url, mode)
	if err := json.Unmarshal([]byte(out.Stdout), result); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", language, mode, err, out.Stdout, out.Stderr)
	}
}

// TestSerializersEvolveAndReadEachOthersRecords has franz-go, Python and JavaScript each add a version to the same
// subjects and serialize a record with it. Then each of them reads all records.
func TestSerializersEvolveAndReadEachOthersRecords(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("Apache Kafka has no schema registry")
	}
	url := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	harness.Start(t, "schema.registry.listener="+url)
	client, header := awaitRegistry(t, url), new(sr.ConfluentHeader)
	records := map[string][][]byte{}
	for format, s := range userSchemas() {
		var index []int
		if s.Type == sr.TypeProtobuf {
			index = []int{0}
		}
		prefix := orFatal(header.AppendEncode(nil, orFatal(client.CreateSchema(t.Context(), format+"-value", s))(t).ID, index))(t)
		records[format] = [][]byte{append(prefix, orFatal(parseSchema(t, s).Encode([]byte(`{"id":1}`), nil))(t)...)}
	}
	fields := []string{"name", "email"}
	for i, language := range []string{"python", "javascript"} {
		var written map[string][]byte
		runSerializers(t, language, url, "write", fields[:i+1], nil, &written)
		for format, record := range written {
			records[format] = append(records[format], record)
		}
	}

	type user struct {
		ID          int
		Name, Email string
	}
	check := func(reader string, got map[string][]user) {
		const users = "[{1  } {2 python } {3 javascript js@example.com}]"
		if want := "map[avro:" + users + " json:" + users + " protobuf:" + users + "]"; fmt.Sprint(got) != want {
			t.Errorf("%s read %v, want %v", reader, got, want)
		}
	}
	for _, language := range []string{"python", "javascript"} {
		var got map[string][]user
		runSerializers(t, language, url, "read", fields, records, &got)
		check(language, got)
	}
	got := map[string][]user{}
	for format, list := range records {
		for _, record := range list {
			id, payload, err := header.DecodeID(record)
			s := orFatal(client.SchemaByID(t.Context(), orFatal(id, err)(t)))(t)
			var index []int
			if s.Type == sr.TypeProtobuf {
				index, payload, err = header.DecodeIndex(payload, 1)
			}
			var u user
			orFatal(0, errors.Join(err, json.Unmarshal(orFatal(parseSchema(t, s).DecodePlain(payload, index))(t), &u)))(t)
			got[format] = append(got[format], u)
		}
		if versions := orFatal(client.SubjectVersions(t.Context(), format+"-value"))(t); len(versions) != 3 {
			t.Errorf("%s has versions %v", format, versions)
		}
		incompatible := userSchemas()[format]
		incompatible.Schema = strings.NewReplacer(`"int"`, `"string"`, "integer", "string", "int32", "string").Replace(incompatible.Schema)
		_, err := client.CreateSchema(t.Context(), format+"-value", incompatible)
		if e, ok := errors.AsType[*sr.ResponseError](err); !ok || e.ErrorCode != sr.ErrIncompatibleSchema.Code {
			t.Errorf("an incompatible %s schema: %v", format, err)
		}
	}
	check("franz-go", got)
}

func awaitRegistry(t *testing.T, url string) *sr.Client {
	client := orFatal(sr.NewClient(sr.URLs(url)))(t)
	waittest.Eventually(t, func() error { _, err := client.Subjects(t.Context()); return err })
	return client
}

// TestStandaloneRegistriesOnApacheKafka runs two registries, as the image does, that compete for IDs on Apache Kafka.
func TestStandaloneRegistriesOnApacheKafka(t *testing.T) {
	t.Parallel()
	kafka := harness.StartKafka(t, "transaction.state.log.replication.factor=3") // transactions would not work
	const each = 50
	results := make(chan error)
	var client *sr.Client
	var writers []func()
	for n := range 2 {
		url := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
		env := append(os.Environ(), "SCHEMA_REGISTRY_HOST_NAME=schema-registry", "SCHEMA_REGISTRY_LISTENERS="+url,
			"SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=PLAINTEXT://"+kafka.Address, "KAFKA_METRICS_LISTENER=http://127.0.0.1:1")
		container, health := exec.Command(harness.Binary(t), "container", "run"), exec.Command(harness.Binary(t), "health")
		container.Env, container.Stderr, health.Env = env, os.Stderr, env
		orFatal(0, container.Start())(t)
		t.Cleanup(func() { orFatal(0, errors.Join(container.Process.Signal(syscall.SIGTERM), container.Wait()))(t) })
		own := awaitRegistry(t, url)
		orFatal(health.Output())(t)
		client, writers = own, append(writers, func() {
			var err error
			for i := 0; i < each && err == nil; i++ {
				_, err = own.CreateSchema(t.Context(), "s", userSchemas(fmt.Sprintf("f%d_%d", n, i))["avro"])
			}
			results <- err
		})
	}
	for _, write := range writers {
		go write()
	}
	orFatal(0, errors.Join(<-results, <-results))(t)
	all := orFatal(client.Schemas(t.Context(), "s"))(t)
	if records := len(harness.AllRecords(t, kafka.Address, "_schemas")); len(all) != 2*each || records != 2*each+1 {
		t.Errorf("%d versions in %d records, want %d and one more", len(all), records, 2*each)
	}
	for _, s := range all {
		if s.ID != s.Version {
			t.Errorf("version %d has id %d", s.Version, s.ID)
		}
	}
}

func TestSchemaTakeOverCommand(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("Apache Kafka has no schema registry")
	}
	url := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	harness.CreateTopic(t, harness.Start(t, "schema.registry.listener="+url).Address, "_schemas", 1, "cleanup.policy=compact")
	client := awaitRegistry(t, url)
	for _, yes := range []bool{false, true} {
		out, commandErr := exec.Command(harness.Binary(t), "schema", "take-over", "--registry", url, fmt.Sprint("--yes=", yes)).CombinedOutput()
		_, err := client.CreateSchema(t.Context(), "s", userSchemas()["avro"])
		if (commandErr == nil) != yes {
			t.Errorf("--yes=%v: the command returned %v, want success: %t\n%s", yes, commandErr, yes, out)
		}
		if (err == nil) != yes {
			t.Errorf("--yes=%v: the registration returned %v, want success: %t", yes, err, yes)
		}
		if want := "not created by brolga"; !strings.Contains(string(out), want) {
			t.Errorf("--yes=%v: the output lacks %q:\n%s", yes, want, out)
		}
	}
}
