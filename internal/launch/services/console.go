package services

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/monitor/notify"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/console/login"
	"github.com/brolga-io/brolga/internal/service/console/sso"
)

const (
	consoleUsersKey    = "console.users.file"
	consoleRegistryKey = "console.schema.registry.url"
	connectKey         = "console.connect.urls"
	webhookKey         = "console.webhook.url"
	webhookFormatKey   = "console.webhook.format"
	protobufKey        = "console.protobuf.types"
	userClaimKey       = "sasl.oauthbearer.sub.claim.name"
	lagWarningKey      = "group.lag.warning.ms"
	stateFileKey       = "state.file"
	historyKey         = "history.config.file"
	sendLoginKey       = "schema.registry.login"
	publicRegistryKey  = "schema.registry.public.url"
	dynamicKey         = "dynamic.config.enabled"
)

func consoleCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "console [console.properties]", Short: "Run the web console for any Kafka cluster",
		Example: "brolga console -b localhost:9092\nbrolga console --profile prod --read-only\nbrolga console console.properties",
		Long: `Runs the web console for any Kafka cluster. Repeat --bootstrap-server for each cluster, followed by its own --command-config and
other options. Clusters can also be defined with KAFKA_CLUSTERS_0_NAME, KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS and related variables.

The --oidc options configure single sign-on with OpenID Connect, for a cluster that accepts SASL/OAUTHBEARER.`,
	}
	cmd.AddCommand(&cobra.Command{
		Use: "hash-password", Short: "Read a password from standard input and print its hash", Args: cobra.NoArgs,
		Example: "brolga console hash-password < password.txt",
		RunE:    hashPassword,
	})
	return cmd
}

// Console declares the web console.
func Console() *host.Service {
	return &host.Service{
		Name: "console", Start: startConsole, Check: checkConsole, Defs: consoleDefs, Variables: consoleVariables, HasIdentity: true,
		ListenerKey: ConsoleKey, DefaultListener: "http://localhost:8080", HasBasePath: true, RunsOnControllers: true,
		NewParser: newClusterParser, ConnectsItself: true,

		Unknown: host.UnknownSettings{
			Reject:         `(^|[._-])read|readonly|oidc|allowed|dynamic|rbac|mask`,
			ProtectsOthers: true,
			LoginAdvice:    "The settings for the brokers are client.*, and users.file requires a login",
		},

		Flags: append([]host.Flag{
			flag("schema-registry-login", sendLoginKey, "send each user's own password or token to the schema registry"),
			flag("schema-registry-ca-file", "schema.registry.ssl.truststore.location", "PEM `file` to trust for --schema-registry"),
			flag("certificate", "ssl.keystore.location", "PEM `file` with the key and certificate of an https listener"),
			flag("users-file", consoleUsersKey, "`file` of users, one name:bcrypt-hash[:read-only][:connectors] per line"),
			flag("read-only", "console.read.only", "reject all changes"),
			flag("allowed-host", host.Repeatable, "host `name` to accept in addition to localhost and IP addresses; may be repeated"),
			flag("state-file", stateFileKey, "`file` that stores the clusters added in the console"),
			flag("audit-log-file", host.AuditKey, "`file` to which logins and changes are appended as JSON"),
			flag("group-lag-warning", lagWarningKey, "`time` until a waiting record makes its group late, if the cluster sets none, or -1"),
			flag("ui-dir", "ui.dir", "serve the UI from a `directory` instead of the embedded files"),

			flag("oidc-issuer", "console.oidc.issuer.url", "issuer `URL` of the identity provider"),
			flag("oidc-client-id", "console.oidc.client.id", "client `ID`; set the secret, if any, in BROLGA_OIDC_CLIENT_SECRET"),
			flag("oidc-redirect-url", "console.oidc.redirect.url", "redirect `URL`, by default /oidc/callback at the console"),
			flag("oidc-scopes", "console.oidc.scopes", "`list` of scopes to request, by default openid,profile,email"),
			flag("oidc-parameter", host.Repeatable, "parameter of the authorization request, as `name=value`; may be repeated"),
			flag("oidc-token", "console.oidc.token", "`kind` of token to present to the brokers: access (default) or id"),
			flag("oidc-user-claim", userClaimKey, "`claim` that the brokers use as the user name, by default sub"),
			flag("oidc-ca-file", "console.oidc.ca.file", "PEM `file` with the certificates to trust for the identity provider"),
			flag("oidc-required", "console.oidc.required", "do not accept passwords"),
		}, clusterFlags()...),
	}
}

