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

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/cli/client"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/web"
)

// Reachable returns nil if a broker responds and accepts the credentials, and otherwise an error that says what to do.
func (c *Call) Reachable() error {
	if c.reached || c.unresolved != nil {
		return c.unresolved
	}
	err := inspect.Reachable(c.Target.Servers, c.Target.Props)
	c.reached = err == nil
	return c.withOrigin(err)
}

// withOrigin adds the origin of the address to a connection error, if the command line does not show it.
func (c *Call) withOrigin(err error) error {
	switch {
	case err == nil:
		return nil
	case c.Defaulted:
		return fmt.Errorf("%w\nThis is the default address. Select a cluster with --bootstrap-server or --profile, or start one "+
			"with brolga server.", err)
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
	security, err := client.SecurityOptions(c.Target.Props, nil)
	return slices.Concat(security, adminapi.ClientOptions(), []kgo.Opt{
		kgo.SeedBrokers(config.SplitList(c.Target.Servers)...),
		kgo.ClientID(cmp.Or(c.Target.Props["client.id"], "brolga-cli")),
		kgo.RetryTimeout(c.Timeout),
		kgo.DisableClientMetrics(),
	}), err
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
func (c *Call) Open(opts ...kgo.Opt) (*inspect.ClusterView, error) {
	view, err := c.Target.Open(c.Env, append(adminapi.ClientOptions(), opts...)...)
	if err != nil {
		return nil, c.withOrigin(err)
	}
	c.closers = append(c.closers, view.Close)
	return view, nil
}

// ErrNoRegistry means that no schema registry was given, and none was found.
var ErrNoRegistry = errors.New("no schema registry was found")

// ErrRegistryUnusable accompanies ErrNoRegistry if the cluster has a built-in registry, but it cannot be used from here.
var ErrRegistryUnusable = errors.New("cannot use the cluster's registry")

// Registry returns a client for the schema registry that was given, or else for the cluster's built-in one. Only if no cluster
// was selected either does it try the default address.
func (c *Call) Registry() (*schemaclient.Client, error) {
	if given := c.registryProps[registryKey]; given != "" {
		return c.registryAt(given)
	}
	registry, err := c.builtInRegistry()
	if err == nil || !c.Defaulted || errors.Is(err, ErrRegistryUnusable) {
		return registry, err
	}
	if !inspect.Probe(context.Background(), strings.TrimPrefix(client.DefaultRegistry, "http://"), nil).Connected {
		return nil, fmt.Errorf("%w: nothing is listening at %s; name one with --registry", ErrNoRegistry, client.DefaultRegistry)
	}
	c.registryProps[registryKey] = client.DefaultRegistry
	return c.registryAt(client.DefaultRegistry)
}

// RegistryName describes the registry that Registry has returned, for ConfirmAt.
func (c *Call) RegistryName() string {
	return "the schema registry at " + redactURLs(c.registryProps[registryKey])
}

func (c *Call) registryAt(address string) (*schemaclient.Client, error) {
	props := client.Props(maps.Clone(c.registryProps))
	props[registryKey] = address
	urls, err := client.RegistryURLs(props)
	if err != nil {
		return nil, err
	}
	// The built-in registry accepts the cluster's credentials.
	ownCredentials := props["basic.auth.user.info"]+props[registryLoginKey] != ""
	if props["sasl.jaas.config"] != "" && !ownCredentials && !slices.ContainsFunc(urls, exposesPassword) {
		props.OrDefault("basic.auth.credentials.source", "SASL_INHERIT")
	}
	return client.NewRegistryWithTimeout(props, c.Env.Now, c.TimeoutOr(client.RegistryTimeout))
}

// exposesPassword reports whether credentials for u would cross the network unencrypted, or u has its own.
func exposesPassword(u *url.URL) bool {
	return u.User != nil || u.Scheme != "https" && !inspect.Loopback(net.JoinHostPort(u.Hostname(), "0"))
}

// builtInRegistry finds a registry in the configuration of the brokers.
func (c *Call) builtInRegistry() (*schemaclient.Client, error) {
	admin, err := c.Admin()
	if err != nil {
		return nil, err
	}
	ctx, cancel := c.RequestContext()
	defer cancel()
	cluster, err := admin.BrokerMetadata(ctx)
	if err != nil {
		return nil, err
	}
	failure := errors.New("the cluster has no built-in registry")
	for _, broker := range cluster.Brokers {
		address, err := registryAddress(ctx, admin, broker)
		if address == "" {
			if err != nil && !errors.Is(failure, ErrRegistryUnusable) {
				failure = err
			}
			continue
		}
		registry, err := c.registryAt(address)
		if err != nil {
			return nil, err
		}
		if err := checkOwner(ctx, registry, cluster.Cluster); err != nil {
			failure = fmt.Errorf("%w at %s: %w", ErrRegistryUnusable, address, err)
			continue
		}
		c.registryProps[registryKey] = address
		return registry, nil
	}
	return nil, fmt.Errorf("%w: %w; name one with --registry", ErrNoRegistry, failure)
}

// registryAddress returns the URL of a broker's registry, or "".
func registryAddress(ctx context.Context, admin *kadm.Client, broker kadm.BrokerDetail) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, process.SlowResponse) // leaves time for the next broker
	defer cancel()
	described, err := admin.DescribeBrokerConfigs(ctx, broker.NodeID)
	listener := ""
	for _, resource := range described {
		err = cmp.Or(err, resource.Err)
		for _, entry := range resource.Configs {
			if entry.Key == "schema.registry.listener" {
				listener = entry.MaybeValue()
			}
		}
	}
	switch {
	case err != nil:
		return "", fmt.Errorf("failed to read the configuration of broker %d: %w", broker.NodeID, err)
	case listener == "" || listener == web.Off:
		return "", nil
	}
	address, err := web.ParseAddressWithPath(listener)
	switch {
	case err != nil:
		return "", err
	case address.IsWildcard():
		address.Host = broker.Host
	case address.IsLoopback() && !inspect.IsOwnHost(broker.Host):
		return "", fmt.Errorf("%w: it only accepts connections from the host of broker %d", ErrRegistryUnusable, broker.NodeID)
	}
	return address.String(), nil
}

// checkOwner verifies that a registry serves the cluster. If a container's ports are mapped, the configured port may lead to
// another registry, in which the same IDs stand for other schemas.
func checkOwner(ctx context.Context, registry *schemaclient.Client, clusterID string) error {
	var id struct {
		Scope struct{ Clusters map[string]string }
	}
	if err := registry.Do(ctx, http.MethodGet, "/v1/metadata/id", nil, &id); err != nil {
		return client.ExplainRegistryError(err)
	}
	if id.Scope.Clusters["kafka-cluster"] != clusterID {
		return errors.New("that address belongs to another cluster")
	}
	return nil
}

// TimeoutOr returns Timeout if the user has set it, and otherwise usual, for requests that differ from the default.
func (c *Call) TimeoutOr(usual time.Duration) time.Duration {
	if c.Target.Props[timeoutKey] != "" {
		return c.Timeout
	}
	return usual
}
