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
	"syscall"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/cli/client"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/config/cmdline"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/schema/registry"
	"github.com/brolga-io/brolga/internal/web"
)

// RunRegistry is `brolga schema-registry`: it runs a standalone schema registry until SIGTERM or SIGINT, and returns the
// exit code. signals may be nil, or contain a signal that arrived earlier.
func RunRegistry(args []string, signals chan os.Signal, stdout, stderr io.Writer) int {
	cmd := registryCommand(func(props config.Properties) error { return serveStandaloneRegistry(props, signals, stdout) })
	return cmdline.Run(cmd, args, stdout, stderr)
}

// registryCommand returns a command that passes the properties from its command line to run.
func registryCommand(run func(config.Properties) error) *cobra.Command {
	var security config.Properties
	overrides := config.Properties{}
	cmd := &cobra.Command{
		Use: "schema-registry [schema-registry.properties]", Args: cobra.MaximumNArgs(1),
		Long: "Runs a schema registry for any Kafka cluster. The properties have the same names as in Confluent's registry.",
		RunE: func(_ *cobra.Command, args []string) (err error) {
			props := config.Properties{}
			if len(args) > 0 {
				if props, err = readProperties(args[0]); err != nil {
					return err
				}
			}
			for key, value := range security {
				props["kafkastore."+key] = value
			}
			maps.Copy(props, overrides)
			return run(props)
		},
	}
	f := cmd.Flags()
	f.Func("bootstrap-server", "comma-separated `host:port` list of brokers (kafkastore.bootstrap.servers; alias: --bootstrap)",
		func(v string) error { overrides["kafkastore.bootstrap.servers"] = v; return nil })
	f.Func("command-config", "client properties `file` with the security settings for the brokers",
		func(v string) (err error) { security, err = cmdline.ReadSecurity(v); return err })
	f.Func("listener", "`URL` to listen on (listeners; default "+defaultRegistryListener+")",
		func(v string) error { overrides["listeners"] = v; return nil })
	f.Func("override", "`property=value` that overrides the files; may be repeated", func(v string) error {
		key, value, ok := strings.Cut(v, "=")
		if !ok {
			return errors.New("expected property=value")
		}
		overrides[key] = value
		return nil
	})
	return cmd
}

func serveStandaloneRegistry(props config.Properties, signals chan os.Signal, stdout io.Writer) error {
	log := logging.New(stdout, logging.Options{})
	defer logging.Flush(log)
	limitMemory()
	if signals == nil {
		signals = make(chan os.Signal, 2)
	}
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)
	s, _, err := startRegistry(props, log)
	if err != nil {
		return err
	}
	<-signals
	s.Close()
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
func (u unread) takeSecurity(prefix string, families ...string) client.Props {
	found := client.Props{}
	for key, value := range u {
		name, ok := strings.CutPrefix(key, prefix)
		family, _, _ := strings.Cut(name, ".")
		if _, known := config.Broker(name); ok && slices.Contains(families, family) && (known || name == "sasl.mechanism") {
			found[name] = value
			delete(u, key)
		}
	}
	return found
}

// startRegistry starts a standalone registry and returns its URLs.
func startRegistry(props config.Properties, log *slog.Logger) (s *registry.Server, urls []string, err error) {
	u := unread(maps.Clone(props))
	var listeners []web.Address
	for _, text := range config.SplitList(cmp.Or(u.take("listeners"), defaultRegistryListener)) {
		a, err := web.ParseAddress(text)
		if err != nil {
			return nil, nil, fmt.Errorf("invalid schema registry listener %s: %w", text, err)
		}
		listeners = append(listeners, a)
	}
	o, secured, err := registryOptions(u, listeners)
	if err != nil {
		return nil, nil, err
	}
	o.Log = log
	if err := u.checkRest(log); err != nil {
		return nil, nil, err
	}
	if s, err = registry.New(o); err != nil {
		return nil, nil, err
	}
	for _, listener := range listeners {
		url, err := s.Listen(listener)
		if err != nil {
			s.Close()
			return nil, nil, err
		}
		urls = append(urls, url)
	}
	if secured && o.Authenticate == nil {
		log.Warn("The cluster is secured, but a standalone schema registry does not apply its ACLs: anyone who can connect can change " +
			"schemas. Set users.file, or use the registry that is built into the brokers")
	}
	s.Preload()
	// Testcontainers and scripts wait for the first words, which Confluent's registry prints.
	log.Info("Server started, listening for requests... The schema registry is available at " + strings.Join(urls, ", "))
	return s, urls, nil
}

