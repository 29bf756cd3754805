//go:build integration

package harness

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestOnlyOrdinaryFailuresAreRunAgainAndOnlyOnRequest(t *testing.T) {
	for _, c := range []struct {
		scenario, run        string
		rerun, passes, flaky bool
	}{
		{scenario: "passes", passes: true},
		{scenario: "fails once"},
		{scenario: "fails once", rerun: true, passes: true, flaky: true},
		{scenario: "always fails", rerun: true},
		{scenario: "exits", rerun: true},
		{scenario: "panics", rerun: true},
		{scenario: "setup fails", rerun: true},
		{scenario: "teardown fails", rerun: true},
		{scenario: "matches nothing", run: "NoSuchTest"},
	} {
		t.Run(c.scenario, func(t *testing.T) {
			args := []string{"./test/framework/harness/testdata/rerun", "-tags=integration", "-run=" + c.run}
			if c.rerun {
				args = slices.Insert(args, 0, "--rerun")
			}
			cmd := exec.CommandContext(t.Context(), filepath.Join(Root(t), "scripts", "go-test.sh"), args...)
			cmd.Env = append(cmd.Environ(), "BROLGA_TEST_EVENTS=", "SCENARIO="+c.scenario, "MARKER="+filepath.Join(t.TempDir(), "marker"))
			out, err := cmd.CombinedOutput()
			if flaky := strings.Contains(string(out), "FLAKY"); (err == nil) != c.passes || flaky != c.flaky {
				t.Errorf("error = %v, flaky = %t; want success %t, flaky %t\n%s", err, flaky, c.passes, c.flaky, out)
			}
		})
	}
}
