package host

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/cmdline"
)

// Flag is a command-line alias of a setting.
type Flag struct {
	// Name has no dashes. Key is the setting, or Repeatable.
	Name, Key string
	// Usage names the flag's value in back quotes. A flag without that is a boolean.
	Usage string
}

// Repeatable is the Key of a flag that sets no setting. Its values go to Settings.Repeated, where they can contain commas.
const Repeatable = ""

// commandLine holds the parsed flags of a standalone service.
type commandLine struct {
	service *Service
	// clusters has one element, unless the service has ClusterFlags. The first also holds the flags that apply to the whole service.
	clusters []*clusterFlags
	// isMisplaced is true if --override follows a second cluster, for which it might be meant.
	isMisplaced bool
}

// clusterFlags holds the flags of one cluster.
type clusterFlags struct {
	// started is true after --bootstrap-server or one of the ClusterFlags, so that the next --bootstrap-server adds a cluster.
	started bool
	// security and servers come from --command-config or --profile. security is nil without them.
	security config.Properties
	servers  string

	overrides config.Properties
	repeated  map[string][]string
}

// Command completes cmd, which has its name and its help, so that it runs the standalone service until a stop signal. signals may be nil,
// or contain a signal that arrived earlier.
func (s *Service) Command(env *process.Env, signals chan os.Signal, cmd *cobra.Command) *cobra.Command {
	line := &commandLine{service: s}
	line.addCluster()
	line.declare(cmd)
	if s.HasIdentity {
		native.AddServiceProfile(env, cmd, func(security config.Properties) { line.last().security = security })
	}

	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		log := logging.New(env.Stdout, logging.Options{})
		defer logging.Flush(log)
		LimitMemory()

		if signals == nil {
			signals = make(chan os.Signal, 2)
		}
		stopsignal.Notify(signals)
		defer signal.Stop(signals)

		clusters, err := line.load(args, log)
		if err != nil {
			return err
		}
		h, err := s.Standalone(log, clusters...)
		if err != nil {
			return err
		}

		<-signals
		h.Close()
		return nil
	}
	return native.Service(env, cmd)
}

func (c *commandLine) addCluster() {
	c.clusters = append(c.clusters, &clusterFlags{overrides: config.Properties{}, repeated: map[string][]string{}})
}

// last returns the cluster that the next flag applies to.
func (c *commandLine) last() *clusterFlags { return c.clusters[len(c.clusters)-1] }

// declare adds the flags to cmd.
func (c *commandLine) declare(cmd *cobra.Command) {
	s, first, flags := c.service, c.clusters[0], cmd.Flags()
	flags.SortFlags = false

	flags.FuncP("bootstrap-server", "b", "comma-separated `host:port` list of brokers", func(servers string) error {
		if c.last().started && s.ClusterFlags != nil {
			c.addCluster()
		}
		c.last().started = true
		c.last().overrides[s.ClientAlias+ServersKey] = servers
		return nil
	})
	flags.Func("command-config", "client properties `file` with the security settings for the brokers", func(path string) (err error) {
		cluster := c.last()
		if cluster.security != nil && s.ClusterFlags != nil && !flags.Changed("profile") { // that conflict has its own error
			return errors.New("the cluster already has a file; put each one after its --bootstrap-server")
		}
		cluster.security, cluster.servers, err = cmdline.ReadSecurity(path)
		return err
	})
	flags.Func("override", "`property=value` that overrides the files; may be repeated", func(property string) error {
		key, value, ok := strings.Cut(property, "=")
		if !ok {
			return errors.New("expected property=value")
		}
		c.isMisplaced = len(c.clusters) > 1 // load reports it, because the parser would print the value
		first.overrides[key] = value
		return nil
	})

	common := []Flag{
		{"listener", ListenersKey, "`URL` to listen on, by default " + s.DefaultListener},
		{"metrics-listener", MetricsKey, "`URL` at which Prometheus can scrape the metrics"},
	}
	for _, flag := range slices.Concat(common, s.Flags, s.ClusterFlags) {
		set := func(value string) (err error) {
			cluster := first
			if slices.Contains(s.ClusterFlags, flag) {
				cluster = c.last()
				cluster.started = true
			}

			if flag.Key == Repeatable {
				cluster.repeated[flag.Name] = append(cluster.repeated[flag.Name], value)
			} else {
				cluster.overrides[flag.Key], err = config.ExpandUnits(flag.Key, value)
			}
			return err
		}

		usage := strings.TrimSuffix(flag.Usage+" ("+flag.Key+")", " ()")
		if strings.Contains(usage, "`") {
			flags.Func(flag.Name, usage, set)
		} else {
			flags.BoolFunc(flag.Name, usage, func(value string) error {
				_, err := strconv.ParseBool(value) // an empty value would silently select the default
				return cmp.Or(err, set(value))
			})
		}
	}
}

// load returns the settings of each cluster. args holds the path of the properties file, if there is one.
//
// Flags override --command-config and --profile, which override variables, which override the file. The addresses in --command-config are
// only a fallback. The file and the variables apply to the first cluster, so that no other receives its credentials.
func (c *commandLine) load(args []string, log *slog.Logger) (clusters []Settings, err error) {
	if c.isMisplaced {
		return nil, errors.New("--override applies to the service and its first cluster, so put it before the second --bootstrap-server")
	}

	s := c.service
	var file, variables config.Properties
	if len(args) > 0 {
		if file, err = ReadProperties(args[0]); err != nil {
			return nil, err
		}
	}
	if s.Variables != nil {
		variables = s.Variables()
	}

	for _, cluster := range c.clusters {
		security := config.Properties{}
		for key, value := range cluster.security {
			security[s.clientPrefix()+key] = value
		}

		// This is the last of the setting's names, so it also applies if the file has an empty value under another.
		fallback := config.Properties{ClientPrefix + ServersKey: cluster.servers}
		settings, err := s.Load(log, fallback, file, variables, security, cluster.overrides)
		if err != nil {
			return nil, err
		}
		if (cluster.started || cluster.security != nil) && settings.String(ServersKey) == "" {
			return nil, s.ErrNoServers()
		}

		settings.Repeated = cluster.repeated
		clusters = append(clusters, settings)
		file, variables = nil, nil
	}
	return clusters, nil
}

// ErrNoServers returns the error for a cluster without a usable address.
func (s *Service) ErrNoServers() error {
	alternatives := strings.TrimPrefix(s.ServersVariable+" or --bootstrap-server", " or ")
	if s.ClusterFlags != nil {
		alternatives += ", which a cluster's other options must follow"
	}
	return fmt.Errorf("Set %s (%s) to brokers that use %ssecurity.protocol", s.ClientAlias+ServersKey, alternatives, s.clientPrefix())
}

// ReadProperties reads the properties file of a broker or a service.
func ReadProperties(path string) (config.Properties, error) {
	props, err := config.ParseFile(path)
	if err != nil {
		return nil, fmt.Errorf("Failed to read the configuration: %w", err)
	}
	return props, nil
}
