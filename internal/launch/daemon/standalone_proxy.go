package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/cli/client"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/httpproxy"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/web"
)

// RunProxy is `brolga http-proxy`: it runs a standalone HTTP proxy until SIGTERM or SIGINT, and returns the exit code. signals may
// be nil, or contain a signal that arrived earlier.
func RunProxy(args []string, signals chan os.Signal, stdout, stderr io.Writer) int {
	env := process.EnvWithOutput(stdout, stderr)
	return native.Run(env, ProxyCommand(env, signals), args)
}

// ProxyCommand returns `brolga http-proxy`. signals is as for RunProxy.
func ProxyCommand(env *process.Env, signals chan os.Signal) *cobra.Command {
	cmd := &cobra.Command{
		Use: "http-proxy [http-proxy.properties]", Short: "Run an HTTP proxy for any Kafka cluster", SuggestFor: []string{"rest", "proxy"},
		Example: "brolga http-proxy -b localhost:9092 --schema-registry http://localhost:8081\nbrolga http-proxy http-proxy.properties",
		Long: "Runs a proxy that produces and consumes records over HTTP, for any Kafka cluster. The properties have the same names as " +
			"in Confluent's REST Proxy. It has no credentials of its own: on a secured cluster, it connects with those of each caller.",
	}
	overrides := addPropertyFlags(cmd, "bootstrap.servers", "client.", defaultProxyListener, func(props config.Properties) error {
		return serveStandalone(signals, env.Stdout, func(log *slog.Logger) (func(), error) {
			s, _, err := startProxy(props, log)
			return s.Close, err
		})
	})
	cmd.Flags().Func("schema-registry", "comma-separated `URLs` of the schema registry (schema.registry.url)",
		func(v string) error { overrides["schema.registry.url"] = v; return nil })
	return native.Service(env, cmd)
}

// startProxy starts a standalone proxy and returns its URLs.
func startProxy(props config.Properties, log *slog.Logger) (s *httpproxy.Server, urls []string, err error) {
	u := unread(maps.Clone(props))
	fallback := defaultProxyListener
	if port := u.take("port"); port != "" {
		fallback = "http://0.0.0.0:" + port
	}
	listeners, err := u.takeListeners(fallback, "HTTP proxy")
	if err != nil {
		return nil, nil, err
	}
	o, err := proxyOptions(u, listeners, log)
	if err != nil {
		return nil, nil, err
	}
	if err := checkProxyRest(u, log); err != nil {
		return nil, nil, err
	}
	s = httpproxy.New(o)
	for _, listener := range listeners {
		url, err := s.Listen(listener)
		if err != nil {
			s.Close()
			return nil, nil, err
		}
		urls = append(urls, url)
		if o.Anonymous == nil && !listener.TLS && !listener.IsLoopback() {
			log.Warn("The HTTP proxy accepts passwords over unencrypted HTTP on a non-loopback address; use https in listeners")
		}
	}
	// Scripts wait for the first words, which Confluent's proxy prints.
	log.Info("Server started, listening for requests... The HTTP proxy is available at " + strings.Join(urls, ", "))
	return s, urls, nil
}

// proxyOptions takes the properties that it knows from u.
func proxyOptions(u unread, listeners []web.Address, log *slog.Logger) (o httpproxy.Options, err error) {
	o.Log = log
	if err := rejectSharedCredentials(u); err != nil {
		return o, err
	}
	if o.Origins, err = web.ParseOrigins(config.SplitList(u.take("access.control.allow.origin"))); err != nil {
		return o, fmt.Errorf("Invalid value for configuration access.control.allow.origin: %w", err)
	}
	if err := takeProxyAddress(u, listeners[0], &o); err != nil {
		return o, err
	}
	pollMs, pollErr := u.takePositive("consumer.request.timeout.ms")
	idleMs, idleErr := u.takePositive("consumer.instance.timeout.ms")
	o.PollTimeout = time.Duration(pollMs) * time.Millisecond
	o.InstanceTimeout = time.Duration(idleMs) * time.Millisecond
	o.PollBytes, err = u.takePositive("consumer.request.max.bytes")
	if err := cmp.Or(pollErr, idleErr, err); err != nil {
		return o, err
	}
	if o.TLS, err = registryTLS(u, listeners, log); err != nil {
		return o, err
	}
	registry, err := takeProxyRegistry(u)
	if err != nil {
		return o, err
	}
	return o, takeProxyCluster(u, registry, &o)
}

