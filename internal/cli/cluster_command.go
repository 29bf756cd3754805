package cli

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/cluster"
	"github.com/brolga-io/brolga/internal/cli/ops"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// runCluster runs `brolga cluster`, which is kafka-cluster with brolga's balancing commands added.
func runCluster(env *process.Env, args []string) int {
	first := 0
	for first < len(args) && strings.HasPrefix(args[first], "--") { // options may precede the subcommand
		if first++; args[first-1] == "--bootstrap-server" || args[first-1] == "--command-config" {
			first++
		}
	}
	if first < len(args) && ops.IsBalanceCommand(args[first]) {
		return ops.RunBalance(env, args)
	}
	code := cluster.Run(env, args)
	if len(args) == 0 || slices.Contains([]string{"--help", "-h"}, args[0]) {
		env.Outln("\n" + ops.BalanceHelp)
	}
	return code
}
