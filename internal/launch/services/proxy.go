package services

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
)

const (
	originsKey     = "http.proxy.allowed.origins"
	mechanismKey   = "client.sasl.mechanism"
	registryURLKey = "schema.registry.url"
	// registryPrefix starts the settings for a service's connections to a schema registry.
	registryPrefix = "schema.registry."
)

func proxyCommand() *cobra.Command {
	return &cobra.Command{
		Use: "http-proxy [http-proxy.properties]", Short: "Run an HTTP proxy for any Kafka cluster", SuggestFor: []string{"rest", "proxy"},
		Example: "brolga http-proxy -b localhost:9092 --schema-registry http://localhost:8081\nbrolga http-proxy http-proxy.properties",
		Long: "Runs a proxy that produces and consumes records over HTTP, for any Kafka cluster. It also accepts the property names of " +
			"Confluent's REST Proxy. It has no credentials of its own: on a secured cluster, it connects with those of each caller.",
	}
}

// Proxy declares the HTTP proxy.
func Proxy() *host.Service {
	return &host.Service{
		Name: "HTTP proxy", Start: startProxy, Check: checkProxy, Defs: proxyDefs,
		ListenerKey: ProxyKey, DefaultListener: "http://localhost:8082",
		ServersVariable: "KAFKA_REST_BOOTSTRAP_SERVERS", ReadyText: confluentReadyText,
		Flags: []host.Flag{flag("schema-registry", registryURLKey, "comma-separated `URLs` of the schema registry")},
		Unknown: host.UnknownSettings{
			Reject: `^api\.|rate\.limit|dos\.filter|serializer|partitioner|interceptor|subject\.name|auto\.commit|transactional`,
			// The proxy has both APIs and commits automatically. Certificates do not identify its callers, and Confluent's monitoring
			// interceptors do not change records.
			Ignore: confluentHarmless + `|^(api\.v[23]\.enable|consumer\.enable\.auto\.commit)=true$|^ssl\.principal\.mapping\.rules=|` +
				`^(producer|consumer)\.interceptor\.classes=io\.confluent\.monitoring\.[^,]*$`,
			LoginAdvice: "To require a login, set client.security.protocol to SASL_SSL or SASL_PLAINTEXT",
		},
	}
}

func proxyDefs() []config.Def {
	return append([]config.Def{
		{Name: mechanismKey, Type: config.String, Doc: "SASL mechanism that is tried first for the passwords of callers."},
		{Name: "port", Type: config.String, Doc: "Port to listen on, on all interfaces, unless listeners is set."},
		{Name: "host.name", Type: config.String, Doc: "Public host name, for the base_uri of consumer instances; by default, the request's."},
		{Name: "advertised.listeners", Type: config.List, Doc: "Public URLs of the proxy. The first is the base_uri of consumer instances."},
		{Name: originsKey, Type: config.List, Synonyms: []string{"access.control.allow.origin"},
			Doc: "Origins of the web pages that may use the proxy, with any method and header. Without logins, * allows all."},
		{Name: registryURLKey, Type: config.List, Doc: "URLs of the schema registry, which receives each caller's credentials."},
		{Name: "consumer.request.timeout.ms", Type: config.Long, Default: "1000", Rule: positive,
			Doc: "Time in milliseconds for which a request to a consumer instance waits for records."},
		{Name: "consumer.request.max.bytes", Type: config.Long, Default: "4194304", Rule: positive,
			Doc: "Limit for the keys and values in the response of a consumer instance. Values above the default have no effect."},
		{Name: "consumer.instance.timeout.ms", Type: config.Long, Default: "300000", Rule: positive,
			Doc: "Time in milliseconds for which an unused consumer instance is kept."},
		{Name: "consumer.auto.offset.reset", Type: config.String, Default: "latest",
			Rule: config.Rule{Kind: config.OneOfFold, Values: []string{"earliest", "latest", "none"}},
			Doc:  "Default auto.offset.reset of consumer instances."},
		{Name: "consumer.isolation.level", Type: config.String, Default: "read_uncommitted",
			Rule: config.Rule{Kind: config.OneOf, Values: []string{"read_committed", "read_uncommitted"}},
			Doc:  "Isolation level of consumer instances."},
	}, registryTLSDefs()...)
}

