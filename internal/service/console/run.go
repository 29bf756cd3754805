package console

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/cmdline"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

// arguments are the parsed arguments of brolga console.
type arguments struct {
	Options
	listener      string
	metrics       string
	auditFile     string
	registryLogin bool
	registryCA    string
	ignored       []string // warnings about Kafka UI's settings
	// commandConfigs holds the properties from --command-config, by the index of their cluster.
	commandConfigs map[int]config.Properties
	fileServers    string // bootstrap.servers of the last such file
	invalid        error  // the first invalid option of a cluster
}

// Command returns `brolga console`, which serves a standalone console for remote clusters until a stop signal.
func Command(stdout, stderr io.Writer) *cobra.Command {
	return consoleCommand(os.Environ(), os.Getenv, func(a *arguments) error { return a.serve(stdout, stderr) })
}

// serve runs the console until a stop signal arrives.
func (a *arguments) serve(stdout, stderr io.Writer) error {
	a.Log = slog.New(slog.NewTextHandler(stderr, nil))
	for _, warning := range a.ignored {
		if strings.Contains(strings.ToLower(warning), "protobuf") { // the container image reports the others
			a.Log.Warn(warning)
		}
	}

	if a.StateFile != "" {
		a.HistoryDir = filepath.Dir(a.StateFile)
		if err := os.MkdirAll(a.HistoryDir, 0o700); err != nil {
			a.Log.Warn("Failed to create the directory for the history; keeping it in memory", "err", err)
			a.HistoryDir = ""
		}
	}

	if a.auditFile != "" {
		audit, err := logging.OpenAuditFile(a.auditFile, -1, a.Log)
		if err != nil {
			return fmt.Errorf("--audit-log-file: %w", err)
		}
		defer audit.Close()
		a.Audit = audit.Logger()
	}

	signals := make(chan os.Signal, 2)
	stopsignal.Notify(signals)
	defer signal.Stop(signals)

	server, where, err := Listen(a.listener, a.Options)
	if err != nil {
		return err
	}
	defer server.Close()

	if a.metrics != web.Off {
		listener, err := server.serveMetrics(a.metrics)
		if err != nil {
			return fmt.Errorf("--metrics-listener: %w", err)
		}
		defer listener.Close()
		a.Log.Info("Metrics are available at " + listener.Address().String() + "/metrics")
	}

	fmt.Fprintf(stdout, "The console is available at %s\n", where)
	<-signals
	return nil
}

