package table

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

type shell struct {
	*testing.T
	bootstrap string
}

// table runs a subcommand, and expects an exit code and a pattern in its output.
func (s shell) table(line string, code int, pattern string) {
	s.Helper()
	if got, output := s.tryTable(line); got != code || !regexp.MustCompile("(?s)"+pattern).MatchString(output) {
		s.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, got, code, pattern, output)
	}
}

func (s shell) tryTable(line string) (code int, output string) {
	s.Helper()
	run := func(env *process.Env, args []string) int { return native.Run(env, Command(env), args) }
	code, stdout, stderr := clitest.RunOwnCommand(s.T, run, nil, append(strings.Fields(line), "-b", s.bootstrap)...)
	return code, stderr + stdout
}

func (s shell) brolga(lines ...string) {
	s.Helper()
	for _, line := range lines {
		clitest.RunBrolga(s.T, append(strings.Fields(line), "-b", s.bootstrap)...)
	}
}

// startWriter starts a broker with its tables in dir, and waits for its table writer, which starts after the broker accepts requests.
func startWriter(t *testing.T, dir string) shell {
	s := shell{t, clitest.StartBroker(t, 1, "tables.url=file://"+dir, "tables.listener=none", "offsets.topic.num.partitions=1").Bootstrap}
	waittest.Until(t, "the table writer has started", func() bool {
		_, output := s.tryTable("list")
		return !strings.Contains(output, "the broker is starting")
	})
	return s
}

func withTable(t *testing.T) (s shell, dir string) {
	t.Parallel()
	dir = t.TempDir()
	s = startWriter(t, dir)
	s.brolga("topic create orders --partitions 1", "produce orders --value a")
	s.table("create orders --dry-run", 0, "will be copied")
	s.table("list", 0, "No tables")
	s.table("create orders", 0, `has 1 row\..*iceberg_scan`)
	return s, dir
}

func TestStopResumeAndAcknowledgeAGap(t *testing.T) {
	s, _ := withTable(t)
	s.table("create missing", 1, "missing")
	s.table("stop orders --dry-run", 0, "will be stopped")
	s.table("create orders --json", 0, `"changed": ?false`)
	s.table("stop orders", 0, "was stopped")
	s.brolga("produce orders --value b", "topic delete-records orders --all --yes", "produce orders --value c")
	s.table("describe orders", 0, `orders +stopped +1 .*kafka_offset +long`)
	s.table("create orders", 0, "offsets 1 to 1 of partition 0.*has 2 rows")
	s.table("reset orders --to earliest --dry-run", 0, "1 of the table's offsets will be copied again")
	s.table("reset orders --to current --offset 0=9 --yes", 1, "no offset 9")
	s.table("reset orders --to current", 1, "--yes")
	s.table("reset orders --to current --yes", 0, "were set")
	s.table("describe orders", 0, "^TABLE.*missed offsets: 1")
}

func TestViewAndSplitColumns(t *testing.T) {
	s, _ := withTable(t)
	s.table("view orders", 0, `^-- .*without a key.*again.*change.\nCREATE OR REPLACE VIEW "orders_current".*iceberg_scan.*;\n$`)
	s.table("view orders --engine spark", 0, "TEMPORARY VIEW `orders_current`")
	s.table("view missing", 1, "has no table")
	s.table("stop orders", 0, "")
	s.brolga(`produce orders --value {"n":1}`, `produce orders --value {"n":"one"}`, "topic alter orders --set table.retention.ms=90d --yes")
	s.table("view orders", 0, "^Warning: table.retention.ms.*-- Warning: table.retention.ms.*recent changes")
	s.table("create orders", 0, "has 3 rows")
	s.table("describe orders", 0, "split into the columns n and n_string. No type")
}

func TestATableOutlivesItsTopic(t *testing.T) {
	s, _ := withTable(t)
	s.brolga("topic delete orders --yes")
	s.table("list", 0, "orders +stopped +1 .*the topic was deleted")
	s.brolga("topic create orders", "produce orders --value b")
	s.table("create orders", 1, "re-created")
	s.table("reset orders --to earliest --yes", 0, "keeps the rows of the previous topic")
	s.table("stop orders", 0, "")
	s.table("create orders", 0, "has 2 rows")
}

func TestDeleteAsksFirstAndHandlesDamage(t *testing.T) {
	s, dir := withTable(t)
	s.table("delete orders", 1, "--yes")
	s.table("list", 0, "orders +current +1 ")
	s.table("delete orders --yes", 0, "1 row in .* were deleted")
	s.table("describe orders", 1, "has no table")
	s.table("delete orders --yes", 1, "has no table")
	s.table("create orders", 0, "has 1 row")
	if err := os.WriteFile(dir+"/kafka/orders/metadata/v99.metadata.json", []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.table("delete orders --yes", 0, "were deleted")
	if files, _ := filepath.Glob(dir + "/kafka/orders/data/*"); len(files) > 0 {
		t.Errorf("%v remain", files)
	}
}

func TestConfigSelectsTheTableOfAnotherWriter(t *testing.T) {
	s, dir := withTable(t)
	other := " --config " + clitest.WriteProperties(t, "tables.url=file://"+t.TempDir())
	same := " --config " + clitest.WriteProperties(t, "tables.url=file://"+dir+"/")
	s.table("delete orders --yes"+other, 1, "has no table")
	s.table("describe orders"+same, 0, "orders +current +1 ")
	s.table("stop orders", 0, "")

	kafka := shell{t, clitest.StartFake(t)}
	kafka.table("create orders", 1, "table-writer")
	kafka.table("describe orders"+same, 0, "orders +unknown +1 ")
	kafka.table("view orders"+same, 0, "^-- .*VIEW")
	expiring := clitest.WriteProperties(t, "tables.url=file://"+dir+"\ntable.retention.ms=1")
	kafka.table("view orders --config "+expiring, 0, "^Warning: table.retention.ms")
	kafka.table("delete orders --yes --force"+same, 0, "were deleted")
}

func TestAStandbyCannotMistakeATableForItsOwn(t *testing.T) {
	_, dir := withTable(t)
	standby := startWriter(t, dir)
	standby.table("list", 0, "it belongs to another cluster\n")
	standby.table("delete orders --yes", 1, "belongs to another cluster.*--force")
}

func TestCreateSaysHowToEnableTables(t *testing.T) {
	t.Parallel()
	s := shell{t, clitest.StartBroker(t, 1).Bootstrap}
	s.brolga("topic create orders")
	s.table("create orders", 1, "set tables.url")
	s.table("list", 0, "No tables")
}
