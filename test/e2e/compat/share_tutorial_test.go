//go:build integration

package compat

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestOrderedQueueTutorial follows the tutorial. A command that is followed by its output is repeated until it prints that.
func TestOrderedQueueTutorial(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	t.Parallel()
	page, err := os.ReadFile("../../../docs/tutorials/ordered-queue.md")
	if err != nil {
		t.Fatal(err)
	}
	b, dir := harness.Start(t, "share.coordinator.state.topic.num.partitions=1"), t.TempDir()
	page = bytes.ReplaceAll(page, []byte("3000"), fmt.Append(nil, harness.FreePort(t)))

	run := func(script string) string {
		cmd := exec.Command("bash", "-ec", `brolga() { "$BROLGA" "$@"; }; `+script)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setpgid: true}
		cmd.Env = append(os.Environ(), "BROLGA="+harness.Binary(t),
			"BROLGA_BOOTSTRAP_SERVER="+b.Address, "BROLGA_CONFIG_DIR="+os.DevNull)
		output, err := cmd.CombinedOutput()
		if strings.Contains(script, " &\n") {
			t.Cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
		}
		notYet := strings.HasPrefix(script, "cat ") || strings.HasPrefix(script, "brolga group describe")
		if (err != nil && !notYet) || strings.Contains(string(output), "Warning") {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }

	var command string
	for _, block := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		switch language, text := block[1], block[2]; language {
		case "python": // see TestTutorialWorkerBooksEachPaymentOnce
		case "js":
			if err := os.WriteFile(filepath.Join(dir, "handler.js"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		case "sh":
			command = text
			run(command)
		default:
			waittest.Eventually(t, func() error {
				if got := run(command); !strings.Contains(words(got), words(text)) {
					return fmt.Errorf("%s printed:\n%swant:\n%s", command, got, text)
				}
				return nil
			})
		}
	}

	// The handler skips a repeated payment.
	run("brolga produce payments --key bob --value first; brolga produce payments --key bob --value fourth")
	waittest.Until(t, "the last payment is booked", func() bool { return strings.Contains(run("cat bob.txt"), "fourth") })
	if got := words(run("cat bob.txt")); got != "bob first bob second bob third bob again bob fourth" {
		t.Errorf("the ledger has %q", got)
	}
}

// TestTutorialWorkerBooksEachPaymentOnce gives the worker a batch that takes longer than a lock, and then the same payments again.
func TestTutorialWorkerBooksEachPaymentOnce(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka does not keep keys in order")
	}
	t.Parallel()
	const accounts = 60
	b, dir := harness.Start(t, "share.coordinator.state.topic.num.partitions=1", "group.share.min.record.lock.duration.ms=1000",
		"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300"), t.TempDir()
	harness.CreateTopic(t, b.Address, "payments", 1)
	alterGroup(t, b.Address, "billing", keyOrder, "share.record.lock.duration.ms=5s")
	var payments []*kgo.Record
	for i := range 2 * accounts {
		payments = append(payments, &kgo.Record{Topic: "payments", Key: fmt.Append(nil, "account", i%accounts), Value: []byte("first")})
	}
	if err := harness.NewFranz(t, b.Address).ProduceSync(t.Context(), payments...).FirstErr(); err != nil {
		t.Fatal(err)
	}

	// Each account's first booking takes 100 ms, because the worker checks whether it is frozen.
	program := fmt.Sprintf(`import functools, os, time
os.chdir(%q)
exists = os.path.exists
os.path.exists = functools.cache(lambda path: (str(path).startswith("frozen-") and time.sleep(0.1)) or exists(path))
`, dir)
	for _, block := range harness.CodeBlocks(t, "docs/tutorials/ordered-queue.md") {
		if block.Language == "python" {
			program += strings.ReplaceAll(block.Text, "localhost:9092", b.Address)
		}
	}
	path := filepath.Join(dir, "worker.py")
	if err := os.WriteFile(path, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	worker := harness.Scripts().Start(t, path)
	waittest.Until(t, "all payments are complete", func() bool {
		r := harness.BrolgaTools().Run(t, "", "brolga", "group", "describe", "billing", "--json", "-b", b.Address)
		return strings.Contains(r.Stdout, fmt.Sprintf(`"committedOffset": %d,`, len(payments)))
	})

	for i := range accounts {
		ledger, err := os.ReadFile(filepath.Join(dir, fmt.Sprintf("account%d.txt", i)))
		if want := fmt.Sprintf("account%d first\n", i); string(ledger) != want {
			t.Errorf("a ledger has %q, want %q: %v", ledger, want, err)
		}
	}
	if strings.Contains(worker.Stderr.String(), "The payment") {
		t.Errorf("the worker reported: %s", worker.Stderr)
	}
}
