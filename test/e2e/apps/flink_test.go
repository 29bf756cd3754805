//go:build integration

package apps

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestFlink verifies that a KafkaSink with DeliveryGuarantee.EXACTLY_ONCE writes each number once. When the job is
// killed, its successor commits the transactions prepared by the last checkpoint and aborts the later ones.
func TestFlink(t *testing.T) {
	f := startThree(t)
	createTopics(t, f, 3, "measured", "copied")
	checkpoints := t.TempDir()
	run := func(from string) *harness.Process {
		t.Helper()
		p := logOnFailure(t, harness.JavaProgram(t, "flink", "Copier", f.Bootstrap(), "measured", "copied", checkpoints))
		p.Stdout.Until(t, waittest.Timeout, "beginning "+from, func(text string) bool { return strings.HasPrefix(text, from) })
		return p
	}
	p := run("new")
	stop := feed(t, f, numbers("measured"))
	killEach(t, f, "copied")
	p.Kill()
	p = run("restored")
	awaitGrowth(t, f, "copied", "after the program was killed")
	n := stop()
	waittest.Eventually(t, func() error { return checkOnceEach(t, f, "copied", n) })
	p.Kill() // no more records are expected
	if err := checkOnceEach(t, f, "copied", n); err != nil {
		t.Error(err)
	}
}
