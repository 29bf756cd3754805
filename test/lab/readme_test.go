package lab

import (
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/test/harness"
)

// TestReadme verifies that the commands in the README's tour produce the output shown there.
func TestReadme(t *testing.T) {
	t.Parallel()
	runDocumentedCommands(t, "localhost:9092", harness.Readme(t, "Produce and consume"))
}

// TestTutorial verifies that the tutorial's single-broker commands produce the output shown there.
func TestTutorial(t *testing.T) {
	t.Parallel()
	runDocumentedCommands(t, "localhost:19092",
		append(harness.Tutorial(t, "Produce and consume"), harness.Tutorial(t, "Track progress with consumer groups")...))
}

// runDocumentedCommands runs commands against a new broker, whose address replaces bootstrap.
func runDocumentedCommands(t *testing.T, bootstrap string, commands []harness.DocumentedCommand) {
	harness.NotInProfile(t, "the documented output is that of a single broker")
	d := &session{T: t, broker: harness.Start(t), tools: harness.BrolgaTools()}
	for _, c := range commands {
		for i, w := range c.Words {
			c.Words[i] = strings.ReplaceAll(w, bootstrap, d.broker.Address)
		}
		want := harness.NormalizeOutput(d.plain(c.Text))
		var got string
		if c.CtrlC {
			p := d.tools.Start(t, c.Words[0], c.Words[1:]...)
			records, _, _ := strings.Cut(c.Text, "Processed a total")
			p.Stdout.Until(t, limit, "records", func(s string) bool { return s == records })
			p.Signal(syscall.SIGINT)
			p.Wait(t, limit)
			got = p.Stdout.String() + p.Stderr.String()
		} else {
			r := d.tools.Run(t, c.Typed, c.Words[0], c.Words[1:]...)
			got = r.Stdout + r.Stderr
		}
		if diff := difference(harness.NormalizeOutput(d.plain(got)), want); diff != "" {
			t.Errorf("%s (- documented, + actual)\n%s", strings.Join(c.Words, " "), diff)
		}
	}
}