func consoleDefs() []config.Def {
	// These keys of a broker can also be given without the prefix, as for the other services, and as the broker's variables.
	defs := host.BrokerDefs(host.AuditKey, "console.allowed.hosts", "console.oidc.*", "console.read.only", consoleUsersKey,
		connectKey, protobufKey, consoleRegistryKey, webhookKey, webhookFormatKey)
	for i, def := range defs {
		variable := "KAFKA_" + strings.ToUpper(strings.ReplaceAll(def.Name, ".", "_"))
		defs[i].Synonyms = []string{strings.TrimPrefix(def.Name, "console."), variable}
	}

	return slices.Concat(defs, host.BrokerDefs(userClaimKey, lagWarningKey), registryTLSDefs(), []config.Def{
		{Name: "cluster.name", Type: config.String, Doc: "Display name of the cluster; by default, its first address."},
		{Name: historyKey, Type: config.String,
			Doc: "Client properties file of the user that collects the history of a cluster that users log in to."},
		{Name: sendLoginKey, Type: config.Boolean, Default: "false",
			Doc: "Whether each user's own password or token is sent to a schema registry whose URL has no credentials."},
		{Name: publicRegistryKey, Type: config.String, Doc: "URL at which users reach the schema registry, if the console uses another."},
		{Name: dynamicKey, Type: config.Boolean,
			Doc: "Whether visitors may add clusters. By default, they may if no cluster is read-only and the console's credentials have " +
				"ALTER on its clusters. Its variable is DYNAMIC_CONFIG_ENABLED."},
		{Name: stateFileKey, Type: config.String,
			Doc: "File that stores added clusters and saved searches, with the history beside it. The default is brolga/console.json in the " +
				"user's configuration directory, and an empty value keeps everything in memory."},
		{Name: "ui.dir", Type: config.String, Doc: "Directory from which the UI is served instead of the embedded files, for development."},
	})
}

func startConsole(h *host.Host) error {
	options := standaloneConsoleOptions
	if h.Broker != nil {
		options = builtInConsoleOptions
	}
	opts, err := options(h)
	if err != nil {
		return err
	}

	server, err := console.New(opts)
	if err != nil {
		return err
	}
	h.Defer(server.Close)
	h.RegisterMetrics = server.RegisterMetrics
	if err := h.Listen(consoleAudience(h, opts, server), server.Listen); err != nil || h.Broker == nil {
		return err
	}

	// A console that is not listening observes the cluster only for its notifications.
	if len(h.URLs) > 0 || h.Settings.String(webhookKey) != "" {
		h.Broker.ObserveClientsWith(server.ObserveClients)
		h.Broker.ExportLagWith(server.BrokerLags)
	}
	return nil
}

// consoleOptions returns the options that are the same in a broker and standalone.
func consoleOptions(h *host.Host) console.Options {
	settings := h.Settings
	// Each of these flags replaces its setting.
	hosts, parameters := settings.List(host.HostsKey), settings.List("console.oidc.parameters")
	if values := settings.Repeated["allowed-host"]; values != nil {
		hosts = config.SplitList(strings.Join(values, ","))
	}
	if values := settings.Repeated["oidc-parameter"]; values != nil {
		parameters = values
	}

	return console.Options{
		BasePath:  h.Listeners[0].Path,
		Hosts:     append(hosts, h.Listeners[0].Host),
		ReadOnly:  settings.Bool("console.read.only"),
		UsersFile: settings.String(consoleUsersKey),
		Container: host.DockerContainer(),
		SSO: sso.Config{
			Issuer:       settings.String("console.oidc.issuer.url"),
			ClientID:     settings.String("console.oidc.client.id"),
			ClientSecret: settings.String("console.oidc.client.secret"),
			RedirectURL:  settings.String("console.oidc.redirect.url"),
			Scopes:       strings.Fields(strings.Join(settings.List("console.oidc.scopes"), " ")),
			Parameters:   parameters,
			UseIDToken:   settings.String("console.oidc.token") == "id",
			UserClaim:    settings.String(userClaimKey),
			CAFile:       settings.String("console.oidc.ca.file"),
			Required:     settings.Bool("console.oidc.required"),
		},
		TLS:      h.TLS,
		MaxConns: h.MaxConns,
		Log:      h.Log,
		Audit:    h.Audit,
	}
}

