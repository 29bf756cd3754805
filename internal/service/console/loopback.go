package console

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// People enter the address that works on their own machine, such as localhost:9092. To a console in a container, that is the
// container itself.

const loopbackHint = "If the console runs in a container, localhost is that container. " +
	"Use the broker's name and port on the container network, such as kafka1:19092."

// loopbackPort returns the port of an address on the loopback interface, or "".
func loopbackPort(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback() {
		return port
	}
	return ""
}

func allLoopback(addresses []string) bool {
	return !slices.ContainsFunc(addresses, func(a string) bool { return loopbackPort(a) == "" })
}

// resolveLoopback replaces unreachable loopback addresses by those of the listed cluster that advertises them, and returns a
// sentence that says so. The new entry gets none of that cluster's credentials.
func (c *call) resolveLoopback(in *view.NewCluster) (note string) {
	if !allLoopback(in.BootstrapServers) || len(in.Properties) > 0 { // credentials must go only where the user sent them
		return ""
	}

	ctx, cancel := context.WithTimeout(c, 3*time.Second)
	defer cancel()
	for _, address := range in.BootstrapServers {
		if conn, err := new(net.Dialer).DialContext(ctx, "tcp", address); err == nil {
			conn.Close()
			return ""
		}
	}

	entered := in.BootstrapServers[0]
	for _, cluster := range c.visibleClusters() {
		if status, _ := cluster.Status(); status != sampler.StatusOffline && cluster.advertisesLoopback(ctx, loopbackPort(entered)) {
			in.BootstrapServers, in.ReadOnly = cluster.Bootstrap, in.ReadOnly || cluster.ReadOnly
			return fmt.Sprintf(" %s belongs to cluster %s, which the console reaches at %s.",
				entered, cluster.Name, strings.Join(cluster.Bootstrap, ","))
		}
	}
	return ""
}

// advertisesLoopback reports whether a broker advertises the port on the loopback interface.
func (k *cluster) advertisesLoopback(ctx context.Context, port string) bool {
	meta, err := k.Metadata(ctx)
	if err != nil {
		return false
	}

	for _, b := range meta.Brokers {
		if !b.Online {
			continue
		}

		id := text(b.ID)
		configs, _ := k.DescribeConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id}, []string{"advertised.listeners"}) // best effort
		for _, entry := range configs[id] {
			if entry.Value == nil {
				continue
			}
			for _, listener := range config.SplitList(*entry.Value) {
				if _, address, _ := strings.Cut(listener, "://"); loopbackPort(address) == port {
					return true
				}
			}
		}
	}
	return false
}

// explainLoopback adds a hint to the failure to connect to loopback addresses.
func explainLoopback(addresses []string, err error) error {
	if err == nil || !allLoopback(addresses) {
		return err
	}

	f, _ := failure.Explain(err)
	if f.Code != failure.CodeOffline {
		return err
	}
	hinted := *f
	hinted.Hint = strings.TrimSpace(f.Hint + " " + loopbackHint)
	return &hinted
}
