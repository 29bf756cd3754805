package services

import (
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/host"
)

// The keys of a broker that hold the addresses of its services.
const (
	RegistryKey = "schema.registry.listener"
	ProxyKey    = "http.proxy.listener"
	CatalogKey  = "tables.listener"
	ConsoleKey  = "console.listener"
)

// confluentReadyText is what Confluent's registry and proxy print when they have started. Testcontainers and scripts wait for it.
const confluentReadyText = "Server started, listening for requests... "

// confluentHarmless is part of the host.UnknownSettings.Ignore of the services that read Confluent's files. It matches details of a
// protection that another key enables, settings of ports that are not open, and credentials that belong to the service's clients.
const confluentHarmless = `^(authentication\.(realm|roles|skip)|ssl\.keystore\.(reload|watch)|jmx\.|(kafkastore\.)?zookeeper\.|` +
	`(basic|bearer)\.auth\.|(auth\.)?(user|username|password|user\.info|api\.key|api\.secret)=)`

// Commands returns the commands that run the services on their own until a stop signal. signals may be nil, or contain a signal that
// arrived earlier.
func Commands(env *process.Env, signals chan os.Signal) []*cobra.Command {
	return []*cobra.Command{
		Console().Command(env, signals, consoleCommand()),
		Registry().Command(env, signals, registryCommand()),
		Proxy().Command(env, signals, proxyCommand()),
		TableWriter().Command(env, signals, tableWriterCommand()),
	}
}

// Run runs the one of Commands that has a name, and returns the exit code.
func Run(name string, args []string, signals chan os.Signal, stdout, stderr io.Writer) int {
	env := process.EnvWithOutput(stdout, stderr)
	return native.Execute(env, native.Family("brolga", "", Commands(env, signals)...), append([]string{name}, args...))
}

func flag(name, key, usage string) host.Flag { return host.Flag{Name: name, Key: key, Usage: usage} }
