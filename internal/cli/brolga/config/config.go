package config

import (
	"fmt"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// configArgs holds the options of `brolga config`.
type configArgs struct {
	local   nodeinfo.LocalArgs
	cli     *native.Call
	broker  int32 // -1 unless --broker is given
	changed bool
	names   []string
}

// Command returns `brolga config`, which prints every key of a node's configuration with its
// value and its source.
func Command(env *process.Env) *cobra.Command {
	opts := configArgs{broker: -1}
	cmd := native.New(env, native.Spec{
		Use:   "config [server.properties]",
		Short: "Show a node's effective configuration and the source of each value",
		Long: `Shows each configuration key of a node with its value and its source: the default, the
properties file, the container environment, the command line, or a per-broker or cluster-wide
dynamic config.

By default, it shows the configuration that brolga server would start with, given
the same file and --override arguments. In a container, the environment is used if no file is
given. With --bootstrap-server or --profile, it shows the configuration of a running brolga or Kafka broker.`,
		Example: `brolga config server.properties --changed
brolga config --bootstrap-server localhost:9092 --name 'log.retention.*'
brolga config --bootstrap-server localhost:9092 --broker 2 --json`,
		Args: opts.local.Args, Complete: []native.Names{native.Files}, Connect: native.Cluster,
		Local: func(*native.Call, []string) bool { return true },
		Run: func(c *native.Call, _ []string) error {
			opts.cli = c
			return opts.run(c.Env)
		},
	})

	flags := cmd.Flags()
	opts.local.Register(cmd)
	flags.Int32Var(&opts.broker, "broker", opts.broker, "`node.id` of the broker to describe; defaults to the bootstrap broker")
	flags.BoolVar(&opts.changed, "changed", false, "show only keys that are explicitly set")
	flags.StringSliceVar(&opts.names, "name", nil, "show only keys that contain `text` or match a pattern such as 'log.*.ms'; may be repeated")
	flags.Lookup("broker").DefValue = "0" // keeps the default out of the help
	native.CompleteFlag(env, cmd, "broker", native.Brokers)
	return cmd
}

func (a *configArgs) run(env *process.Env) error {
	settings, about, err := a.settings(env)
	if err != nil {
		return err
	}

	shown := []nodeinfo.Setting{}
	for _, s := range settings {
		if (!a.changed || s.Changed()) && a.matchesName(s.Name) {
			shown = append(shown, s)
		}
	}

	if a.cli.JSON {
		return a.cli.Result(shown)
	}
	env.Outln("# " + about)
	printSettings(env, shown)
	return nil
}

// settings returns the configuration of a running broker, or the configuration that a server on this host would start
// with.
func (a *configArgs) settings(env *process.Env) (all []nodeinfo.Setting, about string, err error) {
	if !a.cli.Target.Given() {
		if a.broker >= 0 || len(a.cli.Target.Props) > 0 || a.cli.Target.CommandConfig != "" {
			return nil, "", native.Usagef("--broker and the connection flags require --bootstrap-server or --profile")
		}
		cfg, err := nodeinfo.LoadLocal(env, &a.local)
		if err != nil {
			return nil, "", err
		}
		return cfg.Settings(), "Startup configuration from " + cfg.About, nil
	}

	view, err := a.cli.Open()
	if err != nil {
		return nil, "", err
	}
	broker, err := view.ChooseBroker(a.broker)
	if err != nil {
		return nil, "", err
	}
	all, err = view.BrokerSettings(broker)
	if err != nil {
		return nil, "", err
	}

	about = fmt.Sprintf("Effective configuration of broker %d", broker)
	if started := a.startupArgs(view, broker); started != nil {
		if cfg, err := nodeinfo.LoadLocal(env, started); err == nil && cfg.Given {
			cfg.AddSources(all)
			return all, about, nil
		}
	}
	return all, about + " (static values come from its properties file, environment or command line)", nil
}

// startupArgs returns the arguments that a running broker was started with. They come from this command's own
// arguments, or from the broker's process if it runs on this host. It returns nil if they are unknown.
func (a *configArgs) startupArgs(view *nodeinfo.ClusterView, broker int32) *nodeinfo.LocalArgs {
	if a.local.File != "" || len(a.local.Overrides) > 0 || view.Env.ContainerConfig != nil {
		return &a.local
	}
	return view.LocalServerArgs(broker)
}

// matchesName reports whether a key matches one of the names on the command line.
func (a *configArgs) matchesName(key string) bool {
	for _, n := range a.names {
		if fits, err := path.Match(n, key); (err == nil && fits) || strings.Contains(key, n) {
			return true
		}
	}
	return len(a.names) == 0
}

// printSettings prints a table. Long values do not widen their column.
func printSettings(env *process.Env, all []nodeinfo.Setting) {
	nameWidth, valueWidth := 0, 0
	const widest = 32
	for i := range all {
		nameWidth = max(nameWidth, len(all[i].Name))
		if n := len(all[i].Text()); n <= widest {
			valueWidth = max(valueWidth, n)
		}
	}

	for i := range all {
		setting := &all[i]
		source := setting.Source
		if setting.From != "" {
			source += " " + setting.From
		}
		if setting.Note != "" {
			source += " (" + setting.Note + ")"
		}
		if setting.OwnDefault != "" && !setting.Changed() && setting.Text() == setting.Default {
			source += " (brolga's default: " + setting.OwnDefault + ")"
		}
		env.Outf("%-*s  %-*s  %s\n", nameWidth, setting.Name, valueWidth, setting.Text(), source)
	}
}
