package daemon

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/stopsignal"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/cmdline"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/registry/clusterauth"
)

// RunRegistry is `brolga schema-registry`: it runs a standalone schema registry until a stop signal, and returns the
// exit code. signals may be nil, or contain a signal that arrived earlier.
func RunRegistry(args []string, signals chan os.Signal, stdout, stderr io.Writer) int {
	env := process.EnvWithOutput(stdout, stderr)
	return native.Run(env, RegistryCommand(env, signals), args)
}

// registryCommand returns a command that passes the properties from its command line to run.
func registryCommand(run func(config.Properties) error) *cobra.Command {
	cmd := &cobra.Command{
		Use: "schema-registry [schema-registry.properties]", Short: "Run a schema registry for any Kafka cluster",
		Example: "brolga schema-registry -b localhost:9092\nbrolga schema-registry schema-registry.properties",
		Long:    "Runs a schema registry for any Kafka cluster. The properties have the same names as in Confluent's registry.",
	}
	addPropertyFlags(cmd, "kafkastore.bootstrap.servers", "kafkastore.", defaultRegistryListener, run)
	return cmd
}

// addPropertyFlags makes cmd pass the properties from its file and flags to run. clientPrefix starts the keys of the security
// settings for the brokers. The result receives the properties that flags set.
func addPropertyFlags(cmd *cobra.Command, serversKey, clientPrefix, listener string, run func(config.Properties) error) config.Properties {
	var security config.Properties
	var servers string
	overrides := config.Properties{}
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(_ *cobra.Command, args []string) (err error) {
		props := config.Properties{}
		if len(args) > 0 {
			if props, err = readProperties(args[0]); err != nil {
				return err
			}
		}
		for key, value := range security {
			props[clientPrefix+key] = value
		}
		if props[serversKey] == "" && servers != "" {
			props[serversKey] = servers
		}
		maps.Copy(props, overrides)
		return run(props)
	}
	f := cmd.Flags()
	f.FuncP("bootstrap-server", "b", "comma-separated `host:port` list of brokers ("+serversKey+")",
		func(v string) error { overrides[serversKey] = v; return nil })
	f.Func("command-config", "client properties `file` with the security settings for the brokers",
		func(v string) (err error) { security, servers, err = cmdline.ReadSecurity(v); return err })
	f.Func("listener", "`URL` to listen on (listeners; default "+listener+")",
		func(v string) error { overrides["listeners"] = v; return nil })
	f.Func("metrics-listener", "`URL` at which Prometheus can scrape the metrics ("+metricsKey+"; default none)",
		func(v string) error { overrides[metricsKey] = v; return nil })
	f.Func("override", "`property=value` that overrides the files; may be repeated", func(v string) error {
		key, value, ok := strings.Cut(v, "=")
		if !ok {
			return errors.New("expected property=value")
		}
		overrides[key] = value
		return nil
	})
	return overrides
}

func serveStandaloneRegistry(props config.Properties, signals chan os.Signal, stdout io.Writer) error {
	return serveStandalone(signals, stdout, func(log *slog.Logger) (func(), error) {
		s, _, err := startRegistry(props, log)
		return s.Close, err
	})
}

// serveStandalone starts a service, and stops it when a signal arrives.
func serveStandalone(signals chan os.Signal, stdout io.Writer, start func(*slog.Logger) (stop func(), _ error)) error {
	log := logging.New(stdout, logging.Options{})
	defer logging.Flush(log)
	limitMemory()
	if signals == nil {
		signals = make(chan os.Signal, 2)
	}
	stopsignal.Notify(signals)
	defer signal.Stop(signals)
	stop, err := start(log)
	if err != nil {
		return err
	}
	<-signals
	stop()
	return nil
}

// unread holds the properties that have not been used yet.
type unread config.Properties

// take removes the keys and returns the first value that is not empty.
func (u unread) take(keys ...string) (value string) {
	for _, key := range keys {
		value = cmp.Or(value, strings.TrimSpace(u[key]))
		delete(u, key)
	}
	return value
}

