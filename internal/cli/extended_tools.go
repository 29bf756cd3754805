package cli

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/backup"
	"github.com/brolga-io/brolga/internal/cli/balance"
	"github.com/brolga-io/brolga/internal/cli/cluster"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// runCluster runs `brolga cluster`, which is kafka-cluster with brolga's balancing commands added.
func runCluster(env *process.Env, args []string) int {
	if balance.IsCommand(subcommand(args)) {
		return balance.Run(env, args)
	}
	return runWithHelp(env, args, cluster.Run, balance.Help)
}

// runStorage runs `brolga storage`, which is kafka-storage with the commands for tiered storage added.
func runStorage(env *process.Env, args []string) int {
	if backup.IsStorageCommand(subcommand(args)) {
		return backup.RunStorage(env, args)
	}
	return runWithHelp(env, args, cluster.RunStorage, backup.StorageHelp)
}

// subcommand returns the first argument that is not an option, or "".
func subcommand(args []string) string {
	for i := 0; i < len(args); i++ {
		switch {
		case args[i] == "--bootstrap-server", args[i] == "--command-config":
			i++
		case !strings.HasPrefix(args[i], "--"):
			return args[i]
		}
	}
	return ""
}

// runWithHelp runs one of Kafka's tools, and appends help to its usage.
func runWithHelp(env *process.Env, args []string, run func(*process.Env, []string) int, help string) int {
	code := run(env, args)
	if len(args) == 0 || slices.Contains([]string{"--help", "-h"}, args[0]) {
		env.Outln("\n" + help)
	}
	return code
}
