package cluster

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
)

func TestBalanceCommandsRejectMistakesBeforeConnecting(t *testing.T) {
	for args, want := range map[string]string{
		"rebalance 4":                    `unexpected argument "4"`,
		"rebalance --throttle 50":        "Invalid throttle",
		"decommission":                   "Specify a broker ID",
		"maintenance four":               "Invalid broker ID",
		"replication-factor 3":           "either --topic or --all-topics",
		"replication-factor 0 --topic t": "Invalid replication factor",
		"throttle fast":                  "Invalid throttle",
	} {
		env, _, out := clitest.Env("")
		code := native.Run(env, Command(env), strings.Fields(args))
		if code != native.ExitUsage || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d and %q, want %q", args, code, out, want)
		}
	}
}
