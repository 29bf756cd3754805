//go:build integration

package tables

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func (s *student) view(topic, engine string) string {
	return s.run("sh", "brolga table view "+topic+" --engine "+engine+" 2>/dev/null")
}

// change is a record. An empty key or value is null. The zero change stands for an upgrade.
type change struct {
	partition  int32
	second     int64
	key, value string
}

// splitEnvelope has fields of one type at every kind of position, under names that need quotes or that the view uses itself.
func splitEnvelope(typ, value string) string {
	return strings.NewReplacer("TYPE", typ, "VALUE", value, "~", "`").Replace(`{"schema":{"type":"struct","fields":[
		{"field":"n",TYPE}, {"field":"a\"~'--\\",TYPE}, {"field":"${env:HOME};\n\u001b",TYPE},
		{"field":"Topic_Rank","type":"int32"}, {"field":"kafka_tombstone","type":"boolean"},
		{"field":"r","type":"struct","fields":[{"field":"n",TYPE}]},
		{"field":"element1","type":"struct","optional":true,"fields":[{"field":"n",TYPE}]},
		{"field":"numbers","type":"array","items":{TYPE}},
		{"field":"items","type":"array","items":{"type":"struct","fields":[{"field":"n",TYPE}]}},
		{"field":"prices","type":"map","keys":{"type":"string"},"values":{TYPE}},
		{"field":"named","type":"map","keys":{"type":"string"},"values":{"type":"struct","fields":[{"field":"n",TYPE}]}}]},
		"payload":{"n":VALUE, "a\"~'--\\":VALUE, "${env:HOME};\n\u001b":VALUE, "Topic_Rank":7, "kafka_tombstone":true, "r":{"n":VALUE},
		"element1":null, "numbers":[VALUE], "items":[{"n":VALUE}], "prices":{"k":VALUE}, "named":{"k":{"n":VALUE}}}}`)
}

// makeOld drops what an earlier build would not have written from the metadata of an idle table.
func (p *topic) makeOld() {
	p.await()
	dir := strings.TrimPrefix(p.store, "file://") + "/kafka/" + p.name + "/metadata/"
	version, err := os.ReadFile(dir + "version-hint.text")
	check(p.t, err)
	file := dir + "v" + string(version) + ".metadata.json"
	data, err := os.ReadFile(file)
	check(p.t, err)
	var metadata map[string]json.RawMessage
	var schemas []map[string]any
	check(p.t, json.Unmarshal([]byte(strings.ReplaceAll(string(data), "tracked", "unknown")), &metadata))
	check(p.t, json.Unmarshal(metadata["schemas"], &schemas))
	for _, schema := range schemas {
		schema["fields"] = slices.Delete(schema["fields"].([]any), 7, 10) // kafka_key_text, kafka_type and kafka_tombstone
	}
	metadata["schemas"] = marshal(schemas)
	check(p.t, os.WriteFile(file, marshal(metadata), 0o600))
}

