package daemon

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/service/httpproxy"
	"github.com/brolga-io/brolga/internal/service/registry/clusterauth"
)

// RunProxy is `brolga http-proxy`: it runs a standalone HTTP proxy until a stop signal, and returns the exit code. signals may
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
			stop, _, err := startProxy(props, log)
			return stop, err
		})
	})
	cmd.Flags().Func("schema-registry", "comma-separated `URLs` of the schema registry (schema.registry.url)",
		func(v string) error { overrides["schema.registry.url"] = v; return nil })
	return native.Service(env, cmd)
}

// startProxy starts a standalone proxy and returns its URLs.
func startProxy(props config.Properties, log *slog.Logger) (stop func(), urls []string, err error) {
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
	cluster, err := takeProxyCluster(u, &o)
	if err != nil {
		return nil, nil, err
	}
	metricsAddress := u.take(metricsKey)
	if err := checkProxyRest(u, log); err != nil {
		return nil, nil, err
	}
	s := httpproxy.New(o)
	counts := &metrics.Service{}
	counts.HTTPProxy.Set(s.Counts)
	stopMetrics, err := serveServiceMetrics(metricsAddress, web.Options{TLS: o.TLS, Log: log}, o.Hosts, counts)
	if err != nil {
		s.Close()
		cluster.Close()
		return nil, nil, err
	}
	stop = func() {
		stopMetrics()
		s.Close()
		cluster.Close()
	}
	for _, listener := range listeners {
		address, err := s.Listen(listener)
		if err != nil {
			stop()
			return nil, nil, err
		}
		urls = append(urls, address)
		if o.Anonymous == nil && !listener.TLS && !listener.IsLoopback() {
			log.Warn("The HTTP proxy accepts passwords over unencrypted HTTP on a non-loopback address; use https in listeners")
		}
	}
	// Scripts wait for the first words, which Confluent's proxy prints.
	log.Info("Server started, listening for requests... The HTTP proxy is available at " + strings.Join(urls, ", "))
	return stop, urls, nil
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
	o.OffsetReset = strings.ToLower(u.take("consumer.auto.offset.reset"))
	if !slices.Contains([]string{"", "earliest", "latest", "none"}, o.OffsetReset) {
		return o, errors.New("Invalid value for configuration consumer.auto.offset.reset: expected earliest, latest or none")
	}
	isolation := cmp.Or(u.take("consumer.isolation.level"), "read_uncommitted")
	if o.ReadCommitted = isolation == "read_committed"; !o.ReadCommitted && isolation != "read_uncommitted" {
		return o, errors.New("Invalid value for configuration consumer.isolation.level: expected read_committed or read_uncommitted")
	}
	o.TLS, err = registryTLS(u, listeners, log)
	return o, err
}

// takePositive removes a key and returns its value, or 0 if it is not set.
func (u unread) takePositive(key string) (int64, error) {
	text := u.take(key)
	value, err := strconv.ParseInt(text, 10, 64)
	if text != "" && (err != nil || value < 1) {
		return 0, fmt.Errorf("Invalid value for configuration %s: expected a positive number", key)
	}
	return min(value, math.MaxInt32), nil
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
		if !listener.IsWildcard() && listener.Port != "0" {
			o.BaseURL = listener.String()
		}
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
		if o.TLS, err = connection.Host().LoadTLS(settings); err != nil {
			return o, fmt.Errorf("Invalid schema.registry.ssl settings: %w", err)
		}
	}
	return o, nil
}

