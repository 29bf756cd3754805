package kubernetes

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestInvalidCommandLinesAreUsageErrors(t *testing.T) {
	for line, want := range map[string]string{
		"start":                                 "unknown command",
		"run -broker extra":                     "extra",
		"check-scale --command-config /missing": "no such file",
		"provision --auth-dir d --command-config " + os.DevNull: "auth-dir",
	} {
		var stderr strings.Builder
		code := native.Run(process.EnvWithOutput(io.Discard, &stderr), Command(Host{Stdout: io.Discard, Stderr: &stderr}), strings.Fields(line))
		if code != native.ExitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%q: exit code %d and %q, want 2 and %q", line, code, &stderr, want)
		}
	}
}
