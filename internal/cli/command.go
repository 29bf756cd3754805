package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/version"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Root builds the tree of all commands. more has those that are implemented in higher layers, such as the server. They are listed
// under Servers unless they have a GroupID.
func Root(env *process.Env, more ...*cobra.Command) *cobra.Command {
	root := native.Family("brolga", "brolga is an Apache Kafka-compatible broker, with a command line for any Kafka cluster")
	root.Example = `brolga server
brolga topic create orders
echo hello | brolga produce orders
brolga topic list -b kafka.example.com:9092 --json`
	handleVersionFlag(env, root, version.Banner())

	for _, title := range []string{everyday, access, declarative, Servers, Operations, setup, kafkaTools} {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
	}
	add := func(section string, commands ...*cobra.Command) {
		for _, cmd := range commands {
			cmd.GroupID = cmp.Or(cmd.GroupID, section)
			root.AddCommand(cmd)
		}
	}
	for section, commands := range families(env) {
		add(section, commands...)
	}
	add(Servers, more...)
	for _, t := range tools() {
		add(kafkaTools, t.command(env))
	}

	root.SetHelpCommand(helpCommand(root))
	root.InitDefaultHelpCmd()
	return root
}

// handleVersionFlag makes a family print text for --version.
func handleVersionFlag(env *process.Env, family *cobra.Command, text string) {
	run := family.RunE
	family.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 && (args[0] == "--version" || args[0] == "-v") {
			env.Outln(text)
			return nil
		}
		return run(cmd, args)
	}
}

// command returns the subcommand that runs the tool. It has the tool's short name, such as topics, unless there is none or a family has it.
func (t tool) command(env *process.Env) *cobra.Command {
	short := strings.ToUpper(t.about[:1]) + t.about[1:]
	cmd := native.KafkaTool(t.name, t.name, short, func(args []string) int { return t.watched().start(env, args) })
	cmd.Aliases = []string{t.name + ".sh"}
	cmd.ValidArgsFunction = t.complete(env)

	if !t.noShort && !t.extended {
		cmd.Use = strings.TrimPrefix(t.name, "kafka-")
		cmd.Aliases = append(cmd.Aliases, t.name)
		cmd.Args = rejectPluralFamily
	}
	return cmd
}

// rejectPluralFamily catches `brolga topics list`, for which kafka-topics would only print its options.
func rejectPluralFamily(tool *cobra.Command, args []string) error {
	if len(args) == 0 || tool.CalledAs() != tool.Name() {
		return nil
	}

	// The user meant a family if the singular name and the first argument select one of brolga's own commands.
	meant, rest, _ := tool.Root().Find([]string{strings.TrimSuffix(tool.Name(), "s"), args[0]}) // a family accepts any arguments
	if len(rest) > 0 || native.IsKafkaTool(meant) {
		return nil
	}

	return native.Usagef("%s is kafka-%s, which has no subcommands. Did you mean %s?", tool.CommandPath(), tool.Name(), meant.CommandPath())
}

// withKafkaTool adds the subcommands of the tool that has the same short name as a family.
func withKafkaTool(env *process.Env, family *cobra.Command, subcommands []*argparse.Parser) *cobra.Command {
	kafkaTool, _ := find(family.Name())
	family.AddGroup(&cobra.Group{ID: kafkaTool.name, Title: "Commands with Kafka's options and output"})
	handleVersionFlag(env, family, process.Version)

	for _, sub := range subcommands {
		short, _, _ := strings.Cut(sub.About, ".")
		cmd := native.KafkaTool(sub.Command, sub.Command, short, func(args []string) int {
			return kafkaTool.watched().start(env, append([]string{sub.Command}, args...))
		})
		cmd.GroupID = kafkaTool.name
		cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, started string) ([]string, cobra.ShellCompDirective) {
			return kafkaTool.complete(env)(cmd, append([]string{sub.Command}, args...), started)
		}
		family.AddCommand(cmd)
	}
	return family
}

func helpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND...]", Short: "Show the help of a command", Example: "brolga help topic create", GroupID: setup,
		RunE: func(_ *cobra.Command, path []string) error { return native.ShowHelp(root, path) },
		ValidArgsFunction: func(_ *cobra.Command, path []string, started string) (names []string, _ cobra.ShellCompDirective) {
			parent, _, _ := root.Find(path) // a family accepts any arguments
			for _, cmd := range parent.Commands() {
				if !cmd.Hidden && strings.HasPrefix(cmd.Name(), started) {
					names = append(names, cmd.Name())
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
	}
}

func versionCommand(env *process.Env) *cobra.Command {
	return native.New(env, native.Spec{
		Use: "version", Short: "Print the version and the commit", Example: "brolga version",
		Run: func(c *native.Call, _ []string) error {
			build := version.Current()
			result := map[string]string{"version": build.Version, "commit": build.Commit, "kafkaVersion": version.Kafka}
			return c.Print(result, func() { c.Env.Outln(version.Banner()) })
		},
	})
}
