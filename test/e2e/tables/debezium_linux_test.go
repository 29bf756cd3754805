//go:build integration

package tables

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// connectStandalone stands in for the script of Kafka's download, which Maven does not have.
const connectStandalone = `#!/bin/sh
exec java -Xmx384m -XX:TieredStopAtLevel=1 -cp 'libs/*' org.apache.kafka.connect.cli.ConnectStandalone "$@"
`

// shop is the tutorial's directory, with its database.
type shop struct {
	*student
	dir, port, prelude string
}

func newShop(t *testing.T) *shop {
	s := &shop{student: newStudent(t), dir: t.TempDir(), port: fmt.Sprint(harness.FreePort(t))}
	s.prelude = fmt.Sprintf("cd %q; PATH=%q:$PATH\n", s.dir, installed(t, "../../../bin/tools/postgresql/bin", "debezium"))
	check(t,
		os.Symlink(installed(t, "../compat/java/target/connect", "kafka"), s.dir+"/libs"),
		os.CopyFS(s.dir+"/plugins/debezium", os.DirFS(installed(t, "java/target/debezium", "debezium"))),
		os.Mkdir(s.dir+"/bin", 0o700),
		os.WriteFile(s.dir+"/bin/connect-standalone.sh", []byte(connectStandalone), 0o700))
	return s
}

func (s *shop) shell(text string) string { return s.run("sh", s.prelude+text) }

// serve runs a script whose last line starts a server, and waits for that server's port.
func (s *shop) serve(script, port string) {
	last := strings.LastIndex(strings.TrimSpace(script), "\n") + 1
	cmd := exec.Command("sh", "-ec", s.prelude+script[:last]+"exec "+script[last:])
	if os.Geteuid() == 0 { // PostgreSQL refuses to run as root
		nobody := []syscall.SysProcIDMap{{ContainerID: 65534, Size: 1}}
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER, UidMappings: nobody, GidMappings: nobody}
	}
	p := harness.StartProgram(s.t, cmd)
	s.t.Cleanup(func() {
		p.Signal(syscall.SIGINT)
		p.AwaitExit(patience)
		if s.t.Failed() {
			s.t.Logf("%s%s%s", script, p.Stdout, p.Stderr)
		}
	})
	awaitListener(s.t, p, "127.0.0.1:"+port)
}

func (s *shop) await(command, pattern string) {
	s.t.Helper()
	waittest.WithinEvery(s.t, patience, time.Second, func() error {
		if output := s.shell(command); !regexp.MustCompile(pattern).MatchString(output) {
			return fmt.Errorf("%s does not print %q:\n%s", command, pattern, output)
		}
		return nil
	})
}

// psql prints rows as python/sql.py does.
func (s *shop) psql(sql string) string {
	rows := s.shell("psql -h localhost -U postgres -v ON_ERROR_STOP=1 -qAt -F ' | ' -P null=None -p " + s.port + " <<'END'\n" + sql + "\nEND")
	return regexp.MustCompile(`(?m)^.+$`).ReplaceAllString(rows, "| $0 |")
}

func (s *shop) awaitView(query, want string) {
	s.t.Helper()
	waittest.WithinEvery(s.t, patience, time.Second, func() error {
		if got := s.run("sql", s.view("shop.public.orders", "duckdb")+query); got != want {
			return fmt.Errorf("the view has\n%swant\n%s", got, want)
		}
		return nil
	})
}

const debeziumTutorial = "docs/tutorials/debezium.md"

// open follows the tutorial until the table has its first rows, with further settings for the connector. next returns the remaining
// code blocks in turn.
func (s *shop) open(settings ...string) (next func() string) {
	connectPort := fmt.Sprint(harness.FreePort(s.t))
	addresses := strings.NewReplacer("localhost:9092", s.Bootstrap(), "8083", connectPort, "5433", s.port)
	blocks := harness.CodeBlocks(s.t, debeziumTutorial)
	next = func() string {
		text := addresses.Replace(blocks[0].Text)
		blocks = blocks[1:]
		return text
	}

	s.serve(next(), s.port)
	s.await("pg_isready -h localhost -p "+s.port+" || true", "accepting")
	s.shell(next())

	check(s.t, os.WriteFile(s.dir+"/worker.properties", []byte(next()), 0o600))
	check(s.t, os.WriteFile(s.dir+"/shop.properties", []byte(next()+"\n"+strings.Join(settings, "\n")), 0o600))
	s.shell(next())
	s.serve(next(), connectPort)
	s.await(next(), `current +3 +0 `)
	return next
}

