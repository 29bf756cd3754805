package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/exposure"
)

// Reachable returns nil if a broker responds and accepts the credentials, and otherwise an error that says what to do.
func (c *Call) Reachable() error {
	// The result is already known if a broker has responded before, or if no cluster could be selected.
	if c.reached.Servers != nil || c.unresolved != nil {
		return c.unresolved
	}

	var err error
	c.reached, err = nodeinfo.Reachable(c.Target.Servers, c.Target.Props)
	if c.reached.Brokers > 1 { // otherwise there is no other broker to turn to
		guard := &unresponsive{timeout: firstResponseTimeout(c.Timeout, c.reached.Took)}
		c.wrapDial = guard.wrap
	}
	return c.withOrigin(err)
}

// withOrigin adds the origin of the address to a connection error, if the command line does not show it.
func (c *Call) withOrigin(err error) error {
	switch {
	case err == nil:
		return nil
	case c.Defaulted && strings.Contains(err.Error(), nodeinfo.NotListening):
		return fmt.Errorf("%w\nThis is the default address. Select a cluster with --bootstrap-server or --profile, "+
			"or start one with brolga server.", err)
	case c.Defaulted:
		return fmt.Errorf("%w\nThis is the default address. Select another cluster with --bootstrap-server or --profile.", err)
	case c.profile != "":
		return fmt.Errorf("%w\nThe connection settings are those of profile %s.", err, c.profile)
	}
	return err
}

// KafkaOptions checks that the cluster is reachable, and returns the options for a client that can also call package adminapi.
func (c *Call) KafkaOptions() ([]kgo.Opt, error) {
	if err := c.Reachable(); err != nil {
		return nil, err
	}

	security, err := connection.SecurityOptions(c.Target.Props, c.wrapDial)
	return c.optionsWith(security), err
}

func (c *Call) optionsWith(security []kgo.Opt) []kgo.Opt {
	return slices.Concat(security, adminapi.ClientOptions(), []kgo.Opt{
		kgo.SeedBrokers(c.reached.Servers...),
		kgo.ClientID(cmp.Or(c.Target.Props["client.id"], "brolga-cli")),
		kgo.RetryTimeout(c.Timeout),
		kgo.AlwaysRetryEOF(), // the security settings work, so an EOF means a stopped broker behind a proxy or a mapped port
		kgo.DisableClientMetrics(),
	})
}

// Kafka returns a new client, which is closed when the command ends.
func (c *Call) Kafka(opts ...kgo.Opt) (*kgo.Client, error) {
	base, err := c.KafkaOptions()
	if err != nil {
		return nil, err
	}

	kafka, err := kgo.NewClient(append(base, opts...)...)
	if err != nil {
		return nil, err
	}
	c.closers = append(c.closers, kafka.CloseAllowingRebalance)
	return kafka, nil
}

// Admin is Kafka for an admin client.
func (c *Call) Admin() (*kadm.Client, error) {
	kafka, err := c.Kafka()
	if err != nil {
		return nil, err
	}
	return kadm.NewClient(kafka), nil
}

// Open is Kafka for a connection that knows the cluster's brokers.
func (c *Call) Open(opts ...kgo.Opt) (*nodeinfo.ClusterView, error) {
	view, err := c.Target.Open(c.Env, append(adminapi.ClientOptions(), opts...)...)
	if err != nil {
		return nil, c.withOrigin(err)
	}
	c.closers = append(c.closers, view.Close)
	return view, nil
}

// ErrNoRegistry means that no schema registry was given, and none was found.
var ErrNoRegistry = errors.New("no schema registry was found")

// ErrRegistryUnusable accompanies ErrNoRegistry if the cluster may have a built-in registry, but it cannot be used from here.
var ErrRegistryUnusable = errors.New("cannot use the cluster's registry")

// Registry returns a client for the schema registry that was given, or else for the cluster's built-in one. Only if no cluster
// was selected either does it try the default address.
func (c *Call) Registry() (*schemaclient.Client, error) {
	given := c.registryProps[registryKey]
	if given != "" && (!c.verifyRegistry || c.Defaulted) {
		return c.registryAt(given)
	}

	hasDefault := func() bool {
		address := strings.TrimPrefix(connection.DefaultRegistry, "http://")
		return c.Defaulted && nodeinfo.Reach(context.Background(), address).Connected
	}
	var err error
	if c.registryFinder == nil {
		c.registryFinder, err = c.Kafka()
	}
	kafka := c.registryFinder
	if err != nil {
		if hasDefault() { // there is no cluster that it could be confused with
			c.registryProps[registryKey] = connection.DefaultRegistry
			return c.registryAt(connection.DefaultRegistry)
		}
		return nil, err
	}

	ctx, cancel := c.RequestContext()
	defer cancel()
	cluster, err := kadm.NewClient(kafka).BrokerMetadata(ctx)
	if err != nil {
		return nil, err
	}

	if given != "" {
		// The registry and the brokers come from different sources, so they must be checked to belong together.
		registry, err := c.registryOf(ctx, cluster.Cluster, given)
		if err != nil {
			return nil, fmt.Errorf("cannot use the schema registry at %s with %s: %w; check SCHEMA_REGISTRY_URL and the properties file, "+
				"or name the registry with --registry", redactURLs(given), c.clusterName(), err)
		}
		return registry, nil
	}

	registry, err := c.builtInRegistry(ctx, kafka, cluster)
	if err != nil && hasDefault() {
		if registry, err := c.registryOf(ctx, cluster.Cluster, connection.DefaultRegistry); err == nil {
			return registry, nil
		}
	}
	return registry, err
}

