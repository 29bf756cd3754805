package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/version"
)

// commandLine builds brolga's root command, with a subcommand for each verb and tool. Arguments are passed through
// unparsed. The exit code is stored in code.
func commandLine(env *process.Env, code *int) *cobra.Command {
	root := &cobra.Command{
		Use: "brolga", Version: process.Version, Args: cobra.ArbitraryArgs, SilenceErrors: true, SilenceUsage: true,
		SuggestionsMinimumDistance: 2,
		Run: func(cmd *cobra.Command, args []string) {
			if len(args) == 0 {
				printOverview(env)
				return
			}
			text := "brolga: unknown command " + args[0] + " (run brolga help to list the commands)"
			if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
				text += ". Did you mean " + strings.Join(near, " or ") + "?"
			}
			env.Errln(text)
			*code = 1
		},
	}
	banner := version.Banner()
	root.SetVersionTemplate(banner + "\n")
	root.SetHelpFunc(func(*cobra.Command, []string) { printOverview(env) })
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	through := func(name, about string, run func(args []string) int) *cobra.Command {
		return &cobra.Command{Use: name, Short: about, DisableFlagParsing: true, Run: func(_ *cobra.Command, args []string) { *code = run(args) }}
	}
	for _, v := range verbs() {
		if run := v.of(env); run != nil {
			root.AddCommand(through(v.name, v.about, func(args []string) int { return run(args, env.Stdout, env.Stderr) }))
		}
	}
	for _, commands := range families(env) {
		for _, cmd := range commands {
			root.AddCommand(through(cmd.Name(), cmd.Short, func(args []string) int { return native.Run(env, cmd, args) }))
		}
	}
	for _, t := range tools() {
		add := func(t tool, name string, aliases ...string) {
			cmd := through(name, t.about, func(args []string) int { return t.watched().start(env, args) })
			cmd.Aliases, cmd.ValidArgsFunction, cmd.Hidden = aliases, t.complete(env), t.short != nil
			root.AddCommand(cmd)
		}
		switch short := strings.TrimPrefix(t.name, "kafka-"); {
		case t.noShort:
			add(t, t.name)
		case t.short != nil:
			add(t, t.name, t.name+".sh")
			add(tool{about: t.about, run: t.short}, short)
		default:
			add(t, short, t.name, t.name+".sh")
		}
	}
	root.AddCommand(completionCommand(env, root), through("version", "print the version", func([]string) int {
		env.Outln(banner)
		return 0
	}))
	root.SetHelpCommand(through("help", "show help for a command", func(args []string) int {
		if len(args) == 0 {
			printOverview(env)
			return 0
		}
		return Run(env, "brolga", []string{args[0], "--help"})
	}))
	return root
}