// takeProxyCluster sets how callers connect to the brokers. The result does not connect until it is used.
func takeProxyCluster(u unread, o *httpproxy.Options) (*clusterauth.Cluster, error) {
	registry, err := takeProxyRegistry(u)
	if err != nil {
		return nil, err
	}
	security := u.takeSecurity("client.", "ssl")
	security["security.protocol"] = strings.ToUpper(u.take("client.security.protocol"))
	seeds, err := parseSeeds(u.take("bootstrap.servers", "client.bootstrap.servers"), security, "", "KAFKA_REST_")
	if err != nil {
		return nil, err
	}
	protocol, sasl := strings.CutPrefix(security["security.protocol"], "SASL_")
	security["security.protocol"] = protocol
	transport, err := connection.SecurityOptions(security, nil)
	if err != nil {
		return nil, fmt.Errorf("Invalid client settings: %w", err)
	}
	transport = append(transport, kgo.SeedBrokers(seeds...))
	cluster := clusterauth.New(clusterauth.Options{
		Own: transport, Users: transport, Mechanism: strings.ToUpper(u["client.sasl.mechanism"]), Now: time.Now,
		Log: slog.New(slog.DiscardHandler),
	})
	callers := remoteCallers{cluster, httpproxy.Caller{Client: transport, Registry: registry}, o.Log}
	if !sasl {
		o.Anonymous = callers.anonymous
		return cluster, nil
	}
	if slices.Contains(o.Origins, web.AnyOrigin) {
		return nil, fmt.Errorf("Invalid value for configuration access.control.allow.origin: %w", errAnyOrigin)
	}
	mechanism := strings.ToUpper(u.take("client.sasl.mechanism"))
	if !slices.Contains([]string{"", auth.Plain, auth.ScramSHA256, auth.ScramSHA512, auth.OAuthBearer}, mechanism) {
		return nil, errors.New("Invalid value for configuration client.sasl.mechanism: callers can use only PLAIN, SCRAM or OAUTHBEARER")
	}
	o.Password, o.Token = callers.withPassword, callers.withToken
	return cluster, nil
}

// remoteCallers connects the callers of a standalone proxy to its cluster.
type remoteCallers struct {
	cluster *clusterauth.Cluster
	base    httpproxy.Caller
	log     *slog.Logger
}

// anonymous rejects all requests if the cluster is secured, where a listener without SASL is often meant only for the brokers.
func (r remoteCallers) anonymous(ctx context.Context, _ netip.Addr) (httpproxy.Caller, error) {
	secured, err := r.cluster.IsSecured(ctx)
	if secured {
		err = httpproxy.Rejection("The HTTP proxy is locked because its cluster is secured. Connect it to a SASL listener, and set " +
			"client.security.protocol.")
	} else if err != nil {
		r.log.Warn("The HTTP proxy cannot reach the brokers", "err", err)
	}
	return r.base, err
}

func (r remoteCallers) withPassword(ctx context.Context, name, password string, _ netip.Addr) (_ httpproxy.Caller, err error) {
	caller := r.base
	caller.User = auth.User(name).String()
	caller.Registry.Login = url.UserPassword(name, password)
	caller.SASL, err = r.cluster.VerifyPassword(ctx, name, password)
	return caller, err
}

func (r remoteCallers) withToken(ctx context.Context, token string, _ netip.Addr) (_ httpproxy.Caller, err error) {
	caller := r.base
	caller.Registry.BearerToken = token
	caller.SASL = clusterauth.Bearer(token)
	caller.User, err = r.cluster.VerifyToken(ctx, token)
	// Apache Kafka does not say whose token it is, but it has verified the claims.
	if claims := weblogin.ClaimsOf(token); claims.Sub != nil {
		caller.User = cmp.Or(caller.User, fmt.Sprintf("Subject:%q of %q", claims.Sub, claims.Iss))
	}
	caller.User = cmp.Or(caller.User, fmt.Sprintf("Token:%x", sha256.Sum256([]byte(token))))
	return caller, err
}

// checkProxyRest rejects the remaining properties if they may be meant to restrict access or would change the records, and otherwise
// logs their names.
func checkProxyRest(u unread, log *slog.Logger) error {
	// These values describe what the proxy does anyway.
	for _, key := range []string{"api.v2.enable", "api.v3.enable", "consumer.enable.auto.commit"} {
		if strings.EqualFold(u[key], "true") {
			u.take(key)
		}
	}
	for _, key := range []string{"producer.interceptor.classes", "consumer.interceptor.classes"} {
		if strings.HasPrefix(u[key], "io.confluent.monitoring.") && !strings.Contains(u[key], ",") { // it does not change records
			log.Info("The setting " + key + " has no effect")
			u.take(key)
		}
	}
	return u.checkRest(log, `^api\.|rate\.limit|dos\.filter|serializer|partitioner|interceptor|subject\.name|`+
		`auto\.commit|transactional`, "To require a login, set client.security.protocol to SASL_SSL or SASL_PLAINTEXT")
}
