package nodeinfo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// probeStepTimeout is the timeout for each step of a probe. Clients wait longer, but a broker that is this slow is
// unhealthy anyway.
const probeStepTimeout = 3 * time.Second

// ProbeResult records the outcome of each step of connecting to an address.
type ProbeResult struct {
	address      string
	Resolved     []string // IP addresses of the host name
	Connected    bool
	SpeaksKafka  bool // the peer responded to a Metadata request
	rejected     bool // TLS or SASL authentication failed
	failedByPeer bool // the peer accepted the connection, and then failed it rather than timing out
	ClusterID    string
	brokers      []int32 // broker IDs in the Metadata response
	Node         int32   // ID of the broker at this address; -1 if unknown
	Failure      string  // why the probe failed, as a predicate such as "refuses connections"
}

// Reach resolves an address and connects to it, which needs no knowledge of its security protocol.
func Reach(ctx context.Context, address string) *ProbeResult {
	result := &ProbeResult{address: address, Node: -1}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		result.Failure = "is not a valid host:port address"
		return result
	}

	step, cancel := context.WithTimeout(ctx, probeStepTimeout)
	defer cancel()
	if result.Resolved, err = net.DefaultResolver.LookupHost(step, host); err != nil {
		result.Failure = "cannot be resolved: unknown host " + host
		return result
	}

	conn, err := new(net.Dialer).DialContext(step, "tcp", address)
	if err != nil {
		result.Failure = notConnected(err, port)
		return result
	}
	conn.Close()
	result.Connected = true
	return result
}

// Probe reaches an address and requests the cluster metadata.
func Probe(ctx context.Context, address string, props connection.Props) *ProbeResult {
	result := Reach(ctx, address)
	if !result.Connected {
		return result
	}

	security, err := connection.SecurityOptions(props, nil)
	if err == nil {
		err = result.fetchMetadata(ctx, security, probeStepTimeout, true)
	}
	result.explain(err)
	return result
}

// tryBroker is a Probe with a single connection. A TLS listener would log one that is only opened as a failed authentication.
func tryBroker(ctx context.Context, address string, security []kgo.Opt, timeout time.Duration) *ProbeResult {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return Reach(ctx, address) // reports the invalid address
	}

	result := &ProbeResult{address: address}
	err = result.fetchMetadata(ctx, security, timeout, false)

	_, unresolved := errors.AsType[*net.DNSError](err)
	failed, _ := errors.AsType[*net.OpError](err)
	switch {
	case unresolved:
		result.Failure = "cannot be resolved: unknown host " + host
	case failed != nil && failed.Op == "dial":
		result.Failure = notConnected(err, port)
	case errors.Is(err, os.ErrDeadlineExceeded), err != nil && ctx.Err() != nil:
		result.Failure = "did not respond in time: it may be overloaded or behind a firewall, or another program may be using the port"
	default:
		result.failedByPeer = err != nil && !errors.Is(err, context.DeadlineExceeded)
		result.explain(err)
	}
	return result
}

// explain records why an open connection was unusable, unless err is nil.
func (p *ProbeResult) explain(err error) {
	if err == nil {
		return
	}

	p.rejected = true
	switch rejection := connection.AuthenticationError(err); {
	case errors.As(err, new(clientsecurity.CredentialsError)):
		p.Failure = "is reachable, but this client cannot log in: " + err.Error()
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		p.Failure = "rejected the credentials (" + rejection.Text + "): check the user, its password or token, and the SASL mechanism"
	case errors.Is(err, kerr.UnsupportedSaslMechanism), errors.Is(err, kerr.IllegalSaslState):
		p.Failure = "does not accept this SASL mechanism: choose another one, or connect without SASL"
	case strings.Contains(err.Error(), "tls: certificate required"): // with TLS 1.3, this arrives after the handshake
		p.Failure = "requires a client certificate"
	case rejection != nil:
		p.Failure = "did not complete a TLS connection (" + connection.RootCause(err) + "): check the certificate authority and the host name"
	case strings.Contains(err.Error(), "unable to dial"), strings.Contains(err.Error(), "after a dial"): // dialing includes the handshake
		p.rejected = false
		p.Failure = "accepts connections but does not respond to TLS (" + connection.RootCause(err) +
			"): it may be a plaintext listener, so try without TLS"
	default:
		p.rejected = false
		p.Failure = "accepts connections but does not respond like a Kafka broker (" + connection.RootCause(err) +
			"): it may require TLS or SASL (security.protocol does not match), or another program may be using the port"
	}
}

// NotListening is part of the error for an address at which no server is running.
const NotListening = "refuses connections: nothing is listening"

// notConnected returns the Failure for an error in dialing.
func notConnected(err error, port string) string {
	var timeout net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return NotListening + " on port " + port
	case errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Sprintf("did not respond within %v: it may be on another network or behind a firewall", probeStepTimeout)
	}
	return "is unreachable: " + connection.RootCause(err)
}

// fetchMetadata sends a Metadata request, which all Kafka versions support, and optionally identifies the broker.
func (p *ProbeResult) fetchMetadata(ctx context.Context, security []kgo.Opt, step time.Duration, identify bool) error {
	overhead := min(max(step, time.Second), 15*time.Minute) // the range that the library accepts
	opts := append(slices.Clip(security),                   // concurrent probes share security
		kgo.SeedBrokers(p.address), kgo.DisableClientMetrics(), kgo.WithContext(ctx),
		kgo.DialTimeout(probeStepTimeout), kgo.RequestTimeoutOverhead(overhead), kgo.RequestRetries(0),
		kgo.ClientID("brolga-doctor")) // so that a denied attempt to identify the broker makes no failing client
	client, err := kgo.NewClient(opts...)
	if err != nil {
		return err
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(ctx, 2*step)
	defer cancel()
	seed := client.SeedBrokers()[0]
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // no topics; nil would request all
	resp, err := seed.Request(ctx, req)
	if err != nil {
		return err
	}

	meta := resp.(*kmsg.MetadataResponse)
	p.SpeaksKafka = true
	if meta.ClusterID != nil {
		p.ClusterID = *meta.ClusterID
	}
	for _, b := range meta.Brokers {
		p.brokers = append(p.brokers, b.NodeID)
	}

	if !identify {
		return nil
	}
	if id, ok := identifyBroker(ctx, seed, p.brokers); ok {
		p.Node = id
	}
	return nil
}

// ResolvedText lists the IP addresses of a host name in parentheses, after a space. It returns "" if there are none, or if the host is
// an IP address.
func (p *ProbeResult) ResolvedText() string {
	host, _, _ := net.SplitHostPort(p.address)
	if len(p.Resolved) == 0 || (len(p.Resolved) == 1 && p.Resolved[0] == host) {
		return ""
	}
	return " (" + strings.Join(p.Resolved, ", ") + ")"
}

// IsLocal reports whether the address belongs to this machine.
func (p *ProbeResult) IsLocal() bool {
	return slices.ContainsFunc(p.Resolved, ownAddress)
}
