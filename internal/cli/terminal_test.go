package cli

import (
	"io"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// session runs command lines against one broker, in this process.
type session struct {
	*testing.T
	address  string
	terminal bool
	stdin    io.Reader
}

// expect checks the exit code, and that a pattern matches standard output followed by standard error. Runs of spaces count as one.
func (s session) expect(code int, line, pattern string) {
	s.Helper()
	env, stdout, stderr := clitest.Env("")
	env.Now = time.Now
	env.StdoutIsTerminal, env.StderrIsTerminal = s.terminal, s.terminal
	if s.stdin != nil {
		env.Console, env.Stdin = true, s.stdin
	}
	got := Run(env, "brolga", append(strings.Split(line, " "), "--bootstrap-server", s.address))
	output := regexp.MustCompile(` +`).ReplaceAllString(stdout.String()+stderr.String(), " ")
	if got != code || !regexp.MustCompile("(?s)"+pattern).MatchString(output) {
		s.Errorf("%q: exit code %d, want %d and %q:\n%q", line, got, code, pattern, output)
	}
}

func newSessions(t *testing.T) (pipe, terminal session) {
	t.Parallel()
	address := clitest.StartFake(t)
	return session{T: t, address: address}, session{T: t, address: address, terminal: true}
}

func TestOnlyATerminalGetsMoreColumns(t *testing.T) {
	pipe, terminal := newSessions(t)
	pipe.expect(0, "topic create t -r 1", "")
	pipe.expect(0, "produce t --value v", "")
	pipe.expect(0, "topic list", `^TOPIC PARTITIONS REPLICAS\nt 1 1\n$`)
	terminal.expect(0, "topic list --wide=false", `^TOPIC PARTITIONS REPLICAS\nt 1 1\n$`)
	terminal.expect(0, "topic list", `^TOPIC PARTITIONS REPLICAS RECORDS SIZE\nt 1 1 1 \d+ bytes\n$`)
	terminal.expect(0, "topic list --json", `"offlinePartitions": 0\n`)
	pipe.expect(0, "topic list --json --wide", `"records": 1,\n "bytes": \d+`)
	pipe.expect(0, "topic describe t", `each.\n\nPARTITION[^\n]*\n[^\n]*\n$`)
	terminal.expect(0, "topic describe t", `RECORDS SIZE\n1 \d+ bytes.*retention.ms 604800000 default`)
}

func TestConfirmedRisksAreNotPrinted(t *testing.T) {
	s, _ := newSessions(t)
	s.expect(0, "topic create t u -p 2 -r 1", "^Topic t was created with 2 partitions and 1 replica each.")
	s.expect(0, "topic alter t --set retention.ms=1d --yes", `changed.\n$`)
	s.expect(0, "topic delete t --dry-run", "Warning: Deleting a topic")
	s.expect(0, "topic delete t --yes", `^Topic t was deleted.\n$`)
	s.expect(0, "topic delete u --yes --json", "Deleting a topic")
}

func TestKafkaToolsEscapeNamesOnATerminal(t *testing.T) {
	pipe, terminal := newSessions(t)
	const name = "a\x1b[2J\nb"
	pipe.expect(0, "topic create t -r 1", "")
	pipe.expect(0, "produce t --value "+name, "")
	pipe.expect(0, "consume t --group "+name, "")
	raw, escaped := regexp.QuoteMeta(name), regexp.QuoteMeta(`a\x1b[2J\nb`)
	pipe.expect(0, "consumer-groups --list", "^"+raw+"\n$")
	terminal.expect(0, "consumer-groups --list", "^"+escaped+"\n$")
	terminal.expect(0, "consumer-groups --describe --all-groups", "^[^\x1b]*"+escaped+" t 0[^\x1b]*"+escaped+"' has no active[^\x1b]*$")
	terminal.expect(0, "console-consumer --topic t --partition 0 --offset 0 --max-messages 1", "^"+raw+"\n")
}

func TestNativeCommandsEscapeNamesOnATerminal(t *testing.T) {
	pipe, terminal := newSessions(t)
	pipe.expect(0, "topic create t -r 1", "")
	pipe.expect(0, "group reset-offsets --topic t --to-earliest --yes a\u009b\x7f\nb", "")
	terminal.expect(0, "group list --json", regexp.QuoteMeta(`"a\u009b\u007f\nb"`))
	pipe.expect(0, "group list --json", "a\u009b\x7f")
	terminal.expect(0, "group delete a* --dry-run", regexp.QuoteMeta(`Group a\u009b\x7f\nb will be deleted.`))
}

func TestEscapedOutputCanBeFlushed(t *testing.T) {
	env, stdout, _ := clitest.Env("")
	env.StdoutIsTerminal = true
	process.Run(env, func(env *process.Env) int {
		env = env.WithEscaping()
		env.Outf("é\t\u009b\r? ")
		if err := env.Flush(); err != nil || stdout.String() != "é\t\\u009b\\r? " {
			t.Errorf("got %q, %v", stdout, err)
		}
		return 0
	})
}

func TestPatternsSelectTopics(t *testing.T) {
	s, _ := newSessions(t)
	s.expect(0, "topic create orders orders-eu payments _schemas __own -r 1", "")
	s.expect(0, "topic list ord*", `^TOPIC[^\n]*\norders 1 1\norders-eu 1 1\n$`)
	s.expect(0, "topic list -r pay.*|orders", `^TOPIC[^\n]*\norders 1 1\npayments 1 1\n$`)
	s.expect(0, "topic list x*", "^No topics match")
	s.expect(0, "topic describe orders --json", `^\{`)
	s.expect(0, "topic describe pay* --json", `^\[`)
	s.expect(1, "topic describe nothing payments", "^Topic payments has.*Topic nothing does not exist")
	s.expect(1, "topic delete orders x* --yes", `nothing matches the pattern x\*`)
	s.expect(0, "topic delete x* --if-exists --yes", "nothing to delete")
	s.expect(1, "topic delete -r _schemas|__own --yes", "nothing matches")
	asking := s
	asking.stdin = typist(func() { s.expect(0, "topic create late -r 1", "") })
	asking.expect(0, "topic delete *", "Permanently delete orders, orders-eu, payments, including")
	s.expect(0, "topic list --internal", `^TOPIC[^\n]*\n__own 1 1\n_schemas 1 1\nlate 1 1\n$`)
}

func TestExactGroupNameWinsOverAPattern(t *testing.T) {
	s, _ := newSessions(t)
	s.expect(0, "topic create t -r 1", "")
	for _, group := range []string{"a*", "a1", "a2", "b"} {
		s.expect(0, "group reset-offsets --topic t --to-earliest --yes "+group, "")
	}
	s.expect(0, "group list a? --state empty", `LAG\na\* [^\n]*\na1 [^\n]*\na2 [^\n]*\n$`)
	s.expect(0, "group list --state stable", "^No groups")
	s.expect(0, "group describe a* --json", `^\{\n "name": "a\*"`)
	s.expect(0, "group delete a* --yes", `^Group a\* was deleted.\n$`)
	s.expect(0, "group delete a* --yes", `^Group a1 was deleted.\nGroup a2 was deleted.\n$`)
}

func TestMistakesGetAHint(t *testing.T) {
	s, _ := newSessions(t)
	s.expect(0, "topic create orders -r 1", "")
	for _, line := range []string{"consume order", "produce Orders --value v", "topic describe ordres", "topic delete order"} {
		s.expect(1, line, `does not exist.*Did you mean orders\?`)
	}
	s.expect(1, "consume a,b", "Separate several names with spaces")
	s.expect(1, "topic alter o* --set retention.ms=1d", "does not accept patterns")
	s.expect(0, "topic list ord.*", "unless --regex")
	s.expect(1, "consume other", `does not exist.\n$`)
	for line, hint := range map[string]string{
		"broker list": "Did you mean brolga cluster info", "topic consume x": "Did you mean brolga consume",
		"topic produce x": "Did you mean brolga produce", "topic create x --replicas 3": "Did you mean --replication-factor",
		"topic list --brokers x": "Did you mean --bootstrap-server", "topic alter x --config a=b": "Did you mean --set",
		"topic alter x --partitions 3": "add-partitions", "topic alter x -p 3": "add-partitions",
		"topic create x -c retention.bytes=10GB": "expected a size",
		"cluster health":                         "Did you mean brolga doctor", "topic add-partitions x -n 3": "includes the existing",
		"group seek g --to start": "Use --to-earliest", "topic list --format json": "Did you mean --json",
	} {
		s.expect(2, line, hint)
	}
}

func TestTLSToAPlaintextListenerGetsAHint(t *testing.T) {
	t.Parallel()
	// To a broker, the handshake looks like an oversized request. The client sees a reset if some of it is left unread, and otherwise EOF.
	for _, read := range []int{1, 1 << 16} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		go func() {
			for {
				conn, err := listener.Accept()
				if err != nil {
					return
				}
				_, _ = conn.Read(make([]byte, read))
				conn.Close()
			}
		}()
		s := session{T: t, address: listener.Addr().String()}
		s.expect(1, "topic list --tls", "try without TLS")
		s.expect(1, "topic list", "may require TLS")
	}
}
