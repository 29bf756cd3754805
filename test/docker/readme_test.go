//go:build integration

package docker

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/harness"
)

var (
	topicID   = regexp.MustCompile(`TopicId: \S{22}`)
	placement = regexp.MustCompile(`(Leader: )[12](\tReplicas: )(\S+)(\tIsr: )(\S+)`)
)

// removeVariable removes the values that vary between clusters: topic IDs and the first replica of each partition. The
// set of in-sync replicas is kept.
func removeVariable(text string) string {
	text = topicID.ReplaceAllString(harness.NormalizeOutput(text), "TopicId: x")
	return placement.ReplaceAllStringFunc(text, func(s string) string {
		m := placement.FindStringSubmatch(s)
		for _, i := range []int{3, 5} {
			ids := strings.Split(m[i], ",")
			slices.Sort(ids)
			m[i] = strings.Join(ids, ",")
		}
		return m[1] + "x" + strings.Join(m[2:], "")
	})
}

// TestReadme verifies that the Docker commands in the README produce the output shown there. Each part reuses the
// volumes of the previous one, as it would for a reader.
func TestReadme(t *testing.T) {
	p := up(t, "docker-compose.yml")
	awaitHealthy(t, "kafka1")
	shows := func(c harness.DocumentedCommand, r result) {
		t.Helper()
		if got, want := removeVariable(r.stdout+r.stderr), removeVariable(c.Text); got != want {
			t.Errorf("%v printed\n%s\nwant\n%s", c.Words, got, want)
		}
	}
	for _, c := range harness.Readme(t, "Produce and consume") { // in the shell of docker exec -ti kafka1 bash
		if c.CtrlC { // Ctrl-C is covered by other tests
			c.Words = append(c.Words, "--max-messages", "2")
		}
		shows(c, runInContainer(t, "kafka1", c.Typed, c.Words...))
	}
	for _, c := range harness.Readme(t, "Survive a broker failure") {
		compose, ok := strings.CutPrefix(strings.Join(c.Words, " "), "docker compose ")
		if !ok {
			shows(c, run(t, "", c.Words...))
			continue
		}
		words := strings.Fields(compose)
		if words[0] == "-f" {
			p.useFile(words[1])
			words = words[2:]
		} else {
			p.useFile("docker-compose.yml")
		}
		p.do(words...)
		if words[0] == "up" {
			awaitHealthy(t, strings.Fields(p.do("ps", "--services"))...)
		}
	}
	// To start from scratch, remove the volumes using the current Compose file. The three-broker file must work
	// afterward.
	p.do("down", "--volumes")
	p.useFile(multiple)
	p.do("up", "--detach")
	awaitHealthy(t, "kafka1", "kafka2", "kafka3")
	if r := runInContainer(t, "kafka1", "", "kafka-topics", "--list", "--bootstrap-server", inside); strings.TrimSpace(r.stdout) != "" ||
		r.code != 0 {
		t.Errorf("after down --volumes there are %q %q", r.stdout, r.stderr)
	}
}