// addClusterServices adds Kafka Connect, the schema registry and the Protobuf types to a cluster. A registry that it already has is kept.
func addClusterServices(cluster *console.ClusterOptions, settings host.Settings) error {
	for _, text := range slices.Concat(settings.Repeated["connect"], settings.List(connectKey)) {
		if text == "" { // the setting is a password, so its list has not been cleaned up
			continue
		}
		connect, err := connectors.Parse(text)
		if err != nil {
			return fmt.Errorf("Invalid value for --connect or configuration %s: %w", connectKey, err)
		}
		cluster.Connect = append(cluster.Connect, connect)
	}

	if !cluster.Registry.Configured() {
		registry, err := codec.ParseURLs(settings.String(consoleRegistryKey))
		if err != nil {
			return settings.Invalid(consoleRegistryKey, err)
		}
		registry.TLS = cluster.Registry.TLS
		cluster.Registry = registry
	}

	types, err := console.ReadProtobufTypes(slices.Concat(settings.Repeated["protobuf-type"], settings.List(protobufKey)))
	if err != nil {
		return fmt.Errorf("Invalid value for --protobuf-type or configuration %s: %w", protobufKey, err)
	}
	cluster.Types = append(cluster.Types, types...)
	return nil
}

// addNotifier makes the console post the findings of a cluster to its webhook, if it has one.
func addNotifier(cluster *console.ClusterOptions, settings host.Settings) (err error) {
	cluster.Notifier, err = notify.New(settings.String(webhookKey), settings.String(webhookFormatKey), cluster.Name, cluster.HostBroker)
	if err != nil {
		return settings.Invalid(webhookKey, err)
	}
	return nil
}

// consoleRegistry returns the external schema registry of a broker's console, which its HTTP proxy and its table writer use too.
func consoleRegistry(broker *host.Broker) (codec.Config, error) {
	registry, err := codec.ParseURLs(broker.Config.String(consoleRegistryKey))
	if err != nil {
		err = fmt.Errorf("Invalid value for configuration %s: %w", consoleRegistryKey, err)
	}
	return registry, err
}

// consoleAudience returns who may use a console, and warns if a users file has no effect on that.
func consoleAudience(h *host.Host, opts console.Options, server *console.Server) host.Audience {
	hasClusterLogin := slices.ContainsFunc(opts.Clusters, func(cluster console.ClusterOptions) bool { return len(cluster.Mechanisms) > 0 })
	switch {
	case opts.Locked:
		return host.Nobody("it is locked because this node is secured and no listener accepts passwords without a client certificate; " +
			"enable PLAIN or SCRAM on a listener, or set console.oidc.issuer.url, console.users.file or console.allow.anonymous")
	case hasClusterLogin:
		if opts.UsersFile != "" {
			h.Log.Warn("console.users.file has no effect because console users log in with their SASL credentials")
		}
		return host.ClusterUsers()
	case opts.UsersFile != "":
		return host.FileUsers(opts.UsersFile)
	case server.LoginRequired():
		return host.Audience{Who: "the users of Kafka UI's login form (SPRING_SECURITY_USER_NAME)", Passwords: true}
	case h.Broker != nil:
		return host.Anyone(h.Broker.Security().ConsoleAccess())
	}
	return host.Audience{Who: "anyone"}
}

func hashPassword(cmd *cobra.Command, _ []string) error {
	in := cmd.InOrStdin()
	if file, isFile := in.(*os.File); !isFile || !term.IsTerminal(int(file.Fd())) {
		in = textfile.NewReader(in)
	}

	line := bufio.NewScanner(in)
	for line.Text() == "" {
		if !line.Scan() {
			return errors.New("No password was provided on standard input.")
		}
	}

	hash, err := login.HashPassword(line.Bytes())
	if err != nil {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout(), hash)
	return nil
}
