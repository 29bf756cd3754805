//go:build integration

package apps

import (
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/harness"
)

// TestFlink: a KafkaSink with DeliveryGuarantee.EXACTLY_ONCE writes each number once. When the
// program is killed, its successor commits what a checkpoint has prepared and aborts
// everything after the checkpoint.
func TestFlink(t *testing.T) {
	f := startThree(t)
	createTopics(t, f, 3, "measured", "copied")
	checkpoints := t.TempDir()
	run := func(from string) *harness.Process {
		t.Helper()
		p := logOnFailure(t, harness.JavaProgram(t, "flink", "Copier", f.Bootstrap(), "measured", "copied", checkpoints))
		p.Stdout.Until(t, time.Minute, "beginning "+from, func(text string) bool { return strings.HasPrefix(text, from) })
		return p
	}
	p := run("new")
	stop := feed(t, f, numbers("measured"))
	killEach(t, f, "copied")
	p.Kill()
	p = run("restored")
	awaitGrowth(t, f, "copied", "after the program was killed")
	n := stop()
	harness.Eventually(t, 90*time.Second, func() error { return checkOnceEach(t, f, "copied", n) })
	p.Kill() // nothing follows the last record
	if err := checkOnceEach(t, f, "copied", n); err != nil {
		t.Error(err)
	}
}
