// Command brolga is a broker that speaks Apache Kafka's protocol, the quorum
// that keeps its metadata, and the kafka-* tools, in one program. Which of them
// it is, the name says by which it was called, or its first argument.
package main

import (
	"io"
	"os"

	"github.com/brolga-io/brolga/internal/cli"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/console"
	"github.com/brolga-io/brolga/internal/container"
	"github.com/brolga-io/brolga/internal/daemon"
	"github.com/brolga-io/brolga/internal/lab"
)

func main() {
	env := process.SystemEnv()
	env.Server = daemon.Run
	env.ServerConfig = daemon.Load
	if container.Inside() {
		env.ContainerConfig = func() (config.Properties, map[string]string, error) { return container.Configuration(os.Environ()) }
	}
	env.WebConsole = console.Run
	env.Lab = lab.Run
	env.Container = runContainer
	os.Exit(cli.Run(env, os.Args[0], os.Args[1:]))
}

// runContainer gives a container of the image its server, its console and its tools.
func runContainer(args []string, stdout, stderr io.Writer) int {
	return container.Run(args, container.Host{
		Stdin: os.Stdin, Stdout: stdout, Stderr: stderr, Environ: os.Environ(), Setenv: os.Setenv,
		Server: func(args []string, s container.Surroundings, stdout, stderr io.Writer) int {
			return daemon.RunWith(args, daemon.Options(s), stdout, stderr)
		},
		Console: console.Run,
		Tool: func(stdout, stderr io.Writer, args ...string) int {
			tool := process.SystemEnv()
			tool.Stdout, tool.Stderr, tool.Console = stdout, stderr, false
			return cli.Run(tool, args[0], args[1:])
		},
	})
}
