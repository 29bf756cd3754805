//go:build integration

package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// A scenario file is a list of steps that run in order against one broker:
//
//	file NAME TEXT          writes {{dir}}/NAME, with \n and \t unescaped
//	tree NAME               copies testdata/NAME to {{dir}}/NAME
//	stdin TEXT              standard input of the next command
//	setup $ COMMAND         runs a command that must exit with 0; its output is ignored
//	start ID $ COMMAND      runs a command in the background
//	stop ID                 interrupts a background command and waits for it
//	join GROUP TOPIC        starts a member of a streams group that counts the records of a topic
//	leave GROUP             stops that member
//	until "TEXT" $ COMMAND  repeats a command until it prints the text
//	capture NAME REGEXP $ COMMAND  runs a command and sets {{NAME}} to the first group that matches its output
//	await GROUP STATE N     waits until the group has this state and N members
//	interrupt N             interrupts the next command after N lines of output
//	case NAME FLAGS…        names the next command, whose output is compared
//	$ COMMAND               the command of the case
//
// Flags:
//
//	nobroker      needs no broker
//	needs:API     is skipped if brolga does not have this API
//	absent:WHAT   is skipped, see the variable absent
//	controller    the output mentions the controller listener
//	unordered     sorts the lines first, because Kafka's tool prints them in hash order
//	terse         Kafka's tool prints a Java exception after its first error line;
//	              ours prints the help or nothing there
//	warns         ours adds a warning on stderr that the real run would differ from this dry run
//
// Flags that change the recorded list of API versions to what is expected of brolga:
//
//	unsupported:API,…  these APIs are listed as UNSUPPORTED
//	unlisted:API,…     these APIs are not listed; the tool omits unsupported APIs that only controllers use
type step struct {
	verb  string
	name  string
	text  string
	flags []string
	args  []string
	stdin string
	count int
	line  int
}

func (s step) has(flag string) bool {
	for _, f := range s.flags {
		if f == flag {
			return true
		}
	}
	return false
}

func readScenario(t *testing.T, path string) []step {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var steps []step
	var pending step
	for i, line := range strings.Split(string(raw), "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		done, err := pending.addLine(line)
		if err != nil {
			t.Fatalf("%s:%d: %v", path, i+1, err)
		}
		if done {
			pending.line = i + 1
			steps = append(steps, pending)
			pending = step{}
		}
	}
	return steps
}

// addLine parses a line and reports whether the step is complete.
func (s *step) addLine(line string) (bool, error) {
	verb, rest, _ := strings.Cut(line, " ")
	switch verb {
	case "capture":
		head, command, _ := strings.Cut(rest, " $ ")
		s.name, s.text, _ = strings.Cut(head, " ")
		done, err := s.addLine("setup $ " + command)
		s.verb = verb
		return done, err
	case "file":
		f := step{verb: "file"}
		f.name, f.text, _ = strings.Cut(rest, " ")
		f.text = unescape(f.text)
		f.stdin, f.count, f.flags = s.stdin, s.count, s.flags
		if s.verb == "case" {
			// A file within a case is written before the command runs.
			s.flags = append(s.flags, "file:"+f.name+" "+f.text)
			return false, nil
		}
		*s = f
		return true, nil
	case "tree":
		s.verb, s.name = "tree", rest
		return true, nil
	case "stdin":
		s.stdin = unescape(rest)
		return false, nil
	case "interrupt":
		_, err := fmt.Sscan(rest, &s.count)
		return false, err
	case "case":
		fields := strings.Fields(rest)
		s.verb, s.name, s.flags = "case", fields[0], fields[1:]
		return false, nil
	case "setup":
		if strings.HasPrefix(rest, "stdin ") {
			s.stdin = unescape(strings.TrimPrefix(rest, "stdin "))
			return false, nil
		}
		s.verb = "setup"
		s.args = splitCommand(strings.TrimPrefix(rest, "$ "))
		return true, nil
	case "until":
		text, cmd, _ := strings.Cut(rest, " $ ")
		s.verb, s.text, s.args = "until", strings.Trim(text, `"`), splitCommand(cmd)
		return true, nil
	case "start":
		id, cmd, _ := strings.Cut(rest, " $ ")
		s.verb, s.name, s.args = "start", id, splitCommand(cmd)
		return true, nil
	case "stop":
		s.verb, s.name = "stop", rest
		return true, nil
	case "join", "leave":
		s.verb = verb
		s.name, s.text, _ = strings.Cut(rest, " ")
		return true, nil
	case "await":
		s.verb, s.flags = "await", strings.Fields(rest)
		return true, nil
	case "$":
		s.args = splitCommand(rest)
		return true, nil
	}
	return false, fmt.Errorf("unknown verb %q", verb)
}

func unescape(s string) string {
	return strings.NewReplacer(`\n`, "\n", `\t`, "\t", `\r`, "\r").Replace(s)
}

// splitCommand splits a command at spaces outside double quotes.
func splitCommand(s string) []string {
	var args []string
	var word strings.Builder
	quoted, started := false, false
	for _, r := range s {
		switch {
		case r == '"':
			quoted, started = !quoted, true
		case r == ' ' && !quoted:
			if started {
				args = append(args, word.String())
			}
			word.Reset()
			started = false
		default:
			word.WriteRune(r)
			started = true
		}
	}
	if started {
		args = append(args, word.String())
	}
	return args
}
