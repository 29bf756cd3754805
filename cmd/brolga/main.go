// Command brolga is a Kafka-compatible broker, its metadata quorum and the kafka-* tools in one program. The name
// under which it is invoked, or its first argument, selects what it runs.
package main

import (
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/cli"
	"github.com/brolga-io/brolga/internal/cli/brolga/health"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/worker"
	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/launch/daemon"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/kubernetes"
	"github.com/brolga-io/brolga/internal/launch/lab"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

func main() {
	if os.Args[0] == worker.GuardName {
		worker.RunGuard(os.Stdin)
		return
	}

	env := process.SystemEnv()
	env.Server = daemon.Run
	env.ServerConfig = daemon.Load
	env.ForMachine = daemon.ForMachine
	env.InspectNode = node.Inspect
	if host.InContainer() {
		env.ContainerConfig = containerConfig
		health.RecordStart(os.Args)
	}

	os.Exit(cli.Run(env, os.Args[0], os.Args[1:], launchers(env)...))
}

// launchers returns the commands that package cli cannot import.
func launchers(env *process.Env) []*cobra.Command {
	return append(services.Commands(env, nil),
		daemon.ServerCommand(env), lab.Command(env), logCommand(env), quorumCommand(env), containerCommand(env),
		kubernetes.Command(kubernetes.Host{
			Stdout: env.Stdout, Stderr: env.Stderr, Environ: os.Environ(),
			Server: runContainerServer, Service: services.Run,
		}),
	)
}

// containerConfig returns the properties of the node in this container, and the variables that set them.
func containerConfig() (config.Properties, map[string]string, error) {
	if props, err := kubernetes.Configuration(); props != nil || err != nil {
		return props, nil, err
	}
	return container.Configuration(os.Environ())
}

// runContainerServer runs a node with the options that the container's entry point has prepared.
func runContainerServer(args []string, prepared container.Options, stdout, stderr io.Writer) int {
	opts := daemon.Options{
		Listen: prepared.Listen, Started: prepared.Started, Signals: prepared.Signals, Levels: prepared.Levels,
		SecretUsers: prepared.SecretUsers, AutoFormatted: true,
	}
	return daemon.RunWith(args, opts, stdout, stderr)
}

// runContainer implements `brolga container`, providing it with the server, the console and the tools.
func runContainer(args []string, stdout, stderr io.Writer) int {
	_ = os.Setenv(logdir.StateDirVariable, logdir.NoStateDir) // a container starts over with its volume; the name is valid
	return container.Run(args, container.Host{
		Stdin: os.Stdin, Stdout: stdout, Stderr: stderr, Environ: os.Environ(), Setenv: os.Setenv,
		Server:  runContainerServer,
		Service: services.Run,
		Tool: func(stdout, stderr io.Writer, args ...string) int {
			return cli.Run(process.EnvWithOutput(stdout, stderr), args[0], args[1:])
		},
	})
}