func TestFlattenedDebezium(t *testing.T) {
	harness.FullOnly(t)
	// Without a schema, a decimal would be base64.
	for schemas, decimals := range map[string]string{"true": "precise", "false": "string"} {
		t.Run("schemas="+schemas, func(t *testing.T) {
			s := newShop(t)
			const converter = "org.apache.kafka.connect.json.JsonConverter"
			s.open("transforms=flatten", "transforms.flatten.type=io.debezium.transforms.ExtractNewRecordState",
				"key.converter="+converter, "key.converter.schemas.enable="+schemas,
				"value.converter="+converter, "value.converter.schemas.enable="+schemas, "decimal.handling.mode="+decimals)

			s.psql(`INSERT INTO orders SELECT n, nullif('pizza ' || n % 5, 'pizza 0'), n / 7.0 FROM generate_series(100, 299) n;
				UPDATE orders SET total = total / -3 WHERE id % 2 = 0;
				DELETE FROM orders WHERE id % 3 = 0;
				UPDATE orders SET id = id + 5000 WHERE id % 7 = 0;
				INSERT INTO orders VALUES (3, 'back again', NULL);`)
			s.awaitView("SELECT id::INT, pizza, total FROM shop_public_orders_current ORDER BY id", s.psql("SELECT * FROM orders ORDER BY id"))

			const deletes = `SELECT count(kafka_value) > 0 FROM lake.kafka."shop.public.orders" WHERE kafka_tombstone`
			if got := s.run("sql", s.view("shop.public.orders", "duckdb")+deletes); got != "| True |\n" {
				t.Errorf("Debezium has sent no delete with a value: %s", got)
			}
		})
	}
}

func TestDebeziumTutorial(t *testing.T) {
	harness.FullOnly(t)
	s := newShop(t)
	next := s.open()
	s.shell(next())
	s.await(next(), `(?s)after.total and after.total_decimal.*current +11 +0 `)
	if warnings := s.shell(next()); warnings != "" {
		t.Error(warnings)
	}
	query := next()
	const source = "SELECT * FROM orders ORDER BY id"
	text, err := os.ReadFile("../../../" + debeziumTutorial)
	check(t, err)
	got := s.run("sql", s.shell("cat view.sql")+query)
	if want := s.psql(source); got != want || !strings.Contains(string(text), "---|\n"+got+"\n") {
		t.Fatalf("the view has\n%swant the tutorial's rows and\n%s", got, want)
	}

	// The key's bytes include its type, so most of these keys move to another partition.
	s.psql(`DELETE FROM orders WHERE id > 1000;
		ALTER TABLE orders ALTER id TYPE integer;
		INSERT INTO orders SELECT n, nullif('pizza ' || n % 5, 'pizza 0'), n / 7.0 FROM generate_series(100, 299) n;`)
	s.awaitView(query, s.psql(source))
	s.psql(`ALTER TABLE orders ALTER id TYPE bigint, ALTER total TYPE numeric(20,6);
		UPDATE orders SET total = total / -3 WHERE id % 2 = 0;
		DELETE FROM orders WHERE id % 3 = 0;
		UPDATE orders SET id = id + 5000000000 WHERE id % 7 = 0;
		INSERT INTO orders VALUES (2, 'back again', NULL);`)
	s.awaitView(query, s.psql(source))

	// These are the limits that the tutorial names.
	s.psql(`TRUNCATE orders;
		ALTER TABLE orders ALTER pizza SET DEFAULT 'plain', ALTER pizza SET STORAGE EXTERNAL;
		INSERT INTO orders VALUES (-3, NULL, 1), (-2, repeat('x', 9000), 1), (-1, repeat('x', 9000), 1);
		UPDATE orders SET total = 2 WHERE id = -2;
		ALTER TABLE orders REPLICA IDENTITY FULL;
		UPDATE orders SET total = 2 WHERE id = -1;`)
	s.awaitView("SELECT left(pizza, 10), floor(total) FROM shop_public_orders_current WHERE id <= 1 ORDER BY id",
		"| plain | 1 |\n| __debezium | 2 |\n| xxxxxxxxxx | 2 |\n| margherita | 10 |\n")
	s.shell(next())
}
