package services

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console"
)

// consoleVariables returns the settings that the variables of a broker's console, and those of Kafka UI, ask for.
func consoleVariables() config.Properties {
	ui, _ := kafkaui.Load(os.Environ()) // standaloneConsoleOptions reports the error
	props := config.Properties{}
	for _, def := range consoleDefs() {
		for _, name := range def.Synonyms {
			if strings.HasPrefix(name, "KAFKA_") {
				props[name] = ui.Get(name)
			}
		}
	}

	// The secret is read directly, so that nothing in it is taken for one of Spring's placeholders.
	const secret = "KAFKA_CONSOLE_OIDC_CLIENT_SECRET"
	props[secret] = cmp.Or(os.Getenv(secret), os.Getenv("BROLGA_OIDC_CLIENT_SECRET"))
	if ui.On(dynamicKey) || ui.Off(dynamicKey) { // to Spring, this is the same name as DYNAMIC_CONFIG_ENABLED
		props[dynamicKey] = fmt.Sprint(ui.On(dynamicKey))
	}
	if ui.Audits() {
		const audit = "KAFKA_AUDIT_LOG_FILE"
		props[audit] = cmp.Or(props[audit], "/dev/stdout")
	}

	// An empty value would clear what the file has under the same name.
	maps.DeleteFunc(props, func(_, value string) bool { return value == "" })
	return props
}

func standaloneConsoleOptions(h *host.Host) (opts console.Options, err error) {
	settings := h.Settings
	opts = consoleOptions(h)
	h.Hosts = opts.Hosts // for the metrics
	opts.UIDir = settings.String("ui.dir")
	if opts.LagWarning = sampler.LagLimit(settings.Long(lagWarningKey)); opts.LagWarning == 0 {
		return opts, settings.Invalid(lagWarningKey, "expected a positive time, or -1")
	}

	if err := addConfiguredClusters(h, &opts); err != nil {
		return opts, err
	}

	if len(opts.Clusters) == 0 && settings.String(webhookKey) != "" {
		return opts, settings.Invalid(webhookKey, "it needs bootstrap.servers, because clusters that are added in the console send nothing")
	}

	sendsLogin := false
	for i := range opts.Clusters {
		cluster := &opts.Clusters[i]
		if err := addNotifier(cluster, settings); err != nil {
			return opts, err
		}
		if opts.SSO.Enabled() && len(cluster.Mechanisms) > 1 { // sasl.mechanism is not set
			cluster.Mechanisms = append(slices.Clone(cluster.Mechanisms), auth.OAuthBearer)
		}
		registryHasNoLogin := cluster.Registry.Configured() && cluster.Registry.User == ""
		cluster.Registry.UseLogin = settings.Bool(sendLoginKey) && len(cluster.Mechanisms) > 0 && registryHasNoLogin
		sendsLogin = sendsLogin || cluster.Registry.UseLogin
	}
	if settings.Bool(sendLoginKey) && !sendsLogin {
		return opts, errors.New("--schema-registry-login requires a cluster that users log in to, and a --schema-registry without credentials")
	}

	opts.StateFile = settings.String(stateFileKey)
	if dir, err := os.UserConfigDir(); err == nil && !settings.IsGiven(stateFileKey) {
		opts.StateFile = filepath.Join(dir, "brolga", "console.json")
	}
	if opts.StateFile != "" {
		opts.HistoryDir = filepath.Dir(opts.StateFile)
		if err := os.MkdirAll(opts.HistoryDir, 0o700); err != nil {
			h.Log.Warn("Failed to create the directory for the history; keeping it in memory", "err", err)
			opts.HistoryDir = ""
		}
	}
	return opts, nil
}

