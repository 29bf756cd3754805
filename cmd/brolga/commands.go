package main

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/cluster/recovery"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/cli"
	"github.com/brolga-io/brolga/internal/cli/brolga/log"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// logCommand returns `brolga log`.
func logCommand(env *process.Env) *cobra.Command {
	cmd := log.Command(env, func(out io.Writer, dir string, dryRun bool) (bool, error) {
		return recovery.Host{Stdout: out, FS: vfs.OS, Now: time.Now}.RecoverOnlyVoter(dir, dryRun)
	})
	cmd.GroupID = cli.Operations
	return cmd
}

// quorumCommand returns `brolga quorum`.
func quorumCommand(env *process.Env) *cobra.Command {
	var local nodeinfo.LocalArgs
	var stopped bool
	cmd := native.New(env, native.Spec{
		Use: "recover [server.properties]", Short: "Make a surviving controller the only voter",
		Long: `Recovers a metadata quorum that has lost a majority of its voters, by making one surviving
controller the only voter. Metadata changes that this controller has not received are lost.

1. Stop all controllers. If several have survived, compare their --dry-run output and choose
   the one with the highest epoch, then the highest end offset.
2. Run this command on that controller, with the same arguments or environment as its server.
3. Start that controller, and then the others with empty disks.

The old metadata log is backed up first. Partition data is not changed.`,
		Example: `brolga quorum recover server.properties --dry-run
brolga quorum recover server.properties --other-voters-stopped`,
		Args: local.Args, Complete: []native.Names{native.Files}, Effect: native.Destroys,
		Run: func(c *native.Call, _ []string) error {
			c.Yes = c.Yes || stopped
			return recoverQuorum(c, &local)
		},
	})

	local.Register(cmd)
	cmd.Flags().BoolVar(&stopped, "other-voters-stopped", false, "confirm that all other voters are stopped; the same as --yes")

	family := native.Family("quorum", "Recover a metadata quorum that has lost its majority", cmd)
	family.GroupID = cli.Operations
	return family
}

// recoverQuorum implements `brolga quorum recover`.
func recoverQuorum(call *native.Call, local *nodeinfo.LocalArgs) error {
	cfg, err := nodeinfo.LoadLocal(call.Env, local)
	if err != nil {
		return err
	}

	host := recovery.Host{Stdout: call.Env.Stdout, FS: vfs.OS, Dial: peer.DialTCP, Now: time.Now, Confirm: func(question string) error {
		_, err := call.Confirm(question) // a dry run does not get here, so a "no" is an error
		return err
	}}

	summary, err := host.Recover(cfg.Static, call.DryRun)
	call.Set("log", summary)
	call.Set("changed", !call.DryRun)
	return err
}

// containerCommand returns `brolga container`. Its subcommands take the arguments of the scripts that they replace in Kafka's images.
func containerCommand(env *process.Env) *cobra.Command {
	const step = " [--image confluent|apache] [NAME=VALUE...]"
	var commands []*cobra.Command
	for _, c := range []struct{ use, short, example string }{
		{"run" + step, "Run the entry point of a Kafka image", "run KAFKA_NUM_PARTITIONS=3"},
		{"configure" + step, "Run only the step that writes the configuration", "configure"},
		{"ensure" + step, "Run only the step that prepares the data directories", "ensure"},
		{"launch" + step, "Run only the step that starts the node", "launch"},
		{"zookeeper-server-start FILE", "Start a controller that replaces ZooKeeper", "zookeeper-server-start zookeeper.properties"},
		{"cub CHECK [ARGUMENT...]", "Wait for a service, like cub in Confluent's images", "cub kafka-ready 1 30 -b kafka:9092"},
		{"dub CHECK [ARGUMENT...]", "Check a prerequisite, like dub in Confluent's images", "dub ensure KAFKA_NODE_ID"},
		{"ub CHECK [ARGUMENT...]", "Check a prerequisite, like ub in Confluent's images", "ub ensure KAFKA_NODE_ID"},
		{"nc [-z] [-w SECONDS] HOST PORT", "Connect to a port, for health checks", "nc -z localhost 9092"},
	} {
		cmd := &cobra.Command{Use: c.use, Short: c.short, Example: "brolga container " + c.example}
		commands = append(commands, native.PassThrough(cmd, func(args []string) int {
			return runContainer(append([]string{cmd.Name()}, args...), env.Stdout, env.Stderr)
		}))
	}
	return native.Family("container", "Start a node from environment variables, as the image does", commands...)
}
