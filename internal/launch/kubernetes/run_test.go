package kubernetes

import (
	"io"
	"os"
	"strings"
	"testing"
)

func TestInvalidCommandLinesExitWithOne(t *testing.T) {
	for line, want := range map[string]string{
		"":                                      "check-scale",
		"start":                                 "unknown command",
		"run -broker extra":                     "extra",
		"check-scale --command-config /missing": "no such file",
		"provision --auth-dir d --command-config " + os.DevNull: "auth-dir",
	} {
		var stderr strings.Builder
		if code := Run(strings.Fields(line), Host{Stdout: io.Discard, Stderr: &stderr}); code != 1 || !strings.Contains(stderr.String(), want) {
			t.Errorf("%q: exit code %d and %q, want 1 and %q", line, code, &stderr, want)
		}
	}
}
