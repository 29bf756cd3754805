// Command brolga is a Kafka-compatible broker, its metadata quorum and the kafka-* tools in one program. The name
// under which it is invoked, or its first argument, selects what it runs.
package main

import (
	"io"
	"os"
	"time"

	"github.com/brolga-io/brolga/internal/cli"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/cluster/recovery"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/launch/daemon"
	"github.com/brolga-io/brolga/internal/launch/kubernetes"
	"github.com/brolga-io/brolga/internal/launch/lab"
	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/vfs"
)

func main() {
	env := process.SystemEnv()
	env.Server = daemon.Run
	env.ServerConfig = daemon.Load
	if container.InContainer() {
		env.ContainerConfig = containerConfig
	}
	env.WebConsole = daemon.RunConsole
	env.SchemaRegistry = runRegistry
	env.Lab = lab.Run
	env.Quorum = runQuorum
	env.Container = runContainer
	env.Kubernetes = runKubernetes
	os.Exit(cli.Run(env, os.Args[0], os.Args[1:]))
}

func runQuorum(args []string, stdout, stderr io.Writer) int {
	return recovery.Run(args, recovery.Host{
		Stdin: os.Stdin, Stdout: stdout, Stderr: stderr, Load: loadServerConfig, FS: vfs.OS, Dial: peer.DialTCP, Now: time.Now,
	})
}

// loadServerConfig is like daemon.Load, but in a container it defaults to the configuration from the environment.
func loadServerConfig(args []string) (*config.Static, error) {
	if len(args) > 0 || !container.InContainer() {
		return daemon.Load(args)
	}
	props, _, err := containerConfig()
	if err != nil {
		return nil, err
	}
	if props == nil {
		return daemon.Load(nil)
	}
	return config.LoadFrom(props, nil, config.Sources{Env: os.LookupEnv, File: os.ReadFile})
}

// containerConfig returns the properties of the node in this container, and the variables that set them.
func containerConfig() (config.Properties, map[string]string, error) {
	if props, err := kubernetes.Configuration(); props != nil || err != nil {
		return props, nil, err
	}
	return container.Configuration(os.Environ())
}

func runKubernetes(args []string, stdout, stderr io.Writer) int {
	return kubernetes.Run(args, kubernetes.Host{
		Stdout: stdout, Stderr: stderr, Environ: os.Environ(), Server: runContainerServer, Console: daemon.RunConsole, Registry: runRegistry,
	})
}

func runRegistry(args []string, stdout, stderr io.Writer) int {
	return daemon.RunRegistry(args, nil, stdout, stderr)
}

func runContainerServer(args []string, s container.Options, stdout, stderr io.Writer) int {
	o := daemon.Options{Listen: s.Listen, Started: s.Started, Signals: s.Signals, Levels: s.Levels, AutoFormatted: true}
	return daemon.RunWith(args, o, stdout, stderr)
}

// runContainer implements `brolga container`, providing it with the server, the console and the tools.
func runContainer(args []string, stdout, stderr io.Writer) int {
	return container.Run(args, container.Host{
		Stdin: os.Stdin, Stdout: stdout, Stderr: stderr, Environ: os.Environ(), Setenv: os.Setenv,
		Server:   runContainerServer,
		Console:  daemon.RunConsole,
		Registry: daemon.RunRegistry,
		Tool: func(stdout, stderr io.Writer, args ...string) int {
			tool := process.SystemEnv()
			tool.Stdout, tool.Stderr, tool.Console = stdout, stderr, false
			return cli.Run(tool, args[0], args[1:])
		},
	})
}
