package registry_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// sample is a record with the meaning that its producer gives it. The generators work that out without package schema.
type sample struct {
	index         []int
	payload, want string
}

// submission is a schema as some client sends it.
type submission struct {
	store.Content
	client  string
	samples []sample
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func shuffled(r *rand.Rand, items ...string) []string {
	r.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	return items
}

// Version n of each format's subject "dependency" has the field v<n>.
var dependencyFormats = map[schema.Type]string{
	schema.Avro:     `{"type":"record","name":"D","fields":[{"name":"v%d","type":"int"}]}`,
	schema.Protobuf: `syntax = "proto3"; package google.type; message Date { int32 v%d = 1; }`,
	schema.JSON:     `{"required":["v%d"]}`,
}

func (s *submission) refer(name string, version int) {
	s.References = []store.Reference{{Name: name, Subject: "dependency", Version: int32(version)}}
}

func avroSubmission(r *rand.Rand, _ bool) (s submission) {
	version, symbols, branches, scale := pick(r, 1, 2), shuffled(r, `"A"`, `"B"`), shuffled(r, `"int"`, `"boolean"`), pick(r, 0, 1)
	dependency := fmt.Sprintf(dependencyFormats[schema.Avro], version)
	if pick(r, true, false) {
		s.refer("D", version)
		dependency = pick(r, `"D"`, dependency)
	}
	names := shuffled(r, "e", "u")
	decimal := shuffled(r, `"type":"bytes"`, `"logicalType":"decimal"`, `"precision":2`, fmt.Sprint(`"scale":`, scale))
	s.Text = fmt.Sprintf(`{"type":"record","name":"R","fields":[{"name":"d","type":%s},
		{"name":%q,"type":{"type":"enum","name":"E","symbols":[%s]}},{"name":%q,"type":[%s]},{"name":"n","type":{%s}}]}`,
		dependency, names[0], strings.Join(symbols, ","), names[1], strings.Join(branches, ","), strings.Join(decimal, ","))
	s.samples = []sample{{nil, "\x02\x00\x00\x01\x02\x05", fmt.Sprintf(`{"d":{"v%d":1},%q:%s,%q:%s,"n":%s}`, version, names[0], symbols[0],
		names[1], map[string]string{`"int"`: "-1", `"boolean"`: "true"}[branches[0]], []string{"5", "0.5"}[scale])}}
	return s
}

func jsonSubmission(r *rand.Rand, _ bool) (s submission) {
	version, values := pick(r, 1, 2), shuffled(r, "9007199254740992", "9007199254740993", `"a"`)
	s.refer("d.json", version)
	items := fmt.Sprintf(`"items":[{"const":%s},{"const":%s},{"$ref":"d.json"}]`, values[0], values[1])
	s.Text = "{" + strings.Join(shuffled(r, items, `"type":"array"`, `"title":"T"`), pick(r, ",", ",\n")) + "}"
	value := fmt.Sprintf(`[%s,%s,{"v%d":1}]`, values[0], values[1], version)
	s.samples = []sample{{nil, value, value}}
	return s
}

func protobufSubmission(r *rand.Rand, normalize bool) (s submission) {
	const path = "google/type/date.proto" // built in, unless a reference replaces it
	s.client = pick(r, "text", "java", "python", "javascript")
	declarations := map[string]string{
		"map": "map<string, string> labels = 1;", "group": "optional group G = 2 {}",
		"credit": "message Deposit { optional E credit = 1; }", "debit": "message Withdrawal { optional E debit = 1; }",
	}
	if s.client == "java" {
		declarations["map"] = fmt.Sprintf(`repeated %s labels = 1;
			message %[1]s { option map_entry = true; optional string key = 1; optional string value = 2; }`, pick(r, "labelsEntry", "LabelsEntry"))
	}
	order, aliases, field := shuffled(r, "map", "group", "credit", "debit"), shuffled(r, "X", "Y"), "year"
	if pick(r, true, false) {
		s.refer(path, 1)
		field = "v1"
	}
	s.Text = fmt.Sprintf(`import %q; enum E { option allow_alias = true; %s = 1; %s = 1; }
		message Event { optional google.type.Date date = 3;`, path, aliases[0], aliases[1])
	for _, name := range order {
		s.Text += declarations[name]
	}
	s.Text += "}"
	descriptor := s.client == "python" || s.client == "javascript"
	if descriptor {
		sources := map[string]string{"e.proto": s.Text, path: fmt.Sprintf(dependencyFormats[schema.Protobuf], 1)}
		compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(sources)}}
		file := must(compiler.Compile(context.Background(), "e.proto"))[0]
		s.Text = base64.StdEncoding.EncodeToString(must(proto.Marshal(protodesc.ToFileDescriptorProto(file))))
	}
	countsEntries := s.client == "python" || (s.client == "java" && !normalize)
	order = slices.DeleteFunc(order, func(name string) bool { return (name == "map" && !countsEntries) || (name == "group" && !descriptor) })
	s.samples = []sample{{nil, "\x1a\x02\x08\x07", fmt.Sprintf(`"date":{%q:7`, field)}}
	for _, name := range []string{"credit", "debit"} {
		s.samples = append(s.samples, sample{[]int{0, slices.Index(order, name)}, "\x08\x01", fmt.Sprintf(`{%q:%q}`, name, aliases[0])})
	}
	return s
}

