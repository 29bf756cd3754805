package cli

import (
	"bytes"
	"context"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// completionCommand returns the command that prints a shell completion script for brolga and for the kafka-* tool
// names.
func completionCommand(env *process.Env) *cobra.Command {
	// The generated scripts register only brolga, so a line for each tool follows them.
	names := func(line string) {
		for _, t := range tools() {
			env.Outln(strings.ReplaceAll(line, "TOOL", t.name))
		}
	}

	return &cobra.Command{
		Use: "completion bash|zsh|fish", Short: "Generate a shell completion script", Args: cobra.MaximumNArgs(1),
		Long: "Prints a script that completes commands, flags, and names such as those of topics and groups. " +
			"The script for bash needs the bash-completion package.",
		Example:   "# In ~/.bashrc\nsource <(brolga completion bash)\n\n# For fish\nbrolga completion fish | source",
		ValidArgs: []string{"bash", "zsh", "fish"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return native.Usagef("Specify a shell: bash, zsh or fish")
			}

			root := cmd.Root()
			switch args[0] {
			case "bash":
				defer names("complete -o default -o nospace -F __start_brolga TOOL")
				return root.GenBashCompletionV2(env.Stdout, true)
			case "zsh":
				defer names("compdef _brolga TOOL")
				return root.GenZshCompletion(env.Stdout)
			case "fish":
				defer names("complete -c TOOL -n '__brolga_prepare_completions' -f -a '$__brolga_comp_results'")
				return root.GenFishCompletion(env.Stdout, true)
			}
			return native.Usagef("Unsupported shell %s: use bash, zsh or fish", args[0])
		},
	}
}

var (
	// In every tool's help text, options and subcommands appear at the start of a line.
	// The submatches are the option and, if it requires a value, the start of the value's placeholder.
	helpOption = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^ *(?:-\w(?: \S+)?, )?(--[a-zA-Z][\w.-]*)( <| [A-Z])?`)
	})
	helpSubcommand = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^    ([a-z][a-zA-Z-]+)(?: {2,}|$)`) })
)

// completionTimeout is the timeout for fetching names from a cluster. It is short because the user is waiting at the
// prompt.
const completionTimeout = 2 * time.Second

// complete returns a function that suggests a tool's subcommands and options or, after --topic or --group, the
// cluster's topics or groups.
func (t tool) complete(env *process.Env) cobra.CompletionFunc {
	return func(_ *cobra.Command, args []string, started string) ([]cobra.Completion, cobra.ShellCompDirective) {
		// The tools use different parsers, so their subcommands and options are read from their help.
		help := t.help(env)
		commands := helpSubcommand().FindAllStringSubmatch(help, -1)
		chosen := ""
		for _, command := range commands {
			if slices.Contains(args, command[1]) {
				chosen = command[1]
				help += t.help(env, chosen)
			}
		}

		options := helpOption().FindAllStringSubmatch(help, -1)
		if len(args) > 0 {
			last := args[len(args)-1]
			needsValue := slices.ContainsFunc(options, func(option []string) bool { return option[1] == last && option[2] != "" })
			if needsValue {
				return valuesOf(env, last, args)
			}
		}

		var offered []cobra.Completion
		if chosen == "" && !strings.HasPrefix(started, "-") {
			for _, command := range commands {
				offered = append(offered, command[1])
			}
		}
		if len(commands) == 0 || strings.HasPrefix(started, "-") {
			for _, option := range options {
				offered = append(offered, option[1])
			}
		}

		slices.Sort(offered)
		offered = slices.DeleteFunc(slices.Compact(offered), func(name string) bool { return !strings.HasPrefix(name, started) })
		return offered, cobra.ShellCompDirectiveNoFileComp
	}
}

// help returns what the tool prints, on either stream, for args followed by --help.
func (t tool) help(env *process.Env, args ...string) string {
	inner, out := *env, new(bytes.Buffer)
	inner.Stdin, inner.Stdout, inner.Stderr = strings.NewReader(""), out, out
	t.run(&inner, append(args, "--help"))
	return out.String()
}

// valuesOf suggests topics, groups or, for any other option, files. The last of args is the option itself.
func valuesOf(env *process.Env, option string, args []string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if option != "--topic" && option != "--group" {
		return nil, cobra.ShellCompDirectiveDefault
	}

	bootstrap, props := "localhost:9092", connection.Props{}
	for i, arg := range args[:len(args)-1] {
		switch arg {
		case "--bootstrap-server":
			bootstrap = args[i+1]
		case "--command-config":
			if file, err := connection.LoadProps(args[i+1]); err == nil {
				props = file
			}
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	quiet := *env
	quiet.Stderr = io.Discard
	client, err := adminclient.New(&quiet, props, bootstrap)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer client.Close()

	// Errors are ignored, because a completion has no way to show them.
	admin := kadm.NewClient(client.Client.Client)
	if option == "--group" {
		groups, _ := admin.ListGroups(ctx)
		return groups.Groups(), cobra.ShellCompDirectiveNoFileComp
	}
	topics, _ := admin.ListTopics(ctx)
	return topics.Names(), cobra.ShellCompDirectiveNoFileComp
}
