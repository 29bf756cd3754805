package native

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config/cmdline"
)

// Family returns a command that only groups others. Without arguments, it prints its help.
func Family(name, short string, commands ...*cobra.Command) *cobra.Command {
	// Flags are not parsed, so that a mistyped command is reported instead of its flags, even with --help.
	cmd := &cobra.Command{
		Use: name, Short: short, Args: cobra.ArbitraryArgs, DisableFlagParsing: true, SuggestionsMinimumDistance: 2, RunE: runFamily,
		ValidArgsFunction: cobra.NoFileCompletions,
	}

	// Shared flags may precede the subcommand. To find it, cobra has to know which of them take no value.
	for name, short := range map[string]string{"json": "", "dry-run": "", "yes": "y", "tls": "", "help": "h"} {
		cmd.Flags().BoolP(name, short, false, "")
		cmd.Flag(name).Hidden = true
	}

	cmd.AddCommand(commands...)

	// The family's examples are the first command lines of up to four subcommands.
	var examples []string
	for _, sub := range commands {
		lines := strings.Split(strings.ReplaceAll(sub.Example, "\\\n", ""), "\n")
		i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "brolga ") })
		if i >= 0 && len(examples) < 4 {
			examples = append(examples, strings.Join(strings.Fields(lines[i]), " "))
		}
	}
	cmd.Example = strings.Join(examples, "\n")
	return cmd
}

// runFamily runs if the arguments name none of a family's subcommands. It prints the help or returns a usage error.
func runFamily(cmd *cobra.Command, args []string) error {
	flags := cmd.Flags()
	flags.ParseErrorsAllowlist.UnknownFlags = true
	if err := flags.Parse(args); err != nil {
		return err
	}

	switch {
	case flags.Arg(0) == "help":
		return ShowHelp(cmd, flags.Args()[1:])
	case flags.NArg() > 0:
		return unknownCommand(cmd, flags.Arg(0))
	case len(args) == 0 || flags.Changed("help"):
		return cmd.Help()
	}
	return Usagef("%s needs a command, but got only %s%s", cmd.CommandPath(), args[0], suggest(cmd, strings.TrimLeft(args[0], "-")))
}

// ShowHelp prints the help of the command at a path below parent.
func ShowHelp(parent *cobra.Command, path []string) error {
	cmd, rest, err := parent.Find(path)
	switch {
	case err != nil:
		return err
	case len(rest) > 0 && cmd.HasSubCommands():
		return unknownCommand(cmd, rest[0])
	}
	return cmd.Help()
}

// movedCommands maps the commands of rpk, and other likely guesses, to those that do the same here.
var movedCommands = map[string]string{
	"brolga broker":              "brolga cluster info",
	"brolga topic consume":       "brolga consume",
	"brolga topic produce":       "brolga produce",
	"brolga topic trim-prefix":   "brolga topic delete-records",
	"brolga topic purge":         "brolga topic delete-records TOPIC --all",
	"brolga group lag":           "brolga group describe",
	"brolga group offset-delete": "brolga group delete-offsets",
	"brolga cluster health":      "brolga doctor",
	"brolga cluster metadata":    "brolga cluster info",
	"brolga cluster config":      "brolga apply, or kafka-configs",
	"brolga cluster logdirs":     "brolga topic list --wide, or kafka-log-dirs",
	"brolga security":            "brolga acl, brolga user or brolga role",
	"brolga acl user":            "brolga user",
}

// flagSynonyms maps a flag that a command may lack to those that it may have instead.
var flagSynonyms = map[string][]string{
	"brokers": {"bootstrap-server"}, "user": {"sasl-user"}, "format": {"key-separator", "json"},
	"replicas": {"replication-factor"}, "config": {"set"}, "set": {"config"}, "topic-config": {"config"}, "delete": {"unset"},
	"num": {"count"}, "i": {"internal"}, "d": {"wide"}, "a": {"all-configs"}, "c": {"all-configs"},
	"z": {"compression"}, "f": {"key-separator"}, "allow-principal": {"principal"}, "o": {"json"}, "output": {"json"},
}

