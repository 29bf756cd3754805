package cmdline

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/config"
)

// Run runs cmd as a subcommand of brolga. It returns 0, or prints the error and returns 1. Long options may be written with
// one dash, and --bootstrap is an alias of --bootstrap-server.
func Run(cmd *cobra.Command, args []string, stdout, stderr io.Writer) int {
	root := &cobra.Command{Use: "brolga", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(cmd)
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "bootstrap" {
			return "bootstrap-server"
		}
		return pflag.NormalizedName(name)
	})
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return fmt.Errorf("%w\n\n%s", err, strings.TrimSpace(cmd.UsageString()))
	})
	target, _, _ := cmd.Find(args[:min(1, len(args))]) // Execute reports an unknown subcommand
	root.SetArgs(append([]string{cmd.Name()}, withDoubleDashes(target.Flags(), args)...))
	if err := root.Execute(); err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	return 0
}

// withDoubleDashes rewrites -name as --name, except where it is the value of another option.
func withDoubleDashes(flags *pflag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, isOption := strings.CutPrefix(args[i], "-")
		if !isOption || len(name) < 2 {
			continue
		}
		name = strings.TrimPrefix(name, "-")
		args[i] = "--" + name
		if f := flags.Lookup(name); f != nil && f.NoOptDefVal == "" {
			i++
		}
	}
	return args
}

// ReadSecurity returns the security.protocol, ssl.* and sasl.* properties of a --command-config file, with config providers
// resolved. It omits the others, such as timeouts, so that the file of the other tools can be used unchanged.
func ReadSecurity(path string) (config.Properties, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	props, err := config.Parse(f)
	if err == nil {
		props, err = props.Resolve(config.Sources{Env: os.LookupEnv, File: os.ReadFile})
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", path, err)
	}
	maps.DeleteFunc(props, func(key, _ string) bool {
		return key != "security.protocol" && !strings.HasPrefix(key, "ssl.") && !strings.HasPrefix(key, "sasl.")
	})
	return props, nil
}