// takePositive removes a key and returns its value, or 0 if it is not set.
func (u unread) takePositive(key string) (int64, error) {
	text := u.take(key)
	value, err := strconv.ParseInt(text, 10, 32)
	if text != "" && (err != nil || value < 1) {
		return 0, fmt.Errorf("Invalid value for configuration %s: expected a positive number", key)
	}
	return value, nil
}

// rejectSharedCredentials fails if the proxy has an identity of its own, which it would lend to every caller.
func rejectSharedCredentials(u unread) error {
	shared := regexp.MustCompile(`^(client|producer|consumer|admin|schema\.registry)\..*(jaas|keystore|ssl\.key\.|user\.info|token|secret)` +
		`|^(sasl\.jaas|basic\.auth\.user|bearer\.auth)`)
	for _, key := range slices.Sorted(maps.Keys(u)) {
		if shared.MatchString(key) && u[key] != "" {
			return fmt.Errorf("Remove the setting %s: the HTTP proxy has no credentials of its own, because every caller could use them. "+
				"It connects with the password or token of each caller; set client.security.protocol to SASL_SSL or SASL_PLAINTEXT", key)
		}
	}
	return nil
}

// takeProxyAddress sets the names under which the proxy is known.
func takeProxyAddress(u unread, listener web.Address, o *httpproxy.Options) error {
	o.Hosts = config.SplitList(u.take("allowed.hosts"))
	if host := u.take("host.name"); host != "" {
		o.Hosts = append(o.Hosts, host)
		listener.Host = host
		o.BaseURL = listener.String()
	}
	for i, text := range config.SplitList(u.take("advertised.listeners")) {
		advertised, ok := web.ParseURL(text)
		if !ok || advertised.User != nil {
			return errors.New("Invalid value for configuration advertised.listeners: expected http[s]://host[:port][/path]")
		}
		o.Hosts = append(o.Hosts, advertised.Hostname())
		if i == 0 {
			o.BaseURL = strings.TrimRight(advertised.String(), "/")
		}
	}
	if ip := net.ParseIP(listener.Host); ip.IsUnspecified() && o.BaseURL == listener.String() {
		o.BaseURL = ""
	}
	return nil
}

// takeProxyRegistry returns the settings of the schema registry, without credentials.
func takeProxyRegistry(u unread) (o schemaclient.Options, err error) {
	o.URLs = config.SplitList(u.take("schema.registry.url"))
	for i, text := range o.URLs {
		if !strings.Contains(text, "://") {
			o.URLs[i] = "http://" + text
		}
		if parsed, ok := web.ParseURL(o.URLs[i]); !ok || parsed.User != nil {
			return o, errors.New("Invalid value for configuration schema.registry.url: expected http[s]://host:port, without credentials")
		}
	}
	if settings := u.takeSecurity("schema.registry.", "ssl"); len(settings) > 0 {
		if o.TLS, err = auth.LoadTLS(func(key string) (string, bool) { v, ok := settings[key]; return v, ok }, os.ReadFile); err != nil {
			return o, fmt.Errorf("Invalid schema.registry.ssl settings: %w", err)
		}
	}
	return o, nil
}

// takeProxyCluster sets how callers connect to the brokers.
func takeProxyCluster(u unread, registry schemaclient.Options, o *httpproxy.Options) error {
	security := u.takeSecurity("client.", "ssl")
	security["security.protocol"] = strings.ToUpper(u.take("client.security.protocol"))
	seeds, err := parseSeeds(u.take("bootstrap.servers", "client.bootstrap.servers"), security, "", "KAFKA_REST_")
	if err != nil {
		return err
	}
	protocol, sasl := strings.CutPrefix(security["security.protocol"], "SASL_")
	security["security.protocol"] = protocol
	transport, err := client.SecurityOptions(security, nil)
	if err != nil {
		return fmt.Errorf("Invalid client settings: %w", err)
	}
	transport = append(transport, kgo.SeedBrokers(seeds...))
	if !sasl {
		o.Anonymous = func(netip.Addr) httpproxy.Caller { return httpproxy.Caller{Client: transport, Registry: registry} }
	}
	return nil
}

// checkProxyRest rejects the remaining properties if they may be meant to restrict access or would change the records, and otherwise
// logs their names.
func checkProxyRest(u unread, log *slog.Logger) error {
	if strings.EqualFold(u["authentication.method"], "NONE") {
		u.take("authentication.method")
	}
	return u.checkRest(log, `^api\.|rate\.limit|dos\.filter|serializer|partitioner|interceptor|subject\.name|isolation|offset\.reset|`+
		`auto\.commit|transactional`, "To require a login, set client.security.protocol to SASL_SSL or SASL_PLAINTEXT")
}