// registryOptions takes the properties that it knows from u. secured is true if the registry authenticates to the cluster.
func registryOptions(u unread, listeners []web.Address) (o registry.Options, secured bool, err error) {
	o.Topic = u.take("kafkastore.topic")
	o.Compatibility = u.take("schema.compatibility.level", "avro.compatibility.level")
	o.Hosts = append(config.SplitList(u.take("allowed.hosts")), u.take("host.name"))
	mutable, err := u.takeBool("mode.mutability")
	if err != nil {
		return o, false, err
	}
	o.FixedModes = mutable != nil && !*mutable
	if o.ValidateFields, err = u.takeBool("schema.validate.fields"); err != nil {
		return o, false, err
	}
	if o.ValidateNewSchemas, err = u.takeBool("schema.validate.new.schemas"); err != nil {
		return o, false, err
	}
	replicas, err := strconv.Atoi(cmp.Or(u.take("kafkastore.topic.replication.factor"), "3"))
	if err != nil || replicas < 1 {
		return o, false, errors.New("Invalid value for configuration kafkastore.topic.replication.factor: expected a positive number")
	}
	o.ReplicationFactor = func(liveBrokers int) int { return min(replicas, liveBrokers) }
	if file := u.take("users.file"); file != "" {
		if o.Authenticate, err = fileLogin(file); err != nil {
			return o, false, err
		}
	}
	if strings.EqualFold(u["authentication.method"], "NONE") {
		u.take("authentication.method")
	}
	if o.TLS, err = registryTLS(u, listeners); err != nil {
		return o, false, err
	}
	security := u.takeSecurity("kafkastore.", "ssl", "sasl")
	security["security.protocol"] = strings.ToUpper(u.take("kafkastore.security.protocol"))
	seeds, err := registrySeeds(u.take("kafkastore.bootstrap.servers"), security)
	if err != nil {
		return o, false, err
	}
	if o.Client, err = client.SecurityOptions(security, nil); err != nil {
		return o, false, fmt.Errorf("Invalid kafkastore settings: %w", err)
	}
	o.Client = append(o.Client, kgo.SeedBrokers(seeds...))
	return o, strings.HasPrefix(security["security.protocol"], "SASL") || security["ssl.keystore.location"] != "", nil
}

// registrySeeds returns the addresses in a list of [PROTOCOL://]host:port that use the security protocol. If that is not
// set, it sets it to the first one in the list.
func registrySeeds(list string, security client.Props) (seeds []string, err error) {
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
		return nil, errors.New("Set kafkastore.bootstrap.servers (SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS or --bootstrap-server) " +
			"to brokers that use kafkastore.security.protocol")
	}
	probe, err := kgo.NewClient(kgo.SeedBrokers(seeds...)) // does not connect
	if err != nil {
		return nil, fmt.Errorf("Invalid value for configuration kafkastore.bootstrap.servers: %w", err)
	}
	probe.Close()
	return seeds, nil
}

// registryTLS returns the TLS settings of the https listeners, or nil if there are none.
func registryTLS(u unread, listeners []web.Address) (func() *tls.Config, error) {
	// The second key is the deprecated form, whose values are true and false.
	clientAuth := strings.ToLower(u.take("ssl.client.authentication", "ssl.client.auth"))
	clientAuth = cmp.Or(map[string]string{"": "none", "false": "none", "true": "required"}[clientAuth], clientAuth)
	if !slices.Contains([]string{"none", "requested", "required"}, clientAuth) {
		return nil, errors.New("Invalid value for configuration ssl.client.authentication: expected NONE, REQUESTED or REQUIRED")
	}
	settings := u.takeSecurity("", "ssl")
	settings["ssl.client.auth"] = clientAuth
	if !slices.ContainsFunc(listeners, func(a web.Address) bool { return a.TLS }) {
		if clientAuth == "required" {
			return nil, errors.New("ssl.client.authentication=REQUIRED needs an https address in listeners")
		}
		return nil, nil
	}
	loaded, err := auth.LoadTLS(func(key string) (string, bool) { v, ok := settings[key]; return v, ok }, os.ReadFile)
	if err != nil {
		return nil, err
	}
	conf, err := loaded.Server()
	return func() *tls.Config { return conf }, err
}

// checkRest rejects the remaining properties if they may be meant to restrict access or would change responses, and otherwise
// logs their names.
func (u unread) checkRest(log *slog.Logger) error {
	sensitive := regexp.MustCompile(`ssl|tls|sasl|secur|auth|acl|user|login|jaas|password|secret|extension|servlet|encoder`)
	behavioral := regexp.MustCompile(`\.search\.|^schema\.(providers|canonicalize|validate)|^size\.limit|update\.handlers`)
	keys := slices.Sorted(maps.Keys(u))
	for _, key := range keys {
		if behavioral.MatchString(key) && u[key] != "" && u[key] != "false" {
			return fmt.Errorf("Unsupported setting %s: check its spelling, or remove it", key)
		}
		if sensitive.MatchString(key) && u[key] != "" {
			return fmt.Errorf("Unsupported security setting %s: check its spelling, or remove it. To require a login, set users.file "+
				"(SCHEMA_REGISTRY_USERS_FILE)", key)
		}
	}
	if len(keys) > 0 {
		log.Info("These settings have no effect: " + strings.Join(keys, ", "))
	}
	return nil
}
