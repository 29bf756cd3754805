package ops

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/client"
)

// probeStepTimeout is the timeout for each step of a probe. Clients wait longer, but a broker that is this slow is
// unhealthy anyway.
const probeStepTimeout = 3 * time.Second

// probeResult records the outcome of each step of connecting to an address.
type probeResult struct {
	address     string
	resolved    []string // IP addresses of the host name
	connected   bool
	speaksKafka bool // the peer responded to a Metadata request
	clusterID   string
	brokers     []int32 // broker IDs in the Metadata response
	node        int32   // ID of the broker at this address; -1 if unknown
	failure     string  // why the probe failed, as a predicate such as "refuses connections"
}

// probe resolves an address, connects to it and requests the cluster metadata. If props is nil, the security protocol
// is unknown and probe stops after connecting.
func probe(ctx context.Context, address string, props client.Props) *probeResult {
	p := &probeResult{address: address, node: -1}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		p.failure = "is not a valid host:port address"
		return p
	}
	step, cancel := context.WithTimeout(ctx, probeStepTimeout)
	defer cancel()
	if p.resolved, err = net.DefaultResolver.LookupHost(step, host); err != nil {
		p.failure = "cannot be resolved: unknown host " + host
		return p
	}
	conn, err := new(net.Dialer).DialContext(step, "tcp", address)
	if err != nil {
		p.failure = notConnected(err, port)
		return p
	}
	conn.Close()
	p.connected = true
	if props == nil {
		return p
	}
	if err := p.fetchMetadata(ctx, props); err != nil {
		p.failure = "accepts connections but does not respond like a Kafka broker (" + client.RootCause(err) +
			"): another program may be using the port, or security.protocol does not match"
	}
	return p
}

func notConnected(err error, port string) string {
	var timeout net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses connections: nothing is listening on port " + port
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Sprintf("did not respond within %v: it may be on another network or behind a firewall", probeStepTimeout)
	}
	return "is unreachable: " + client.RootCause(err)
}

// fetchMetadata sends a Metadata request, which all Kafka versions support, and identifies the broker.
func (p *probeResult) fetchMetadata(ctx context.Context, props client.Props) error {
	security, err := client.SecurityOptions(props, nil)
	if err != nil {
		return err
	}
	cl, err := kgo.NewClient(append(security, kgo.SeedBrokers(p.address), kgo.DisableClientMetrics(), kgo.DialTimeout(probeStepTimeout),
		kgo.RequestTimeoutOverhead(probeStepTimeout), kgo.RequestRetries(0))...)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(ctx, 2*probeStepTimeout)
	defer cancel()
	seed := cl.SeedBrokers()[0]
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{}
	resp, err := seed.Request(ctx, req)
	if err != nil {
		return err
	}
	meta := resp.(*kmsg.MetadataResponse)
	p.speaksKafka = true
	if meta.ClusterID != nil {
		p.clusterID = *meta.ClusterID
	}
	for _, b := range meta.Brokers {
		p.brokers = append(p.brokers, b.NodeID)
	}
	if id, ok := identifyBroker(ctx, seed, p.brokers); ok {
		p.node = id
	}
	return nil
}

// resolvedText lists the IP addresses of a host name.
func (p *probeResult) resolvedText() string {
	host, _, _ := net.SplitHostPort(p.address)
	if len(p.resolved) == 0 || len(p.resolved) == 1 && p.resolved[0] == host {
		return ""
	}
	return " (" + strings.Join(p.resolved, ", ") + ")"
}