// takeBool removes a key and returns its value, or nil if it is not set.
func (u unread) takeBool(key string) (value *bool, _ error) {
	if text := u.take(key); text != "" {
		parsed, err := strconv.ParseBool(text)
		if err != nil {
			return nil, fmt.Errorf("Invalid value for configuration %s: expected true or false", key)
		}
		value = &parsed
	}
	return value, nil
}

// takeSecurity removes the TLS and SASL settings of a Kafka client that start with prefix+family, and returns them
// without the prefix.
func (u unread) takeSecurity(prefix string, families ...string) connection.Props {
	found := connection.Props{}
	for key, value := range u {
		name, ok := strings.CutPrefix(key, prefix)
		family, _, _ := strings.Cut(name, ".")
		_, known := config.Broker(name)
		if ok && slices.Contains(families, family) && (known || slices.Contains(config.ClientSecurityKeys, name)) {
			found[name] = value
			delete(u, key)
		}
	}
	return found
}

// takeListeners removes the addresses on which a service listens. There is at least one.
func (u unread) takeListeners(fallback, service string) (listeners []web.Address, _ error) {
	for _, text := range config.SplitList(cmp.Or(strings.Trim(u.take("listeners"), ", "), fallback)) {
		a, err := web.ParseAddress(text)
		if err != nil {
			return nil, fmt.Errorf("invalid %s listener %s: %w", service, text, err)
		}
		listeners = append(listeners, a)
	}
	return listeners, nil
}

// standaloneRegistry is a registry and what it depends on. Any of the fields may be nil.
type standaloneRegistry struct {
	server  *registry.Server
	cluster *clusterauth.Cluster
	audit   *logging.AuditFile

	stopMetrics func()
}

// Close stops the registry.
func (s *standaloneRegistry) Close() {
	if s.stopMetrics != nil {
		s.stopMetrics()
	}
	if s.server != nil {
		s.server.Close()
	}
	if s.cluster != nil {
		s.cluster.Close()
	}
	if s.audit != nil {
		s.audit.Close()
	}
}

// startRegistry starts a standalone registry and returns its URLs.
func startRegistry(props config.Properties, log *slog.Logger) (_ *standaloneRegistry, urls []string, err error) {
	s := &standaloneRegistry{}
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	u := unread(maps.Clone(props))
	listeners, err := u.takeListeners(defaultRegistryListener, "schema registry")
	if err != nil {
		return nil, nil, err
	}
	o, err := s.options(u, listeners, log)
	if err != nil {
		return nil, nil, err
	}
	auditFile := u.take("audit.log.file")
	metricsAddress := u.take(metricsKey)
	const behavioral = `\.search\.|^schema\.(providers|canonicalize|validate)|^size\.limit|update\.handlers`
	if err := u.checkRest(log, behavioral, "To require a login, set users.file (SCHEMA_REGISTRY_USERS_FILE)"); err != nil {
		return nil, nil, err
	}
	if auditFile != "" {
		// Audit events carry a node ID, which is -1 because this service is not a node.
		if s.audit, err = logging.OpenAuditFile(auditFile, -1, log); err != nil {
			return nil, nil, fmt.Errorf("Invalid value %s for configuration audit.log.file: %w", auditFile, err)
		}
		o.Audit = s.audit.Logger()
	}
	if s.server, err = registry.New(o); err != nil {
		return nil, nil, err
	}
	counts := &metrics.Service{}
	counts.SchemaRegistry.Set(s.server.Counts)
	if s.stopMetrics, err = serveServiceMetrics(metricsAddress, web.Options{TLS: o.TLS, Log: log}, o.Hosts, counts); err != nil {
		return nil, nil, err
	}
	for _, listener := range listeners {
		url, err := s.server.Listen(listener)
		if err != nil {
			return nil, nil, err
		}
		urls = append(urls, url)
		if o.Authenticate != nil && !listener.TLS && !listener.IsLoopback() {
			log.Warn("The schema registry accepts passwords over unencrypted HTTP on a non-loopback address; use https in listeners")
		}
	}
	s.server.Preload()
	// Testcontainers and scripts wait for the first words, which Confluent's registry prints.
	log.Info("Server started, listening for requests... The schema registry is available at " + strings.Join(urls, ", "))
	return s, urls, nil
}

