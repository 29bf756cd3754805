//go:build integration

package tables

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// program is python/reader.py or SparkReader.java. A request is a line of words between tabs, of which the first is the path of a
// file. The program writes its answer there as JSON, in the notation of the types row and scalar, and then prints the path.
type program struct {
	*harness.Process
	t        testing.TB
	dir      string
	requests int
}

func (p *program) ask(words ...string) ([]row, error) {
	p.requests++
	path := filepath.Join(p.dir, fmt.Sprint(p.requests, ".json"))
	fmt.Fprintln(p.Stdin, path+"\t"+strings.Join(words, "\t"))
	waittest.Within(p.t, patience, func() error {
		if p.Running() && !strings.Contains(p.Stdout.String(), path) {
			return fmt.Errorf("no answer to %q", words)
		}
		return nil
	})
	data, err := os.ReadFile(path)
	if err != nil {
		p.t.Fatalf("the reader has exited during %q:\n%s", words, p.Stderr)
	}
	var answer struct {
		Rows  []row
		Error string
	}
	check(p.t, json.Unmarshal(data, &answer))
	if answer.Error != "" {
		return nil, errors.New(answer.Error)
	}
	return answer.Rows, nil
}

func installed(t testing.TB, path, group string) string {
	path = filepath.Join(harness.Root(t), "test/e2e/tables", path)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%v; run make deps DEPS=%s", err, group)
	}
	return path
}

