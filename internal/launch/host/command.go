package host

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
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

// Args holds the values of flags.
type Args struct {
	// Security comes from --command-config or --profile, and is nil without them.
	Security config.Properties

	servers   string // from --command-config
	overrides config.Properties
	repeated  map[string][]string
}

// NewArgs returns the Args of an empty command line.
func NewArgs() *Args { return &Args{overrides: config.Properties{}, repeated: map[string][]string{}} }

// Parser collects the flags of a standalone service. The default is an Args, which takes all of them.
type Parser interface {
	// ArgsFor is called with the name of each flag on the command line, in order, and returns where its value goes.
	ArgsFor(flag string) (*Args, error)
	// Load returns Host.Settings, followed by Host.MoreSettings.
	Load(s *Service, log *slog.Logger, file, variables config.Properties) ([]Settings, error)
}

// ArgsFor implements Parser.
func (a *Args) ArgsFor(string) (*Args, error) { return a, nil }

// Load implements Parser, and returns one element. Flags override --command-config and --profile, which override variables, which
// override the file. The addresses in --command-config are only a fallback.
func (a *Args) Load(s *Service, log *slog.Logger, file, variables config.Properties) ([]Settings, error) {
	security := config.Properties{}
	for key, value := range a.Security {
		security[s.clientPrefix()+key] = value
	}

	// This is the last of the setting's names, so it also applies if the file has an empty value under another.
	fallback := config.Properties{ClientPrefix + ServersKey: a.servers}
	settings, err := s.Load(log, fallback, file, variables, security, a.overrides)
	settings.Repeated = a.repeated
	return []Settings{settings}, err
}

// Command completes cmd, which has its name and its help, so that it runs the standalone service until a stop signal. signals may be nil,
// or contain a signal that arrived earlier.
func (s *Service) Command(env *process.Env, signals chan os.Signal, cmd *cobra.Command) *cobra.Command {
	var parser Parser = NewArgs()
	if s.NewParser != nil {
		parser = s.NewParser()
	}
	s.declareFlags(cmd, parser)
	if s.HasIdentity {
		native.AddServiceProfile(env, cmd, func(security config.Properties) {
			args, _ := parser.ArgsFor("profile") // cobra reports the conflicts of this flag
			args.Security = security
		})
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

		settings, err := s.loadCommandLine(parser, args, log)
		if err != nil {
			return err
		}
		h, err := s.Standalone(log, settings...)
		if err != nil {
			return err
		}

		<-signals
		h.Close()
		return nil
	}
	return native.Service(env, cmd)
}

// declareFlags adds the flags to cmd.
func (s *Service) declareFlags(cmd *cobra.Command, parser Parser) {
	flags := cmd.Flags()
	flags.SortFlags = false
	declare := func(name, shorthand, usage string, store func(*Args, string) error) {
		set := func(value string) error {
			args, err := parser.ArgsFor(name)
			if err != nil {
				return err
			}
			return store(args, value)
		}

		if strings.Contains(usage, "`") {
			flags.FuncP(name, shorthand, usage, set)
			return
		}
		flags.BoolFunc(name, usage, func(value string) error {
			_, err := strconv.ParseBool(value) // an empty value would silently select the default
			return cmp.Or(err, set(value))
		})
	}

	declare("bootstrap-server", "b", "comma-separated `host:port` list of brokers", func(args *Args, servers string) error {
		args.overrides[s.ClientAlias+ServersKey] = servers
		return nil
	})
	declare("command-config", "", "client properties `file` with the security settings for the brokers",
		func(args *Args, path string) (err error) {
			args.Security, args.servers, err = clientsecurity.ReadSecurity(path)
			return err
		})
	declare("override", "", "`property=value` that overrides the files; may be repeated", func(args *Args, property string) error {
		key, value, ok := strings.Cut(property, "=")
		if !ok {
			return errors.New("expected property=value")
		}
		args.overrides[key] = value
		return nil
	})

	common := []Flag{
		{"listener", ListenersKey, "`URL` to listen on, by default " + s.DefaultListener},
		{"metrics-listener", MetricsKey, "`URL` at which Prometheus can scrape the metrics"},
	}
	for _, flag := range append(common, s.Flags...) {
		declare(flag.Name, "", strings.TrimSuffix(flag.Usage+" ("+flag.Key+")", " ()"), func(args *Args, value string) (err error) {
			if flag.Key == Repeatable {
				args.repeated[flag.Name] = append(args.repeated[flag.Name], value)
			} else {
				args.overrides[flag.Key], err = config.ExpandUnits(flag.Key, value)
			}
			return err
		})
	}
}

// loadCommandLine combines the parsed flags with the variables and the properties file, whose path is in operands if there is one.
func (s *Service) loadCommandLine(parser Parser, operands []string, log *slog.Logger) (_ []Settings, err error) {
	var file, variables config.Properties
	if len(operands) > 0 {
		if file, err = ReadProperties(operands[0]); err != nil {
			return nil, err
		}
	}
	if s.Variables != nil {
		variables = s.Variables()
	}
	return parser.Load(s, log, file, variables)
}

// ReadProperties reads the properties file of a broker or a service.
func ReadProperties(path string) (config.Properties, error) {
	props, err := config.ParseFile(path)
	if err != nil {
		return nil, fmt.Errorf("Failed to read the configuration: %w", err)
	}
	return props, nil
}
