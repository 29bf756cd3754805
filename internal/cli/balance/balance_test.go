package balance

import (
	"bytes"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestBalanceCommandsRejectMistakesBeforeConnecting(t *testing.T) {
	for args, want := range map[string]string{
		"rebalance":                      "--bootstrap-server is required",
		"rebalance 4":                    `unknown command "4"`,
		"rebalance --json":               "--json requires --dry-run",
		"rebalance --throttle 50":        "Invalid throttle",
		"decommission":                   "Specify a broker ID",
		"maintenance four":               "Invalid broker ID",
		"replication-factor 3":           "either --topic or --all-topics",
		"replication-factor 0 --topic t": "Invalid replication factor",
		"throttle fast":                  "Invalid throttle",
	} {
		env, out := process.SystemEnv(), new(bytes.Buffer)
		env.Stdout, env.Stderr = out, out
		code := process.Run(env, func(env *process.Env) int { return Run(env, strings.Fields(args)) })
		if code != 1 || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d and %q, want %q", args, code, out, want)
		}
	}
}
