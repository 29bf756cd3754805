package nodeinfo

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
)

// Route returns the destination for an Admin API request that one particular broker must handle. It prefers the advertised address,
// because a bootstrap address such as a Kubernetes Service may send each connection to another broker. If the advertised address of
// Self does not work, it uses the bootstrap address for the broker that responds there, and returns an error if that has changed.
func (t *ClusterView) Route(ctx context.Context, broker int32) (*kgo.Broker, error) {
	seed := t.SeedBrokers()[0]
	if broker == t.Self && t.hasOneBroker() {
		return seed, nil
	}
	if !t.needsBootstrap() {
		return t.Broker(int(broker)), nil
	}

	if broker == t.AdminBroker() {
		// The connection may have been replaced, for example while the command was waiting for a confirmation.
		if t.identifyAdminBroker(ctx, []int32{broker}) == broker {
			return seed, nil
		}
	} else if broker != t.Self {
		return t.Broker(int(broker)), nil
	}
	return nil, fmt.Errorf("the bootstrap address no longer leads to broker %d; run the command where the advertised addresses work", broker)
}

// AdminBroker returns a broker that Admin API requests are known to reach, or -1. Behind a load balancer it can differ from Self.
func (t *ClusterView) AdminBroker() int32 { return t.adminBroker() }

func (t *ClusterView) hasOneBroker() bool { return len(t.Cluster.Nodes)+len(t.Fenced) == 1 }

func (t *ClusterView) findAdminBroker() int32 {
	if t.Self < 0 || t.hasOneBroker() || !t.needsBootstrap() {
		return t.Self
	}
	likeliestFirst := append([]int32{t.Self}, t.Cluster.IDs()...)
	return t.identifyAdminBroker(context.Background(), likeliestFirst)
}

// identifyAdminBroker returns the candidate that receives the Admin API requests to the bootstrap address, or -1.
func (t *ClusterView) identifyAdminBroker(ctx context.Context, candidates []int32) int32 {
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()
	if id, ok := identifyBroker(ctx, adminConnection{t.SeedBrokers()[0]}, candidates); ok {
		return id
	}
	return -1
}

// advertisedAddressFails reports whether the advertised address of Self does not lead to it.
func (t *ClusterView) advertisedAddressFails() bool {
	at := slices.IndexFunc(t.Cluster.Nodes, func(n adminclient.Node) bool { return n.ID == t.Self })
	security, err := connection.SecurityOptions(t.Props, nil)
	if err != nil || at < 0 {
		return true
	}

	ctx, cancel := context.WithTimeout(context.Background(), probeStepTimeout)
	defer cancel()
	node := t.Cluster.Nodes[at]
	p := &ProbeResult{address: net.JoinHostPort(node.Host, fmt.Sprint(node.Port)), Node: -1}
	err = p.fetchMetadata(ctx, security, probeStepTimeout, true)
	return err != nil || p.ClusterID != t.Cluster.ID || p.Node != node.ID
}

// adminConnection sends requests on the connection that the Admin API uses. franz-go keeps a separate one for requests that have
// a timeout.
type adminConnection struct{ broker *kgo.Broker }

// Request implements kmsg.Requestor.
func (c adminConnection) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	return c.broker.Request(ctx, timedRequest{req})
}

type timedRequest struct{ kmsg.Request }

// Timeout implements kmsg.TimeoutRequest. It adds nothing to the client's read timeout.
func (timedRequest) Timeout() int32 { return 0 }
