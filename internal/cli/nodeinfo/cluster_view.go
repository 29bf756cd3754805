package nodeinfo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// ConnectionArgs holds the options for connecting to a cluster. They have the same names as in Kafka's tools.
type ConnectionArgs struct {
	Servers, CommandConfig string
	// Props, if not nil, are used instead of the file CommandConfig.
	Props connection.Props
	// BrokerLost makes WatchOutage look for the cause even if the command has failed quickly.
	BrokerLost bool
}

// Given reports whether --bootstrap-server was specified.
func (a *ConnectionArgs) Given() bool { return a.Servers != "" }

// ClusterView is a connection to a running brolga or Kafka cluster together with its list of brokers, for use by
// brolga's own commands.
type ClusterView struct {
	*adminclient.Client
	Props   connection.Props
	Cluster *adminclient.Cluster // live brokers
	Fenced  []int32              // brokers that are registered but fenced
	Self    int32                // the broker at the bootstrap address, -1 if unknown

	// These are determined on first use.
	adminBroker    func() int32
	needsBootstrap func() bool
}

// ReadProps reads the file given with --command-config.
func (a *ConnectionArgs) ReadProps() (connection.Props, error) {
	if a.Props != nil {
		return maps.Clone(a.Props), nil
	}
	if a.CommandConfig == "" {
		return connection.Props{}, nil
	}

	props, err := connection.LoadProps(a.CommandConfig)
	if err != nil {
		return nil, fmt.Errorf("Failed to read %s: %w", a.CommandConfig, err)
	}
	return props, nil
}

// Open connects to the cluster. Its errors are suitable for printing to the user.
func (a *ConnectionArgs) Open(env *process.Env, opts ...kgo.Opt) (*ClusterView, error) {
	props, err := a.ReadProps()
	if err != nil {
		return nil, err
	}

	found, err := Reachable(a.Servers, props)
	if err != nil {
		return nil, err
	}

	props.OrDefault("default.api.timeout.ms", "10000")
	quiet := *env
	quiet.Stderr = io.Discard // suppress per-attempt warnings; the error below reports the failure
	client, err := adminclient.New(&quiet, props, strings.Join(found.Servers, ","), opts...)
	if err != nil {
		return nil, err
	}

	view := &ClusterView{Client: client, Props: props, Self: -1}
	view.adminBroker = sync.OnceValue(view.findAdminBroker)
	view.needsBootstrap = sync.OnceValue(view.advertisedAddressFails)

	if len(found.Servers) == 1 {
		view.Only = view.SeedBrokers()[0] // query only the bootstrap broker, because other brokers may be down
		defer func() { view.Only = nil }()
	}
	if view.Cluster, err = view.DescribeCluster(adminclient.ClusterQuery{}); err != nil {
		view.Close()
		return nil, fmt.Errorf("Connected to %s, but failed to describe the cluster: %w", a.Servers, err)
	}

	ctx, cancel := context.WithTimeout(context.Background(), probeStepTimeout)
	defer cancel()
	if id, ok := identifyBroker(ctx, view.SeedBrokers()[0], view.Cluster.IDs()); ok {
		view.Self = id
	}

	if all, err := view.DescribeCluster(adminclient.ClusterQuery{Fenced: true}); err == nil { // since Kafka 4.0
		for _, n := range all.Nodes {
			if n.Fenced {
				view.Fenced = append(view.Fenced, n.ID)
			}
		}
	}
	return view, nil
}

// Reached describes the bootstrap servers that have responded.
type Reached struct {
	// Servers are in the order in which they were given. A client must not use the others, because it would wait for a frozen one.
	Servers []string
	// Brokers is the number of live brokers in the first response, and Took is how long that took.
	Brokers int
	Took    time.Duration
	// Rejection describes a server that has rejected the connection, if any. It is also set with an error.
	Rejection *health.Failure
}

// stragglerWait is how long the other bootstrap servers may take after the first one has responded.
const stragglerWait = 250 * time.Millisecond

