//go:build integration

package tables

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// copyValues writes one batch to partition 0, and waits for its rows.
func (p *topic) copyValues(values ...string) {
	client := p.Client(p.t, kgo.ManualFlushing(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	outcome := kgo.AbortingFirstErrPromise(client)
	for _, value := range values {
		client.Produce(p.t.Context(), &kgo.Record{Topic: p.name, Value: []byte(value)}, outcome.Promise())
	}
	check(p.t, client.Flush(p.t.Context()), outcome.Err())

	p.ends[0] += int64(len(values))
	p.await()
}

// filesFor returns the number of data files that pyiceberg reads for a filter.
func (s *student) filesFor(topic, filter string) int {
	count, err := strconv.Atoi(strings.TrimSpace(s.run("python", fmt.Sprintf(`from pyiceberg.catalog import load_catalog
print(len(list(load_catalog("lake", uri=%q).load_table(("kafka", %q)).scan(%q).plan_files())))`, s.catalog, topic, filter))))
	check(s.t, err)
	return count
}

// expectAsInFullScan compares filters on a column with the rows of an unfiltered query. compare orders a value and the literal.
func (p *topic) expectAsInFullScan(r reader, column, literal string, compare func(value string) int) {
	p.t.Helper()
	all, err := r.query(p.name, "kafka_offset,"+column, "true")
	check(p.t, err)
	if len(all) != int(p.ends[0]) {
		p.t.Fatalf("%s: a full scan has %d rows, want %d", r.name, len(all), p.ends[0])
	}

	for operator, orders := range map[string][]int{" < ": {-1}, " = ": {0}, " >= ": {0, 1}} {
		var want []row
		for _, scanned := range all {
			if value, ok := scanned[column].(string); ok && slices.Contains(orders, compare(value)) {
				want = append(want, row{"kafka_offset": scanned["kafka_offset"]})
			}
		}
		p.expect([]reader{r}, "kafka_offset", column+operator+literal, want)
	}
}

// compareDouble orders a double in the readers' notation and a number as the engine does.
func compareDouble(r reader, value string, number float64) int {
	const unordered = 2
	bits, err := strconv.ParseUint(strings.TrimPrefix(value, "float:"), 16, 64)
	switch f, isNaN := math.Float64frombits(bits), err != nil; {
	case isNaN && isPyiceberg(r):
		return unordered
	case isNaN, f > number:
		return 1
	case f < number:
		return -1
	}
	return 0
}

func TestFiltersOnJSONMatchAFullScan(t *testing.T) {
	harness.FullOnly(t)
	s := newStudent(t)
	readers, _ := s.startPython()
	_, spark := s.startSpark()
	p := s.createTopic("clicks", enable)

	// Each file has one hour, around 1970 for the sake of negative bounds. A quoted NaN is a double only with a schema.
	hour := func(n int) time.Time { return time.Unix(int64(n-3)*3600, 0).UTC() }
	doubles := [][]string{{"1", `"NaN"`}, {"-1", "-0.0"}, {"0", "1"}, {`"-Infinity"`, `"Infinity"`}, {"-1", "-0.0", "1"}, {"2", "3"}, {}}
	addFile := func(n int) {
		var values []string
		for _, at := range []time.Time{hour(n + 1).Add(-time.Nanosecond), hour(n)} {
			values = append(values, fmt.Sprintf(`{"zoned":%q,"unzoned":%q,"seconds":%d}`,
				at.In(time.FixedZone("", (n%5-2)*5400)).Format(time.RFC3339Nano), at.Format("2006-01-02T15:04:05.999999999"), at.Unix()))
		}
		for _, x := range doubles[n%len(doubles)] {
			values = append(values, `{"schema":{"type":"struct","fields":[{"field":"x","type":"double"}]},"payload":{"x":`+x+`}}`)
		}
		p.copyValues(values...)
	}
	verify := func(lastHour int) {
		for _, r := range append(readers, spark) {
			for _, at := range []time.Time{hour(0), hour(3).Add(-time.Microsecond), hour(lastHour)} {
				for column, bound := range map[string]scalar{"zoned": instant(at), "unzoned": localTime(at)} {
					p.expectAsInFullScan(r, column, bound.literal(), func(v string) int { return scalar(v).compare(bound) })
				}
			}
			for column, numbers := range map[string][]float64{"x": {0, 1, 5}, "seconds": {-1, 3600}} {
				for _, n := range numbers {
					p.expectAsInFullScan(r, column, fmt.Sprint(n), func(v string) int { return compareDouble(r, v, n) })
				}
			}
		}

		last := hour(lastHour)
		for _, filter := range []string{
			"zoned >= " + instant(last).literal(), "unzoned >= " + localTime(last).literal(), fmt.Sprint("seconds > ", last.Unix()),
		} {
			// The hour that starts at 0 seconds has no bounds for them.
			if got := s.filesFor(p.name, filter+" AND zoned >= "+instant(hour(4)).literal()); got != 1 {
				t.Errorf("%s reads %d files, want 1", filter, got)
			}
		}
	}

	p.copyValues(`{"zoned":"0001-01-01T00:00:00Z","unzoned":"0001-01-01T00:00:00","seconds":-62135596800,"x":1}`)
	n := 0
	for ; n < len(doubles); n++ {
		addFile(n)
	}
	verify(n - 1)

	for ; p.merges() == 0; n++ {
		if n == 50 {
			t.Fatal("the files were not merged")
		}
		addFile(n)
	}
	addFile(n)
	verify(n)
}

func TestEnginesReadAllJSONText(t *testing.T) {
	s := newStudent(t)
	nested := func(n int) string { return strings.Repeat("[", n) + strings.Repeat("]", n) }
	name := func(n int) string { return `{"` + strings.Repeat("n", n) + `":1}` }
	readable := []string{
		`"\ud83d\ude00"`, `"\u0000\uffff"`, "1e99999999999", "-0", `{"":1,"":2}`, nested(999), strings.Repeat("9", 1000), name(50_000),
	}
	repaired := []string{`"\ud83d"`, `{"\ude00":1}`}
	unreadable := []string{"\"\xff\"", nested(1000), strings.Repeat("9", 1001), name(50_001)}
	var values []string
	for _, member := range slices.Concat(readable, repaired, unreadable) {
		values = append(values, `{"doc":{"member":`+member+`,"k":"v"}}`)
	}
	s.createTopic("texts", enable).copyValues(values...)

	const query = "SELECT concat_ws(' ', count(doc), count(%s), count(kafka_error)) AS counts FROM lake.kafka.texts"
	kept := len(readable) + len(repaired)
	want := fmt.Sprint(kept, kept, len(repaired)+len(unreadable))
	if got := s.run("sql", s.view("texts", "duckdb")+fmt.Sprintf(query, "doc->>'k'")); got != "| "+want+" |\n" {
		t.Errorf("DuckDB: got %s, want %s", got, want)
	}
	if !harness.Full() {
		return
	}

	spark, _ := s.startSpark()
	rows, err := spark.ask(fmt.Sprintf(query, "get_json_object(doc, '$.k')"))
	check(t, err)
	if got := rows[0]["counts"]; got != string(text(want)) {
		t.Errorf("Spark: got %s, want %s", got, want)
	}
}

func TestASumIncludesOtherSpellingsAndRecordsWithNaN(t *testing.T) {
	s := newStudent(t)
	s.createTopic("sales", enable).copyValues(`{"Price":1}`, `{"price":10,"discount":NaN}`, `{"price":100,"limits":{"max":Infinity}}`)
	const query = "SELECT concat_ws(' ', sum(price), max(discount), max(limits->>'max'), count(kafka_error)) FROM lake.kafka.sales"
	if got, want := s.run("sql", s.view("sales", "duckdb")+query), "| 111.0 nan Infinity 0 |\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCommandsAnnounceATakenName(t *testing.T) {
	s := newStudent(t)
	s.createTopic("sales", enable).copyValues(`{"Price":1,"price":10}`)
	for _, command := range []string{"describe", "view"} {
		if got := s.run("sh", "brolga table "+command+" sales"); !strings.Contains(got, `The field "price" is in the column price_double`) {
			t.Errorf("%s printed %s", command, got)
		}
	}
}