// HasRegistry reports whether a registry was named, or has already been found.
func (c *Call) HasRegistry() bool { return c.registryProps[registryKey] != "" }

// RegistryName describes the registry that Registry has returned, for ConfirmAt.
func (c *Call) RegistryName() string {
	return "the schema registry at " + redactURLs(c.registryProps[registryKey])
}

func (c *Call) registryAt(address string) (*schemaclient.Client, error) {
	props := connection.Props(maps.Clone(c.registryProps))
	props[registryKey] = address
	urls, err := connection.RegistryURLs(props)
	if err != nil {
		return nil, err
	}

	// The built-in registry accepts the cluster's credentials.
	ownCredentials := props["basic.auth.user.info"]+props[registryLoginKey] != ""
	if props["sasl.jaas.config"] != "" && !ownCredentials && !slices.ContainsFunc(urls, mustNotInheritLogin) {
		props.OrDefault("basic.auth.credentials.source", "SASL_INHERIT")
	}
	return connection.NewRegistryWithTimeout(props, c.Env.Now, c.TimeoutOr(connection.RegistryTimeout))
}

// mustNotInheritLogin reports whether credentials for u would cross the network unencrypted, or u has its own.
func mustNotInheritLogin(u *url.URL) bool {
	return u.User != nil || (u.Scheme != "https" && !exposure.Loopback(net.JoinHostPort(u.Hostname(), "0")))
}

// builtInRegistry asks the brokers for the address of a registry.
func (c *Call) builtInRegistry(ctx context.Context, kafka *kgo.Client, cluster kadm.Metadata) (*schemaclient.Client, error) {
	failure := errors.New("no running broker has a built-in registry")
	for _, broker := range cluster.Brokers {
		address, err := registryAddress(ctx, kafka, broker)
		if err != nil {
			failure = fmt.Errorf("%w: %w", ErrRegistryUnusable, err)
		}
		if address == "" {
			continue
		}

		registry, err := c.registryOf(ctx, cluster.Cluster, address)
		if err == nil {
			return registry, nil
		}
		failure = fmt.Errorf("%w at %s: %w", ErrRegistryUnusable, address, err)
	}
	return nil, fmt.Errorf("%w: %w; name one with --registry", ErrNoRegistry, failure)
}

// registryAddress returns the URL of a broker's registry, or "".
func registryAddress(ctx context.Context, kafka *kgo.Client, broker kadm.BrokerDetail) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, process.SlowResponse) // leaves time for the next broker
	defer cancel()
	operation := adminapi.SchemaAddressOperation
	found, err := adminapi.Call[adminapi.SchemaAddress](ctx, kafka.Broker(int(broker.NodeID)), operation, adminapi.SchemaTopic{})
	switch {
	case adminapi.IsUnsupported(err): // Apache Kafka has no built-in registry
		return "", nil
	case err != nil:
		return "", fmt.Errorf("failed to ask broker %d for its address: %w", broker.NodeID, err)
	case found.Listener == "" || found.Listener == web.Off:
		return "", nil
	}
	return listenerURL(found.Listener, broker)
}

// listenerURL returns the URL at which this host can reach a listener of a broker.
func listenerURL(listener string, broker kadm.BrokerDetail) (string, error) {
	address, err := web.ParseAddressWithPath(listener)
	switch {
	case err != nil:
		return "", err
	case address.IsWildcard():
		address.Host = broker.Host
	case address.IsLoopback() && !nodeinfo.IsOwnHost(broker.Host):
		return "", fmt.Errorf("it only accepts connections from the host of broker %d", broker.NodeID)
	}
	return address.String(), nil
}

// registryOf returns a client for a registry, unless that says that it serves another cluster. A mapped port or a leftover variable
// can lead to one in which the same IDs stand for other schemas. Credentials are sent only if the registry demands them.
func (c *Call) registryOf(ctx context.Context, clusterID, address string) (*schemaclient.Client, error) {
	withoutLogin := maps.Clone(c.registryProps)
	maps.DeleteFunc(withoutLogin, func(key, _ string) bool { return !strings.Contains(key, "ssl.") })
	withoutLogin[registryKey] = address
	anonymous, anonymousErr := connection.NewRegistry(withoutLogin, c.Env.Now)
	registry, err := c.registryAt(address)
	if err = cmp.Or(err, anonymousErr); err != nil {
		return nil, err
	}

	var id struct {
		Scope struct{ Clusters map[string]string }
	}
	const path = "/v1/metadata/id"
	err = anonymous.Do(ctx, http.MethodGet, path, nil, &id)
	if hasStatus(err, http.StatusUnauthorized, http.StatusForbidden) {
		err = registry.Do(ctx, http.MethodGet, path, nil, &id)
	}
	switch {
	case err != nil && !hasStatus(err, http.StatusNotFound): // not every registry has the route
		return nil, connection.ExplainRegistryError(err)
	case cmp.Or(id.Scope.Clusters["kafka-cluster"], clusterID) != clusterID: // a registry that names no cluster is accepted
		return nil, errors.New("that address belongs to another cluster")
	}

	c.registryProps[registryKey] = address
	return registry, nil
}

func hasStatus(err error, statuses ...int) bool {
	e, ok := errors.AsType[*sr.ResponseError](err)
	return ok && slices.Contains(statuses, e.StatusCode)
}

// TimeoutOr returns Timeout if the user has set it, and otherwise usual, for requests that differ from the default.
func (c *Call) TimeoutOr(usual time.Duration) time.Duration {
	if c.Target.Props[timeoutKey] != "" {
		return c.Timeout
	}
	return usual
}