// addConfiguredClusters adds the clusters of the console's own settings, and then those of Kafka UI's, together with its login.
func addConfiguredClusters(h *host.Host, opts *console.Options) error {
	settings := h.Settings
	hasOwnCluster := settings.String(host.ServersKey) != "" || len(clientSecurity(settings)) > 0
	if hasOwnCluster {
		for _, own := range append([]host.Settings{settings}, h.MoreSettings...) {
			cluster, err := configuredCluster(h, own)
			if err != nil {
				return err
			}
			opts.Clusters = append(opts.Clusters, cluster)
		}
	}

	ui, err := kafkaui.Load(os.Environ())
	ui.Set(dynamicKey, settings.String(dynamicKey))
	if err := cmp.Or(err, opts.ApplyKafkaUI(ui)); err != nil {
		return err
	}
	opts.BasePath = cmp.Or(ui.BasePath(), opts.BasePath)

	if hasOwnCluster {
		return nil
	}

	// Kafka Connect, the registry and the Protobuf types also apply to the first of Kafka UI's clusters.
	unused := []string{"cluster.name", historyKey, publicRegistryKey}
	if len(opts.Clusters) == 0 {
		unused = append(unused, connectKey, consoleRegistryKey, protobufKey)
	} else {
		err = addClusterServices(&opts.Clusters[0], settings)
	}
	for _, key := range unused {
		if settings.String(key) != "" {
			h.Log.Warn("Ignoring " + key + " because bootstrap.servers is not set")
		}
	}
	return err
}

// clientSecurity returns the client.* settings without their prefix.
func clientSecurity(settings host.Settings) config.Properties {
	return clientsecurity.Security(settings.Prefixed(host.ClientPrefix, ""))
}

// configuredCluster returns the cluster that one of the sets of settings in h describes.
func configuredCluster(h *host.Host, settings host.Settings) (cluster console.ClusterOptions, _ error) {
	servers := console.SplitServers(settings.String(host.ServersKey))
	if len(servers) == 0 {
		return cluster, errNoServers
	}
	cluster = console.ClusterOptions{
		Name:       cmp.Or(settings.String("cluster.name"), servers[0]),
		Source:     sampler.SourceCommandLine,
		Bootstrap:  servers,
		Properties: clientSecurity(settings),
	}

	for _, property := range settings.Repeated["property"] {
		key, value, ok := strings.Cut(property, "=")
		if !ok {
			return cluster, errors.New("--property: expected key=value")
		}
		cluster.Properties[key] = value
	}

	// All clusters share the trust store, but not the key store, which is a credential.
	cluster.Registry.TLS = h.Settings.Prefixed(registryPrefix, "ssl.truststore.")
	maps.Copy(cluster.Registry.TLS, settings.Prefixed(registryPrefix, "ssl."))
	if err := addClusterServices(&cluster, settings); err != nil {
		return cluster, err
	}
	public, err := codec.ParseURLs(settings.String(publicRegistryKey))
	if err != nil || (public.Configured() && !cluster.Registry.Configured()) {
		return cluster, settings.Invalid(publicRegistryKey, "expected http[s]://host:port, for a cluster with a schema registry")
	}
	cluster.Registry.PublicURLs = public.URLs

	// The collector connects like the cluster, with the properties of its own file on top.
	if path := settings.String(historyKey); path != "" {
		login, _, err := clientsecurity.ReadSecurity(path)
		if err != nil {
			return cluster, fmt.Errorf("--history-config: %w", err)
		}
		collector := cluster
		collector.Registry, collector.Properties = codec.Config{}, maps.Clone(cluster.Properties)
		maps.Copy(collector.Properties, login)
		cluster.CollectAs = &collector
	}

	if cluster.Properties["sasl.jaas.config"] == "" {
		console.UseClusterLogin(&cluster)
	}
	if cluster.CollectAs != nil && len(cluster.Mechanisms) == 0 {
		return cluster, errors.New("--history-config is for a cluster that users log in to: in --command-config, set security.protocol to " +
			"SASL_SSL or SASL_PLAINTEXT, and leave out sasl.jaas.config")
	}
	return cluster, nil
}
