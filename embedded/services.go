package embedded

import (
	"context"
	"fmt"
	"net"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/launch/seed"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// SchemaRegistryURL returns the URL of the schema registry, for the serializer setting schema.registry.url. It is "" unless the
// cluster was started with [WithSchemaRegistry] or with a file that has schemas.
func (c *Cluster) SchemaRegistryURL() string { return c.registryURL }

// startRegistry starts the schema registry, which connects to the brokers on first use. It belongs to no node, so that it stays
// available while nodes are stopped. Unless it is served, it only tells the brokers which topics have subjects.
func (c *Cluster) startRegistry(served bool) (err error) {
	opts := registry.Options{Client: c.clientOptions(), Log: c.logs[0], Intercept: c.faults.ServeRegistry, Passive: !served}
	if c.registry, err = registry.New(opts); err == nil && served {
		c.registryURL, err = c.registry.Listen(web.Address{Host: "127.0.0.1", Port: "0"})
	}
	if err != nil {
		return fmt.Errorf("failed to start the schema registry: %w", err)
	}
	return nil
}

// seed carries out a plan and waits until every broker knows the result.
func (c *Cluster) seed(ctx context.Context, plan seed.Plan) error {
	if err := plan.Run(ctx, c.clientOptions(), c.registry, auth.Anonymous, c.logs[0]); err != nil {
		return err
	}
	return c.nodes.AwaitMetadata(ctx)
}

func (c *Cluster) clientOptions() []kgo.Opt {
	return []kgo.Opt{kgo.SeedBrokers(c.Addrs()...), kgo.Dialer(c.dial)}
}

// dial connects to a broker in-process and with the node's own identity, which needs no credentials.
func (c *Cluster) dial(_ context.Context, network, address string) (net.Conn, error) {
	for i, own := range c.addrs {
		if n := c.nodes.Serving(i); n != nil && own == address {
			principal, _ := n.Security().NodePrincipal()
			conn, err := n.Server().AttachAs(clientListener, principal)
			if err != nil {
				return nil, &net.OpError{Op: "dial", Net: network, Err: err}
			}
			return conn, nil
		}
	}
	return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
}
