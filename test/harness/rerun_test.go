//go:build integration

package harness

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyOrdinaryFailuresAreRunAgain(t *testing.T) {
	for _, c := range []struct {
		scenario, run string
		passes, flaky bool
	}{
		{scenario: "passes", passes: true},
		{scenario: "fails once", passes: true, flaky: true},
		{scenario: "always fails"},
		{scenario: "exits"},
		{scenario: "panics"},
		{scenario: "setup fails"},
		{scenario: "teardown fails"},
		{scenario: "matches nothing", run: "NoSuchTest"},
	} {
		t.Run(c.scenario, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), filepath.Join(Root(t), "scripts", "test-external.sh"),
				"./test/harness/testdata/rerun", "-run="+c.run)
			cmd.Env = append(cmd.Environ(), "SCENARIO="+c.scenario, "MARKER="+filepath.Join(t.TempDir(), "marker"))
			out, err := cmd.CombinedOutput()
			if flaky := strings.Contains(string(out), "FLAKY"); (err == nil) != c.passes || flaky != c.flaky {
				t.Errorf("error = %v, flaky = %t; want success %t, flaky %t\n%s", err, flaky, c.passes, c.flaky, out)
			}
		})
	}
}
