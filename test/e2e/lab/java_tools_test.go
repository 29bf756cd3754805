//go:build integration

package lab

import (
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestToolsPrintTheSameAsKafkas(t *testing.T) {
	harness.FullOnly(t)
	harness.NotInProfile(t, "two clusters place their replicas differently")
	t.Parallel()
	compare(t, runPartsCAndD(t, harness.BrolgaTools()), runPartsCAndD(t, harness.JavaTools()))
}

// compare reports each step for which two transcripts differ.
func compare(t *testing.T, got, want []step) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d steps and %d", len(got), len(want))
	}
	for i := range got {
		if got[i].command != want[i].command {
			t.Fatalf("step %d: %s and %s", i, got[i].command, want[i].command)
		}
		if d := difference(got[i].printed, want[i].printed); d != "" {
			t.Errorf("step %d: %s (- Kafka's tool, + brolga's)\n%s", i, got[i].command, d)
		}
	}
}
