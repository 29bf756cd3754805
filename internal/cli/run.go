package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs a tool and returns its exit code. The tool is determined by the name that the
// program was called by or, if that is brolga, by the first argument.
func Run(env *process.Env, program string, args []string) int {
	if t, ok := find(program); ok && strings.HasPrefix(filepath.Base(program), "kafka-") {
		if len(args) == 0 || args[0] != cobra.ShellCompRequestCmd && args[0] != cobra.ShellCompNoDescRequestCmd {
			return t.start(env, args)
		}
		args = slices.Insert(slices.Clone(args), 1, t.name) // the shell asks for completions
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

// verb is a command of brolga that is not one of Kafka's tools.
type verb struct {
	name, usage, about string
	of                 func(*process.Env) runVerb // returns nil if this binary does not have it
}

func verbs() []verb {
	return []verb{
		{"server", "server [server.properties] [--override key=value …]", "start a broker", func(e *process.Env) runVerb { return e.Server }},
		{"lab", "lab [--brokers 3]", "a cluster on this machine, to learn with and to break", func(e *process.Env) runVerb { return e.Lab }},
		{"console", "console --bootstrap host:9092 [options]", "the web console for any Kafka", func(e *process.Env) runVerb {
			return e.WebConsole
		}},
		{"quorum", "quorum recover [server.properties]", "recover a metadata quorum that has lost its majority", func(e *process.Env) runVerb {
			return e.Quorum
		}},
		{"container", "container run", "what the image starts: a node as its environment wants it", func(e *process.Env) runVerb {
			return e.Container
		}},
	}
}

type runVerb = func(args []string, stdout, stderr io.Writer) int

func printOverview(env *process.Env) {
	env.Outf(`brolga is a message broker that speaks Apache Kafka's protocol, and Kafka's command line tools.

`)
	for _, v := range verbs() {
		fmt.Fprintf(env.Stdout, "  brolga %-54s %s\n", v.usage, v.about)
	}
	env.Outf(`  brolga completion bash                                        have a shell complete commands, options, topics and groups
  brolga config [server.properties]                             every key of a node, its value and where it comes from
  brolga doctor [server.properties]                             what clients are told, what is unsafe, what runs out, and how to mend it
  brolga secure                                                 make certificates, logins and client files; --check tells what is open
  brolga health                                                 whether the node here takes clients, by the exit code
  brolga TOOL [options]                                         run a tool, for example: brolga topics --list

Each tool can also be called by its Kafka name through a link, with or without .sh:

`)
	for _, t := range tools() {
		if strings.HasPrefix(t.name, "kafka-") { // the others are listed above
			fmt.Fprintf(env.Stdout, "  %-30s %s\n", t.name, t.about)
		}
	}
}

func (t tool) start(env *process.Env, args []string) int {
	return process.Run(env, func(env *process.Env) int { return t.run(env, args) })
}
