//go:build integration

package tables

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// student runs the examples of the documentation against a broker.
type student struct {
	*cluster
	attach string // the statement that connects DuckDB to the catalog
}

func newStudent(t *testing.T) *student {
	t.Parallel()
	c := newCluster(t)
	c.startBroker(c.tableSettings()...)
	return &student{cluster: c}
}

func (s *student) run(language, text string) string {
	s.t.Helper()
	text = strings.ReplaceAll(text, "http://localhost:8181", s.catalog)
	cmd := exec.Command(installed(s.t, "python/venv/bin/python", "readers"))
	switch language {
	case "sh":
		cmd = exec.Command("sh", "-ec", `brolga() { "$BROLGA" "$@"; }; `+text)
	case "sql":
		cmd.Args = append(cmd.Args, "python/sql.py")
		if strings.HasPrefix(text, "ATTACH") {
			s.attach, text, _ = strings.Cut(text, "\n")
		}
		text = s.attach + text
	}
	cmd.Env = append(os.Environ(), "BROLGA="+harness.Binary(s.t), "BROLGA_BOOTSTRAP_SERVER="+s.Bootstrap(), "BROLGA_CONFIG_DIR="+os.DevNull)
	cmd.Stdin = strings.NewReader(text)
	output, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", text, err, output)
	}
	return string(output)
}

// follow runs a page's commands and queries, and expects a pattern in their output.
func (s *student) follow(page, want string) {
	var output strings.Builder
	for _, b := range harness.CodeBlocks(s.t, page) {
		switch b.Language {
		case "sh", "sql":
			output.WriteString(s.run(b.Language, b.Text))
		case "yaml":
			file := s.t.TempDir() + "/cluster.yaml"
			check(s.t, os.WriteFile(file, []byte(b.Text), 0o600))
			output.WriteString(s.run("sh", "brolga apply --yes -f "+file))
		}
	}
	if !regexp.MustCompile("(?s)" + want).MatchString(output.String()) {
		s.t.Errorf("the output does not match %q:\n%s", want, &output)
	}
}

func TestReadme(t *testing.T) {
	s := newStudent(t)
	for _, c := range harness.Readme(t, "Produce and consume") {
		s.run("sh", strings.Join(c.Words, " "))
	}
	s.follow("README.md", `\| margherita \| 18\.5 \|`)
}

func TestTutorial(t *testing.T) {
	newStudent(t).follow("docs/tutorials/sql.md", `has 3 rows.*\| margherita \| 20.5 \|\n\| marinara \| 8.0 \|\nTable sales .* were deleted`)
}

func TestGuideAndOfferedQueries(t *testing.T) {
	s := newStudent(t)
	s.run("sh", `brolga topic create orders
		brolga produce orders --key 7 --value '{"id":7,"pizza":"funghi","price":9.5,"ordered":1717156800000,"address":{"city":"Oslo"}}'
		brolga produce orders --key 8 --value '{"id":8,"pizza":"funghi","price":9,"time":"2024-05-31T12:30:00Z"}'`)
	s.follow("docs/use/tables.md",
		`\| funghi \| 18.5 \|\n\| 1 \|\n\| 7 \| 2024-05-31 12:00:00 \| Oslo \|.*\n\| funghi \|\n.*were deleted.*table.enable`)

	s.run("sh", "brolga topic create shop.big-orders; brolga produce shop.big-orders --value ada; brolga table create shop.big-orders")
	var table struct{ Queries []struct{ Text string } }
	check(t, json.Unmarshal([]byte(s.run("sh", "brolga table describe shop.big-orders --json")), &table))
	for i, language := range []string{"sql", "python"} {
		if output := s.run(language, table.Queries[i].Text); !regexp.MustCompile("'ada'|616461").MatchString(output) {
			t.Errorf("%s printed %s", table.Queries[i].Text, output)
		}
	}
}

// duckdbCommand stands in for DuckDB's command, of which the tests have the Python module.
const duckdbCommand = `duckdb() { "$PYTHON" -c 'import duckdb, sys; duckdb.execute(sys.argv[2])' "$@"; }; `

func TestCSVThroughDuckDB(t *testing.T) {
	s := newStudent(t)
	const customers = "id,name,zip\n1,\"Smith, Ann\",01234\n2,\"Zoë \"\"Z\"\"\",\n"
	dir := t.TempDir()
	check(t, os.WriteFile(dir+"/customers.csv", []byte("\ufeff"+strings.ReplaceAll(customers, "\n", "\r\n")), 0o600))

	var blocks []string
	for _, b := range harness.CodeBlocks(t, "docs/use/cli.md") {
		if b.Heading == "Load and save CSV" {
			blocks = append(blocks, b.Text)
		}
	}
	if len(blocks) != 2 {
		t.Fatalf("got %d blocks, want one that loads and one that saves", len(blocks))
	}
	load, save := blocks[0], blocks[1]
	setup := fmt.Sprintf("PYTHON=%q; cd %q; %s", installed(t, "python/venv/bin/python", "readers"), dir, duckdbCommand)
	saves := func(topic, want string) {
		t.Helper()
		s.run("sh", setup+strings.ReplaceAll(save, "customers", topic))
		saved, err := os.ReadFile(dir + "/saved.csv")
		check(t, err)
		if string(saved) != want {
			t.Errorf("%s: the file ends in\n%s\nwant\n%s", topic, saved[max(0, len(saved)-300):], want[max(0, len(want)-300):])
		}
	}

	s.run("sh", setup+load)
	if got := s.run("sh", "brolga consume customers --format '%k;'"); got != "1;2;" {
		t.Errorf("got the keys %q, want 1;2;", got)
	}
	s.run("sh", "brolga produce customers --key 3 --tombstone")
	saves("customers", customers)

	var fields, columns []string
	for i := range 251 {
		fields, columns = append(fields, fmt.Sprintf(`"c%d":1`, i)), append(columns, fmt.Sprint("c", i))
	}
	for topic, c := range map[string]struct{ values, want string }{
		"late": {strings.Repeat(`{"p":1}`+"\n", 30_000) + `{"p":2.6,"q":1}`, "p,q\n" + strings.Repeat("1,\n", 30_000) + "2.6,1\n"},
		"text": {`{"d":"01-02-03","t":"2024-01-02T03:04:05+02:00","l":[1]}`, "d,t,l\n01-02-03,2024-01-02T03:04:05+02:00,[1]\n"},
		"wide": {"{" + strings.Join(fields, ",") + "}", strings.Join(columns, ",") + "\n" + strings.Repeat("1,", 250) + "1\n"},
	} {
		check(t, os.WriteFile(dir+"/values", []byte(c.values), 0o600))
		s.run("sh", setup+fmt.Sprintf("brolga topic create %s; brolga produce %[1]s < values", topic))
		saves(topic, c.want)
	}
}
