//go:build integration

package tables

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestEnginesReadRenamedColumnsAtAnyDepth(t *testing.T) {
	s := newStudent(t)
	p := s.createTopic("sales", enable)
	registry, err := sr.NewClient(sr.URLs(p.registry))
	check(t, err)
	for _, typ := range []string{"int", "double"} {
		text := `{"type":"record","name":"Sale","fields":[{"name":"n","type":"` + typ + `"},
			{"name":"item","type":{"type":"record","name":"Item","fields":[{"name":"n","type":"` + typ + `"}]}},
			{"name":"items","type":{"type":"array","items":"Item"}}, {"name":"named","type":{"type":"map","values":"Item"}}]}`
		var version sr.SubjectSchema
		waittest.Eventually(t, func() error {
			version, err = registry.CreateSchema(t.Context(), "sales-value", sr.Schema{Schema: text})
			return err
		})

		two := map[string]string{"int": "\x04", "double": "\x00\x00\x00\x00\x00\x00\x00\x40"}[typ]
		header := binary.BigEndian.AppendUint32([]byte{0}, uint32(version.ID))
		p.copyValues(string(header) + two + two + "\x02" + two + "\x00" + "\x02\x02k" + two + "\x00")
	}

	const sums = "SELECT sum(n_int), sum(item.n_int), sum(items[1].n_int), sum(named['k'].n_int), sum(n_double) FROM lake.kafka.sales"
	if got, want := s.run("sql", s.view("sales", "duckdb")+sums), "| 2 | 2 | 2 | 2 | 2.0 |\n"; got != want {
		t.Errorf("DuckDB: got %s, want %s", got, want)
	}

	got := s.run("python", fmt.Sprintf(`from pyiceberg.catalog import load_catalog
for r in load_catalog("lake", uri=%q).load_table(("kafka", "sales")).scan("kafka_offset = 0").to_arrow().to_pylist():
    print(r["n_int"], r["item"]["n_int"], r["items"][0]["n_int"], dict(r["named"])["k"]["n_int"])`, s.catalog))
	if want := "2 2 2 2"; strings.TrimSpace(got) != want {
		t.Errorf("pyiceberg: got %s, want %s", got, want)
	}
}
