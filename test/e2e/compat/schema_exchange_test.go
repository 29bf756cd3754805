//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/bufbuild/protocompile"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// bankSchema is a schema with a map, a nested type and a reference, in the form that the drivers read.
type bankSchema struct {
	Type                   sr.SchemaType
	Name, Dependency, Text string
}

var bankSchemas = map[string]bankSchema{
	"avro": {sr.TypeAvro, "Money", `{"type":"record","name":"Money","fields":[{"name":"units","type":"int"}]}`,
		`{"type":"record","name":"Deposit","fields":[{"name":"credit","type":"Money"},{"name":"tags","type":{"type":"map","values":"string"}}]}`},
	"json": {sr.TypeJSON, "money.json", `{"type":"object","properties":{"units":{"type":"integer"}}}`,
		`{"title":"Deposit","type":"object","properties":{"credit":{"$ref":"money.json"},
		"tags":{"type":"object","additionalProperties":{"type":"string"}}}}`},
	"protobuf": {sr.TypeProtobuf, "money.proto", `syntax = "proto3"; message Money { int32 units = 1; }`,
		`syntax = "proto3"; import "money.proto"; message Event { map<string, string> labels = 1; message Fee { Money fee = 1; }
		message Deposit { Money credit = 1; map<string, string> tags = 2; } message Withdrawal { Money debit = 1; } }`},
}

// TestSerializersExchangeNestedRecordsThroughATopic has Python and JavaScript, which number nested messages differently,
// write to subjects with and without a schema that was registered as text. Both of them and Go then read the topics.
func TestSerializersExchangeNestedRecordsThroughATopic(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("Apache Kafka has no schema registry")
	}
	const value = `{"credit":{"units":500},"tags":{"a":"b"}}`
	url := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	b := harness.Start(t, "schema.registry.listener="+url)
	client, producer := awaitRegistry(t, url), harness.NewFranz(t, b.Address)
	topics := map[string]bankSchema{}
	for format, s := range bankSchemas {
		orFatal(client.CreateSchema(t.Context(), s.Name, sr.Schema{Type: s.Type, Schema: s.Dependency}))(t)
		references := []sr.SchemaReference{{Name: s.Name, Subject: s.Name, Version: 1}}
		orFatal(client.CreateSchema(t.Context(), format+"-text-value", sr.Schema{Type: s.Type, Schema: s.Text, References: references}))(t)
		for _, topic := range []string{format + "-text", format + "-auto"} {
			harness.CreateTopic(t, b.Address, topic, 1)
			topics[topic] = s
		}
	}
	sources := map[string]string{"money.proto": bankSchemas["protobuf"].Dependency, "bank.proto": bankSchemas["protobuf"].Text}
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(sources)}}
	var files [][]byte
	for _, file := range orFatal(compiler.Compile(t.Context(), "money.proto", "bank.proto"))(t) {
		files = append(files, orFatal(proto.Marshal(protodesc.ToFileDescriptorProto(file)))(t))
	}
	records := map[string][][]byte{}
	// A driver writes one record for each topic, and reads those that are already there.
	for round, language := range []string{"python", "javascript", "python"} {
		input := orFatal(json.Marshal(map[string]any{"topics": topics, "files": files, "value": json.RawMessage(value), "records": records}))(t)
		out := harness.Serializers(t, language, string(input), url, "exchange")
		var results map[string]struct {
			Written []byte
			Read    []json.RawMessage
		}
		if err := json.Unmarshal([]byte(out.Stdout), &results); err != nil {
			t.Fatalf("%s: %v\n%s%s", language, err, out.Stdout, out.Stderr)
		}
		for topic, s := range topics {
			for i := range round {
				if got := string(results[topic].Read[i]); !sameJSON(got, value) {
					t.Errorf("%s reads record %d of %s as %s", language, i, topic, got)
				}
			}
			orFatal(producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: results[topic].Written}).First())(t)
			record := harness.AllRecords(t, b.Address, topic)[round].Value
			records[topic] = append(records[topic], record)
			if got := s.decode(t, client, record); !sameJSON(got, value) {
				t.Errorf("Go reads the record of %s in %s as %s", language, topic, got)
			}
		}
	}
}

func (s bankSchema) decode(t *testing.T, client *sr.Client, record []byte) string {
	var header sr.ConfluentHeader
	var index []int
	id, payload, err := header.DecodeID(record)
	if err == nil && s.Type == sr.TypeProtobuf {
		index, payload, err = header.DecodeIndex(payload, 10)
	}
	if err != nil {
		t.Fatal(err)
	}
	source := schema.Source{Type: schema.Type(s.Type.String()), Text: orFatal(client.SchemaByID(t.Context(), id))(t).Schema,
		Dependencies: []schema.Dependency{{Name: s.Name, Text: s.Dependency}}}
	return string(orFatal(orFatal(schema.Parse(source))(t).DecodePlain(payload, index))(t))
}
