package balance

import (
	"bytes"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestParseRate(t *testing.T) {
	for text, want := range map[string]int64{
		"1024": 1024, "50M": 50 << 20, "50MiB": 50 << 20, "50mb/s": 50 << 20, "1.5G": 3 << 29, "64 KiB/s": 64 << 10,
		"50": 0, "0": 0, "-1M": 0, "M": 0, "": 0, "NaN": 0, "Inf": 0, "1e30": 0, "fast": 0,
	} {
		if got, err := parseRate(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("parseRate(%q) = %d, %v, want %d", text, got, err, want)
		}
	}
}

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