// options takes the properties that it knows from u, and sets s.cluster.
func (s *standaloneRegistry) options(u unread, listeners []web.Address, log *slog.Logger) (o registry.Options, err error) {
	o.Log = log
	o.Topic = u.take("kafkastore.topic")
	o.Compatibility = u.take("schema.compatibility.level", "avro.compatibility.level")
	o.Hosts = append(config.SplitList(u.take("allowed.hosts")), u.take("host.name"))
	mutable, err := u.takeBool("mode.mutability")
	if err != nil {
		return o, err
	}
	o.FixedModes = mutable != nil && !*mutable
	if o.ValidateFields, err = u.takeBool("schema.validate.fields"); err != nil {
		return o, err
	}
	if o.ValidateNewSchemas, err = u.takeBool("schema.validate.new.schemas"); err != nil {
		return o, err
	}
	replicas, err := strconv.Atoi(cmp.Or(u.take("kafkastore.topic.replication.factor"), "3"))
	if err != nil || replicas < 1 {
		return o, errors.New("Invalid value for configuration kafkastore.topic.replication.factor: expected a positive number")
	}
	fewest, err := strconv.Atoi(cmp.Or(u.take("kafkastore.topic.min.replication.factor"), "1"))
	if err != nil || fewest < 1 {
		return o, errors.New("Invalid value for configuration kafkastore.topic.min.replication.factor: expected a positive number")
	}
	o.ReplicationFactor = func(liveBrokers int) int { return max(fewest, min(replicas, liveBrokers)) }
	capacity, err := strconv.ParseInt(cmp.Or(u.take("stored.state.max.bytes"), "-1"), 10, 64)
	if err != nil || capacity < -1 || capacity == 0 {
		return o, errors.New("Invalid value for configuration stored.state.max.bytes: expected a positive number or -1")
	}
	if capacity > 0 {
		o.Stored = fair.NewStateBudget(capacity)
	}
	access, err := takeRegistryAccess(u)
	if err != nil {
		return o, err
	}
	o.PublicRoot = access.usersFile == nil
	if o.TLS, err = registryTLS(u, listeners, log); err != nil {
		return o, err
	}
	security := u.takeSecurity("kafkastore.", "ssl", "sasl")
	security["security.protocol"] = strings.ToUpper(u.take("kafkastore.security.protocol"))
	seeds, err := parseSeeds(u.take("kafkastore.bootstrap.servers"), security, "kafkastore.", "SCHEMA_REGISTRY_KAFKASTORE_")
	if err != nil {
		return o, err
	}
	if o.Client, err = connection.SecurityOptions(security, nil); err != nil {
		return o, fmt.Errorf("Invalid kafkastore settings: %w", err)
	}
	o.Client = append(o.Client, kgo.SeedBrokers(seeds...))
	s.cluster, err = access.apply(&o, security, seeds)
	return o, err
}

// parseSeeds returns the addresses in a list of [PROTOCOL://]host:port that use the security protocol. If that is not
// set, it sets it to the first one in the list. The prefixes are those of the list's key and variable.
func parseSeeds(list string, security connection.Props, keyPrefix, variablePrefix string) (seeds []string, err error) {
	for _, server := range config.SplitList(list) {
		if protocol, address, ok := strings.Cut(server, "://"); ok {
			server, protocol = address, strings.ToUpper(protocol)
			if slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol) {
				if security["security.protocol"] = cmp.Or(security["security.protocol"], protocol); security["security.protocol"] != protocol {
					continue
				}
			}
		}
		seeds = append(seeds, server)
	}
	if len(seeds) == 0 {
		return nil, fmt.Errorf("Set %sbootstrap.servers (%sBOOTSTRAP_SERVERS or --bootstrap-server) to brokers that use %ssecurity.protocol",
			keyPrefix, variablePrefix, cmp.Or(keyPrefix, "client."))
	}
	probe, err := kgo.NewClient(kgo.SeedBrokers(seeds...)) // does not connect
	if err != nil {
		return nil, fmt.Errorf("Invalid value for configuration %sbootstrap.servers: %w", keyPrefix, err)
	}
	probe.Close()
	return seeds, nil
}

