package native

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Annotations of commands.
const (
	serviceKey = "service" // set by Service
	toolKey    = "tool"    // set by KafkaTool to the name under which the help lists the command
)

// Service adapts a command that runs a server, and its subcommands. They handle signals and write their output themselves,
// and also accept the spellings that cmdline.Normalize describes.
func Service(env *process.Env, cmd *cobra.Command) *cobra.Command {
	cmd.Annotations = map[string]string{serviceKey: "true"}
	cmd.SuggestionsMinimumDistance = 2
	if checkArgs := cmd.Args; cmd.HasSubCommands() {
		// An argument is a mistyped subcommand if it resembles one, or if the command declares no arguments.
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return nil
			case checkArgs == nil || suggest(cmd, args[0]) != "":
				return unknownCommand(cmd, args[0])
			}
			return checkArgs(cmd, args)
		}
	}

	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return Exit(NewCall(env, cmd).Report(run(cmd, args))) }

	for _, sub := range cmd.Commands() {
		Service(env, sub)
	}
	return cmd
}

// AddServiceProfile adds --profile to a Service. The flag sets --bootstrap-server, and --schema-registry if there is one, and
// passes the profile's security properties to setSecurity. A server never uses the current profile implicitly.
func AddServiceProfile(env *process.Env, cmd *cobra.Command, setSecurity func(config.Properties)) {
	cmd.Flags().Func("profile", "connect to the brokers of the profile with this `name`, with its credentials", func(name string) error {
		file, err := NewCall(env, cmd).readProfiles()
		if err != nil {
			return err
		}
		props, err := file.get(name)
		if err != nil {
			return err
		}
		if props, err = expand(props); err != nil {
			return err
		}

		err = cmd.Flag("bootstrap-server").Value.Set(props[serversKey])
		setSecurity(clientsecurity.Security(props))
		if registry := cmd.Flag("schema-registry"); err == nil && registry != nil && props[registryKey] != "" {
			return setRegistry(registry, props)
		}
		return err
	})

	cmd.MarkFlagsMutuallyExclusive("profile", "bootstrap-server")
	cmd.MarkFlagsMutuallyExclusive("profile", "command-config")
	CompleteFlag(env, cmd, "profile", Profiles)
}

// setRegistry sets a flag to the URLs of a profile's registry, including its login.
func setRegistry(flag *pflag.Flag, props connection.Props) error {
	urls, err := connection.RegistryURLs(props)
	if err != nil {
		return err
	}

	if user, password, ok := strings.Cut(cmp.Or(props[registryLoginKey], props["basic.auth.user.info"]), ":"); ok {
		for _, u := range urls {
			u.User = url.UserPassword(user, password)
		}
	}

	escaped := func(u *url.URL) string { return strings.ReplaceAll(u.String(), ",", "%2C") } // commas separate the URLs
	return flag.Value.Set(strings.Join(namesOf(urls, escaped), ","))
}

// PassThrough makes cmd pass its arguments unchanged to run, which returns the exit code, unless they ask for help. If cmd
// declares flags, the arguments are checked against them first.
func PassThrough(cmd *cobra.Command, run func(args []string) int) *cobra.Command {
	checked := cmd.HasFlags()
	cmd.DisableFlagParsing, cmd.DisableFlagsInUseLine = true, !checked
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if checked {
			if err := cmd.Flags().Parse(args); err != nil {
				return err
			}
		}
		if cmd.Flags().Changed("help") || (len(args) > 0 && (args[0] == "--help" || args[0] == "-h")) {
			return cmd.Help()
		}
		return Exit(run(args))
	}
	return cmd
}

// KafkaTool returns a command that leaves everything, including its help, to one of Kafka's tools. Its parent's help lists it
// as listedAs.
func KafkaTool(name, listedAs, short string, run func(args []string) int) *cobra.Command {
	cmd := &cobra.Command{
		Use: name, Short: short, DisableFlagParsing: true, Annotations: map[string]string{toolKey: listedAs},
		RunE: func(_ *cobra.Command, args []string) error { return Exit(run(args)) },
	}
	cmd.SetHelpFunc(func(*cobra.Command, []string) { run([]string{"--help"}) })
	return cmd
}

// IsKafkaTool reports whether KafkaTool has built cmd.
func IsKafkaTool(cmd *cobra.Command) bool { return cmd.Annotations[toolKey] != "" }