func unknownCommand(parent *cobra.Command, name string) error {
	if meant, ok := movedCommands[parent.CommandPath()+" "+name]; ok {
		return Usagef("unknown command %q for %q. Did you mean %s?", name, parent.CommandPath(), meant)
	}
	return Usagef("unknown command %q for %q%s", name, parent.CommandPath(), suggest(parent, name))
}

// suggest returns a sentence to append to an error that names the subcommands similar to name, or "".
func suggest(parent *cobra.Command, name string) string {
	if near := parent.SuggestionsFor(name); len(near) > 0 && len(name) > 1 {
		return ". Did you mean " + strings.Join(near, " or ") + "?"
	}
	return ""
}

// explainFlag adds to the error about an unknown flag what the user may have meant. Many come from habits with Kafka's tools or rpk.
func explainFlag(cmd *cobra.Command, err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if ok && invalid.GetFlag().Shorthand == "o" && invalid.GetValue() == "json" {
		return fmt.Errorf("-o is short for --%s. Did you mean --json?", invalid.GetFlag().Name)
	}

	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}

	name := unknown.GetSpecifiedName()
	for _, synonym := range flagSynonyms[name] {
		if cmd.Flag(synonym) != nil {
			return fmt.Errorf("%w. Did you mean --%s?", err, synonym)
		}
	}

	switch {
	case name == "X" && cmd.Flag("command-config") != nil:
		return fmt.Errorf("%w. Connect with --bootstrap-server, --tls and --sasl-user, or with --profile", err)
	case (name == "num" || name == "n") && cmd.Name() == "add-partitions":
		return fmt.Errorf("%w. Use --total, which includes the existing partitions", err)
	case name == "to" && cmd.Flag("to-earliest") != nil:
		return fmt.Errorf("%w. Use --to-earliest, --to-latest, --to-time or --to-offset", err)
	case (name == "partitions" || name == "p") && cmd.CommandPath() == "brolga topic alter":
		return fmt.Errorf("%w. To add partitions, run brolga topic add-partitions TOPIC --total N", err)
	case name == "t" && takesArgument(cmd, "topic"):
		return fmt.Errorf("%w. Give the topic as an argument, without a flag", err)
	case unknown.GetSpecifiedShortnames() != "": // any other one-letter flag
		return err
	case name == "from-beginning" && cmd.Name() == "consume":
		return fmt.Errorf("%w. Reading starts at the oldest record by default", err)
	case takesArgument(cmd, name):
		return fmt.Errorf("%w. Give the %s as an argument, without a flag", err, name)
	}

	// cobra compares only the names of commands, so each flag is offered as one.
	flags := &cobra.Command{SuggestionsMinimumDistance: 2}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			flags.AddCommand(&cobra.Command{Use: "--" + f.Name, Run: func(*cobra.Command, []string) {}})
		}
	})
	return fmt.Errorf("%w%s", err, suggest(flags, "--"+name))
}

// takesArgument reports whether the usage line of cmd has an argument with this name.
func takesArgument(cmd *cobra.Command, name string) bool {
	argument := strings.ToUpper(name)
	return slices.ContainsFunc(strings.Fields(cmd.Use)[1:], func(word string) bool { return strings.Trim(word, "[].") == argument })
}

// Execute runs the command that args select in a tree, and returns its exit code.
func Execute(env *process.Env, root *cobra.Command, args []string) int {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { env.Outf("%s", Help(cmd)) })
	root.SetFlagErrorFunc(explainFlag)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)

	if cmd, _, err := root.Find(args); err == nil && cmd.Annotations[serviceKey] != "" {
		args = cmdline.Normalize(cmd.Flags(), args)
	}
	root.SetArgs(append([]string{}, args...)) // cobra replaces nil with os.Args
	cmd, err := root.ExecuteC()

	// Commands report their own failures, so any other error comes from parsing.
	if _, reported := errors.AsType[*process.ExitError](err); err != nil && !reported {
		err = usageError{err}
	}
	return NewCall(env, cmd).Report(err)
}

// Run runs cmd as the only command of brolga. args follow its name.
func Run(env *process.Env, cmd *cobra.Command, args []string) int {
	return Execute(env, Family("brolga", "", cmd), append([]string{cmd.Name()}, args...))
}
