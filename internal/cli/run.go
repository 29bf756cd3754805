package cli

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs a tool and returns its exit code. The tool is selected by the program name or, if that is not a kafka-*
// name, by the first argument.
func Run(env *process.Env, program string, args []string) int {
	if t, ok := find(program); ok && strings.HasPrefix(filepath.Base(program), "kafka-") {
		if len(args) == 0 || args[0] != cobra.ShellCompRequestCmd && args[0] != cobra.ShellCompNoDescRequestCmd {
			return t.start(env, args)
		}
		args = slices.Insert(slices.Clone(args), 1, t.name) // a completion request from the shell
	}
	code := 0
	root := commandLine(env, &code)
	root.SetArgs(args)
	if err := root.Execute(); err != nil {
		env.Errln(err.Error())
		return 1
	}
	return code
}

// verb is a brolga command that is not one of Kafka's tools.
type verb struct {
	name, usage, about string
	of                 func(*process.Env) runVerb // returns nil if the command is not linked into this binary
}

func verbs() []verb {
	return []verb{
		{"server", "server [server.properties] [--override key=value …]", "start a broker", func(e *process.Env) runVerb { return e.Server }},
		{"lab", "lab [--brokers 3]", "run a local cluster for learning and fault injection", func(e *process.Env) runVerb { return e.Lab }},
		{"console", "console --bootstrap-server host:9092 [options]", "run the web console for any Kafka cluster",
			func(e *process.Env) runVerb { return e.WebConsole }},
		{"schema-registry", "schema-registry --bootstrap-server host:9092 [options]", "run a schema registry for any Kafka cluster",
			func(e *process.Env) runVerb { return e.SchemaRegistry }},
		{"quorum", "quorum recover [server.properties]", "recover a metadata quorum that has lost its majority", func(e *process.Env) runVerb {
			return e.Quorum
		}},
		{"container", "container run", "start a node from environment variables (image entry point)", func(e *process.Env) runVerb {
			return e.Container
		}},
		{"kubernetes", "kubernetes run", "start a node in a pod (used by the Helm chart)", func(e *process.Env) runVerb {
			return e.Kubernetes
		}},
	}
}

type runVerb = func(args []string, stdout, stderr io.Writer) int

func printOverview(env *process.Env) {
	env.Outf(`brolga is an Apache Kafka-compatible broker that includes Kafka's command-line tools.

`)
	for _, v := range verbs() {
		fmt.Fprintf(env.Stdout, "  brolga %-54s %s\n", v.usage, v.about)
	}
	env.Outf(`  brolga backup create | list | delete | verify | copy          take and manage backups
  brolga cluster rebalance | decommission ID | maintenance ID   balance the cluster, or remove or service a broker
  brolga completion bash                                        generate a shell completion script
  brolga config [server.properties]                             show a node's effective configuration and its sources
  brolga doctor [server.properties]                             diagnose connectivity, safety and capacity problems
  brolga log accept-loss PARTITION-DIRECTORY                    give up the unreadable records of a damaged partition
  brolga mirror COMMAND                                         migrate from Kafka, or fail over between clusters
  brolga restore cluster | topic | status | finish              restore a cluster or a topic from a backup
  brolga role list | add | remove | delete | explain            manage roles, and explain a user's access
  brolga secure                                                 generate certificates and credentials; --check audits access
  brolga schema COMMAND                                         list, register, check, export and import schemas
  brolga storage check | status | claim | accept-loss           check and manage tiered storage
  brolga health                                                 exit with 0 if the local node is ready for clients
  brolga version                                                print the version and the commit
  brolga TOOL [options]                                         run a tool, for example: brolga topics --list

Each tool can also be invoked by its Kafka name through a symbolic link, with or without .sh:

`)
	for _, t := range tools() {
		if strings.HasPrefix(t.name, "kafka-") { // the others are listed above
			fmt.Fprintf(env.Stdout, "  %-35s %s\n", t.name, t.about)
		}
	}
}

func (t tool) start(env *process.Env, args []string) int {
	return process.Run(env, func(env *process.Env) int { return t.run(env, args) })
}

// watched returns a tool that also warns about an outage while it runs. It applies to brolga TOOL, but not to the kafka-* links,
// whose output must match Kafka's.
func (t tool) watched() tool {
	if t.name == "doctor" { // reports outages itself
		return t
	}
	// Producers and consumers can run for days, and should not keep probing every broker.
	watchFor := 15 * time.Second
	if !strings.HasPrefix(t.name, "kafka-") {
		watchFor = math.MaxInt64
	}
	run := t.run
	t.run = func(env *process.Env, args []string) int {
		return inspect.WatchOutage(env, args, watchFor, func() int { return run(env, args) })
	}
	return t
}