func TestViewHasTheCurrentState(t *testing.T) {
	s := newStudent(t)
	var spark *program
	if harness.Full() {
		spark, _ = s.startSpark()
	}
	const decimal = `"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2","connect.decimal.precision":"9"}`
	const event = `{"before":null,"after":%s,"source":{},"op":%q,"ts_ms":1}`
	for _, c := range []struct {
		topic, columns, want string
		changes              []change
	}{
		{"order.of-rows", "v", "clock,new error moved,new ordinary,new revived,new tie,new", []change{
			{0, 9, "clock", `{"v":"old"}`}, {0, 1, "clock", `{"v":"new"}`},
			{2, 9, "moved", `{"v":"old"}`}, {2, 1, "moved", `{"v":"old"}`}, {1, 5, "moved", `{"v":"new"}`},
			{0, 1, "tie", `{"v":"old"}`}, {1, 1, "tie", `{"v":"new"}`},
			{1, 1, "deleted", `{"v":"old"}`}, {0, 2, "deleted", ""},
			{0, 1, "revived", ""}, {0, 1, "revived", `{"v":"new"}`},
			{0, 1, "error", `{"v":"old"}`}, {0, 1, "error", "\x00\x00\x10\x00\x00unknown schema"},
			{0, 1, "", `{"v":"keyless"}`}, {0, 1, "ordinary", `{"v":"new","op":"d"}`},
		}},
		{"old", "v", "a,new b,new", []change{
			{0, 1, "a", `{"v":"old"}`}, {0, 1, "a", `{"v":"new"}`}, {0, 1, "b", `{"v":"new"}`}, {0, 1, "c", ""}, {},
		}},
		{"upgraded", "v", "a,new b,old c,old empty", []change{
			{0, 1, "a", `{"v":"old"}`}, {0, 1, "b", `{"v":"old"}`}, {0, 1, "c", `{"v":"old"}`}, {0, 1, "d", `{"v":"old"}`}, {0, 1, "e", ""}, {},
			{1, 2, "a", `{"v":"new"}`}, {0, 2, "d", ""}, {0, 2, "empty", "{}"},
		}},
		{"schemaless", "after", `b,{"id":2}`, []change{
			{0, 1, "a", fmt.Sprintf(event, `{"id":1}`, "c")}, {0, 1, "b", fmt.Sprintf(event, `{"id":2}`, "c")},
			{0, 1, "a", fmt.Sprintf(event, "null", "d")},
		}},
		{"microseconds", "op", "a,u", []change{
			{2, 1, "a", `{"after":{},"op":"c","ts_us":1}`}, {0, 1, "a", `{"after":{},"op":"u","ts_us":2}`},
			{2, 1, "b", `{"after":{},"op":"c","ts_us":3}`}, {0, 1, "b", `{"op":"d","ts_us":4}`}, {0, 1, "b", ""},
		}},
		{"flattened", "__deleted", "a,false", []change{
			{0, 1, "a", `{"__deleted":"false"}`}, {0, 1, "b", `{"__deleted":"true"}`}, {0, 1, "c", `{"__op":"d"}`},
			{0, 1, "d", `{"__deleted":"false"}`}, {0, 1, "d", "null"},
			{0, 1, "e", `{"__deleted":"false"}`}, {0, 1, "e", `{"schema":{"type":"string","optional":true},"payload":null}`},
		}},
		{
			"splits", "n, r.n, element_at(numbers, 1), element_at(items, 1).n, prices['k'], named['k'].n, element1 IS NULL, topic_rank",
			"a," + strings.Repeat("9007199254740993.00,", 6) + "true,7 b," + strings.Repeat("1.05,", 6) + "true,7",
			[]change{{0, 1, "a", splitEnvelope(`"type":"int64"`, "9007199254740993")}, {0, 1, "b", splitEnvelope(decimal, `"aQ=="`)}},
		},
	} {
		p := s.createTopic(c.topic, enable)
		for _, change := range c.changes {
			if change.second == 0 {
				p.makeOld()
				continue
			}
			r := &kgo.Record{Topic: c.topic, Partition: change.partition, Timestamp: time.Unix(change.second, 0)}
			r.Key, r.Value = append(r.Key, change.key...), append(r.Value, change.value...)
			check(t, p.plain.ProduceSync(t.Context(), r).FirstErr())
			p.ends[r.Partition] = r.Offset + 1
		}
		p.await()
		query := fmt.Sprintf("SELECT concat_ws(',', CAST(kafka_key AS STRING), %s) AS line FROM %s_current ORDER BY line",
			c.columns, strings.NewReplacer(".", "_", "-", "_").Replace(c.topic))
		output := s.run("sql", s.view(c.topic, "duckdb")+strings.ReplaceAll(query, "element_at", "list_extract"))
		if got := strings.Join(strings.Fields(strings.ReplaceAll(output, "|", "")), " "); got != c.want {
			t.Errorf("DuckDB: %s has %s, want %s", c.topic, got, c.want)
		}
		if spark == nil {
			continue
		}
		_, err := spark.ask(regexp.MustCompile(`(?m)^--.*\n|\n`).ReplaceAllString(s.view(c.topic, "spark"), " ")) // a request is one line
		check(t, err)
		rows, err := spark.ask(query)
		check(t, err)
		var lines []string
		for _, r := range rows {
			lines = append(lines, strings.TrimPrefix(r["line"].(string), "string:"))
		}
		if got := strings.Join(lines, " "); got != c.want {
			t.Errorf("Spark: %s has %s, want %s", c.topic, got, c.want)
		}
	}
}
