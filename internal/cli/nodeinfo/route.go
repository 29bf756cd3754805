package nodeinfo

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/client"
)

// Route returns the destination for an Admin API request that one particular broker must handle. It prefers the advertised address,
// because a bootstrap address such as a Kubernetes Service may send each connection to another broker. It returns an error if the
// broker was reachable only at the bootstrap address, and no longer responds there.
func (t *ClusterView) Route(ctx context.Context, broker int32) (*kgo.Broker, error) {
	seed := t.SeedBrokers()[0]
	if broker == t.Self && t.hasOneBroker() {
		return seed, nil
	}
	if broker != t.AdminBroker() || !t.needsBootstrap() {
		return t.Broker(int(broker)), nil
	}
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()
	// The connection may have been replaced, for example while the command was waiting for a confirmation.
	if _, ok := identifyBroker(ctx, adminConnection{seed}, []int32{broker}); !ok {
		return nil, fmt.Errorf("broker %d responds at neither its advertised address nor the bootstrap address", broker)
	}
	return seed, nil
}

// AdminBroker returns the broker that receives the Admin API requests to the bootstrap address, or -1 if that is unknown. Behind a
// load balancer it can differ from Self.
func (t *ClusterView) AdminBroker() int32 { return t.adminBroker() }

func (t *ClusterView) hasOneBroker() bool { return len(t.Cluster.Nodes)+len(t.Fenced) == 1 }

func (t *ClusterView) findAdminBroker() int32 {
	if t.Self < 0 || t.hasOneBroker() {
		return t.Self
	}
	ctx, cancel := context.WithTimeout(context.Background(), probeStepTimeout)
	defer cancel()
	likeliestFirst := append([]int32{t.Self}, t.Cluster.IDs()...)
	if id, ok := identifyBroker(ctx, adminConnection{t.SeedBrokers()[0]}, likeliestFirst); ok {
		return id
	}
	return -1
}

// advertisedAddressFails reports whether the advertised address of AdminBroker does not lead to it.
func (t *ClusterView) advertisedAddressFails() bool {
	at := slices.IndexFunc(t.Cluster.Nodes, func(n adminclient.Node) bool { return n.ID == t.AdminBroker() })
	security, err := client.SecurityOptions(t.Props, nil)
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
