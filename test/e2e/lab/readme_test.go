package lab

import (
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestReadmeAndTutorial verifies that the single-broker commands of the README and the tutorial produce the output shown there.
func TestReadmeAndTutorial(t *testing.T) {
	t.Parallel()
	harness.NotInProfile(t, "the documented output is that of a single broker")
	tools := harness.BrolgaTools().WithEnv("BROLGA_BOOTSTRAP_SERVER="+harness.Start(t).Address, "BROLGA_CONFIG_DIR="+t.TempDir(), "TZ=UTC")
	for _, c := range harness.FirstSteps(t) {
		p := tools.StartOnTerminal(t, c.Words[0], c.Words[1:]...)
		if code := p.Wait(t, limit); code != 0 {
			t.Fatalf("%v exited with %d: %s", c.Words, code, p.Stdout)
		}
		want := harness.NormalizeTerminalOutput(c.Text)
		p.Stdout.Until(t, limit, want, func(screen string) bool { return harness.NormalizeTerminalOutput(screen) == want })
	}
}

// TestClassroomLab verifies that the commands on the page for students produce the output shown there.
func TestClassroomLab(t *testing.T) {
	t.Parallel()
	harness.NotInProfile(t, "the documented output is that of a single broker")
	d := &session{T: t, broker: harness.Start(t), tools: harness.BrolgaTools()}
	for _, c := range harness.ClassroomLab(t) {
		for i, w := range c.Words {
			c.Words[i] = strings.ReplaceAll(w, "localhost:19092", d.broker.Address)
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