// registryTLSDefs returns the TLS settings of a service that uses a schema registry.
func registryTLSDefs() []config.Def {
	return host.Family(registryPrefix, "ssl.", "TLS settings for the schema registry, as for a Kafka client.")
}

func checkProxy(h *host.Host, listeners *security.Listeners) error {
	_, err := proxyOrigins(h.Settings, listeners.ProxyAccess().Mode != config.ConsoleAnonymous)
	return err
}

// proxyOrigins returns httpproxy.Options.Origins.
func proxyOrigins(settings host.Settings, hasLogins bool) ([]string, error) {
	origins, err := web.ParseOrigins(settings.List(originsKey))
	if hasLogins && slices.Contains(origins, web.AnyOrigin) {
		err = errors.New("with logins, * would let every web site use the password that a browser has stored; list the origins")
	}
	if err != nil {
		return nil, settings.Invalid(originsKey, err)
	}
	return origins, nil
}

func startProxy(h *host.Host) error {
	settings := h.Settings
	millis := func(name string) time.Duration {
		return time.Duration(min(settings.Long(name), math.MaxInt32)) * time.Millisecond
	}
	opts := httpproxy.Options{
		PollTimeout:     millis("consumer.request.timeout.ms"),
		PollBytes:       settings.Long("consumer.request.max.bytes"),
		InstanceTimeout: millis("consumer.instance.timeout.ms"),
		OffsetReset:     strings.ToLower(settings.String("consumer.auto.offset.reset")),
		ReadCommitted:   settings.String("consumer.isolation.level") == "read_committed",
		TLS:             h.TLS,
		Now:             time.Now,
		Log:             h.Log,
		Audit:           h.Audit,
	}
	if err := setProxyAddress(h, &opts); err != nil {
		return err
	}

	admit := admitRemoteCallers
	if h.Broker != nil {
		admit = admitBuiltInCallers
		opts.MaxConns = h.Broker.MaxProxyConns()
	}
	audience, err := admit(h, &opts)
	if err != nil {
		return err
	}
	if opts.Origins, err = proxyOrigins(settings, opts.Anonymous == nil); err != nil {
		return err
	}

	server := httpproxy.New(opts)
	h.Defer(server.Close)
	h.Metrics.HTTPProxy.Set(server.Counts)
	return h.Listen(audience, server.Listen)
}

// setProxyAddress applies the settings with which Confluent's proxy is told its own address.
func setProxyAddress(h *host.Host, opts *httpproxy.Options) error {
	if port := h.Settings.String("port"); port != "" && !h.Settings.IsGiven(host.ListenersKey) {
		h.Listeners[0] = web.Address{Host: "0.0.0.0", Port: port}
	}

	if name := h.Settings.String("host.name"); name != "" {
		h.Hosts = append(h.Hosts, name)
		public := h.Listeners[0]
		public.Host = name
		if !public.IsWildcard() && public.Port != "0" {
			opts.BaseURL = public.String()
		}
	}

	for i, text := range h.Settings.List("advertised.listeners") {
		advertised, ok := web.ParseURL(text)
		if !ok || advertised.User != nil {
			return h.Settings.Invalid("advertised.listeners", "expected http[s]://host[:port][/path]")
		}
		h.Hosts = append(h.Hosts, advertised.Hostname())
		if i == 0 {
			opts.BaseURL = strings.TrimRight(advertised.String(), "/")
		}
	}

	opts.Hosts = h.Hosts
	return nil
}

// remoteRegistry returns how a standalone proxy or table writer reaches its schema registry, without credentials.
func remoteRegistry(settings host.Settings) (opts schemaclient.Options, err error) {
	for _, text := range settings.List(registryURLKey) {
		if !strings.Contains(text, "://") {
			text = "http://" + text
		}
		if parsed, ok := web.ParseURL(text); !ok || parsed.User != nil {
			return opts, settings.Invalid(registryURLKey, "expected http[s]://host:port, without credentials")
		}
		opts.URLs = append(opts.URLs, text)
	}

	if tls := settings.Prefixed(registryPrefix, "ssl."); len(tls) > 0 {
		if opts.TLS, err = connection.Host().LoadTLS(tls); err != nil {
			return opts, fmt.Errorf("Invalid schema.registry.ssl.* settings: %w", err)
		}
	}
	return opts, nil
}
