package lab

import (
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/test/harness"
)

// The commands in the README's tour produce the output shown there.
func TestReadme(t *testing.T) {
	t.Parallel()
	d := &desk{T: t, broker: harness.Start(t), tools: harness.BrolgaTools()}
	for _, c := range harness.Readme(t, "Produce and consume") {
		for i, w := range c.Words {
			c.Words[i] = strings.ReplaceAll(w, "localhost:9092", d.broker.Address)
		}
		want := harness.Tidied(d.plain(c.Text))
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
		if diff := difference(harness.Tidied(d.plain(got)), want); diff != "" {
			t.Errorf("%s (- README, + what happens)\n%s", strings.Join(c.Words, " "), diff)
		}
	}
}