func startJava(t testing.TB, profile string, args ...string) *harness.Process {
	dir := t.TempDir()
	classes := installed(t, "java/target/"+profile, "spark") + "/*:" + installed(t, "java/target/driver-"+profile, "spark")
	options := []string{"-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + dir, "-cp", classes}
	for _, name := range []string{"java.lang", "java.lang.invoke", "java.nio", "java.util", "sun.nio.ch", "sun.util.calendar"} {
		options = append(options, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
	}
	cmd := exec.Command("java", append(options, args...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "SPARK_LOCAL_IP=127.0.0.1")
	return harness.StartProgram(t, cmd)
}

// reader is an engine with a way to find tables.
type reader struct {
	name  string
	query func(topic, columns, where string) ([]row, error)
}

// startPython returns pyiceberg and DuckDB, with and without the catalog. s3 has an endpoint, a region, a key and a secret.
func (c *cluster) startPython(s3 ...string) (catalog, direct []reader) {
	cmd := exec.Command(installed(c.t, "python/venv/bin/python", "readers"), append([]string{"python/reader.py"}, s3...)...)
	python := &program{Process: harness.StartProgram(c.t, cmd), t: c.t, dir: c.t.TempDir()}
	for _, engine := range []string{"pyiceberg", "duckdb"} {
		catalog = append(catalog, reader{engine, func(topic, columns, where string) ([]row, error) {
			return python.ask(engine, c.catalog, "kafka."+topic, columns, where)
		}})
		direct = append(direct, reader{engine + " without a catalog", func(topic, columns, where string) ([]row, error) {
			return python.ask(engine, "", strings.TrimPrefix(c.store, "file://")+"/kafka/"+topic, columns, where)
		}})
	}
	return catalog, direct
}

func (c *cluster) startSpark() (*program, reader) {
	spark := &program{Process: startJava(c.t, "spark", "SparkReader", c.catalog), t: c.t, dir: c.t.TempDir()}
	return spark, reader{"spark", func(topic, columns, where string) ([]row, error) {
		return spark.ask(fmt.Sprintf("SELECT %s FROM lake.kafka.%s WHERE %s", columns, topic, where))
	}}
}

// restoreNulls replaces empty lists and maps with null where that is expected. pyiceberg rebuilds the lists and maps of structs from
// their offsets alone, which loses the difference. The other engines check it.
func restoreNulls(got, want any) any {
	switch got := got.(type) {
	case []any:
		if len(got) == 0 && want == nil {
			return nil
		}
		items, _ := want.([]any)
		for i := range min(len(got), len(items)) {
			got[i] = restoreNulls(got[i], items[i])
		}
	case row:
		if len(got) == 0 && want == nil {
			return nil
		}
		members, _ := want.(row)
		for name := range got {
			got[name] = restoreNulls(got[name], members[name])
			if _, expected := members[name]; !expected && got[name] == nil {
				delete(got, name)
			}
		}
	}
	return got
}

func isPyiceberg(r reader) bool { return strings.HasPrefix(r.name, "pyiceberg") }

// difference describes the first difference between two sets of rows.
func difference(source reader, got, want []row) error {
	key := func(r row) string {
		return fmt.Sprint("partition ", r["kafka_partition"], ", offset ", r["kafka_offset"])
	}
	missing := map[string]row{}
	for _, r := range want {
		missing[key(r)] = r
	}
	for _, r := range got {
		expected := missing[key(r)]
		if expected == nil {
			return fmt.Errorf("%s is unexpected or repeated", key(r))
		}
		delete(missing, key(r))
		if isPyiceberg(source) {
			restoreNulls(r, expected)
		}
		if reason, ok := r["kafka_error"]; ok && reason != string(text("")) && expected["kafka_error"] == anyError {
			r["kafka_error"] = anyError
		}
		for _, name := range slices.AppendSeq(slices.Sorted(maps.Keys(r)), maps.Keys(expected)) {
			if a, b := marshal(r[name]), marshal(expected[name]); !bytes.Equal(a, b) {
				return fmt.Errorf("%s: the column %q is\n%s, want\n%s", key(r), name, a, b)
			}
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%d of %d rows are missing, such as %s", len(missing), len(want), slices.Sorted(maps.Keys(missing))[0])
	}
	return nil
}

func (p *topic) expect(readers []reader, columns, where string, want []row) {
	p.t.Helper()
	for _, r := range readers {
		got, err := r.query(p.name, columns, where)
		if err = cmp.Or(err, difference(r, got, want)); err != nil {
			p.t.Errorf("%s: %s where %s: %v", r.name, p.name, where, err)
		}
	}
}

// verify compares every value in the table with the topic.
func (p *topic) verify(readers ...[]reader) {
	p.t.Helper()
	p.await()
	all, want := slices.Concat(readers...), p.consume()
	p.expect(all, "*", "true", want)

	// Spark has a separate, vectorized reader for queries without nested columns.
	flat := map[string]bool{}
	for _, r := range want {
		for name, v := range r {
			if _, ok := v.(scalar); ok {
				flat["`"+strings.ReplaceAll(name, "`", "``")+"`"] = true
			} else {
				delete(r, name)
			}
		}
	}
	spark := slices.DeleteFunc(all, func(r reader) bool { return r.name != "spark" })
	p.expect(spark, strings.Join(slices.Sorted(maps.Keys(flat)), ","), "true", want)
}

// verifyFilters runs the queries for which engines skip files and row groups, so that wrong statistics would lose rows.
func (p *topic) verifyFilters(readers []reader, columns ...string) {
	p.t.Helper()
	all := p.consume()
	for _, name := range columns {
		filter := func(condition string, matches func(scalar) bool) {
			var want []row
			for _, r := range all {
				if v, _ := r[name].(scalar); matches(v) {
					want = append(want, row{"kafka_partition": r["kafka_partition"], "kafka_offset": r["kafka_offset"]})
				}
			}
			p.expect(readers, "kafka_partition,kafka_offset", name+condition, want)
		}
		filter(" IS NULL", func(v scalar) bool { return v == "" })
		var values []scalar
		for _, r := range all {
			if v, _ := r[name].(scalar); v.literal() != "" {
				values = append(values, v)
			}
		}
		if len(values) == 0 {
			filter(" IS NOT NULL", func(v scalar) bool { return v != "" })
			continue
		}
		least, most := slices.MinFunc(values, scalar.compare), slices.MaxFunc(values, scalar.compare)
		filter(" <= "+least.literal(), func(v scalar) bool { return v != "" && v.compare(least) <= 0 })
		filter(" >= "+most.literal(), func(v scalar) bool { return v != "" && v.compare(most) >= 0 })
	}
}