// checkMeaning reads the samples as a consumer does, with the schema that an ID has in a format.
func (s *submission) checkMeaning(r *instance, id int, format string) {
	var stored store.Content
	must(0, json.Unmarshal([]byte(r.has(fmt.Sprintf("GET /schemas/ids/%d?format=%s", id, format), "")), &stored))
	source := schema.Source{Type: s.Type, Text: stored.Text, SkipMapEntries: s.client == "javascript" && format == "serialized"}
	for _, ref := range stored.References {
		source.Dependencies = []schema.Dependency{{Name: ref.Name, Text: fmt.Sprintf(dependencyFormats[s.Type], ref.Version)}}
	}
	parsed := must(schema.Parse(source))
	for _, record := range s.samples {
		got, err := parsed.DecodePlain([]byte(record.payload), record.index)
		if err == nil {
			err = parsed.CanRead(parsed, []byte(record.payload), record.index)
		}
		if err != nil || !strings.Contains(string(got), record.want) {
			r.t.Fatalf("%s is read as %s (%v)\nsent: %s\nID %d: %s", record.want, got, err, s.Text, id, stored.Text)
		}
	}
}

// However a schema is sent, matched and normalized, the ID that its producer gets must read its records as it meant them.
func TestAnIDAlwaysReadsRecordsAsTheirProducerMeant(t *testing.T) {
	t.Parallel()
	for typ, generate := range map[schema.Type]func(*rand.Rand, bool) submission{
		schema.Avro: avroSubmission, schema.Protobuf: protobufSubmission, schema.JSON: jsonSubmission,
	} {
		t.Run(string(typ), func(t *testing.T) {
			r, random := startCluster(t).registry(), rand.New(rand.NewPCG(1, 1))
			r.has("PUT /config", `{"compatibility":"NONE"}`)
			r.has("PUT /config/normalized", `{"compatibility":"NONE","normalize":true}`)
			for version := 1; version <= 2; version++ {
				r.register("dependency", body(fmt.Sprintf(dependencyFormats[typ], version), `"schemaType":`+quote(string(typ))), version, version)
			}
			first, shared := map[int]string{}, 0
			for range 400 {
				normalize, route := pick(random, true, false), pick(random, "", "/versions")
				s := generate(random, normalize)
				s.Type = typ
				r.prepare = func(req *http.Request) { req.Header.Set("Confluent-Client-Version", s.client+"/1") }
				request := fmt.Sprintf("POST /subjects/%s%s?normalize=%t", pick(random, "plain", "normalized"), route, normalize)
				status, response := r.do(request, string(store.Marshal(s.Content)))
				var result struct{ ID int }
				if status == http.StatusNotFound && route == "" {
					continue
				} else if json.Unmarshal([]byte(response), &result) != nil || status != http.StatusOK {
					t.Fatalf("%s: %s\n%s", request, response, s.Text)
				}
				r.has(request, string(store.Marshal(s.Content)), fmt.Sprintf(`"id":%d,`, result.ID))
				s.client = pick(random, "python", "javascript") // the consumer
				for _, format := range []string{"", "serialized", "resolved"} {
					s.checkMeaning(r, result.ID, format)
				}
				if first[result.ID] == "" {
					first[result.ID] = s.Text
				} else if first[result.ID] != s.Text {
					shared++
				}
			}
			if shared < 40 {
				t.Errorf("different texts shared an ID only %d times", shared)
			}
		})
	}
}

func TestInlinedAvroReferencesFindTheirVersion(t *testing.T) {
	r := newRegistry(t)
	r.register("r", avro("a"), 1, 1)
	r.register("s", body(`["null","R"]`, `"references":[{"name":"R","subject":"r","version":1}]`), 1, 2)
	r.register("s", body(`["null",`+record("a")+`]`), 1, 2)
	r.fails("POST /subjects/s", body(`["null",`+record("b")+`]`), 40403)
}

func TestSchemasThatCannotBeParsedResolveToTheirID(t *testing.T) {
	r, id := newRegistry(t), 0
	for typ, text := range map[string]string{"AVRO": `[ "X" ]`, "PROTOBUF": `message M { X x = 1; }`, "JSON": `[ "X" ]`} {
		id++
		kind := `"schemaType":` + quote(typ)
		r.has("PUT /mode/"+typ, `{"mode":"IMPORT"}`)
		r.register(typ, body(text, kind, fmt.Sprint(`"id":`, id)), 1, id)
		r.fails("POST /subjects/"+typ+"/versions", body(strings.ReplaceAll(text, "X", "Y"), kind, fmt.Sprint(`"id":`, id)), 42205)
		r.has("PUT /mode/"+typ, `{"mode":"READWRITE"}`)
		r.has("PUT /config/"+typ, `{"validateFields":true}`)
		r.register(typ, body(strings.ReplaceAll(text, " ", "\n "), kind), 1, id)
		r.has("POST /subjects/"+typ+"?normalize=true&format=serialized", body(text, kind), fmt.Sprintf(`"id":%d,`, id))
		r.is("POST /compatibility/subjects/"+typ+"/versions", body(text, kind), `{"is_compatible":true}`)
		r.fails("POST /subjects/"+typ+"/versions", body(strings.ReplaceAll(text, "X", "Y"), kind), 42201)
	}
}

func TestALaterVersionMayKeepAMistakeButNotAddOne(t *testing.T) {
	r := newRegistry(t)
	r.has("PUT /mode/s", `{"mode":"IMPORT"}`)
	r.register("s", body(record("a-b"), `"id":1`), 1, 1)
	r.has("PUT /mode/s", `{"mode":"READWRITE"}`)
	r.register("s", avro("a-b", "c?"), 2, 2)
	r.fails("POST /subjects/s/versions", avro("a-b", "c-d?"), 42201)
}
