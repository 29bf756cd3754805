//go:build integration

package docker

import (
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

var topicID = regexp.MustCompile(`TopicId: \S{22}`)

// checkOutput compares the output of a command with that in its document.
func checkOutput(t *testing.T, c harness.DocumentedCommand, r result) {
	t.Helper()
	normalize := func(text string) string {
		return topicID.ReplaceAllString(harness.NormalizeTerminalOutput(text), "TopicId: x")
	}
	if got, want := normalize(r.stdout+r.stderr), normalize(c.Text); got != want {
		t.Errorf("%v printed\n%s\nwant\n%s", c.Words, got, want)
	}
}

// TestReadmeAndTutorial verifies that the commands in the README and the tutorial produce the output shown there. Like a reader, it
// waits only where the commands do.
func TestReadmeAndTutorial(t *testing.T) {
	if exec.Command("docker", "compose", "version").Run() != nil {
		t.Fatal("Compose v2 is missing; run make deps DEPS=compose")
	}
	p := up(t, "docker-compose.yml")
	p.do("up", "--detach", "--wait")
	for _, c := range harness.FirstSteps(t) {
		checkOutput(t, c, run(t, "", append([]string{"docker", "exec", "--tty", "kafka1"}, c.Words...)...))
	}
	for _, c := range harness.Tutorial(t, "Survive a broker failure") {
		if c.Words[1] != "compose" {
			checkOutput(t, c, run(t, "", c.Words...))
			continue
		}
		words := c.Words[2:]
		if words[0] == "-f" {
			p.useFile(words[1])
			words = words[2:]
		}
		p.do(words...)
	}

	// The tutorial's last command deletes the data of both clusters.
	p.do("down", "--volumes")
	p.useFile("docker-compose.yml")
	p.do("up", "--detach", "--wait")
	if topics := must(t, "docker", "exec", "kafka1", "kafka-topics", "--list", "--bootstrap-server", inside); strings.TrimSpace(topics) != "" {
		t.Errorf("after down --volumes there are %q", topics)
	}
}

// TestClassroomLab verifies that the commands on the page for students produce the output shown there.
func TestClassroomLab(t *testing.T) {
	upZooKeeper(t, "docker-compose.yml")
	for _, c := range harness.ClassroomLab(t) {
		if c.CtrlC { // stop after the records shown, which are followed by one summary line
			c.Words = append(c.Words, "--max-messages", strconv.Itoa(strings.Count(c.Text, "\n")-1))
		}
		checkOutput(t, c, runInContainer(t, tutorialContainer("kafka1"), c.Typed, c.Words...))
	}
}

var printedURL = regexp.MustCompile(`http://[\w.:/-]+`)

// checkPrintedAddresses requests, from the host, every URL that a project's log or its Schemas page shows.
func checkPrintedAddresses(p *project) {
	p.Helper()
	urls := printedURL.FindAllString(p.do("logs", "--no-color")+page(p.T, subjectsURL), -1)
	if len(urls) < 5 {
		p.Errorf("found only %v, want the console, the metrics, the proxy and twice the registry", urls)
	}
	for _, url := range urls {
		if r := run(p.T, "", "curl", "--silent", "--show-error", url); r.code != 0 {
			p.Errorf("%s: %s", url, r.stderr)
		}
	}
}

const subjectsURL = "http://127.0.0.1:8080/api/v1/clusters/brolga/subjects"

// TestConsoleSurvivesEachBroker verifies that the console of the three-broker file keeps working while any one broker is stopped.
func TestConsoleSurvivesEachBroker(t *testing.T) {
	p := up(t, multiple)
	p.awaitAll()
	checkPrintedAddresses(p)
	for _, broker := range []string{"kafka1", "kafka2", "kafka3"} {
		must(t, "docker", "stop", broker)
		waittest.Eventually(t, func() error {
			list := page(t, "http://127.0.0.1:8080/api/v1/clusters")
			if !strings.Contains(list, `"brokers":2`) || strings.Contains(list, `"status":"offline"`) {
				return fmt.Errorf("without %s, the console shows %s", broker, list)
			}
			return nil
		})
		page(t, subjectsURL)
		must(t, "docker", "start", broker)
		awaitHealthy(t, broker)
	}
}