// registryTLS returns the TLS settings of the https listeners, or nil if there are none.
func registryTLS(u unread, listeners []web.Address, log *slog.Logger) (func() *tls.Config, error) {
	// The second key is the deprecated form, whose values are true and false.
	clientAuth := strings.ToLower(u.take("ssl.client.authentication", "ssl.client.auth"))
	clientAuth = cmp.Or(map[string]string{"": "none", "false": "none", "true": "required"}[clientAuth], clientAuth)
	if !slices.Contains([]string{"none", "requested", "required"}, clientAuth) {
		return nil, errors.New("Invalid value for configuration ssl.client.authentication: expected NONE, REQUESTED or REQUIRED")
	}
	settings := u.takeSecurity("", "ssl")
	settings["ssl.client.auth"] = clientAuth
	if clientAuth == "required" && slices.ContainsFunc(listeners, func(a web.Address) bool { return !a.TLS }) {
		return nil, errors.New("ssl.client.authentication=REQUIRED needs https in every address in listeners")
	}
	if !slices.ContainsFunc(listeners, func(a web.Address) bool { return a.TLS }) {
		return nil, nil
	}
	return reloadingTLS(settings, time.Now, log)
}

// tlsReloadInterval is the age at which a new connection reads the key store and the trust store again.
const tlsReloadInterval = 10 * time.Second

// reloadingTLS returns a function that provides the current TLS settings, so that certificates can be renewed without a restart.
func reloadingTLS(settings connection.Props, now func() time.Time, log *slog.Logger) (func() *tls.Config, error) {
	load := func() (*tls.Config, error) {
		loaded, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := settings[key]; return v, ok }, os.ReadFile)
		if err != nil {
			return nil, err
		}
		return loaded.Server()
	}
	var mu sync.Mutex
	current, err := load()
	loadedAt := now()
	return func() *tls.Config {
		mu.Lock()
		defer mu.Unlock()
		if now().Sub(loadedAt) >= tlsReloadInterval {
			loadedAt = now()
			if renewed, err := load(); err != nil {
				log.Warn("Failed to reload the certificates; keeping the current ones", "err", err)
			} else {
				current = renewed
			}
		}
		return current
	}, err
}

// checkRest rejects the remaining properties if they may be meant to restrict access or match a pattern of those that would change
// responses, and otherwise logs their names.
func (u unread) checkRest(log *slog.Logger, pattern, loginAdvice string) error {
	sensitive := regexp.MustCompile(`ssl|tls|sasl|secur|auth|acl|user|login|jaas|password|secret|extension|servlet|encoder|audit|anonymous|` +
		`(csrf\.prevention|hsts\.header|sni\..*check|dos\.filter|rate\.limit|proxy\.protocol)\.enable|` +
		`fips|reject\.|http\.headers|connection\.limit|listener\.protocol\.map`)
	// These are details of protections that another key enables, concern ports that are not open, or belong to the service's clients.
	harmless := regexp.MustCompile(`^(authentication\.(realm|roles|skip)|ssl\.keystore\.(reload|watch)|jmx\.|(kafkastore\.)?zookeeper\.|` +
		`(basic|bearer)\.auth\.|(auth\.)?(user|username|password|user\.info|api\.key|api\.secret)$)`)
	restrictsIfOff := regexp.MustCompile(`anonymous|^api\.v\d\.enable|auto\.commit$`)
	behavioral := regexp.MustCompile(pattern)
	keys := slices.Sorted(maps.Keys(u))
	for _, key := range keys {
		off := slices.Contains([]string{"false", "none", "0", "plaintext"}, strings.ToLower(u[key]))
		switch {
		case u[key] == "", off && !restrictsIfOff.MatchString(key), harmless.MatchString(key):
		case behavioral.MatchString(key):
			return fmt.Errorf("Unsupported setting %s: check its spelling, or remove it", key)
		case sensitive.MatchString(key):
			return fmt.Errorf("Unsupported security setting %s: check its spelling, or remove it. %s", key, loginAdvice)
		}
	}
	if len(keys) > 0 {
		log.Warn("These settings have no effect: " + strings.Join(keys, ", "))
	}
	return nil
}