// Reachable returns an error unless a Kafka broker responds at one of the addresses.
func Reachable(servers string, props connection.Props) (found Reached, _ error) {
	security, err := connection.SecurityOptions(props, nil)
	if err != nil {
		return found, err
	}

	timeout, err := props.Millis("default.api.timeout.ms", 8*time.Second)
	if err != nil {
		return found, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	addresses := config.SplitList(servers)
	began := time.Now()
	results := make(chan *ProbeResult, len(addresses))
	for _, address := range addresses { // concurrently, so that a dead broker does not delay every command
		go func() { results <- tryBroker(ctx, address, security, timeout) }()
	}

	var reasons []string
	var stragglersDue <-chan time.Time // nil until the first broker has responded
	summary := "No broker is reachable"
	responded := map[string]bool{}
collect:
	for range addresses {
		select {
		case <-stragglersDue:
			break collect
		case probe := <-results:
			responded[probe.address] = responded[probe.address] || probe.SpeaksKafka
			if probe.SpeaksKafka && stragglersDue == nil {
				found.Brokers = len(probe.brokers)
				found.Took = time.Since(began)
				stragglersDue = time.After(stragglerWait)
			}
			if probe.rejected {
				summary = "Authentication failed"
			}
			if probe.rejected || (probe.failedByPeer && found.Rejection == nil) {
				found.Rejection = &health.Failure{Kind: health.FailedRejected, Address: probe.address, Detail: probe.Failure}
			}
			reasons = append(reasons, probe.address+" "+probe.Failure)
		}
	}

	found.Servers = slices.DeleteFunc(addresses, func(a string) bool { return !responded[a] })
	if len(found.Servers) > 0 {
		return found, nil
	}
	slices.Sort(reasons)
	return found, fmt.Errorf("%s: %s", summary, strings.Join(reasons, "; "))
}

// IsOwnHost reports whether a host name or address belongs to this machine.
func IsOwnHost(host string) bool {
	ips, _ := net.LookupHost(host) // an unknown host has no addresses
	return slices.ContainsFunc(ips, ownAddress)
}

// ChooseBroker returns wanted if that broker exists. If wanted is negative, it returns the broker at the bootstrap
// address or, if that is unknown, the one with the lowest ID. Choosing the former sets Only, so that later calls go to that address.
func (t *ClusterView) ChooseBroker(wanted int32) (int32, error) {
	ids := t.Cluster.IDs()
	if t.Self >= 0 && (wanted < 0 || wanted == t.Self) {
		t.Only = t.SeedBrokers()[0] // its advertised address may be unreachable
		return t.Self, nil
	}

	for _, id := range ids {
		if id == wanted {
			return id, nil
		}
	}

	if wanted >= 0 {
		return 0, fmt.Errorf("Broker %d not found. Available brokers: %s", wanted, adminclient.JoinIDs(ids, ", "))
	}
	if len(ids) == 0 {
		return 0, errors.New("The cluster has no live brokers")
	}
	return ids[0], nil
}

// LocalPort returns the port of a broker that runs on this host or in this container, or 0 for a remote broker. It also
// considers the bootstrap address, because the advertised address may be wrong.
func (t *ClusterView) LocalPort(broker int32) int {
	var addresses []string
	if broker == t.Self {
		addresses = strings.Split(t.Props["bootstrap.servers"], ",")[:1]
	}
	for _, n := range t.Cluster.Nodes {
		if n.ID == broker {
			addresses = append(addresses, net.JoinHostPort(n.Host, fmt.Sprint(n.Port)))
		}
	}

	for _, address := range addresses {
		host, _, _ := net.SplitHostPort(strings.TrimSpace(address))
		if IsOwnHost(host) {
			return PortOf(strings.TrimSpace(address))
		}
	}
	return 0
}

// LocalServerArgs returns the command-line arguments of a broker that runs on this host, or nil.
func (t *ClusterView) LocalServerArgs(broker int32) *LocalArgs {
	if port := t.LocalPort(broker); port > 0 {
		if p := ListenerProcess(port); p != nil {
			return serverArguments(p.PID)
		}
	}
	return nil
}

// identifyBroker determines which broker is at the other end of a connection. It relies on the fact that a broker can
// describe only its own configuration.
func identifyBroker(ctx context.Context, broker kmsg.Requestor, ids []int32) (int32, bool) {
	for _, id := range ids {
		resp, err := broker.Request(ctx, describeConfigsRequest(id, "node.id", "broker.id"))
		if err != nil {
			return 0, false
		}
		for _, r := range resp.(*kmsg.DescribeConfigsResponse).Resources {
			if r.ErrorCode == 0 && len(r.Configs) > 0 { // a hosted cluster may return an empty list for any broker
				return id, true
			}
		}
	}
	return 0, false
}

func describeConfigsRequest(broker int32, names ...string) *kmsg.DescribeConfigsRequest {
	req := kmsg.NewPtrDescribeConfigsRequest()
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeBroker, fmt.Sprint(broker)
	resource.ConfigNames = names
	req.IncludeSynonyms = true
	req.Resources = append(req.Resources, resource)
	return req
}

// BrokerConfigs returns the effective configuration of a running broker.
func (t *ClusterView) BrokerConfigs(broker int32, names ...string) ([]kmsg.DescribeConfigsResponseResourceConfig, error) {
	target := t.Only
	if target == nil || broker != t.Self {
		target = t.Broker(int(broker))
	}

	var resp *kmsg.DescribeConfigsResponse
	err := t.Retry("describeConfigs", func(ctx context.Context) (err error) {
		resp, err = describeConfigsRequest(broker, names...).RequestWith(ctx, connpool.Optional(target.Request))
		return err
	})
	if err != nil {
		return nil, err
	}

	r := resp.Resources[0]
	if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
		return nil, err
	}
	adminclient.SortConfigs(r.Configs)
	return r.Configs, nil
}
