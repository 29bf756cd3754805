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

// probeStepTimeout is the timeout for each step of a probe. Clients wait longer, but a broker
// that needs longer has a problem anyway.
const probeStepTimeout = 3 * time.Second

// probeResult describes how far a client gets that connects to an address.
type probeResult struct {
	address     string
	resolved    []string // IP addresses of the host name
	connected   bool
	speaksKafka bool // Kafka's protocol
	clusterID   string
	brokers     []int32 // that it knows
	node        int32   // the id of the broker at this address, -1 if unknown
	trouble     string  // why the probe failed: "refuses connections, …"
}

// probe resolves an address, connects to it and requests the cluster's metadata. If props is
// nil, it only connects, because it does not know the security protocol.
func probe(ctx context.Context, address string, props client.Props) *probeResult {
	p := &probeResult{address: address, node: -1}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		p.trouble = "is no address of the form host:port"
		return p
	}
	step, cancel := context.WithTimeout(ctx, probeStepTimeout)
	defer cancel()
	if p.resolved, err = net.DefaultResolver.LookupHost(step, host); err != nil {
		p.trouble = "cannot be followed: this machine does not know the name " + host
		return p
	}
	conn, err := new(net.Dialer).DialContext(step, "tcp", address)
	if err != nil {
		p.trouble = notConnected(err, port)
		return p
	}
	conn.Close()
	p.connected = true
	if props == nil {
		return p
	}
	if err := p.askMetadata(ctx, props); err != nil {
		p.trouble = "accepts connections, but does not answer as a Kafka broker does (" + client.RootCause(err) +
			"): another program is there, or security.protocol is another one"
	}
	return p
}

func notConnected(err error, port string) string {
	var timeout net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses connections: nothing listens on port " + port + " there"
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Sprintf("does not answer within %v: it is in another network, or a firewall is between", probeStepTimeout)
	}
	return "cannot be connected to: " + client.RootCause(err)
}

// askMetadata sends a Metadata request, which any Kafka supports, and identifies the broker.
func (p *probeResult) askMetadata(ctx context.Context, props client.Props) error {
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