// consoleCommand returns a command that passes the settings from its command line and the environment to run.
func consoleCommand(environ []string, getenv func(string) string, run func(*arguments) error) *cobra.Command {
	args := &arguments{commandConfigs: map[int]config.Properties{}}
	cmd := &cobra.Command{
		Use: "console", Short: "Run the web console for any Kafka cluster", Args: cobra.NoArgs,
		Example: "brolga console -b localhost:9092\nbrolga console --profile prod --read-only",
		Long: `Runs the web console for any Kafka cluster. Clusters can also be defined with KAFKA_CLUSTERS_0_NAME,
KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS and related variables.

The --oidc options configure single sign-on with OpenID Connect, for a cluster that accepts SASL/OAUTHBEARER.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := args.complete(cmd.Flags(), environ, getenv); err != nil {
				return err
			}
			return run(args)
		},
	}

	cmd.AddCommand(&cobra.Command{
		Use: "hash-password", Short: "Read a password from standard input and print its hash", Args: cobra.NoArgs,
		Example: "brolga console hash-password < password.txt",
		RunE:    func(cmd *cobra.Command, _ []string) error { return hashPassword(cmd.InOrStdin(), cmd.OutOrStdout()) },
	})

	flags := cmd.Flags()
	flags.SortFlags = false
	args.addClusterFlags(flags)
	flags.StringVar(&args.listener, "listener", "http://localhost:8080", "`URL` to listen on, with an optional base path")
	flags.StringVar(&args.metrics, "metrics-listener", web.Off, "`URL` at which Prometheus can scrape the lag of groups and the findings")
	flags.Func("certificate", "PEM `file` with the key and certificate of an https listener; reloaded on change", func(v string) (err error) {
		args.TLS, err = web.CertificateFile(v)
		return err
	})
	flags.StringVar(&args.UsersFile, "users-file", "", "`file` of console users, one name:bcrypt-hash[:read-only][:connectors] per line")
	flags.BoolVar(&args.ReadOnly, "read-only", false, "reject all changes")
	flags.StringSliceVar(&args.Hosts, "allowed-host", nil, "host `name` to accept in addition to localhost and IP addresses")
	flags.StringVar(&args.StateFile, "state-file", defaultStateFile(), "`file` that stores the clusters added in the console "+
		"(default: in your configuration directory)")
	flags.Lookup("state-file").DefValue = "" // the help is the same for all users
	flags.StringVar(&args.auditFile, "audit-log-file", "", "`file` to which logins and changes are appended as JSON")
	flags.Func("group-lag-warning", "`time` that a record may wait before its group is late, or -1 for no limit; for clusters without "+
		"group.lag.warning.ms, such as Apache Kafka (default 10m)", args.setLagWarning)
	flags.StringVar(&args.UIDir, "ui-dir", "", "serve the UI from a `directory` instead of the embedded files")
	addSSOFlags(flags, &args.SSO)
	return cmd
}

// setLagWarning parses the value of --group-lag-warning.
func (a *arguments) setLagWarning(v string) error {
	v, err := config.ExpandUnits(sampler.LagWarningKey, v)
	ms, invalid := strconv.ParseInt(v, 10, 64)
	if err != nil || invalid != nil || ms < -1 || ms == 0 {
		return errors.New("expected a positive time such as 30m, or -1")
	}
	a.LagWarning = sampler.LagLimit(ms)
	return nil
}

// addCluster adds a cluster with the given bootstrap servers. The options that follow apply to it.
func (a *arguments) addCluster(list string) error {
	servers := splitServers(list)
	if len(servers) == 0 {
		return errors.New("must not be empty")
	}
	a.Clusters = append(a.Clusters, ClusterOptions{
		Name: servers[0], Source: sampler.SourceCommandLine, Bootstrap: servers, Properties: map[string]string{},
	})
	return nil
}

// ensureCluster adds the cluster that --command-config names, unless there already is a cluster. It reports whether there is one now.
func (a *arguments) ensureCluster() bool {
	return len(a.Clusters) > 0 || a.addCluster(a.fileServers) == nil
}

// addClusterFlags defines the options that add and configure clusters.
func (a *arguments) addClusterFlags(flags *pflag.FlagSet) {
	flags.FuncP("bootstrap-server", "b", "comma-separated `host:port` list of a cluster; repeat for each", a.addCluster)
	flags.Func("command-config", "client properties `file` with the security settings of the preceding cluster", func(v string) (err error) {
		i := max(0, len(a.Clusters)-1) // as in the other commands, it may come before --bootstrap-server
		if _, given := a.commandConfigs[i]; given {
			return errors.New("the cluster already has a file; put each one after its --bootstrap-server")
		}
		a.commandConfigs[i], a.fileServers, err = cmdline.ReadSecurity(v)
		return err
	})

	// add defines an option that applies to the preceding cluster. Its error is kept in a.invalid, which complete returns.
	add := func(name, usage string, set func(o *ClusterOptions, v string) error) {
		flags.Func(name, usage, func(v string) error {
			err := errors.New("must follow --bootstrap-server")
			if a.ensureCluster() {
				err = set(&a.Clusters[len(a.Clusters)-1], v)
			}
			if err != nil && a.invalid == nil {
				a.invalid = fmt.Errorf("--%s: %w", name, err)
			}
			return nil // the parser would print a rejected value, which may contain a password
		})
	}

	add("property", "client property of the preceding cluster, as `key=value`", func(o *ClusterOptions, v string) error {
		key, value, ok := strings.Cut(v, "=")
		if !ok {
			return errors.New("expected key=value")
		}
		o.Properties[key] = value
		return nil
	})
	add("name", "display `name` of the preceding cluster", func(o *ClusterOptions, v string) error { o.Name = v; return nil })
	add("connect", "Kafka Connect `URL` of the preceding cluster, or name=URL", func(o *ClusterOptions, v string) error {
		at, err := connectors.Parse(v)
		o.Connect = append(o.Connect, at)
		return err
	})
	add("schema-registry", "registry `URL` of the preceding cluster, with any credentials", func(o *ClusterOptions, v string) (err error) {
		o.Registry, err = codec.ParseURLs(v)
		return err
	})
	add("schema-registry-public-url", "`URL` at which users reach the preceding registry, if it differs from the console's",
		func(o *ClusterOptions, v string) error {
			if !o.Registry.Configured() {
				return errors.New("must follow --schema-registry")
			}
			public, err := codec.ParseURLs(v)
			o.Registry.PublicURLs = public.URLs
			return err
		})
	add("protobuf-type", "type of the preceding cluster's values that have no schema ID, as `TOPIC=MESSAGE:PATH`",
		func(o *ClusterOptions, v string) error {
			types, err := ReadProtobufTypes([]string{v})
			o.Types = append(o.Types, types...)
			return err
		})
	flags.BoolVar(&a.registryLogin, "schema-registry-login", false, "send each user's own password or token to the schema registry")
	add("history-config", "client properties `file` of the user that collects the preceding cluster's history",
		func(o *ClusterOptions, v string) error {
			props, _, err := cmdline.ReadSecurity(v)
			o.CollectAs = &ClusterOptions{Properties: props}
			return err
		})
	flags.StringVar(&a.registryCA, "schema-registry-ca-file", "", "PEM `file` with the certificates to trust for --schema-registry")
}

// complete applies --command-config and the environment, once all options have been parsed.
func (a *arguments) complete(flags *pflag.FlagSet, environ []string, getenv func(string) string) error {
	if a.invalid != nil {
		return a.invalid
	}

	for i, props := range a.commandConfigs {
		if !a.ensureCluster() {
			return errors.New("--command-config requires --bootstrap-server, unless the file sets bootstrap.servers")
		}
		maps.Copy(props, a.Clusters[i].Properties) // --property overrides the file
		a.Clusters[i].Properties = props
	}

	for i := range a.Clusters {
		if err := a.completeCluster(&a.Clusters[i]); err != nil {
			return err
		}
	}

	if err := a.applyEnvironment(flags, environ); err != nil {
		return err
	}

	a.SSO.ClientSecret = cmp.Or(getenv("KAFKA_CONSOLE_OIDC_CLIENT_SECRET"), getenv("BROLGA_OIDC_CLIENT_SECRET"))
	for i := range a.Clusters {
		o := &a.Clusters[i]
		if a.SSO.Enabled() && len(o.Mechanisms) > 1 { // sasl.mechanism is not set
			o.Mechanisms = append(slices.Clone(o.Mechanisms), auth.OAuthBearer)
		}
		o.Registry.UseLogin = a.registryLogin && len(o.Mechanisms) > 0 && o.Registry.Configured() && o.Registry.User == ""
	}

	if a.registryLogin && !slices.ContainsFunc(a.Clusters, func(o ClusterOptions) bool { return o.Registry.UseLogin }) {
		return errors.New("--schema-registry-login requires a cluster that users log in to, and a --schema-registry without credentials")
	}
	return nil
}

// variableFlags maps the variables that configure a broker's console to the options that they set, unless those are given.
var variableFlags = map[string]string{
	"KAFKA_AUDIT_LOG_FILE":            "audit-log-file",
	"KAFKA_CONSOLE_ALLOWED_HOSTS":     "allowed-host",
	"KAFKA_CONSOLE_READ_ONLY":         "read-only",
	"KAFKA_CONSOLE_USERS_FILE":        "users-file",
	"KAFKA_CONSOLE_OIDC_CA_FILE":      "oidc-ca-file",
	"KAFKA_CONSOLE_OIDC_CLIENT_ID":    "oidc-client-id",
	"KAFKA_CONSOLE_OIDC_ISSUER_URL":   "oidc-issuer",
	"KAFKA_CONSOLE_OIDC_PARAMETERS":   "oidc-parameter",
	"KAFKA_CONSOLE_OIDC_REDIRECT_URL": "oidc-redirect-url",
	"KAFKA_CONSOLE_OIDC_REQUIRED":     "oidc-required",
	"KAFKA_CONSOLE_OIDC_SCOPES":       "oidc-scopes",
	"KAFKA_CONSOLE_OIDC_TOKEN":        "oidc-token",
}

// applyEnvironment applies the variables of a broker's console, and the settings of Kafka UI.
func (a *arguments) applyEnvironment(flags *pflag.FlagSet, environ []string) error {
	settings, err := kafkaui.Load(environ) // the error is returned below
	for variable, flag := range variableFlags {
		values := []string{strings.TrimSpace(settings.Get(variable))}
		if values[0] == "" || flags.Changed(flag) {
			continue
		}

		if _, list := flags.Lookup(flag).Value.(pflag.SliceValue); list {
			values = config.SplitList(values[0])
		}
		for _, value := range values {
			if err := flags.Set(flag, value); err != nil {
				return fmt.Errorf("%s: %w", variable, err)
			}
		}
	}
	if settings.Audits() {
		a.auditFile = cmp.Or(a.auditFile, "/dev/stdout")
	}

	a.BasePath = settings.BasePath()
	a.ignored, _ = settings.Check() // ApplyKafkaUI returns the error
	if err = cmp.Or(err, a.ApplyKafkaUI(settings)); err != nil || len(a.Clusters) == 0 {
		return err
	}

	first := &a.Clusters[0]
	connect, err := connectors.ParseList(settings.Get("KAFKA_CONSOLE_CONNECT_URLS"))
	first.Connect = append(first.Connect, connect...)
	if urls := settings.Get("KAFKA_CONSOLE_SCHEMA_REGISTRY_URL"); err == nil && urls != "" && !first.Registry.Configured() {
		trust := first.Registry.TLS
		first.Registry, err = codec.ParseURLs(urls)
		first.Registry.TLS = trust
	}
	types, badType := ReadProtobufTypes(config.SplitList(settings.Get("KAFKA_CONSOLE_PROTOBUF_TYPES")))
	first.Types = append(first.Types, types...)
	return cmp.Or(err, badType)
}

// completeCluster derives the settings of a cluster on the command line from one another.
func (a *arguments) completeCluster(opts *ClusterOptions) error {
	if a.registryCA != "" {
		opts.Registry.TLS = map[string]string{"ssl.truststore.type": "PEM", "ssl.truststore.location": a.registryCA}
	}

	// The collector connects like the cluster, with the properties of --history-config on top.
	if opts.CollectAs != nil {
		collector := *opts
		collector.CollectAs, collector.Registry, collector.Properties = nil, codec.Config{}, maps.Clone(opts.Properties)
		maps.Copy(collector.Properties, opts.CollectAs.Properties)
		opts.CollectAs = &collector
	}

	if opts.Properties["sasl.jaas.config"] == "" {
		UseClusterLogin(opts)
	}
	if opts.CollectAs != nil && len(opts.Mechanisms) == 0 {
		return errors.New("--history-config is for a cluster that users log in to: in --command-config, set security.protocol to " +
			"SASL_SSL or SASL_PLAINTEXT, and leave out sasl.jaas.config")
	}
	return nil
}

func addSSOFlags(f *pflag.FlagSet, c *sso.Config) {
	c.Scopes = []string{"openid", "profile", "email"}
	f.StringVar(&c.Issuer, "oidc-issuer", "", "issuer `URL` of the identity provider")
	f.StringVar(&c.ClientID, "oidc-client-id", "", "client `ID`; set the secret, if any, in BROLGA_OIDC_CLIENT_SECRET")
	f.StringVar(&c.RedirectURL, "oidc-redirect-url", "", "redirect `URL` (default: /oidc/callback at the address that the browser used)")
	f.Func("oidc-scopes", "`list` of scopes to request (default openid,profile,email)", func(v string) error {
		c.Scopes = strings.Fields(strings.ReplaceAll(v, ",", " "))
		return nil
	})
	f.StringArrayVar(&c.Parameters, "oidc-parameter", nil, "`name=value` to add to the authorization request; may be repeated")
	f.Func("oidc-token", "`kind` of token to present to the brokers: access (default) or id", func(v string) error {
		if v != "id" && v != "access" {
			return errors.New("must be access or id")
		}
		c.UseIDToken = v == "id"
		return nil
	})
	f.StringVar(&c.UserClaim, "oidc-user-claim", "", "`claim` in the brokers' sasl.oauthbearer.sub.claim.name (default sub)")
	f.StringVar(&c.CAFile, "oidc-ca-file", "", "PEM `file` with the certificates to trust for the identity provider")
	f.BoolVar(&c.Required, "oidc-required", false, "do not accept passwords")
}

// defaultStateFile returns a file in the user's configuration directory, or "" if there is
// none.
func defaultStateFile() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "brolga", "console.json")
}

func hashPassword(in io.Reader, stdout io.Writer) error {
	line, err := bufio.NewReader(in).ReadString('\n')
	password := strings.TrimRight(line, "\r\n")
	if (err != nil && !errors.Is(err, io.EOF)) || password == "" {
		return errors.New("No password was provided on standard input.")
	}

	hash, err := login.HashPassword([]byte(password))
	if err != nil {
		return err
	}
	fmt.Fprintln(stdout, hash)
	return nil
}
