package process_test

import (
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/java"
)

func TestLogPattern(t *testing.T) {
	env, _, stderr := clitest.Env("")
	env.LogException("ERROR", "Unknown error:", "a.b.C", java.TimedOut(""))
	want := "[2026-11-23 01:02:03,045] ERROR Unknown error: (a.b.C)\norg.apache.kafka.common.errors.TimeoutException\n"
	if stderr.String() != want {
		t.Errorf("printed %q, want %q", stderr, want)
	}
}
