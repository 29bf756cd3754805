package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs a tool and returns its exit code. The tool is selected by the program name or, if that is not a kafka-*
// name, by the first argument. more is as for Root.
func Run(env *process.Env, program string, args []string, more ...*cobra.Command) int {
	if t, ok := find(program); ok && strings.HasPrefix(filepath.Base(program), "kafka-") {
		if len(args) == 0 || (args[0] != cobra.ShellCompRequestCmd && args[0] != cobra.ShellCompNoDescRequestCmd) {
			return t.start(env, args)
		}
		args = slices.Insert(slices.Clone(args), 1, t.name) // a completion request from the shell
	}
	return native.Execute(env, Root(env, more...), args)
}

// start runs the tool with buffered output, signal handling and escaping for terminals, and returns its exit code.
func (t tool) start(env *process.Env, args []string) int {
	return process.Run(env, func(env *process.Env) int { return t.run(env.WithEscaping(), args) })
}

// watched returns a tool that also warns about an outage while it runs. It applies to brolga TOOL, but not to the kafka-* links,
// whose output must match Kafka's.
func (t tool) watched() tool {
	// Producers and consumers can run for days, and should not keep probing every broker.
	const watchFor = 15 * time.Second

	run := t.run
	t.run = func(env *process.Env, args []string) int {
		return nodeinfo.WatchOutage(env, args, watchFor, func() int { return run(env, args) })
	}
	return t
}
