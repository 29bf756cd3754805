package lab

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// limit is the timeout for the output of a tool. A JVM on a busy machine is slow.
const limit = waittest.Timeout

// session is a lab session: a broker, a set of tools, and a transcript of their output.
type session struct {
	*testing.T
	broker *harness.Broker
	tools  harness.Tools
	steps  []step

	unordered bool // sort the lines before they are added, because their order is random
}

// step is a command with its output.
type step struct{ command, printed string }

// run runs a command to completion, adds it to the transcript and returns its output.
func (d *session) run(stdin, tool string, args ...string) harness.Result {
	d.Helper()
	r := d.tools.Run(d, stdin, tool, append(args, "--bootstrap-server", d.broker.Address)...)
	d.note(tool+" "+strings.Join(args, " "), fmt.Sprintf("%s%sexit %d\n", r.Stdout, r.Stderr, r.Code))
	return r
}

// start starts a command that runs until it is interrupted.
func (d *session) start(tool string, args ...string) *harness.Process {
	d.Helper()
	return d.tools.Start(d, tool, append(args, "--bootstrap-server", d.broker.Address)...)
}

// note adds a step to the transcript.
func (d *session) note(command, printed string) {
	printed = d.plain(printed)
	if d.unordered {
		sorted := strings.SplitAfter(printed, "\n")
		slices.Sort(sorted)
		printed = strings.Join(sorted, "")
	}
	d.steps = append(d.steps, step{command, printed})
}

// expect fails the test unless the text matches a pattern, which may span several lines.
func (d *session) expect(what, text, pattern string) {
	d.Helper()
	if !regexp.MustCompile(`(?m)` + pattern).MatchString(text) {
		d.Errorf("%s: no match for %s in\n%s", what, pattern, text)
	}
}

// plain replaces run-specific values. It also removes output that only Java prints: stack traces, the notice about the
// new consumer protocol, and the eligible leader replica columns, which brolga prints only if they are non-empty.
func (d *session) plain(text string) string {
	text = strings.ReplaceAll(text, d.broker.Address, "BROKER")
	for _, r := range []struct{ pattern, with string }{
		{`TopicId: [A-Za-z0-9_-]{22}`, "TopicId: ID"},
		{`console-consumer-[0-9a-f-]{36}`, "MEMBER"},
		{`console-consumer-\d+ *`, "GROUP "},
		{`\tElr: [^\t\n]*\tLastKnownElr: [^\t\n]*`, ""},
		{`(?m)^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\] `, "[TIME] "},
		{`(?m)^The consumer rebalance protocol \(KIP-848\) is production-ready! .*\n`, ""},
		{`(?m)^(\tat |\t\.\.\. |Caused by: ).*\n`, ""},
		{`(?m)^(Caused by: )?org\.apache\.kafka\.\S+Exception.*\n`, ""},
		{`\(\d+\) milliseconds`, "(N) milliseconds"},
	} {
		text = regexp.MustCompile(r.pattern).ReplaceAllString(text, r.with)
	}
	return text
}

// difference returns the lines from the first to the last difference.
func difference(got, want string) string {
	g, w := strings.SplitAfter(got, "\n"), strings.SplitAfter(want, "\n")
	for len(g) > 0 && len(w) > 0 && g[0] == w[0] {
		g, w = g[1:], w[1:]
	}
	for len(g) > 0 && len(w) > 0 && g[len(g)-1] == w[len(w)-1] {
		g, w = g[:len(g)-1], w[:len(w)-1]
	}
	var out strings.Builder
	for _, l := range w {
		out.WriteString("- " + l)
	}
	for _, l := range g {
		out.WriteString("+ " + l)
	}
	return out.String()
}
